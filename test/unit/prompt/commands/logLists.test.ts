import { setImmediate as turn } from 'node:timers/promises';
import { findCommand } from '../../../../src/prompt/commands/CommandTable';
import { followLogs, listLogs, tailLogs } from '../../../../src/prompt/commands/logLists';
import { localTarget, sourceOf } from '../../../../src/prompt/commands/CommandTarget';
import { RequestError, TrimmedError } from '../../../../src/shared/requestErrors';
import { LIST_BYTES_MAX } from '../../../../src/limits/reads';
import type { LogEntry } from '../../../../src/entry/Entry';
import { FakeNode } from '../FakeNode';

async function nodeWith(count: number, value = 'v'): Promise<FakeNode> {
  const node = new FakeNode();
  for (let at = 1; at <= count; at++) await node.logApi.push(`k${at}`, { value });
  node.calls.length = 0;
  return node;
}

const keys = ({ logs }: { logs: readonly LogEntry[] }): string[] => logs.map(({ log }) => log.key);

test.each([
  [2, 2, ['k2', 'k3'], 4],
  [4, 10, ['k4', 'k5'], 6],
  [6, 10, [], 6],
  [9, 10, [], 9],
])(
  'list %d %d on five logs returns those in its range, and the next index',
  async (from, count, expected, next) => {
    const list = await listLogs(await nodeWith(5), from, count);
    expect(keys(list)).toEqual(expected);
    expect(list.next).toBe(next);
  },
);

test.each([
  [2, ['k4', 'k5'], 6],
  [10, ['k1', 'k2', 'k3', 'k4', 'k5'], 6],
])('tail %d on five logs returns the last ones, and the next index', async (count, expected, next) => {
  const list = await tailLogs(await nodeWith(5), count);
  expect(keys(list)).toEqual(expected);
  expect(list.next).toBe(next);
});

test('tail has the end of the log confirmed first, since a follower may not know it yet', async () => {
  const node = await nodeWith(2);
  await tailLogs(node, 1);
  expect(node.calls).toEqual([`get ${Number.MAX_SAFE_INTEGER}`, 'info', 'get 2']);
});

test('list and tail return at most LIST_BYTES_MAX, but at least one log', async () => {
  const large = await nodeWith(5, 'v'.repeat(LIST_BYTES_MAX / 3));
  expect(await listLogs(large, 1, 10)).toMatchObject({ logs: [{ index: 1 }, { index: 2 }], next: 3 });
  expect(await tailLogs(large, 10)).toMatchObject({ logs: [{ index: 4 }, { index: 5 }], next: 6 });
  const huge = await nodeWith(2, 'v'.repeat(LIST_BYTES_MAX));
  expect(await listLogs(huge, 1, 10)).toMatchObject({ logs: [{ index: 1 }], next: 2 });
  expect(await tailLogs(huge, 10)).toMatchObject({ logs: [{ index: 2 }], next: 3 });
});

/** Makes the logs up to an index fail as trimmed. */
function trimTo(node: FakeNode, floor: number): void {
  const db = node.getDb();
  const entries = db.getEntry();
  const get = (index: number): Promise<LogEntry | null> =>
    index <= floor ? Promise.reject(new TrimmedError(floor)) : entries.get(index);
  jest.spyOn(node, 'getDb').mockReturnValue({ ...db, getEntry: () => ({ ...entries, get }) });
}

test('on a trimmed log tail returns the remaining logs, and list from a trimmed index fails', async () => {
  const node = await nodeWith(5);
  trimTo(node, 3);
  expect(await tailLogs(node, 10)).toMatchObject({ logs: [{ index: 4 }, { index: 5 }], next: 6 });
  expect(await listLogs(node, 4, 10)).toMatchObject({ logs: [{ index: 4 }, { index: 5 }], next: 6 });
  await expect(listLogs(node, 1, 10)).rejects.toMatchObject({
    code: 'TRIMMED',
    message: expect.stringMatching(/it begins with 4 on every node/) as string,
  });
  trimTo(node, 5);
  expect(await tailLogs(node, 10)).toEqual({ logs: [], next: 6 });
});

test('followLogs shows each log once, in order, until its signal is aborted', async () => {
  const node = await nodeWith(3);
  const seen: string[] = [];
  const end = new AbortController();
  const ended = followLogs(
    sourceOf(localTarget({ node })),
    2,
    (logs) => seen.push(...keys({ logs })),
    end.signal,
  );
  while (seen.length < 2) await turn();
  await node.logApi.push('k4', { value: 'v' });
  while (seen.length < 3) await turn();
  end.abort();
  await ended;
  expect(seen).toEqual(['k2', 'k3', 'k4']);
});

test.each([0, 1])('status answers the members, and the level %d of the cluster', async (level) => {
  const node = new FakeNode();
  node.status = [{ node: 0, address: 'a', role: 'leader', reachable: true, behind: 0, clockOffset: 0 }];
  node.info = { ...node.info, level };
  const result = await findCommand('status').run({ node }, undefined);
  expect(result).toEqual({ members: node.status, level });
});

test('list and tail do not count the logs under _mokka/, and the next index is after those at the end', async () => {
  const node = new FakeNode();
  for (const key of ['a', '_mokka/x', 'b', '_mokka/x']) await node.logApi.push(key, { value: 'v' });
  const [first, rest] = [await listLogs(node, 1, 2), await listLogs(node, 3, 2)];
  expect([keys(first), first.next, keys(rest), rest.next]).toEqual([['a', 'b'], 4, ['b'], 5]);
  expect(keys(await tailLogs(node, 2))).toEqual(['a', 'b']);
});

test('followLogs asks for the same logs again after NO_LEADER, and fails with any other error', async () => {
  const list = jest
    .fn()
    .mockRejectedValueOnce(new RequestError('NO_LEADER', 'no leader'))
    .mockRejectedValueOnce(new TrimmedError(2));
  const source = { committedIndex: () => Promise.resolve(2), list };
  const following = followLogs(source, 2, jest.fn(), new AbortController().signal);
  await expect(following).rejects.toMatchObject({ code: 'TRIMMED' });
  expect(list.mock.calls).toEqual([
    [2, 1],
    [2, 1],
  ]);
});
