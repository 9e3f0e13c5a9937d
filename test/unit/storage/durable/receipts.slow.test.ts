import { entryHash, entryPushId, type Entry } from '../../../../src/entry/Entry';
import { GENESIS_HASH } from '../../../../src/entry/LogPoint';
import { Receipts } from '../../../../src/entry/Receipts';
import type { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { openOn, SMALL_STEPS } from '../../../support/storage/openOn';

const LIMITS = {
  JOURNAL_BYTES: 10_240,
  JOURNAL_FILES_MAX: 8,
  SEGMENT_BYTES: 2500,
  BLOCK_BYTES: 1000,
  ...SMALL_STEPS,
};
const LOG = buildLog(logs(40, 1, 700));

const FILLED = new CrashingDisk();
beforeAll(() => {
  const store = openOn(FILLED, LIMITS);
  store.setMembership('voter');
  for (const entry of LOG) {
    store.append([entry], entry.index);
    FILLED.endLater();
  }
});

function at(index: number): Entry {
  const entry = LOG[index - 1];
  if (entry === undefined) throw new Error(`no entry ${index}`);
  return entry;
}

/** The store has the receipts of all entries from an index on up to its floor, and of none before. */
function expectReceipts(store: DurableLogStore, first = 1): void {
  const { receipts, floor } = store;
  expect(receipts.first).toBe(first);
  if (first > floor.index) return;
  const read = receipts.read(first, Infinity);
  expect([read.first, read.last]).toEqual([first, floor.index]);
  for (let index = first; index <= floor.index; index++) {
    const entry = at(index);
    const { term, logNumber, createdAt } = entry;
    const receipt = read.at(index);
    expect(receipt).toMatchObject({ index, term, logNumber, createdAt, push: entryPushId(entry) });
    expect(receipt?.bytes.equals(entryHash(entry))).toBe(true);
  }
}

function segments(disk: CrashingDisk): number {
  return disk.names('log').length;
}

test('a store has the receipts of all trimmed entries, after any trim and after a restart', () => {
  const disk = FILLED.copy();
  let store = openOn(disk, LIMITS);
  expectReceipts(store);
  for (const floor of [1, 2, 9, 10, 25, 26, 39]) {
    store.trimTo(at(floor));
    expectReceipts(store);
    disk.endLater();
    expectReceipts(store);
    store.close();
    store = openOn(disk, LIMITS);
    expectReceipts(store);
  }
  expect(segments(disk)).toBeLessThan(3);
});

test('a start that writes the receipts of a trim keeps those of earlier trims', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  store.trimTo(at(10));
  disk.endLater();
  // The process ends before the receipts of this trim are written.
  store.trimTo(at(25));
  const killed = disk.copy();
  openOn(killed, LIMITS).close();
  expectReceipts(openOn(killed, LIMITS));
});

test('the size of the receipts matches that of their files, also after a restart', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  const { receipts } = store;
  const bytes = (): number =>
    disk.names('receipts').reduce((sum, name) => sum + disk.bytesOf(`receipts/${name}`).length, 0);
  for (const floor of [10, 25, 39]) {
    store.trimTo(at(floor));
    disk.endLater();
    expect(receipts.bytes / bytes()).toBeGreaterThan(0.8);
    expect(receipts.bytes / bytes()).toBeLessThanOrEqual(1);
  }
  expect(openOn(disk.copy(), LIMITS).receipts.bytes).toBe(receipts.bytes);
});

test('a crash at any step of a trim keeps the receipts, in the segments or in their file', () => {
  for (let changes = 0, isOver = false; !isOver; changes++) {
    const disk = FILLED.copy();
    const store = openOn(disk, LIMITS);
    let left = changes;
    disk.beforeChange = () => {
      if (left-- <= 0) throw new Error('crash');
    };
    try {
      store.trimTo(at(20));
      disk.endLater();
      isOver = left > 0;
    } catch {
      // The process ends there.
    }
    for (const crashed of [disk.copy(), disk.crash(() => 0)]) {
      const next = openOn(crashed, LIMITS);
      expectReceipts(next);
      crashed.endLater();
      expectReceipts(next);
    }
  }
});

