import { SPACE_REPORT_MS } from '../../../../src/mokka/replication/Follower';
import { NO_ROOM_PAUSE_MS } from '../../../../src/mokka/replication/Progress';
import { COPY_SPACE_WAIT_MS } from '../../../../src/limits/pairs';
import { COPY_FAILURE_KEPT_MS } from '../../../../src/mokka/pairs/PairCopies';
import type { Room, Space } from '../../../../src/storage/LogStore';
import { ExpiryBus } from '../expiry/ExpiryBus';
import { PairBus } from './PairBus';

const VALUE = 'v'.repeat(1000);
/** What the nine pairs in the first file take. */
const KEPT = 9 * 1081;

/** 25 pairs in three files. */
function busWithPairs() {
  const bus = new PairBus({ DELETES_AFTER_TRIM: 27 });
  bus.fill('put', 25, VALUE);
  return bus;
}

/** These nodes have this space from now on, and report it. */
function setSpace(bus: PairBus, names: string, space: Partial<Space>, room: Room = 'none') {
  for (const name of names)
    Object.assign(bus.store(name), {
      room,
      spaceOnDisk: { freeBytes: 0, keptBytes: KEPT, isFreeing: false, ...space },
    });
  for (let tick = 0; tick < 2; tick++) {
    bus.now += SPACE_REPORT_MS;
    for (const log of bus.logs.values()) log.tick(bus.now);
    bus.deliver();
  }
}

/**
 * Trims all, until a trim that waits for space has failed. Returns the bytes that its repeat reports as
 * missing.
 */
function missingOfTrim(bus: PairBus, floorIndex = 26) {
  bus.leader('a').proposeTrim(floorIndex);
  bus.run();
  bus.now += COPY_SPACE_WAIT_MS;
  bus.run(1);
  return bus.leader('a').copies.failureOf(floorIndex);
}

test.each([
  ['abc', 100],
  ['a', 100],
  ['bc', 100],
  ['b', 0],
])('if the disks of %s lack 100 bytes for the first file, a trim fails for %i', (names, missing) => {
  const bus = busWithPairs();
  setSpace(bus, names, { freeBytes: KEPT - 100 }, 'full');
  expect(missingOfTrim(bus)).toBe(missing);
  expect([bus.store('a').floor.logNumber, bus.leader('a').copies.isTrimming]).toEqual([
    missing ? 0 : 25,
    false,
  ]);
});

test('a trim that ends inside a file needs the space only for its own pairs', () => {
  const bus = busWithPairs();
  setSpace(bus, 'abc', { freeBytes: 2 * 1081 }, 'full');
  expect([missingOfTrim(bus, 3), missingOfTrim(bus, 6)]).toEqual([0, 1081]);
  expect(bus.store('a').floor.index).toBe(3);
});

test('a trim does not fail while trimmed files are being removed', () => {
  const bus = busWithPairs();
  setSpace(bus, 'abc', { isFreeing: true }, 'full');
  expect([missingOfTrim(bus), bus.leader('a').copies.isTrimming]).toEqual([0, true]);
});

test('a while after a failure, a trim waits for space again', () => {
  const bus = busWithPairs();
  setSpace(bus, 'abc', {}, 'full');
  expect(missingOfTrim(bus)).toBe(KEPT);
  bus.now += COPY_FAILURE_KEPT_MS;
  bus.run(1);
  expect(bus.leader('a').copies.failureOf(26)).toBe(0);
});

test('disks without room take a delete only if it leaves the space for the copies, or shortens them', () => {
  const bus = busWithPairs();
  setSpace(bus, 'abc', { freeBytes: KEPT });
  expect([bus.write('delete', 'missing'), bus.write('delete', 'k24')]).toEqual(['STORE_FULL', 'STORE_FULL']);
  expect(bus.write('delete', 'k0')).toMatchObject({ logNumber: 26 });
  setSpace(bus, 'bc', { freeBytes: 50 });
  expect(bus.write('delete', 'k1')).toBe('STORE_FULL');
});

test('disks without room take deletes while the log is almost empty', () => {
  const bus = busWithPairs();
  setSpace(bus, 'abc', { freeBytes: 2 * KEPT });
  const results = [1, 2, 3].map(() => bus.write('delete', 'missing'));
  expect(results).toMatchObject([{ logNumber: 26 }, { logNumber: 27 }, 'STORE_FULL']);
});

test('a leader that alone lacks the space for the next trim wants a follower that has it to lead', () => {
  const bus = busWithPairs();
  setSpace(bus, 'abc', { freeBytes: KEPT });
  expect(bus.log('a').fullness).toBe('quorum');
  setSpace(bus, 'a', {});
  expect(bus.log('a').fullness).toBe('leader');
  setSpace(bus, 'b', {});
  expect([bus.log('a').fullness, bus.leader('a').upToDateVoters]).toEqual(['quorum', ['c']]);
});

test('a leader keeps uncommitted entries within a third of what its followers have to spare', () => {
  const bus = busWithPairs();
  setSpace(bus, 'bc', { freeBytes: KEPT + 9000 }, 'some');
  let count = 0;
  for (; bus.log('a').hasCapacity; count++) bus.write(null, 'event', VALUE);
  expect(count).toBe(3);
  bus.run(1);
  expect(bus.log('a').hasCapacity).toBe(true);
});

test('a follower reports a change of its space only 200 ms after its last answer', () => {
  const bus = busWithPairs();
  setSpace(bus, 'b', { freeBytes: 1 });
  const { length } = bus.sent;
  Object.assign(bus.store('b'), { spaceOnDisk: { freeBytes: 2, keptBytes: 0, isFreeing: false } });
  bus.log('b').tick(bus.now + 199);
  expect(bus.sent).toHaveLength(length);
  bus.log('b').tick(bus.now + 200);
  expect(bus.sent.at(-1)?.message).toMatchObject({ space: { freeBytes: 2 } });
});

test('disks without room count the uncommitted deletes against their space', () => {
  const bus = busWithPairs();
  setSpace(bus, 'abc', { freeBytes: 120 });
  const results = ['k0', 'k1'].map((key) => bus.write('delete', key));
  expect(results).toMatchObject([{ logNumber: 26 }, 'STORE_FULL']);
  bus.now += NO_ROOM_PAUSE_MS;
  bus.log('a').tick(bus.now);
  bus.run(1);
  expect(bus.write('delete', 'k1')).toMatchObject({ logNumber: 27 });
});

test('a trim without space for copies still removes the logs before the first pair', () => {
  const bus = new PairBus();
  bus.fill(null, 3);
  bus.fill('put', 22, VALUE);
  setSpace(bus, 'abc', {}, 'full');
  expect(missingOfTrim(bus)).toBeGreaterThan(0);
  expect(bus.store('a').floor.logNumber).toBe(3);
});

test('an expiry waits while the disks have no space for it, and follows when they have', () => {
  const bus = new ExpiryBus();
  bus.put(300_001, 'session');
  setSpace(bus, 'abc', {});
  bus.tick(300_001);
  expect(bus.expired).toEqual([]);
  setSpace(bus, 'abc', { freeBytes: 2 * KEPT }, 'some');
  expect(bus.expired).toEqual(['session']);
});
