import { RequestError } from '../../../../src/shared/requestErrors';
import { PAGE_LOGS_MAX } from '../../../../src/shared/limits';
import { LIST_BYTES_MAX } from '../../../../src/limits/reads';
import { buildEntry, hasKey, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { GENESIS, type LogPoint } from '../../../../src/entry/LogPoint';
import { NodeReads, type NodeReadsParts } from '../../../../src/mokka/requests/NodeReads';
import { LoneNode } from '../LoneNode';

/** The logs 1, 2, 3, … of a node, an empty entry before the first. */
function entriesOf(count: number, valueBytes: number): Entry[] {
  const entries = [buildEntry({ index: 1, term: 1, logNumber: 0, createdAt: 0 }, null, null)];
  for (let logNumber = 1; logNumber <= count; logNumber++) {
    const id = { session: '00000000000000aa', nonce: logNumber };
    const payload = encodePayload({ id, key: 'key', value: 'v'.repeat(valueBytes) });
    const header = { index: logNumber + 1, term: 1, logNumber, createdAt: 0 };
    entries.push(buildEntry(header, payload, entries.at(-1) ?? null));
  }
  return entries;
}

/** A node that knows of some of its logs to be committed, and of all once the leader was asked. */
function nodeReads(
  entries: readonly Entry[],
  known: number,
  shared = Infinity,
  floor: LogPoint = GENESIS,
): { reads: NodeReads; asked: () => number } {
  let committed = known;
  let asked = 0;
  const differ = new RequestError('HISTORIES_DIFFER', 'another history');
  const log = {
    floor,
    get committedLogNumber() {
      return committed;
    },
    candidates: () => ({ first: committed + 1, count: 0 }),
    get commitIndex() {
      return committed + 1;
    },
    writtenIndex: entries.length,
    indexOfCommitted: (number: number) => Math.min(number, committed + 1) + 1,
    logNumberAt: (index: number) => index - 1,
    firstOfKey: (key: Buffer, from: number) =>
      entries.slice(from - 1).find((entry) => hasKey(entry, key)) ?? entries.length + 1,
    read: (from: number, _maxBytes: number, count: number) => entries.slice(from - 1, from - 1 + count),
  };
  const parts = {
    gate: { isOpen: true, historiesDiffer: (number: number) => (number <= shared ? null : differ) },
    log: {
      localLog: log,
      sharedIndex: shared === Infinity ? null : shared + 1,
      readCommitted: (from: number, maxBytes: number, maxCount: number) => {
        let bytes = 0;
        const held = entries.slice(from - 1, Math.min(from - 1 + maxCount, committed + 1));
        return held.filter((entry, at) => (bytes += entry.bytes.length) <= maxBytes || at === 0);
      },
    },
    reads: {
      get: () => {
        asked++;
        committed = entries.length - 1;
        return Promise.resolve(null);
      },
    },
  };
  return { reads: new NodeReads(parts as unknown as NodeReadsParts), asked: () => asked };
}

const indexesOf = ({ logs }: { logs: readonly { index: number }[] }): number[] =>
  logs.map(({ index }) => index);

test('a page is up to date only after the leader’s confirmation, and has the logs that this brought', async () => {
  const { reads, asked } = nodeReads(entriesOf(5, 10), 3);
  const page = await reads.page({ from: 2 });
  expect(indexesOf(page)).toEqual([2, 3, 4, 5]);
  expect(page).toMatchObject({ next: 6, upToDate: true });
  expect(asked()).toBe(1);
});

test('a page that is full, or ends before what this node knows, is not the last and asks nobody', async () => {
  const { reads, asked } = nodeReads(entriesOf(5, 10), 5);
  expect(await reads.page({ limit: 2 })).toMatchObject({ next: 3, upToDate: false });
  expect(await reads.page({ limit: 5 })).toMatchObject({ next: 6, upToDate: false });
  expect(asked()).toBe(0);
});

test('a page has at most a mebibyte, but one log at least', async () => {
  const { reads, asked } = nodeReads(entriesOf(4, LIST_BYTES_MAX / 2), 4);
  expect(await reads.page({ limit: PAGE_LOGS_MAX })).toMatchObject({ next: 2, upToDate: false });
  expect(asked()).toBe(0);
});

test('however many pages are asked for, one is read in a turn of the event loop', async () => {
  const { reads } = nodeReads(entriesOf(5, 10), 5);
  let read = 0;
  const pages = Array.from({ length: 10 }, () => reads.page({ limit: 1 }).then(() => read++));
  for (let turn = 0; read < pages.length && turn < 1000; turn++) {
    // A turn may have its page before or after this test looks.
    expect(read).toBeLessThanOrEqual(turn + 1);
    await new Promise(setImmediate);
  }
  await Promise.all(pages);
});

test('no log of a diverged history is returned, and no page ends there as up to date', async () => {
  const { reads } = nodeReads(entriesOf(5, 10), 5, 3);
  expect(reads.readFrom(2, Infinity, 10).map(({ logNumber }) => logNumber)).toEqual([2, 3]);
  for (const from of [4, 6])
    expect(() => reads.readFrom(from, Infinity, 10)).toThrow(
      expect.objectContaining({ code: 'HISTORIES_DIFFER' }) as Error,
    );
  await expect(reads.page({ from: 4 })).rejects.toMatchObject({ code: 'HISTORIES_DIFFER' });
});

test('a search for a prefix skips no log of a diverged history', async () => {
  const options = { keyPrefix: 'other' };
  expect(await nodeReads(entriesOf(5, 10), 5).reads.page(options)).toEqual({
    logs: [],
    next: 6,
    upToDate: true,
  });
  await expect(nodeReads(entriesOf(5, 10), 5, 3).reads.page(options)).rejects.toMatchObject({
    code: 'HISTORIES_DIFFER',
  });
});

test.each<unknown>([null, 'x'])('options %p are refused', async (options) => {
  const { reads } = nodeReads(entriesOf(1, 1), 1);
  await expect(reads.page(options as object)).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
});

test('a trimmed log is refused with the floor: in pages, to subscribers, and to a backup', async () => {
  const floor = { ...GENESIS, index: 4, logNumber: 3 };
  const { reads } = nodeReads(entriesOf(5, 10), 5, Infinity, floor);
  const trimmed = { code: 'TRIMMED', floor: 3 };
  await expect(reads.page({ from: 3 })).rejects.toMatchObject(trimmed);
  await expect(reads.subscriptions.follow({ from: 3 }).next()).rejects.toMatchObject(trimmed);
  await expect(reads.page({ from: 3, keyPrefix: 'other' })).rejects.toMatchObject(trimmed);
  await expect(reads.committedLog.read(4)).rejects.toMatchObject(trimmed);
  expect(indexesOf(await reads.page({ from: 4, limit: 1 }))).toEqual([4]);
  expect((await reads.committedLog.read(5)).map(({ index }) => index)).toEqual([5, 6]);
});

describe('a read of a key', () => {
  function step(reads: NodeReads, key: string, from: number): [found: number[], next: number] {
    const { entries, next } = reads.readOfKey(Buffer.from(key), from);
    return [entries.map(({ logNumber }) => logNumber), next];
  }

  test('neither returns nor skips a log that is not committed', () => {
    const { reads } = nodeReads(entriesOf(5, 10), 3);
    expect(step(reads, 'key', 2)).toEqual([[2, 3], 4]);
    expect(step(reads, 'other', 2)).toEqual([[], 4]);
  });

  test('keeps its position if that is after the end of the log', () => {
    expect(step(nodeReads(entriesOf(5, 10), 3).reads, 'key', 9)).toEqual([[], 9]);
  });

  test('stops where the histories diverge, and then fails with HISTORIES_DIFFER', async () => {
    const { reads } = nodeReads(entriesOf(5, 10), 5, 3);
    expect(step(reads, 'key', 2)).toEqual([[2, 3], 4]);
    expect(step(reads, 'other', 2)).toEqual([[], 4]);
    await expect(reads.subscriptions.follow({ from: 4, key: 'key' }).next()).rejects.toMatchObject({
      code: 'HISTORIES_DIFFER',
    });
  });

  test('is TRIMMED from the floor, and has the logs after it', async () => {
    const { reads } = nodeReads(entriesOf(5, 10), 5, Infinity, { ...GENESIS, index: 4, logNumber: 3 });
    await expect(reads.page({ from: 3, key: 'key' })).rejects.toMatchObject({ code: 'TRIMMED', floor: 3 });
    expect(indexesOf(await reads.page({ from: 4, key: 'key' }))).toEqual([4, 5]);
    expect(await reads.page({ from: 4, key: 'other' })).toEqual({ logs: [], next: 6, upToDate: true });
  });
});

describe('a node that has stopped', () => {
  const stoppedNode = async (): Promise<LoneNode> => {
    const node = new LoneNode();
    node.connect();
    await node.logApi.push('key', { value: 'value' });
    return node;
  };

  test('returns its last status to its own program, also for earlier calls, and after its store is closed', async () => {
    const node = await stoppedNode();
    const state = node.getDb().getState();
    const before = await state.getInfo();
    expect(before).toMatchObject({ index: 1, committedIndex: 1, state: 'leader', problem: null });
    const asked = state.getInfo();
    await node.disconnect();
    node['store'].close();
    const last = { ...before, problem: expect.stringMatching(/^This node has stopped/) as string };
    expect([await asked, await state.getInfo()]).toEqual([expect.objectContaining({ index: 1 }), last]);
    expect(await state.getStatus()).toMatchObject([{ node: 0, role: 'leader', behind: 0 }]);
    await node.disconnect();
    expect(await node.getDb().getState().getInfo()).toEqual(last);
  });

  test('rejects the reads of HTTP and the commands, so that probes see it', async () => {
    const node = await stoppedNode();
    const state = node.served.getDb().getState();
    expect(await state.getInfo()).toMatchObject({ index: 1 });
    await node.disconnect();
    for (const result of [state.getInfo(), state.getStatus()])
      await expect(result).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
  });
});
