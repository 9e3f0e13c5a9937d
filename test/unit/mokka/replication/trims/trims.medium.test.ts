import { ProtocolError } from '../../../../../src/shared/errors';
import { buildEntry, EntryKind, entryTrim } from '../../../../../src/entry/Entry';
import type { LogPoint } from '../../../../../src/entry/LogPoint';
import { encodeTrim } from '../../../../../src/entry/trim';
import { MemoryLogStore } from '../../../../../src/storage/MemoryLogStore';
import { buildLog, empty, logs } from '../../../../support/storage/logFixture';
import { LogBus, run } from '../LogBus';

const NAMES = ['a', 'b', 'c'];
const IDENTITY = '1d'.repeat(16);

/** Three nodes, a leads in term 1, with so many logs, all committed everywhere. */
function busWith(logs: number): LogBus {
  const bus = new LogBus(NAMES);
  bus.elect('a', 1);
  for (let nonce = 1; nonce <= logs; nonce++) bus.propose('a', nonce);
  bus.settle('a');
  return bus;
}

/** Trims up to a committed index, everywhere. */
function trim(bus: LogBus, index: number): void {
  expect(bus.leader('a').proposeTrim(index)?.kind).toBe(EntryKind.Trim);
  bus.settle('a');
  for (const name of NAMES) carryOut(bus, name);
}

/** Appends and trims while c is isolated, and then reconnects it. */
function trimWithoutC(bus: LogBus, nonces: number[]): void {
  bus.isolate('c');
  for (const nonce of nonces) bus.propose('a', nonce);
  bus.settle('a');
  trim(bus, bus.log('a').localLog.commitIndex);
  bus.cut.clear();
  bus.leader('a').lost('c');
  bus.leader('a').heard('c', run(1), (bus.now += 10_000));
  for (let round = 0; round < 3; round++) bus.settle('a');
}

function carryOut(bus: LogBus, name: string): void {
  const { localLog } = bus.log(name);
  localLog.trim(localLog.commitIndex);
}

function floors(bus: LogBus): number[] {
  return NAMES.map((name) => bus.store(name).floor.index);
}

function lastHashes(bus: LogBus): Set<string | undefined> {
  return new Set(NAMES.map((name) => bus.store(name).last?.bytes.toString('hex')));
}

test('a trim is carried out on every node once it is committed, and names the entry at the floor', () => {
  const bus = busWith(5);
  const at4 = bus.store('a').entryAt(4);
  const entry = bus.leader('a').proposeTrim(4);
  expect(entry === null ? null : entryTrim(entry)).toMatchObject({ identity: IDENTITY, floor: { index: 4 } });
  for (const name of NAMES) carryOut(bus, name);
  expect(floors(bus)).toEqual([0, 0, 0]);
  bus.settle('a');
  for (const name of NAMES) carryOut(bus, name);
  expect(floors(bus)).toEqual([4, 4, 4]);
  expect(bus.store('b').floor.logNumber).toBe(3);
  expect(bus.log('b').localLog.isSameAt(4, at4?.bytes.subarray(-32) ?? Buffer.alloc(0))).toBe(true);
  expect(bus.log('b').localLog.committedLog(3)).toBeNull();
  expect(bus.log('b').localLog.committedLog(4)?.index).toBe(5);
});

test('a trim to an entry that is trimmed, or will be, makes no entry', () => {
  const bus = busWith(5);
  bus.leader('a').proposeTrim(4);
  expect(bus.leader('a').proposeTrim(3)).toBeNull();
  bus.settle('a');
  for (const name of NAMES) carryOut(bus, name);
  expect(bus.leader('a').proposeTrim(4)).toBeNull();
  const outcome = bus.propose('a', 6);
  bus.settle('a');
  expect(outcome.committed[0]).toMatchObject({ index: 8, logNumber: 6 });
  expect(lastHashes(bus).size).toBe(1);
});

