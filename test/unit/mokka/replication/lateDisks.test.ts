import { StartError } from '../../../../src/shared/errors';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import { LocalLog } from '../../../../src/mokka/log/LocalLog';
import { entryHash, type Entry } from '../../../../src/entry/Entry';
import type { OnDurable } from '../../../../src/storage/LogStore';
import { MemoryLogStore } from '../../../../src/storage/MemoryLogStore';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { LogBus, run } from './LogBus';

/** Stores that report an append after its call: until then it counts for nothing. */

class LateStore extends MemoryLogStore {
  isLate = false;
  private unreported: OnDurable[] = [];

  constructor() {
    super();
    this.setMembership('voter');
  }

  override append(
    entries: readonly Entry[],
    commitIndex: number,
    onDurable: OnDurable = () => undefined,
  ): void {
    super.append(entries, commitIndex, this.isLate ? undefined : onDurable);
    if (this.isLate) this.unreported.push(onDurable);
  }

  /** Tells of the first so many appends. */
  report(count = Infinity, failure: StartError | null = null): void {
    for (const onDurable of this.unreported.splice(0, count)) onDurable(failure);
  }
}

/**
 * Three nodes, of which a leads term 1, has committed an entry, and some have disks that are late from then
 * on.
 */
function clusterOf(...late: readonly string[]): { bus: LogBus; stores: Map<string, LateStore> } {
  const bus = new LogBus(['a', 'b', 'c']);
  const stores = new Map(bus.names.map((name) => [name, new LateStore()]));
  for (const [name, store] of stores) bus.start(name, store);
  bus.elect('a', 1);
  for (const name of late) storeOf(stores, name).isLate = true;
  return { bus, stores };
}

function storeOf(stores: Map<string, LateStore>, name: string): LateStore {
  const store = stores.get(name);
  if (store === undefined) throw new Error(`no store ${name}`);
  return store;
}

/** The log of a node with a late disk, and the reports of that disk. */
function lateLog(): { store: LateStore; log: LocalLog; reports: (StartError | null)[] } {
  const store = new LateStore();
  store.isLate = true;
  const reports: (StartError | null)[] = [];
  const log = new LocalLog(
    store,
    () => '1d'.repeat(16),
    LOG_LIMITS,
    (failure) => reports.push(failure),
  );
  return { store, log, reports };
}

const answersOf = (bus: LogBus, name: string): number[] =>
  bus.sent.flatMap(({ from, message }) =>
    from === name && message.type === 'appended' && message.success ? [message.matchIndex] : [],
  );

test.each(['its disk has them', 'its followers have committed them'])(
  'a leader whose last entries are being synced takes pushes again when %s',
  (when) => {
    const { bus, stores } = clusterOf('a');
    bus.propose('a', 1);
    bus.log('a').flush(0);
    expect(bus.log('a').hasCapacity).toBe(false);
    if (when === 'its disk has them') storeOf(stores, 'a').report();
    else bus.settle('a');
    expect(bus.log('a').hasCapacity).toBe(true);
  },
);

test('a leader counts its own entries once they are on its disk', () => {
  const { bus, stores } = clusterOf('a');
  bus.isolate('c');
  const { committed } = bus.propose('a', 1);
  bus.settle('a');
  expect([committed.length, bus.log('a').localLog.commitIndex]).toEqual([0, 1]);
  storeOf(stores, 'a').report();
  expect([committed.length, bus.log('a').localLog.commitIndex]).toEqual([1, 2]);
});

test('a quorum without the leader commits while its own disk hangs', () => {
  const { bus } = clusterOf('a');
  const { committed } = bus.propose('a', 1);
  bus.settle('a');
  expect([committed.length, bus.log('a').localLog.savedIndex]).toEqual([1, 1]);
});

