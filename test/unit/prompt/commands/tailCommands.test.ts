import { setImmediate as turn } from 'node:timers/promises';
import type { LogHistory } from '../../../../src/api';
import { findCommand, splitLine } from '../../../../src/prompt/commands/CommandTable';
import { followLogs, oneByOne } from '../../../../src/prompt/commands/logLists';
import { localTarget, sourceOf } from '../../../../src/prompt/commands/CommandTarget';
import { tail } from '../../../../src/prompt/commands/tailCommands';
import { RequestError, TrimmedError } from '../../../../src/shared/requestErrors';
import { FakeNode } from '../FakeNode';

const style = { columns: 80, color: false };

function parse(line: string): unknown {
  const { name = '', text = '' } = splitLine(line) ?? {};
  return findCommand(name).parse(text);
}

async function nodeWith(...keys: string[]): Promise<FakeNode> {
  const node = new FakeNode();
  for (const key of keys) await node.logApi.push(key, { value: 'v' });
  return node;
}

async function nodeWithHistory(history: () => Promise<LogHistory>): Promise<FakeNode> {
  const node = await nodeWith('a');
  const db = node.getDb();
  jest.spyOn(node, 'getDb').mockReturnValue({ ...db, getEntry: () => ({ ...db.getEntry(), history }) });
  return node;
}

test.each([
  ['tail', 10, null],
  ['tail 3', 3, null],
  ['tail --key a', 10, 'a'],
  ['tail --key=7 ', 10, '7'],
  ['tail 3 --key "my --key"', 3, 'my --key'],
  ['tail --key a 3', 3, 'a'],
])('%j is parsed into the count %d and the key %j', (line, count, key) => {
  expect(parse(line)).toEqual({ count, key });
});

test.each([
  ...['tail --key', 'tail --key ""', 'tail --key my key', 'tail --key "a"3', 'tail 3 --key a 4'],
  ...['tail --key a --key b', 'tail --keys a', 'tail 0 --key a'],
])('%j is refused', (line) => {
  expect(() => parse(line)).toThrow(expect.objectContaining({ code: 'BAD_ARGUMENT' }) as Error);
});

test('tail of a key has its last logs, the oldest first, and continues at the end of the log', async () => {
  const node = await nodeWith('a', 'ab', 'a', 'a', 'b');
  const result = await tail.run({ node }, { count: 2, key: 'a' });
  expect(result).toEqual({ logs: node.entries.slice(2, 4), next: 6, key: 'a' });
  expect(tail.follow?.(result)).toEqual({ from: 6, key: 'a' });
});

test('tail of a key in a log that is all trimmed shows the floor, and does not fail', async () => {
  const node = await nodeWithHistory(() => Promise.reject(new TrimmedError(1)));
  const result = await tail.run({ node }, { count: 2, key: 'a' });
  expect(tail.render(result, style)).toBe('no logs found for this key');
  expect(tail.caveats?.(result)).toEqual([expect.stringContaining('up to 1 are trimmed')]);
});

test('tail of a key leaves a log that comes meanwhile to the following, so that it is shown once', async () => {
  const node = await nodeWith('a', 'a');
  const logs = { ...oneByOne(node), lastIndex: () => Promise.resolve(1) };
  expect(await tail.run({ node, logs }, { count: 5, key: 'a' })).toEqual({
    logs: node.entries.slice(0, 1),
    next: 2,
    key: 'a',
  });
});

test.each([null, 5])(
  'tail of a key in a trimmed log has the floor, whether its history continues or not: %p',
  async (next) => {
    const node = await nodeWithHistory(() => Promise.resolve({ logs: [], next, floor: 1 }));
    expect((await tail.run({ node }, { count: 2, key: 'a' })).floor).toBe(1);
  },
);

test('tail of a key fails if its history cannot be read', async () => {
  const node = await nodeWithHistory(() => Promise.reject(new RequestError('NO_LEADER', 'no leader')));
  await expect(tail.run({ node }, { count: 2, key: 'a' })).rejects.toMatchObject({ code: 'NO_LEADER' });
});

test('a prompt that follows a key shows only its logs, and nothing for others', async () => {
  const node = await nodeWith('ab');
  const shown: number[][] = [];
  const end = new AbortController();
  const ended = followLogs(
    sourceOf(localTarget({ node }), 'a'),
    1,
    (logs) => shown.push(logs.map(({ index }) => index)),
    end.signal,
  );
  while (!node.calls.includes('get 1')) await turn();
  await node.logApi.push('a', { value: 'v' });
  while (shown.length === 0) await turn();
  end.abort();
  await ended;
  expect(shown).toEqual([[2]]);
});