test('of many requested trims one is pending, and the next is made once that is carried out', () => {
  const bus = busWith(9);
  const { localLog } = bus.log('a');
  const { lastIndex } = localLog;
  for (let index = 2; index <= 8; index++) bus.leader('a').proposeTrim(index);
  expect(localLog.lastIndex).toBe(lastIndex + 1);
  bus.settle('a');
  expect(bus.leader('a').proposeTrim(8)).toBeNull();
  for (const name of NAMES) carryOut(bus, name);
  expect(localLog.floor.index).toBe(2);
  expect(bus.leader('a').proposeTrim(8)?.index).toBe(lastIndex + 2);
});

test('the retry of a push is found, whether its entry is trimmed or not; another log with its nonce is refused', () => {
  const bus = busWith(5);
  trim(bus, 4);
  expect(bus.propose('a', 2).committed[0]).toMatchObject({ index: 3, logNumber: 2 });
  expect(bus.propose('a', 2, 'another value').refused).toEqual(['NONCE_REUSED']);
  const found = bus.propose('a', 4);
  expect(found.committed[0]).toMatchObject({ index: 5, logNumber: 4 });
});

test('a member that was away gets the floor and the entries after it', () => {
  const bus = busWith(3);
  bus.isolate('c');
  for (let nonce = 4; nonce <= 8; nonce++) bus.propose('a', nonce);
  bus.settle('a');
  expect(bus.store('c').last?.index).toBe(4);
  trim(bus, 7);
  expect(floors(bus)).toEqual([7, 7, 0]);
  bus.cut.clear();
  bus.leader('a').lost('c');
  bus.leader('a').heard('c', run(1), (bus.now += 10_000));
  bus.settle('a');
  expect(floors(bus)).toEqual([7, 7, 7]);
  expect(lastHashes(bus).size).toBe(1);
  expect(bus.log('c').localLog.committedLogNumber).toBe(8);
});

test('a member that lost its disk rejoins from the floor', () => {
  const bus = busWith(6);
  trim(bus, 5);
  bus.start('c', new MemoryLogStore(), run(2));
  bus.log('c').follow(1, 'a');
  bus.leader('a').lost('c');
  bus.leader('a').heard('c', run(2), (bus.now += 10_000));
  for (let round = 0; round < 3; round++) bus.settle('a');
  expect(floors(bus)).toEqual([5, 5, 5]);
  expect(bus.store('c').membership).toBe('voter');
  expect(bus.store('c').identity).toBe(IDENTITY);
});

test('a member whose log reaches past the leader’s floor keeps its entries, and gets the next ones', () => {
  const bus = busWith(5);
  // The leader's own log forgets at once; b has the trim, and has not carried it out.
  bus.leader('a').proposeTrim(4);
  bus.settle('a');
  carryOut(bus, 'a');
  bus.leader('a').lost('b');
  bus.leader('a').heard('b', run(1), (bus.now += 10_000));
  const sentBefore = bus.entriesSentTo('b');
  bus.propose('a', 9);
  bus.settle('a');
  expect(bus.store('b').floor.index).toBe(0);
  expect(bus.store('b').entryAt(2)).not.toBeNull();
  expect(bus.entriesSentTo('b')).toBeGreaterThan(sentBefore);
  expect(lastHashes(bus).size).toBe(1);
});

test('a leader whose floor is lower than a follower’s finds where they match', () => {
  const bus = busWith(5);
  bus.leader('a').proposeTrim(5);
  bus.settle('a');
  carryOut(bus, 'b');
  carryOut(bus, 'c');
  bus.elect('a', 2);
  bus.propose('a', 9);
  bus.settle('a');
  expect(floors(bus)).toEqual([0, 5, 5]);
  expect(lastHashes(bus).size).toBe(1);
});

