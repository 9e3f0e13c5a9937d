import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { contentOf, entryHashHex, hasKeyPrefix, isErased, type Entry } from '../../../../src/entry/Entry';
import { readExtent } from '../../../../src/entry/EntryExtent';
import type { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import { verifyStore } from '../../../../src/storage/durable/verifyStore';
import { REWRITE_NAME } from '../../../../src/storage/erasure/SegmentRewrite';
import { ERASURE_LEVEL, type ErasureStep } from '../../../../src/storage/LogStore';
import { STORE_LIMITS } from '../../../../src/storage/StoreLimits';
import { errorOf } from '../../../../src/system/systemErrors';
import { Random } from '../../../support/Random';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { orderAfter } from '../../../support/storage/erasureFixture';
import { buildLog, indexesOfKey, logs } from '../../../support/storage/logFixture';
import { openOn } from '../../../support/storage/openOn';
import { SteppedDisk } from '../../../support/storage/SteppedDisk';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { LIMITS } from './usedDisk';
import { present } from '../../../support/present';

type Disk = CrashingDisk | SteppedDisk;

const isSecret = (entry: Entry): boolean => hasKeyPrefix(entry, Buffer.from('secret'));

/** A store whose logs at these indexes have the key `secret`. */
function filled(disk: Disk, count: number, isAt: (index: number) => boolean, limits = LIMITS) {
  const store = openOn(disk, limits);
  store.setMembership('voter');
  store.setLevel(ERASURE_LEVEL);
  const specs = logs(count, 1, 60).map((spec, at) => ({
    ...spec,
    key: isAt(at + 1) ? 'secret' : `k${at % 7}`,
  }));
  const entries = buildLog(specs);
  const batch = Math.ceil(count / 20);
  for (let at = 0; at < count; at += batch) {
    store.append(entries.slice(at, at + batch), at);
    disk.endLater();
  }
  return { store, entries };
}

function order(store: DurableLogStore, key = 'secret', isPrefix = false): void {
  const entry = orderAfter(present(store.last), key, { isPrefix });
  store.append([entry], entry.index);
}

function work({ erasure }: DurableLogStore, disk: Disk, each: () => void = () => undefined): ErasureStep {
  for (let steps = 0; erasure.isDue; steps++) {
    if (steps > 10_000) throw new Error('the erasure does not end');
    if (erasure.step() === 'failed') return 'failed';
    disk.endLater();
    each();
  }
  return 'worked';
}

function beginRewrite({ erasure }: DurableLogStore, disk: CrashingDisk): void {
  while (!disk.allNames().includes(REWRITE_NAME)) {
    expect([erasure.isDue, erasure.step() === 'failed']).toEqual([true, false]);
    disk.endLater();
  }
}

function expectErased(store: DurableLogStore, entries: readonly Entry[]): void {
  const held = entries.slice(store.floor.index);
  const read = store.read(store.floor.index + 1, Infinity, held.length);
  expect(read.map(entryHashHex)).toEqual(held.map(entryHashHex));
  expect(read.map(isErased)).toEqual(held.map(isSecret));
}

const tracesOn = (disk: CrashingDisk, entries: readonly Entry[]): number[] => {
  disk.settle();
  return entries
    .filter((entry) => isSecret(entry) && disk.has(contentOf(entry.bytes)))
    .map(({ index }) => index);
};

const segmentsOf = (disk: CrashingDisk) =>
  new Map(disk.names('log').map((name) => [name, disk.bytesOf(`log/${name}`)]));

test.each([false, true])('only the segments with a value are replaced (by prefix: %s)', (isPrefix) => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 60, (index) => index === 15);
  const { indexing } = store.prefixSearch;
  order(store, 'none');
  work(store, disk);
  while (indexing.work !== null) indexing.step();
  const before = segmentsOf(disk);
  const reads = jest.spyOn(store['parts'].segments, 'readBlocks');
  order(store, isPrefix ? 'sec' : 'secret', isPrefix);
  work(store, disk);
  const closed = [...before].slice(0, -1);
  expect(closed.filter(([name, bytes]) => segmentsOf(disk).get(name) !== bytes)).toHaveLength(1);
  expect([...segmentsOf(disk).keys()].sort()).toEqual([...before.keys()].sort());
  // The indexes pass all closed segments but one. The other is the open one.
  expect(new Set(reads.mock.calls.map(([segment]) => segment)).size).toBe(2);
  expect([tracesOn(disk, entries), indexing.lacking, indexesOfKey(store, 'secret')]).toEqual([[], 0, [15]]);
  expectErased(store, entries);
});

