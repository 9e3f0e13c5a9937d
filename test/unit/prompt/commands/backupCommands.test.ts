import { encodeEntries } from '../../../../src/entry/entryFrames';
import { backupSourceOf } from '../../../../src/cli/backups/backupSource';
import { backupCommands } from '../../../../src/prompt/commands/backupCommands';
import { localTarget } from '../../../../src/prompt/commands/CommandTarget';
import { CommandQueue } from '../../../../src/prompt/lines/CommandQueue';
import { COMMANDS, findCommand } from '../../../../src/prompt/commands/CommandTable';
import type { HelpResult } from '../../../../src/prompt/render/render';
import { answerJson } from '../../../../src/prompt/lines/PipePrompt';
import { NodeClient, type ClientAnswer } from '../../../../src/cli/local/NodeClient';
import { RequestError, TrimmedError } from '../../../../src/shared/requestErrors';
import type { CommittedLog } from '../../../../src/api';
import type { Entry } from '../../../../src/entry/Entry';
import { GENESIS, type LogPoint } from '../../../../src/entry/LogPoint';
import { CLUSTER_ID, headOf, IDENTITY, pointOf } from '../../../support/storage/backupFixture';
import { buildLog, empty, logs } from '../../../support/storage/logFixture';
import { FakeNode } from '../FakeNode';

const entries = buildLog([empty(1), ...logs(5)]);
const REQUEST = { head: headOf(entries) };

/** A log that a leader confirms, or not. */
function logOf(
  held: readonly Entry[],
  {
    confirmable = true,
    floor = GENESIS,
    identity = IDENTITY,
  }: { confirmable?: boolean; floor?: LogPoint; identity?: string | null } = {},
): CommittedLog {
  const last = held.at(-1) ?? null;
  return {
    head: (confirmed) =>
      confirmed && !confirmable
        ? Promise.reject(new RequestError('NO_LEADER', 'no leader'))
        : Promise.resolve(last === null ? null : { floor, last, identity }),
    receipts: () => Promise.resolve(null),
    read: (from) => {
      const at = from - floor.index - 1;
      return at < 0
        ? Promise.reject(new TrimmedError(floor.logNumber))
        : Promise.resolve(held.slice(at, at + 2));
    },
  };
}

/** A client of a node with this log, over the lines and answers of a real one. */
function clientOf(log: CommittedLog): NodeClient {
  const send = (line: string): Promise<ClientAnswer> =>
    new Promise((resolve) => {
      const commands = [...COMMANDS, ...backupCommands(log, CLUSTER_ID)];
      const queue = new CommandQueue(localTarget({ node: new FakeNode(), commands }), {
        deliver: (answer) => {
          const pieces = answerJson(answer);
          const json = typeof pieces === 'string' ? pieces : [...pieces].join('');
          resolve({ json, ...(JSON.parse(json) as Omit<ClientAnswer, 'json'>) } as ClientAnswer);
        },
        progress: () => queue.advance(),
        unexpected: (error) => {
          throw error;
        },
      });
      queue.offer(line);
    });
  return Object.assign(Object.create(NodeClient.prototype) as NodeClient, { send });
}

test('a backup source returns the head and the entries of a node’s log unchanged', async () => {
  const source = backupSourceOf(clientOf(logOf(entries)), 'confirmed');
  expect(await source.head(true)).toEqual(headOf(entries));
  expect(encodeEntries(await source.read(3, REQUEST))).toEqual(encodeEntries(entries.slice(2, 4)));
});

test('a trimmed log is read from its floor on, and earlier entries fail with TRIMMED', async () => {
  const floor = pointOf(entries, 3);
  const client = clientOf(logOf(entries.slice(3), { floor, identity: null }));
  const source = backupSourceOf(client, 'confirmed');
  expect(await source.head(true)).toEqual({ ...headOf(entries, floor), identity: null });
  expect(encodeEntries(await source.read(4, REQUEST))).toEqual(encodeEntries(entries.slice(3, 5)));
  await expect(source.read(3, REQUEST)).rejects.toMatchObject({ code: 'TRIMMED' });
});

test('without a leader a confirmed head fails with NO_LEADER, and an unconfirmed one is returned', async () => {
  const client = clientOf(logOf(entries, { confirmable: false }));
  await expect(backupSourceOf(client, 'confirmed').head(true)).rejects.toMatchObject({ code: 'NO_LEADER' });
  expect(await backupSourceOf(client, 'unconfirmed').head(true)).toEqual(headOf(entries));
});

test('the head of a node without a committed entry fails with NOT_FOUND', async () => {
  const head = backupSourceOf(clientOf(logOf([])), 'unconfirmed').head(true);
  await expect(head).rejects.toMatchObject({ code: 'NOT_FOUND' });
});

test.each(['backup_page', 'backup_page 0', 'backup_page 1 2', 'backup_page x', 'backup_head please'])(
  '%s is refused',
  async (line) => {
    const answer = await clientOf(logOf(entries)).send(line);
    expect(answer).toMatchObject({ ok: false, error: { code: 'BAD_ARGUMENT' } });
  },
);

test('a head with transactions reaches the program with those features', async () => {
  const plain = logOf(entries);
  const features = { hasPairs: true, hasTransactions: true } as const;
  const head: CommittedLog['head'] = async (confirmed) => {
    const range = await plain.head(confirmed);
    return range && { ...range, ...features };
  };
  const client = clientOf({ ...plain, head });
  expect(await backupSourceOf(client, 'confirmed').head(true)).toEqual({ ...headOf(entries), ...features });
});

test('no prompt has these commands, and no list shows them', async () => {
  expect(() => findCommand('backup_head')).toThrow(/there is no command/);
  const client = clientOf(logOf(entries));
  const help = await client.send('help');
  const { commands } = (help.ok ? help.result : {}) as HelpResult;
  expect(commands?.map(({ name }) => name)).toEqual(COMMANDS.map(({ name }) => name));
  const unknown = await client.send('nonsense');
  expect(JSON.stringify(unknown)).not.toContain('backup_');
});

test('only a backup of all has the entries that are not known to be committed', async () => {
  const client = clientOf({ ...logOf(entries.slice(0, 2)), whole: logOf(entries, { confirmable: false }) });
  expect(await backupSourceOf(client, 'unconfirmed').head(true)).toEqual(headOf(entries.slice(0, 2)));
  const all = backupSourceOf(client, 'all');
  expect([await all.head(true), all.mayChange]).toEqual([headOf(entries), true]);
  expect(encodeEntries(await all.read(5, REQUEST))).toEqual(encodeEntries(entries.slice(4)));
});