test('a trim that was committed before a restart is carried out after it', () => {
  const bus = busWith(5);
  bus.leader('a').proposeTrim(4);
  bus.settle('a');
  bus.log('b').saveAll();
  bus.start('b', bus.store('b'), run(2));
  const { localLog } = bus.log('b');
  while (!localLog.readBack.remembersAll) localLog.readBack.rememberOlder();
  expect(localLog.hasTrim(localLog.commitIndex)).toBe(true);
  carryOut(bus, 'b');
  expect(bus.store('b').floor.index).toBe(4);
});

test('a trim waits until the node has searched its entries for its own pushes', () => {
  const bus = busWith(5);
  bus.leader('a').proposeTrim(4);
  bus.settle('a');
  const { localLog } = bus.log('b');
  localLog.trim(3);
  expect([localLog.hasTrim(3), localLog.floor.index]).toEqual([false, 0]);
});

describe('a leader that lies', () => {
  function append(bus: LogBus, floorOf: (point: LogPoint) => LogPoint): void {
    const last = bus.store('b').last;
    const at4 = bus.store('b').entryAt(4);
    if (last === null || at4 === null) throw new Error('no entries');
    const { index, term, logNumber } = last;
    const floor = floorOf({
      index: 4,
      term: at4.term,
      logNumber: at4.logNumber,
      bytes: at4.bytes.subarray(-32),
    });
    const content = encodeTrim({ floor, identity: IDENTITY });
    const header = { index: index + 1, term, logNumber, createdAt: 0 };
    const entry = buildEntry(header, content, last, undefined, EntryKind.Trim);
    const message = {
      type: 'append',
      term: 1,
      epoch: 1,
      previousIndex: index,
      previousTerm: term,
      previousHash: last.bytes.subarray(-32),
      floorLogNumber: null,
      commitIndex: index,
      entries: [entry],
    } as const;
    bus.log('b').receive('a', message, 0);
  }

  test.each<[string, (point: LogPoint) => LogPoint]>([
    ['another hash', (point) => ({ ...point, bytes: Buffer.alloc(32, 7) })],
    ['another term', (point) => ({ ...point, term: point.term + 1 })],
    ['another log number', (point) => ({ ...point, logNumber: point.logNumber - 1 })],
    ['the trim itself', (point) => ({ ...point, index: 8 })],
  ])('with a trim to %s is refused, and nothing is changed', (_, floorOf) => {
    const bus = busWith(5);
    expect(() => append(bus, floorOf)).toThrow(ProtocolError);
    expect(bus.store('b').last?.index).toBe(6);
    append(bus, (point) => point);
    expect(bus.store('b').last?.index).toBe(7);
  });

  test.each<[string, (point: LogPoint) => LogPoint]>([
    ['another hash', (point) => ({ ...point, bytes: Buffer.alloc(32, 7) })],
    ['another term', (point) => ({ ...point, term: point.term + 1 })],
    ['another log number', (point) => ({ ...point, logNumber: point.logNumber - 1 })],
    ['the trim itself', (point) => ({ ...point, index: 9 })],
  ])('with a trim to %s, sent with its floor, is refused: the follower goes on', (_, floorOf) => {
    const entries = buildLog([empty(1), ...logs(6)]);
    const [sixth, seventh] = entries.slice(5);
    if (sixth === undefined || seventh === undefined) throw new Error('no entries');
    // At the floor itself, and at the entry after it.
    for (const named of [sixth, seventh]) {
      const bus = new LogBus(NAMES);
      bus.store('b').append(entries.slice(0, 3), 2);
      bus.store('b').saveHardState({ term: 1, votedFor: 'a' });
      bus.start('b', bus.store('b'), run(2));
      bus.log('b').follow(1, 'a');
      const send = (floor: LogPoint): void => {
        const content = encodeTrim({ floor, identity: IDENTITY });
        const header = { index: 8, term: 1, logNumber: seventh.logNumber, createdAt: 0 };
        const message = {
          type: 'append',
          term: 1,
          epoch: 1,
          previousIndex: 6,
          previousTerm: 1,
          previousHash: sixth.bytes.subarray(-32),
          floorLogNumber: sixth.logNumber,
          commitIndex: 8,
          entries: [seventh, buildEntry(header, content, seventh, undefined, EntryKind.Trim)],
        } as const;
        bus.log('b').receive('a', message, 0);
      };
      const { index, term, logNumber, bytes } = named;
      const truth = { index, term, logNumber, bytes: bytes.subarray(-32) };
      // The follower first asks for receipts.
      send(truth);
      bus.log('b').receive('a', { type: 'receipts', term: 1, receipts: null }, 0);
      expect(() => send(floorOf(truth))).toThrow(ProtocolError);
      expect([bus.store('b').floor.index, bus.store('b').last?.index]).toEqual([0, 3]);
      send(truth);
      carryOut(bus, 'b');
      expect([bus.store('b').floor.index, bus.store('b').last?.index]).toEqual([index, 8]);
    }
  });

  test('with a floor above entries that it sent earlier is refused', () => {
    const bus = busWith(5);
    const message = {
      type: 'append',
      term: 1,
      epoch: 1,
      previousIndex: 6,
      previousTerm: 1,
      previousHash: Buffer.alloc(32, 7),
      floorLogNumber: 5,
      commitIndex: 6,
      entries: [],
    } as const;
    bus.log('c').localLog.commitIndex = 5;
    const follows = { index: 7, term: 1, logNumber: 5, createdAt: 0 };
    const entry = buildEntry(follows, null, { index: 6, term: 1, logNumber: 5, bytes: message.previousHash });
    expect(() => bus.log('c').receive('a', { ...message, entries: [entry] }, 0)).toThrow(ProtocolError);
    expect(bus.store('c').entryAt(3)).not.toBeNull();
  });
});