test('an order is not carried out before its commit, nor after it was replaced', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 20, () => true);
  store.append([orderAfter(present(store.last), 'secret')], 20);
  expect([store.erasure.orders, store.erasure.isDue]).toEqual([[21], false]);
  store.append(buildLog(logs(1, 2), entries.at(-1)), 21);
  expect([store.erasure.orders, store.erasure.isDue]).toEqual([[], false]);
});

test('a crash at any write of an erasure loses no entry, and the next start ends the work', () => {
  for (let crashAt = 0, hasEnded = false; !hasEnded; crashAt++) {
    const random = new Random(crashAt, 'crash');
    const disk = new CrashingDisk();
    const { store, entries } = filled(disk, 26, (index) => index % 4 === 2);
    store.trimTo(present(entries[2]));
    order(store);
    let left = crashAt;
    disk.beforeChange = () => {
      if (left-- <= 0) throw new Error('the power is off');
    };
    errorOf(() => work(store, disk));
    hasEnded = !store.erasure.isDue;
    const after = crashAt % 3 === 0 ? disk.kill() : disk.crash((limit) => random.below(limit));
    const opened = openOn(after, LIMITS);
    expect(after.allNames()).not.toContain(REWRITE_NAME);
    if (hasEnded) expect(opened.erasure.isDue).toBe(false);
    work(opened, after);
    expect({ crashAt, traces: tracesOn(after, entries) }).toEqual({ crashAt, traces: [] });
    expectErased(opened, entries);
  }
});

test('appends and a trim between the steps of an erasure lose nothing', () => {
  for (let trimAt = 0; trimAt < 60; trimAt += 3) {
    const disk = new CrashingDisk();
    const { store, entries } = filled(disk, 40, (index) => index % 2 === 0);
    order(store);
    let steps = 0;
    const result = work(store, disk, () => {
      store.append(buildLog(logs(1), store.last), present(store.last).index);
      if (steps++ === trimAt) store.trimTo(present(entries[25]));
    });
    expect([result, tracesOn(disk, entries)]).toEqual(['worked', []]);
    expectErased(openOn(disk.restart(), LIMITS), entries);
  }
});

test('a damaged value is not erased, so the damage stays visible, and the other files are erased', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 40, (index) => index === 3 || index === 30);
  const [name = ''] = disk.names('log').sort();
  const bytes = disk.bytesOf(`log/${name}`);
  const at = bytes.indexOf(present(entries[2]).bytes) + 20;
  bytes[at] = bytes.readUInt8(at) ^ 1;
  order(store);
  expect(work(store, disk)).toBe('failed');
  expect(store.erasure).toMatchObject({
    doneTo: 0,
    problem: expect.stringContaining('damaged at position 3') as string,
  });
  expect([tracesOn(disk, entries), disk.allNames().includes(REWRITE_NAME)]).toEqual([[3], false]);
});

test('a rewrite that finds the disk full leaves the store usable, and is done at the next try', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 40, (index) => index === 3);
  order(store, 'none');
  work(store, disk);
  order(store);
  disk.beforeChange = (what) => {
    if (/^write .* of log\/rewrite/.test(what)) throw new Error('ENOSPC: no space left on device');
  };
  expect([work(store, disk), store.erasure.problem]).toEqual(['failed', 'ENOSPC: no space left on device']);
  expect(disk.allNames()).not.toContain(REWRITE_NAME);
  disk.beforeChange = () => undefined;
  expect([work(store, disk), store.erasure.problem, tracesOn(disk, entries)]).toEqual(['worked', null, []]);
});

test('a store is not done while a trimmed file with a value waits for its archive', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 40, (index) => index === 3);
  store.setIdentity('ab'.repeat(16));
  store.close();
  const archive = { take: () => undefined, problem: 'it is full', close: () => undefined };
  const opened = openOn(disk.restart(), LIMITS, archive);
  opened.trimTo(present(entries[20]));
  order(opened);
  expect([work(opened, disk), opened.erasure.problem]).toEqual([
    'failed',
    'trimmed files wait for the archive',
  ]);
});

