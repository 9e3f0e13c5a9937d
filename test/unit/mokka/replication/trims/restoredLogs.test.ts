import { buildEntry, buildFirstEntry, entryHashHex, EntryKind } from '../../../../../src/entry/Entry';
import { GENESIS } from '../../../../../src/entry/LogPoint';
import { restoredEnd } from '../../../../../src/entry/RestoredEnd';
import { encodeTrim } from '../../../../../src/entry/trim';
import { MemoryLogStore, type StoreSnapshot } from '../../../../../src/storage/MemoryLogStore';
import { buildLog, logs } from '../../../../support/storage/logFixture';
import { LogBus, run } from '../LogBus';

/** Members that were restored from one backup, each by itself. */

const NAMES = ['a', 'b', 'c'];
const OF_BACKUP = 'ab'.repeat(16);

/** A log of one cluster, whose first entry and a trim have its identity. */
const first = buildFirstEntry({ term: 1, createdAt: 0 }, OF_BACKUP);
const behind = buildLog(logs(5), first);
const [floor = first, last = first] = [behind[1], behind.at(-1)];
const trim = buildEntry(
  { index: 7, term: 1, logNumber: 5, createdAt: 0 },
  encodeTrim({ floor: { ...floor, bytes: floor.bytes.subarray(-32) }, identity: OF_BACKUP }),
  last,
  undefined,
  EntryKind.Trim,
);
const entries = [first, ...behind, trim];

/** The log that `restore` writes from its backup. */
const RESTORED: StoreSnapshot = {
  hardState: { term: 1, votedFor: null },
  membership: 'voter',
  identity: null,
  restored: restoredEnd(7, entryHashHex(trim)),
  commitIndex: 7,
  floor: GENESIS,
  entries,
};

/** @param now when the first leader is elected */
function restored(now: number): LogBus {
  const bus = new LogBus(NAMES);
  bus.now = now;
  for (const name of NAMES) bus.start(name, MemoryLogStore.from(RESTORED));
  return bus;
}

function identities(bus: LogBus): (string | null)[] {
  return NAMES.map((name) => bus.store(name).identity);
}

/** Reads the whole log back, as a node does after its start, and carries out what it finds. */
function readBack(bus: LogBus, name: string): void {
  const { localLog } = bus.log(name);
  localLog.learnIdentity();
  while (!localLog.readBack.remembersAll) localLog.readBack.rememberOlder();
  localLog.trim(Infinity);
}

test('the identities in the restored entries do not count', () => {
  const bus = restored(0);
  for (const name of NAMES) readBack(bus, name);
  expect(NAMES.map((name) => bus.store(name).floor.index)).toEqual([3, 3, 3]);
  expect(identities(bus)).toEqual([null, null, null]);
});

test('all members learn one identity, and those of another restore of the same backup another one', () => {
  const known = [0, 1].map((now) => {
    const bus = restored(now);
    bus.elect('a', 2);
    const [identity] = identities(bus);
    expect(identity).toMatch(/^[0-9a-f]{32}$/);
    expect(identities(bus)).toEqual([identity, identity, identity]);
    expect(NAMES.map((name) => bus.store(name).restored)).toEqual([null, null, null]);
    return identity;
  });
  expect(known[0]).not.toBe(known[1]);
});

test('an uncommitted first entry gives no identity; the next leader’s entry does', () => {
  const bus = restored(0);
  bus.isolate('a');
  bus.elect('a', 2);
  expect(identities(bus)).toEqual([null, null, null]);
  bus.now++;
  bus.elect('b', 3, ['c']);
  const identity = bus.store('b').identity;
  expect(identity).not.toBeNull();
  bus.cut.clear();
  bus.log('a').follow(3, 'b');
  bus.leader('b').lost('a');
  bus.leader('b').heard('a', run(1), (bus.now += 10_000));
  bus.settle('b');
  expect(identities(bus)).toEqual([identity, identity, identity]);
});

test('a member that ends before it learns the identity finds it in its log', () => {
  const bus = restored(0);
  bus.elect('a', 2);
  const identity = bus.store('a').identity;
  bus.log('b').saveCommitIndex(0);
  const { restored: end } = RESTORED;
  bus.start(
    'b',
    MemoryLogStore.from({ ...bus.store('b').snapshot(), identity: null, restored: end ?? null }),
  );
  bus.log('b').localLog.learnIdentity();
  expect(bus.store('b').identity).toBe(identity);
});

test('a member that was away until the cluster’s first entry was trimmed learns the identity from the trim', () => {
  const bus = restored(0);
  bus.isolate('c');
  bus.elect('a', 2, ['b']);
  for (const name of NAMES) readBack(bus, name);
  for (let nonce = 11; nonce <= 13; nonce++) bus.propose('a', nonce);
  bus.settle('a');
  expect(bus.leader('a').proposeTrim(10)).not.toBeNull();
  bus.settle('a');
  bus.log('a').localLog.trim(Infinity);
  expect(bus.store('a').floor.index).toBe(10);
  bus.cut.clear();
  bus.log('c').follow(2, 'a');
  bus.leader('a').lost('c');
  bus.leader('a').heard('c', run(1), (bus.now += 10_000));
  bus.settle('a');
  expect(bus.store('c').floor.index).toBe(10);
  expect(bus.store('c').identity).toBe(bus.store('a').identity);
});

test('a member that lost its disk learns the identity when it is readmitted', () => {
  const bus = restored(0);
  bus.elect('a', 2);
  bus.start('c', new MemoryLogStore(), run(2));
  bus.log('c').follow(2, 'a');
  bus.leader('a').lost('c');
  bus.leader('a').heard('c', run(2), (bus.now += 10_000));
  for (let round = 0; round < 3; round++) bus.settle('a');
  expect(bus.store('c').membership).toBe('voter');
  expect(bus.store('c').identity).toBe(bus.store('a').identity);
});