test('a member whose log begins at the floor recognises the retry of a push that was trimmed before', () => {
  const bus = busWith(0);
  bus.isolate('c');
  for (let nonce = 1; nonce <= 5; nonce++) bus.propose('a', nonce);
  bus.settle('a');
  const stored = bus.propose('a', 2).committed;
  trim(bus, 5);
  bus.cut.clear();
  bus.leader('a').lost('c');
  bus.leader('a').heard('c', run(1), (bus.now += 10_000));
  for (let round = 0; round < 3; round++) bus.settle('a');
  expect(floors(bus)).toEqual([5, 5, 5]);
  bus.elect('c', 2);
  const retried = bus.propose('c', 2);
  bus.settle('c');
  expect(stored.map(({ index }) => index)).toEqual([3]);
  expect([retried.refused, retried.committed.map(({ index }) => index)]).toEqual([[], [3]]);
});

test.each([true, false])(
  'a member that got no receipts for one floor requests those of the next; it began there: %s',
  (begins) => {
    const bus = busWith(0);
    jest.spyOn(bus.log('a').localLog.pushEntries, 'receiptsFrom').mockImplementationOnce(() => {
      if (!begins) bus.cut.add('c>a');
      return null;
    });
    trimWithoutC(bus, [1, 2]);
    expect(floors(bus)).toEqual([3, 3, begins ? 3 : 0]);
    trimWithoutC(bus, [3, 4]);
    expect(floors(bus)).toEqual([6, 6, 6]);
    bus.elect('c', 2);
    const retried = bus.propose('c', 3);
    bus.settle('c');
    expect(retried.committed.map(({ index }) => index)).toEqual([5]);
  },
);

test('a member that has begun at a floor drops its fetched receipts, and requests all for the next floor', () => {
  const bus = busWith(0);
  trimWithoutC(bus, [1, 2]);
  const receiptsFrom = jest.spyOn(bus.log('a').localLog.pushEntries, 'receiptsFrom');
  trimWithoutC(bus, [3, 4]);
  expect(receiptsFrom).toHaveBeenNthCalledWith(1, 1);
});