test.each([10, 6000])(
  'large files pass a check after an erasure of every %dth log, and an old extent is not read',
  async (apart) => {
    const directory = temporaryFolder();
    const disk = new SteppedDisk(directory);
    const limits = { ...STORE_LIMITS, SEGMENT_BYTES: 1_500_000 };
    const { store, entries } = filled(disk, 25_000, (index) => index % apart === 0 || index > 24_000, limits);
    const extent = store.locateEntries(500, 10_000);
    const before = present(store.trimmable()[0]).bytes;
    order(store);
    work(store, disk);
    expect(present(store.trimmable()[0]).bytes).toBeLessThan(before);
    expect([
      await readExtent(present(extent)),
      await readExtent(present(store.locateEntries(500, 1))),
    ]).toEqual([null, expect.any(Buffer)]);
    expectErased(store, entries);
    store.close();
    expect(await verifyStore([directory], () => undefined)).toMatchObject({ logs: 25_000, wrongIndexes: [] });
    expect(JSON.parse(readFileSync(join(directory, 'marker.json'), 'utf8'))).toMatchObject({
      format: 10,
      needs: '0.9.0',
    });
    expect(readFileSync(join(directory, 'log', '00000000000000000001.seg'), 'latin1')).toContain(
      '"needs":"0.9.0"',
    );
  },
);

test('a rewrite whose sync fails leaves the old file, and is done at the next try', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 40, (index) => index === 3);
  order(store, 'none');
  work(store, disk);
  order(store);
  disk.beforeLater = () => {
    if (disk.allNames().includes(REWRITE_NAME)) throw new Error('EIO');
  };
  expect([work(store, disk), store.erasure.problem, tracesOn(disk, entries)]).toEqual(['failed', 'EIO', [3]]);
  disk.beforeLater = () => undefined;
  expect([work(store, disk), tracesOn(disk, entries)]).toEqual(['worked', []]);
});

test('an erasure on a full disk writes nothing, and leaves the store usable', () => {
  const disk = new CrashingDisk();
  const { store } = filled(disk, 3, () => true);
  order(store);
  const space = jest.spyOn(store, 'spaceOnDisk', 'get');
  space.mockReturnValue({ freeBytes: 0, keptBytes: 0, isFreeing: false });
  disk.isFull = () => true;
  expect([work(store, disk), store.erasure.problem]).toEqual(['failed', 'its disk is full']);
  space.mockRestore();
  disk.isFull = () => false;
  expect(work(store, disk)).toBe('worked');
});

test('after an erasure a store counts the bytes of its new files, and none of the rewrite', () => {
  const disk = new CrashingDisk();
  const { store } = filled(disk, 40, () => true);
  const freed = jest.spyOn(store['storeRoom'], 'freed');
  order(store);
  work(store, disk);
  expect(freed.mock.calls.reduce((sum, [bytes]) => sum + bytes, 0)).toBe(0);
  expect(store['parts'].segments.bytes).toBe(openOn(disk.restart(), LIMITS)['parts'].segments.bytes);
});

test('an order for one log finds it at each position of a file', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 24, () => true);
  for (const { index } of entries) {
    const entry = orderAfter(present(store.last), 'secret', { after: index - 1, to: index });
    store.append([entry], entry.index);
    work(store, disk);
    expect(tracesOn(disk, entries)).toEqual(entries.slice(index).map((each) => each.index));
  }
});

test('the last file is erased however full it is, and the store goes on after a restart', () => {
  for (let count = 1; count < 13; count++) {
    const disk = new CrashingDisk();
    const { store, entries } = filled(disk, count, () => true);
    order(store);
    expect([work(store, disk), tracesOn(disk, entries)]).toEqual(['worked', []]);
    expectErased(store, entries);
    const after = disk.crash(() => 0);
    const opened = openOn(after, LIMITS);
    for (const entry of buildLog(logs(30, 1, 60), opened.last)) opened.append([entry], entry.index);
    opened.close();
    expectErased(openOn(after.restart(), LIMITS), entries);
  }
});

test('a prefix loses a trimmed value that the search index of its file lacks', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 40, (index) => index === 2);
  order(store, 'none');
  work(store, disk);
  store.trimTo(present(entries[2]));
  const opened = openOn(disk.restart(), LIMITS);
  const { indexing } = opened.prefixSearch;
  while (indexing.work !== null) indexing.step();
  order(opened, 'sec', true);
  expect([work(opened, disk), tracesOn(disk, entries)]).toEqual(['worked', []]);
});