describe('the receipts are there at the next start when one disk operation fails', () => {
  /** Does something with a disk again and again, each time with another change or sync that fails, until none does. */
  function failingOnce(from: CrashingDisk, work: (disk: CrashingDisk) => void): void {
    for (let failing = 0, isOver = false; !isOver; failing++) {
      const disk = from.copy();
      let done = 0;
      disk.beforeChange = disk.beforeLater = () => {
        if (done++ === failing) throw new Error('EIO: i/o error');
      };
      try {
        work(disk);
      } catch {
        // The node ends there.
      }
      isOver = done <= failing;
      for (const left of [disk.copy(), disk.crash(() => 0)]) expectReceipts(openOn(left, LIMITS));
    }
  }

  test('during a trim', () => {
    failingOnce(FILLED, (disk) => {
      openOn(disk, LIMITS).trimTo(at(20));
      disk.endLater();
    });
  });

  test('during a start that completes a trim', () => {
    const trimmed = FILLED.copy();
    openOn(trimmed, LIMITS).trimTo(at(20));
    failingOnce(trimmed, (disk) => {
      openOn(disk, LIMITS);
      disk.endLater();
    });
  });
});

test('trimmed segments stay until their receipts are on disk, even while those of an earlier trim are removed', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  const begun: (() => void)[] = [];
  disk.onLater = (end) => begun.push(end);
  const endAll = (): void => {
    for (let end = begun.shift(); end !== undefined; end = begun.shift()) end();
  };
  store.trimTo(at(12));
  const [first] = begun.splice(0);
  store.trimTo(at(30));
  const [second] = begun.splice(0);
  // The sync of the later receipts takes long.
  first?.();
  endAll();
  expectReceipts(openOn(disk.copy(), LIMITS));
  second?.();
  endAll();
  expectReceipts(openOn(disk.copy(), LIMITS));
  expect(segments(disk)).toBeLessThan(segments(FILLED) / 2);
});

test('receipts take effect in the order of their trims, whichever reach the disk first', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  const begun: (() => void)[] = [];
  disk.onLater = (end) => begun.push(end);
  store.trimTo(at(12));
  const [first] = begun.splice(0);
  store.trimTo(at(30));
  for (let end = begun.shift(); end !== undefined; end = begun.shift()) end();
  expectReceipts(openOn(disk.copy(), LIMITS));
  first?.();
  for (let end = begun.shift(); end !== undefined; end = begun.shift()) end();
  expectReceipts(openOn(disk.copy(), LIMITS));
  expect(segments(disk)).toBeLessThan(segments(FILLED) / 2);
});

test('on a full disk a trim still frees space, and its receipts are written when there is room', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  const before = segments(disk);
  disk.isFull = () => true;
  store.trimTo(at(30));
  disk.endLater();
  expect(segments(disk)).toBeLessThan(before / 2);
  expectReceipts(store);
  disk.isFull = () => false;
  store.seal();
  disk.endLater();
  expectReceipts(openOn(disk.copy(), LIMITS));
});

test('receipts that found no room are written under steady appends, without a seal', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  disk.isFull = () => true;
  store.trimTo(at(30));
  disk.endLater();
  disk.isFull = () => false;
  for (const entry of buildLog(logs(2, 1, 700), store.last)) store.append([entry], entry.index);
  disk.endLater();
  expectReceipts(openOn(disk.copy(), LIMITS));
});

test('writing receipts late does not stop the removal of segments that were trimmed on a full disk', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  disk.isFull = () => true;
  store.trimTo(at(30));
  disk.isFull = () => false;
  store.seal();
  disk.endLater();
  expect(segments(disk)).toBeLessThan(segments(FILLED) / 2);
  expectReceipts(openOn(disk.copy(), LIMITS));
});

test('without room, no receipts are written until a trim or beginAt has freed some', () => {
  const begun = buildLog(logs(2, 2, 10), at(40));
  const frees: readonly ((store: DurableLogStore) => void)[] = [
    (store) => store.trimTo(at(30)),
    (store) =>
      store.beginAt(begun[0] ?? at(1), begun.slice(1), Receipts.of(begun.slice(0, 1), entryHash(at(40)))),
  ];
  for (const free of frees) {
    const disk = FILLED.copy();
    const store = openOn(disk, LIMITS);
    store.lookedAt({ freeBytes: 0, sizeBytes: 1e9 });
    const before = segments(disk);
    free(store);
    store.seal();
    disk.endLater();
    expect(segments(disk)).toBeLessThan(before / 2);
    expect(disk.names('receipts')).toEqual([]);
    expect(store.receipts.first).toBeLessThanOrEqual(store.floor.index);
    store.lookedAt({ freeBytes: 1e9, sizeBytes: 1e9 });
    store.seal();
    disk.endLater();
    expect(openOn(disk.copy(), LIMITS).receipts.first).toBe(store.receipts.first);
  }
});

