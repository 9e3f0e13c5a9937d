import { CANDIDATES_MAX } from '../../../../src/limits/reads';
import { FLUSH_BYTES_MAX } from '../../../../src/limits/log';
import { InvariantError } from '../../../../src/shared/errors';
import { buildEntry, EntryKind, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import type { LogPoint } from '../../../../src/entry/LogPoint';
import { encodeTrim } from '../../../../src/entry/trim';
import { LocalLog } from '../../../../src/mokka/log/LocalLog';
import { LOG_LIMITS, type LogLimits } from '../../../../src/mokka/context';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { SESSION, votingStore } from '../replication/LogBus';

const IDENTITY = '1d'.repeat(16);
const KEY = Buffer.from('key');

function open(store: MemoryLogStore, limits: Partial<LogLimits> = {}): LocalLog {
  return new LocalLog(
    store,
    () => IDENTITY,
    { ...LOG_LIMITS, ...limits },
    () => undefined,
  );
}

/** Stages a log of 'key' on a leader. */
function stage(log: LocalLog, value = 'value'): Entry {
  const id = { session: SESSION, nonce: log.lastIndex + 1 };
  return log.stage(1, 0, { id, payload: encodePayload({ id, key: 'key', value }) });
}

/**
 * A leader's log with an empty entry and logs behind it, saved up to `count`, of which some are committed.
 */
function filled(count: number, committed: number, store = votingStore()): LocalLog {
  const log = open(store);
  log.stage(1, 0, null);
  while (log.lastIndex < count) stage(log);
  log.save(count);
  log.commitTo(committed);
  return log;
}

test('saveCommitIndex does not wait for a slow disk, and seals only after its report; saveAll waits', () => {
  const store = votingStore();
  const log = filled(3, 2, store);
  const seal = jest.spyOn(store, 'seal');
  const save = store.append.bind(store);
  const append = jest.spyOn(store, 'append').mockImplementation((entries, index) => save(entries, index));
  log.saveCommitIndex();
  log.saveCommitIndex();
  expect([append.mock.calls, seal.mock.calls.length]).toEqual([[[[], 2, expect.any(Function)]], 0]);
  append.mock.calls[0]?.[2]?.(null);
  log.saveCommitIndex();
  expect([log.savedIndex, seal.mock.calls.length]).toEqual([3, 1]);
  stage(log);
  log.save(4);
  log.commitTo(4);
  log.saveAll();
  expect([append.mock.lastCall, seal.mock.calls.length]).toEqual([[[], 4], 2]);
});

test('saveAll saves the staged entries too', () => {
  const store = votingStore();
  const log = filled(3, 3, store);
  stage(log);
  log.saveAll();
  expect([store.last?.index, store.commitIndex]).toEqual([4, 3]);
});

test('saveCommitIndex seals the last write, whether or not more is to be saved', () => {
  const store = votingStore();
  const log = filled(3, 3, store);
  let seals = 0;
  store.seal = () => seals++;
  log.saveCommitIndex();
  expect([store.commitIndex, seals]).toEqual([3, 1]);
  log.saveCommitIndex();
  expect(seals).toBe(2);
});

/** What a leader stages and commits. */
function trim(log: LocalLog, floorIndex: number): void {
  expect(log.stageTrim(1, 0, floorIndex)).not.toBeNull();
  log.save(log.lastIndex);
  log.commitTo(log.lastIndex);
}

function pointOf(entry: Entry | null): LogPoint {
  if (entry === null) throw new Error('no entry');
  const { index, term, logNumber, bytes } = entry;
  return { index, term, logNumber, bytes: bytes.subarray(-32) };
}

/** A trim behind an entry, as another leader made it. */
function trimBehind(previous: Entry, floor: LogPoint): Entry {
  const { index, logNumber } = previous;
  const header = { index: index + 1, term: 1, logNumber, createdAt: 0 };
  return buildEntry(header, encodeTrim({ floor, identity: IDENTITY }), previous, undefined, EntryKind.Trim);
}

/**
 * A log of which nothing is left up to 5: 6 to 9 are logs, the rest of another cluster's log, and no identity
 * is known.
 */
const other = buildLog(logs(9));
function begun(): MemoryLogStore {
  const store = votingStore();
  store.beginAt(pointOf(other[4] ?? null), other.slice(5));
  return store;
}

describe('a trim', () => {
  test('removes the entries, and keeps the pushes that made them', () => {
    const log = filled(8, 6);
    trim(log, 4);
    log.trim(Infinity);
    expect(log.floor).toMatchObject({ index: 4, logNumber: 3 });
    expect([3, 4, 5].map((index) => log.entryAt(index)?.index)).toEqual([undefined, undefined, 5]);
    expect([log.isRecent(4), log.isRecent(5)]).toEqual([false, true]);
    expect([3, 4, 5].map((index) => log.logNumberAt(index))).toEqual([3, 3, 4]);
    expect([1, 3, 4].map((number) => log.indexOfCommitted(number))).toEqual([5, 5, 5]);
    expect(log.indexOfCommitted(99)).toBe(log.commitIndex + 1);
    expect([3, 4].map((number) => log.committedLog(number)?.index)).toEqual([undefined, 5]);
    const push = { session: SESSION, nonce: 2 };
    expect(log.pushes.find(push)).toBe(2);
    expect(
      log.pushEntries.answerTo({ payload: encodePayload({ id: push, key: 'key', value: 'value' }) }, 2),
    ).toMatchObject({
      index: 2,
      logNumber: 1,
    });
    expect(
      log.pushEntries.answerTo({ payload: encodePayload({ id: push, key: 'key', value: 'another' }) }, 2),
    ).toBeNull();
    expect(log.hasTrim(Infinity)).toBe(false);
  });

  test('removes the pushes of which the store has no receipts, and does not read them back', () => {
    const store = votingStore();
    const log = filled(8, 8, store);
    log.stageTrim(1, 0, 4);
    log.save(9);
    log.commitTo(9);
    const { receipts } = store;
    jest.spyOn(store, 'receipts', 'get').mockReturnValue({ ...receipts, first: 3 });
    log.trim(Infinity);
    expect([2, 3].map((nonce) => log.pushes.find({ session: SESSION, nonce }))).toEqual([undefined, 3]);
    expect(log.pushes.wouldKnow({ session: SESSION, nonce: 2 }, 1)).toBe(false);
    expect(log.readBack.remembersAll).toBe(true);
  });

  test('that is not committed removes nothing', () => {
    const log = filled(8, 8);
    expect(log.stageTrim(1, 0, 4)).not.toBeNull();
    log.save(log.lastIndex);
    log.trim(Infinity);
    expect([log.hasTrim(Infinity), log.floor.index]).toEqual([false, 0]);
  });

  test('may only name committed entries', () => {
    const log = filled(8, 6);
    expect(() => log.stageTrim(1, 0, 7)).toThrow(InvariantError);
    expect(log.lastIndex).toBe(8);
  });

  test('is not made by a node that does not know the cluster’s identity', () => {
    const log = open(begun());
    log.commitTo(9);
    expect([log.identity, log.stageTrim(1, 0, 7), log.lastIndex]).toEqual([null, null, 9]);
  });

  test('that was carried out is not carried out again after a restart, when it is read back', () => {
    const store = votingStore();
    const log = filled(8, 8, store);
    trim(log, 4);
    log.trim(Infinity);
    log.saveCommitIndex();
    const again = open(MemoryLogStore.from(store.snapshot()));
    while (!again.readBack.remembersAll) again.readBack.rememberOlder();
    expect(again.hasTrim(Infinity)).toBe(true);
    again.trim(Infinity);
    expect([again.hasTrim(Infinity), again.floor.index]).toEqual([false, 4]);
  });

  test('is carried out even if the store’s commitIndex is still below the new floor', () => {
    const store = votingStore();
    filled(8, 8, store);
    const log = open(store);
    const last = store.entryAt(8);
    if (last === null) throw new Error('no entry 8');
    log.replaceFrom([trimBehind(last, pointOf(store.entryAt(4)))], 0);
    log.commitTo(9);
    expect(store.commitIndex).toBe(0);
    log.trim(Infinity);
    expect([store.floor.index, store.commitIndex]).toEqual([4, 9]);
  });

  test('that another leader’s entries replace is never carried out', () => {
    const store = votingStore();
    filled(8, 8, store).saveCommitIndex();
    const log = open(store);
    const last = store.entryAt(8);
    if (last === null) throw new Error('no entry 8');
    expect(log.replaceFrom([trimBehind(last, pointOf(store.entryAt(4)))], 8)).toBe(true);
    expect(log.replaceFrom(buildLog(logs(2, 2), last), 8)).toBe(true);
    log.commitTo(10);
    expect(log.hasTrim(Infinity)).toBe(false);
  });

  test('gives a voter the cluster’s identity if the first entry is trimmed, and no other member', () => {
    const last = other[8];
    if (last === undefined) throw new Error('no entry 9');
    for (const membership of ['voter', 'rejoining'] as const) {
      const store = begun();
      store.append([trimBehind(last, pointOf(other[6] ?? null))], 10);
      store.setMembership(membership);
      const log = open(store);
      while (!log.readBack.remembersAll) log.readBack.rememberOlder();
      log.trim(Infinity);
      expect([log.floor.index, log.identity]).toEqual([7, membership === 'voter' ? IDENTITY : null]);
    }
  });
});

describe('a log that begins at a leader’s floor', () => {
  const floor = pointOf(buildLog(logs(20)).at(-1) ?? null);
  const behind = buildLog(logs(3), floor);

  test('has the entries after the floor, and counts all up to it as committed', () => {
    const store = votingStore();
    const log = filled(8, 6, store);
    const push = { session: SESSION, nonce: 5 };
    expect(log.pushes.find(push)).toBe(5);
    expect(log.beginAt(floor, behind)).toBe(true);
    expect([log.floor.index, log.lastIndex]).toEqual([20, 23]);
    expect([log.commitIndex, log.committedLogNumber]).toEqual([20, 20]);
    expect([log.committedLog(20), log.committedLog(21)]).toEqual([null, null]);
    log.commitTo(22);
    expect([21, 22, 23].map((number) => log.committedLog(number)?.index)).toEqual([21, 22, undefined]);
    expect([8, 20, 21].map((index) => log.isRecent(index))).toEqual([false, false, true]);
    // A push of what is forgotten may be one of the new log's, too.
    expect([log.pushes.find(push), log.pushes.firstIndex]).toEqual([undefined, 21]);
    expect([log.pushes.wouldKnow(push, 8), log.pushes.wouldKnow(push, 20)]).toEqual([false, true]);
    expect(log.readBack.remembersAll).toBe(true);
  });

  test('refuses entries that do not follow the floor, and changes nothing then', () => {
    const log = filled(8, 6);
    expect(log.beginAt({ ...floor, bytes: Buffer.alloc(32, 7) }, behind)).toBe(false);
    expect(log.beginAt({ ...floor, logNumber: 19 }, behind)).toBe(false);
    expect(log.beginAt(floor, behind.slice(1))).toBe(false);
    expect([log.floor.index, log.lastIndex, log.commitIndex]).toEqual([0, 8, 6]);
    expect(log.pushes.find({ session: SESSION, nonce: 5 })).toBe(5);
  });

  test('is read back only down to its floor after a restart', () => {
    const store = votingStore();
    filled(8, 6, store).beginAt(floor, behind);
    const log = open(MemoryLogStore.from(store.snapshot()));
    while (!log.readBack.remembersAll) log.readBack.rememberOlder();
    expect(log.pushes.firstIndex).toBe(21);
  });
});

test('an uncommitted entry is returned neither by its number nor by its key', () => {
  const log = filled(8, 6);
  expect([5, 6].map((number) => log.committedLog(number)?.index)).toEqual([6, undefined]);
  expect([5, 6].map((number) => log.indexOfCommitted(number))).toEqual([6, 7]);
  expect(log.lastOfKey(KEY, Infinity)).toMatchObject({ index: 6 });
  expect(log.lastOfKey(KEY, 6)).toMatchObject({ index: 5 });
});

test('a search for a prefix skips no uncommitted log, and scans the committed ones that are only staged', () => {
  const candidates = jest.fn(() => ({ first: 7, count: 1 }));
  const log = filled(8, 6, Object.assign(votingStore(), { prefixSearch: { candidates } }));
  expect([2, 6, 9].map((from) => log.candidates(KEY, from))).toEqual(
    [6, 6, 9].map((first) => ({ first, count: 0 })),
  );
  log.commitTo(stage(log).index);
  expect([2, 8].map((from) => log.candidates(KEY, from))).toEqual([
    { first: 7, count: 1 },
    { first: 8, count: CANDIDATES_MAX },
  ]);
});

describe('a log has capacity for pushes', () => {
  /** Stages until there is no room; returns how many entries that took. */
  function fill(log: LocalLog, value = 'value'): number {
    let count = 0;
    for (; log.hasCapacity; count++) stage(log, value);
    return count;
  }

  test('until the staged entries reach their limit of number or bytes', () => {
    const log = open(votingStore(), { FLUSH_ENTRIES_MAX: 5 });
    expect(fill(log)).toBe(5);
    log.save(log.lastIndex);
    expect(fill(log)).toBe(5);
    expect(fill(open(votingStore()), 'v'.repeat(FLUSH_BYTES_MAX / 4))).toBe(4);
  });

  test('until the uncommitted entries reach their limit, and again when they are committed', () => {
    const log = open(votingStore(), { UNCOMMITTED_ENTRIES_MAX: 5 });
    expect(fill(log)).toBe(5);
    log.save(log.lastIndex);
    expect(log.hasCapacity).toBe(false);
    log.commitTo(2);
    expect(fill(log)).toBe(2);
  });

  test('until the uncommitted bytes reach their limit, and again when they are committed or the node no longer leads', () => {
    const bytes = stage(open(votingStore())).bytes.length;
    const log = open(votingStore(), { UNCOMMITTED_BYTES_MAX: 5 * bytes });
    expect(fill(log)).toBe(5);
    log.save(log.lastIndex);
    expect(log.hasCapacity).toBe(false);
    log.commitTo(2);
    expect(fill(log)).toBe(2);
    log.dropStaged();
    expect(fill(log)).toBe(5);
  });
});

test('the entry of a remembered push is returned only once it is committed', () => {
  const log = filled(3, 2);
  const id = { session: SESSION, nonce: 3 };
  const push = { id, payload: encodePayload({ id, key: 'key', value: 'value' }) };
  expect(log.pushEntries.rememberedEntry(push)).toBeNull();
  log.commitTo(3);
  expect(log.pushEntries.rememberedEntry(push)).toMatchObject({ index: 3 });
});

test('after a start, a trim that was not carried out is found in steps, without reading the logs after it', () => {
  const store = votingStore();
  const before = filled(5, 5, store);
  trim(before, 4);
  for (let run = 0; run < 20; run++) {
    for (let count = 0; count < 5 * run + 1; count++) stage(before);
    before.stage(1, 0, null);
  }
  before.save(before.lastIndex);
  const log = open(store);
  const reads = jest.spyOn(store, 'entryAt');
  expect([log.readBack.findOlderTrims(), log.comingFloor]).toEqual([false, 0]);
  while (!log.readBack.findOlderTrims());
  expect([log.floor.logNumber, log.comingFloor]).toEqual([0, 3]);
  expect(reads.mock.calls.length).toBeLessThan(50);
});