test.each([false, true])(
  'an order that is trimmed with its file before any step leaves no value (restart: %s)',
  (restarts) => {
    const disk = new CrashingDisk();
    const { store, entries } = filled(disk, 3, () => true);
    order(store);
    const later = buildLog(logs(16, 1, 60), store.last);
    for (const entry of later) {
      store.append([entry], entry.index);
      disk.endLater();
    }
    store.trimTo(present(later.at(-2)));
    disk.endLater();
    expect(store['parts'].segments.firstIndex).toBeGreaterThan(4);
    const working = restarts ? openOn(disk.restart(), LIMITS) : store;
    expect([work(working, disk), tracesOn(disk, entries)]).toEqual(['worked', []]);
  },
);

test('a store is not done before its trimmed files are removed', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 40, (index) => index === 3);
  const removals: (() => void)[] = [];
  const removeLater = disk.removeLater.bind(disk);
  disk.removeLater = (name, done) => void removals.push(() => removeLater(name, done));
  store.trimTo(present(entries[20]));
  order(store);
  let steps = 0;
  work(store, disk, () => {
    if (++steps > 200) removals.shift()?.();
  });
  expect(tracesOn(disk, entries)).toEqual([]);
});

test('a log that begins anew during a rewrite keeps no unfinished file, and no value', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 20, () => true);
  order(store);
  beginRewrite(store, disk);
  const [floor, next] = buildLog(logs(5), store.last).slice(-2);
  store.beginAt(present(floor), [present(next)]);
  expect(disk.allNames()).not.toContain(REWRITE_NAME);
  store.append([], present(next).index);
  expect([work(store, disk), tracesOn(disk, entries)]).toEqual(['worked', []]);
});

test('a file that is trimmed during its rewrite does not come back', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 40, (index) => index === 3);
  order(store);
  beginRewrite(store, disk);
  const [first] = disk.names('log').sort();
  store.trimTo(present(entries[20]));
  disk.endLater();
  expect([work(store, disk), tracesOn(disk, entries)]).toEqual(['worked', []]);
  expect(disk.names('log')).not.toContain(first);
});

test('a value right after blocks that are copied as they are is erased', () => {
  const disk = new SteppedDisk(temporaryFolder());
  const { store } = filled(disk, 0, () => false, { ...STORE_LIMITS, SEGMENT_BYTES: 1_000_000 });
  const entries = buildLog(['a', 'secret', 'b'].map((key) => ({ term: 1, key, valueBytes: 600_000 })));
  for (const entry of entries) store.append([entry], entry.index);
  // This closes the file, so that its index names the value.
  order(store, 'b');
  work(store, disk);
  order(store);
  expect([work(store, disk), isErased(present(store.entryAt(2)))]).toEqual(['worked', true]);
  store.close();
});

test('a prefix finds a long key of which the search index has only the beginning', () => {
  const disk = new CrashingDisk();
  const { store } = filled(disk, 0, () => false, { ...LIMITS, SEGMENT_BYTES: 20_000 });
  const key = 'secret'.repeat(150);
  const entries = buildLog(logs(250).map((spec, at) => ({ ...spec, key: at === 0 ? key : `k${at}` })));
  store.append(entries, 0);
  order(store, 'none');
  work(store, disk);
  const { indexing } = store.prefixSearch;
  while (indexing.work !== null) indexing.step();
  order(store, key.slice(0, -1), true);
  expect([work(store, disk), tracesOn(disk, entries)]).toEqual(['worked', []]);
});

test('a start after any step of an erasure finds all journal files that it needs', () => {
  const disk = new CrashingDisk();
  const { store } = filled(disk, 0, () => false);
  // No sync of a segment ends, so the entries are only safe in the journal, in two files.
  const entries = buildLog(logs(40, 1, 60));
  for (let at = 0; at < entries.length; at += 10) store.append(entries.slice(at, at + 10), 0);
  order(store);
  work(store, disk, () => expectErased(openOn(disk.copy(), LIMITS), entries));
});

test('a store goes on if the empty file after a rewritten one is lost', () => {
  const disk = new CrashingDisk();
  const { store, entries } = filled(disk, 3, () => true);
  order(store);
  work(store, disk);
  store.close();
  disk.replace('log/00000000000000000005.seg', null);
  const opened = openOn(disk.restart(), LIMITS);
  const later = buildLog(logs(30, 1, 60), opened.last);
  for (const entry of later) opened.append([entry], entry.index);
  opened.close();
  const last = openOn(disk.restart(), LIMITS);
  expectErased(last, entries);
  expect(last.read(5, Infinity, Infinity).map(entryHashHex)).toEqual(later.map(entryHashHex));
});
