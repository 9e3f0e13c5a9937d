import { readFileSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { readExtent, type EntryExtent } from '../../../src/entry/EntryExtent';
import { decodeEntries, encodeEntries } from '../../../src/entry/entryFrames';
import { BuildingDisk } from '../../../src/backup/BuildingDisk';
import type { DurableLogStore } from '../../../src/storage/durable/DurableLogStore';
import { STORE_LIMITS } from '../../../src/storage/StoreLimits';
import { buildLog, logs } from '../../support/storage/logFixture';
import { openOn } from '../../support/storage/openOn';
import { temporaryFolder } from '../../support/temporaryFolder';

/** A backup falls back to slower reads if an extent is wrong, so its result would not show such a fault. */

const COMMITTED = 60;
const LIMITS = { ...STORE_LIMITS, BLOCK_BYTES: 300, SEGMENT_BYTES: 3000, SEGMENT_WRITE_BYTES: 1 };
const MAX_BYTES = 700;

const entries = buildLog(logs(COMMITTED + 2));

let store: DurableLogStore;
beforeEach(async () => {
  const disk = new BuildingDisk(temporaryFolder());
  store = openOn(disk, LIMITS);
  store.setMembership('voter');
  store.append(entries, COMMITTED);
  await disk.idle();
});
afterEach(() => {
  jest.restoreAllMocks();
  store.close();
});

function extentAt(from: number): EntryExtent {
  const extent = store.locateEntries(from, MAX_BYTES);
  if (extent === null) throw new Error(`no segment has entry ${from}`);
  return extent;
}

test('the extent of each committed entry has that entry, and only committed ones after it', async () => {
  expect(extentAt(COMMITTED).name).not.toBe(extentAt(1).name);
  for (let from = 1; from <= COMMITTED; from++) {
    const page = decodeEntries((await readExtent(extentAt(from))) ?? Buffer.alloc(0));
    expect(page[0]?.index).toBe(from);
    expect(page).toEqual(entries.slice(from - 1, COMMITTED).slice(0, page.length));
  }
});

test('an entry that is not committed has no extent', () => {
  expect(store.locateEntries(COMMITTED + 1, MAX_BYTES)).toBeNull();
});

test('an extent inside a segment has about the requested size', () => {
  const { start, end } = extentAt(10);
  expect(end - start).toBeGreaterThanOrEqual(MAX_BYTES);
  expect(end - start).toBeLessThan(MAX_BYTES + 2 * LIMITS.BLOCK_BYTES);
});

test('a read of an extent returns no more entries than requested', async () => {
  expect(await readExtent(extentAt(10), 2)).toEqual(encodeEntries(entries.slice(9, 11)));
});

test.each<[string, (path: string, start: number) => void]>([
  ['removed', (path) => rmSync(path)],
  ['cut before it', truncateSync],
  ['cut inside an entry', (path, start) => truncateSync(path, start + 10)],
])('a read of an extent whose file is %s returns null', async (_, spoil) => {
  const extent = extentAt(10);
  spoil(join(extent.directory, extent.name), extent.start);
  expect(await readExtent(extent)).toBeNull();
});

test('a read of an extent whose file is cut returns nothing that its memory held before', async () => {
  const extent = extentAt(10);
  const path = join(extent.directory, extent.name);
  const used = readFileSync(path).subarray(extent.start, extent.end);
  truncateSync(path, extent.start);
  jest.spyOn(Buffer, 'allocUnsafeSlow').mockReturnValueOnce(used);
  expect(await readExtent(extent)).toBeNull();
});