test('a follower acknowledges entries as they reach its disk', () => {
  const { bus, stores } = clusterOf('b');
  bus.isolate('c');
  const before = answersOf(bus, 'b').length;
  const first = bus.propose('a', 1);
  bus.log('a').flush(bus.now);
  bus.deliver();
  const second = bus.propose('a', 2);
  bus.log('a').flush(bus.now);
  bus.deliver();
  expect(answersOf(bus, 'b').slice(before)).toEqual([]);
  storeOf(stores, 'b').report(1);
  bus.deliver();
  expect([answersOf(bus, 'b').slice(before), first.committed.length, second.committed.length]).toEqual([
    [2],
    1,
    0,
  ]);
  storeOf(stores, 'b').report();
  bus.deliver();
  expect([answersOf(bus, 'b').slice(before), second.committed.length]).toEqual([[2, 3], 1]);
  // All is said.
  storeOf(stores, 'b').report();
  bus.log('b').saved();
  expect(answersOf(bus, 'b').slice(before)).toEqual([2, 3]);
});

test('an answer that waits for the disk is not sent to the next leader', () => {
  const { bus, stores } = clusterOf('c');
  bus.propose('a', 1);
  bus.settle('a');
  expect(bus.log('c').localLog.writtenIndex).toBe(2);
  bus.log('c').follow(2, 'b');
  const before = bus.sent.length;
  storeOf(stores, 'c').report();
  expect(bus.sent.slice(before)).toEqual([]);
});

test('a follower whose disk fills up claims no more than is on it', () => {
  const { bus, stores } = clusterOf('c');
  bus.propose('a', 1);
  bus.settle('a');
  const before = answersOf(bus, 'c').length;
  storeOf(stores, 'c').room = 'full';
  bus.log('c').tick(bus.now);
  expect(answersOf(bus, 'c').slice(before)).toEqual([1]);
});

test('a follower is readmitted once its log is on its disk up to the fence', () => {
  const { bus, stores } = clusterOf('c');
  bus.propose('a', 1);
  bus.settle('a');
  const store = storeOf(stores, 'c');
  store.setMembership('rejoining');
  const identity = bus.store('a').identity ?? '';
  const readmit = { type: 'readmit', term: 1, incarnation: run(1), index: 2, identity } as const;
  bus.log('c').receive('a', readmit, bus.now);
  expect(store.membership).toBe('rejoining');
  store.report();
  bus.log('c').receive('a', readmit, bus.now);
  expect(store.membership).toBe('voter');
});

test('a late save of replaced entries does not mark their replacements as saved', () => {
  const { store, log, reports } = lateLog();
  const old = buildLog(logs(5, 1));
  log.replaceFrom(old, 0);
  const next = buildLog(logs(3, 2), old[2]);
  log.replaceFrom(next, 0);
  store.report(1);
  expect([log.savedIndex, log.writtenIndex, reports]).toEqual([0, 6, [null]]);
  store.report(1);
  expect([log.savedIndex, reports]).toEqual([6, [null, null]]);
  log.replaceFrom(buildLog(logs(1, 3), old[1]), 0);
  expect([log.savedIndex, log.writtenIndex]).toEqual([2, 3]);
});

test('a late save of entries that a leader’s floor replaced does not mark the entries after it as saved', () => {
  const { store, log } = lateLog();
  log.replaceFrom(buildLog(logs(9, 1)), 0);
  const next = buildLog(logs(9, 2));
  const [floor] = next.slice(4);
  if (floor === undefined) throw new Error('no entry');
  expect(log.beginAt({ ...floor, bytes: entryHash(floor) }, next.slice(5, 7))).toBe(true);
  log.replaceFrom(next.slice(7), 0);
  expect([log.savedIndex, log.writtenIndex]).toEqual([7, 9]);
  store.report(1);
  expect(log.savedIndex).toBe(7);
  store.report(1);
  expect(log.savedIndex).toBe(9);
});

test('a write that fails later is reported, and its entries do not count', () => {
  const { store, log, reports } = lateLog();
  log.replaceFrom(buildLog(logs(2, 1)), 0);
  const failure = new StartError('STORE_FAILED', 'a simulated write failed');
  store.report(1, failure);
  expect([log.savedIndex, reports]).toEqual([0, [failure]]);
});