test('after beginAt a store has the receipts that were passed to it', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  const later = buildLog(logs(20, 2, 10), at(40));
  const floor = later[9];
  if (floor === undefined) throw new Error('no floor');
  store.beginAt(floor, later.slice(10), Receipts.of(later.slice(0, 10), entryHash(at(40))));
  for (const each of [
    store,
    openOn(
      disk.crash(() => 0),
      LIMITS,
    ),
  ]) {
    expect(each.receipts.first).toBe(41);
    expect(each.receipts.read(41, 100).at(50)?.bytes.equals(entryHash(floor))).toBe(true);
  }
});

test('beginAt drops the receipts that were collected for an earlier trim', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  const later = buildLog(logs(40, 2, 700), at(40));
  const [floor, next] = [later[9], later[29]];
  if (floor === undefined || next === undefined) throw new Error('no floor');
  store.receipts.prepare(at(25));
  store.beginAt(floor, later.slice(10), Receipts.of(later.slice(0, 10), entryHash(at(40))));
  store.append([], next.index + 5);
  disk.endLater();
  store.trimTo(next);
  disk.endLater();
  for (const each of [store, openOn(disk.copy(), LIMITS)]) {
    const read = each.receipts.read(41, Infinity);
    expect([read.first, read.last]).toEqual([41, next.index]);
    for (const entry of later.slice(0, 30))
      expect(read.at(entry.index)?.bytes.equals(entryHash(entry))).toBe(true);
  }
});

test('a leader’s receipts replace those of a trim that are still being written', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  store.trimTo(at(20));
  const later = buildLog(logs(20, 2, 10), at(40));
  const floor = later[9];
  if (floor === undefined) throw new Error('no floor');
  const receipts = Receipts.of([...LOG, ...later.slice(0, 10)], GENESIS_HASH);
  store.beginAt(floor, later.slice(10), receipts);
  disk.endLater();
  store.append([], floor.index + 1);
  expect(openOn(disk.copy(), LIMITS).receipts.read(1, Infinity).bytes).toEqual(receipts.bytes);
});

test('after a trim by an earlier release, receipts begin with the second remaining entry', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  store.trimTo(at(20));
  disk.endLater();
  store.close();
  for (const name of disk.names('receipts')) disk.replace(`receipts/${name}`, null);
  const first = Math.min(...disk.names('log').map((name) => Number.parseInt(name, 10)));
  expectReceipts(openOn(disk, LIMITS), Math.min(first + 1, 21));
});

test('a flipped bit in a file of receipts is reported with the file', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  store.trimTo(at(20));
  disk.endLater();
  store.close();
  const [name = ''] = disk.names('receipts');
  const path = `receipts/${name}`;
  const bytes = Buffer.from(disk.bytesOf(path));
  for (let offset = 0; offset < bytes.length; offset += 97) {
    const damaged = Buffer.from(bytes);
    damaged.writeUInt8((damaged[offset] ?? 0) ^ 4, offset);
    disk.replace(path, damaged);
    expect(() => openOn(disk, LIMITS)).toThrow(path);
  }
});

test('receipts are read as they were written, whole and in pieces', () => {
  const all = Receipts.of(LOG, GENESIS_HASH);
  expect(Receipts.decode(all.bytes).bytes).toEqual(all.bytes);
  const [one, other] = [all.slice(1, 17), all.slice(18, 99)];
  expect([one.last, other.first, other.last]).toEqual([17, 18, 40]);
  expect(other.previousHash).toEqual(one.lastHash);
  expect(Receipts.join([one, other]).bytes).toEqual(all.bytes);
  expect(() => Receipts.join([one, all.slice(19, 99)])).toThrow('a gap');
  expect(() => Receipts.join([one, all.slice(17, 99)])).toThrow('the receipt of 17');
  expect([all.at(0), all.at(41)]).toEqual([null, null]);
  for (const cut of [0, 10, 38, all.bytes.length - 1])
    expect(() => Receipts.decode(all.bytes.subarray(0, cut))).toThrow('receipts');
});

test('appends continue the preparation of a trim, so that it keeps up with them', () => {
  const disk = FILLED.copy();
  const store = openOn(disk, LIMITS);
  expect(store.receipts.prepare(at(25), 1)).toBe(false);
  for (const entry of buildLog(logs(10, 2, 700), at(40))) store.append([entry], entry.index);
  expect(store.receipts.prepare(at(25), 1)).toBe(true);
  store.trimTo(at(25));
  expectReceipts(store);
});
