import { findCommand } from '../../../../src/prompt/commands/CommandTable';
import {
  withoutRecords,
  type RunCommand,
  HIDING_PAGES_MAX,
} from '../../../../src/prompt/commands/hiddenRecords';
import type { LogList } from '../../../../src/prompt/render/renderTables';
import { LIST_BYTES_MAX } from '../../../../src/limits/reads';
import { FakeNode, noLeader } from '../FakeNode';

/** Runs a command on a log in which each `.` is a record of this length, and each other letter a key. */
async function shown(letters: string, length: number, name: string, text: string) {
  const node = new FakeNode();
  const value = 'v'.repeat(length);
  for (const key of letters)
    await node.logApi.push(key === '.' ? '_mokka/consumers/c#marks' : key, {
      value: key === '.' ? value : '',
    });
  const run = jest.fn<Promise<unknown>, Parameters<RunCommand>>((each, words) => each.run({ node }, words));
  const command = findCommand(name);
  const given = command.parse(text);
  const list = (await withoutRecords(command, given, await command.run({ node }, given), run)) as LogList;
  const printed = [command.render(list, { columns: 80, color: false }), command.caveats?.(list)].join('\n');
  return {
    ...list,
    keys: list.logs.map(({ log }) => log.key).join(''),
    pages: run.mock.calls.length,
    printed,
  };
}

test.each([1, LIST_BYTES_MAX / 4])('lists skip no log among records of %i bytes', async (length) => {
  const log = 'ab.....c.d.......e...';
  expect(await shown(log, length, 'tail', '4')).toMatchObject({ keys: 'bcde', next: log.length + 1 });
  expect(await shown(log, length, 'tail', '9')).toMatchObject({ keys: 'abcde' });
  expect(await shown(log, length, 'list', '2 3')).toMatchObject({ keys: 'bcd' });
  expect(await shown(log, length, 'list', '3')).toMatchObject({ keys: 'cde' });
});

test('list shows what it has found if a further page fails', async () => {
  const logs = [{ index: 1, log: { key: 'a', value: { value: '' } } }, { log: { key: '_mokka/x' } }];
  const fail = () => Promise.reject(noLeader());
  const list = (await withoutRecords(findCommand('list'), { count: 2 }, { logs, next: 3 }, fail)) as LogList;
  expect(list.logs).toEqual([logs[0]]);
  expect(list.hidden).toContain('list 3 continues it');
});

test('a list without records reads nothing more, and has no note', async () => {
  const { keys, pages, hidden } = await shown('..ab', 1, 'tail', '2');
  expect([keys, pages, hidden]).toEqual(['ab', 0, undefined]);
});

test.each([
  ['tail', /^no other logs found\n.*the logs before \d+ were not searched/],
  ['list', /^no other logs found\n.*list 19 continues it/],
])('%s ends its search at the limit, and says where', async (name, expected) => {
  const { pages, printed } = await shown(`a${'.'.repeat(50)}`, LIST_BYTES_MAX / 2, name, '2');
  expect(pages).toBe(HIDING_PAGES_MAX);
  expect(printed).toMatch(expected);
});
