import { entryHash, type Entry } from '../../../../src/entry/Entry';
import type { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { Random } from '../../../support/Random';
import { runs } from '../../../support/runs';
import { ownSeed } from '../../../support/ownSeed';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { openOn, SMALL_STEPS } from '../../../support/storage/openOn';

const RECEIPTS_MAX = 12;
const LIMITS = {
  JOURNAL_BYTES: 20_480,
  JOURNAL_FILES_MAX: 8,
  SEGMENT_BYTES: 2500,
  BLOCK_BYTES: 1000,
  RECEIPTS_MAX,
  RECEIPT_STEP_BYTES: 1,
  ...SMALL_STEPS,
};
const LOG = buildLog(logs(120, 1, 700));

let disk: CrashingDisk;
let store: DurableLogStore;

beforeEach(() => {
  disk = new CrashingDisk();
  store = openOn(disk, LIMITS);
  store.setMembership('voter');
});

const at = (index: number) => LOG[index - 1] as Entry;

function appendTo(last: number, commitIndex = last): void {
  store.append(LOG.slice(store.last?.index ?? 0, last), commitIndex);
  disk.endLater();
}

function trimTo(floor: number): void {
  store.trimTo(at(floor));
  disk.endLater();
}

/** The receipts cover the last committed entries, and each belongs to the entry at its index. */
function expectReceipts(): void {
  const { receipts, floor, commitIndex } = store;
  expect(receipts.first).toBeLessThanOrEqual(Math.max(0, commitIndex - RECEIPTS_MAX) + 1);
  const trimmed = LOG.slice(receipts.first - 1, floor.index);
  expect(trimmed.filter((entry) => !receipts.read(entry.index, 1).lastHash.equals(entryHash(entry)))).toEqual(
    [],
  );
}

test('a trim far behind the end removes the receipts of an earlier trim, and their file', () => {
  appendTo(14);
  trimTo(10);
  expect(disk.names('receipts')).toHaveLength(1);
  appendTo(60);
  trimTo(30);
  expectReceipts();
  expect(disk.names('receipts')).toEqual([]);
});

test('receipts count as used space while their file is still being synced', () => {
  appendTo(14);
  store.trimTo(at(10));
  const { bytes, isWriting } = store.receipts;
  disk.endLater();
  expect(store.receipts.bytes).toBeGreaterThan(0);
  expect([isWriting, bytes]).toEqual([true, store.receipts.bytes]);
});

test('receipts keep their indexes when commits overtake the preparation of a trim', () => {
  appendTo(30);
  expect(store.receipts.prepare(at(29))).toBe(false);
  appendTo(36);
  trimTo(29);
  expectReceipts();
});

test.each([31, 32])('a trim that was prepared at 30 entries and ends at %i leaves no gap', (last) => {
  appendTo(30);
  store.receipts.prepare(at(29), 1);
  appendTo(last);
  trimTo(29);
  expectReceipts();
});

test('frequent trims keep no receipts beyond the limit', () => {
  for (let last = 6; last <= 60; last += 6) {
    appendTo(last);
    trimTo(last - 1);
  }
  expect(store.receipts.first).toBe(60 - RECEIPTS_MAX);
});

test('a store fails when a trim cannot remove a file of outdated receipts', () => {
  appendTo(14);
  trimTo(10);
  appendTo(60);
  const remove = disk.remove.bind(disk);
  jest.spyOn(disk, 'remove').mockImplementation((name) => {
    if (name.startsWith('receipts/')) throw new Error('EIO: i/o error');
    remove(name);
  });
  trimTo(30);
  expect(() => appendTo(61)).toThrow('EIO');
});

test('uncommitted entries displace no receipts', () => {
  appendTo(40, 30);
  trimTo(29);
  expectReceipts();
});

test.each([30, 31, 32, 33])(
  'with %i entries, the oldest needed receipt exists wherever its segment begins',
  (last) => {
    appendTo(last);
    trimTo(last - RECEIPTS_MAX + 1);
    expectReceipts();
  },
);

test.each(Array.from({ length: runs(200, 5) }, (_, count) => ownSeed() + count))(
  'appends, trims and restarts in any order keep the needed receipts: seed %i',
  (seed) => {
    const random = new Random(seed, 'receipts');
    for (let last = 10; last <= LOG.length; last += random.below(random.pick([4, 20]))) {
      appendTo(last, Math.max(store.commitIndex, last - random.below(6)));
      const floor = store.commitIndex - random.between(1, 2 * RECEIPTS_MAX);
      if (floor <= store.floor.index) continue;
      if (random.perMille(400)) store.receipts.prepare(at(floor));
      else store.trimTo(at(floor));
      if (random.perMille(200)) {
        disk = disk.copy();
        store = openOn(disk, LIMITS);
      }
      expectReceipts();
    }
  },
);
