import type { Entry } from '../../../../src/entry/Entry';
import { CANDIDATES_MAX } from '../../../../src/limits/reads';
import { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import type { IndexingProblem } from '../../../../src/storage/LogStore';
import { StoreRoom } from '../../../../src/storage/room/StoreRoom';
import { SearchFolder } from '../../../../src/storage/search/SearchFolder';
import { SearchIndex } from '../../../../src/storage/search/SearchIndex';
import { FILTERS_A_STEP, RECENT_KEYS_STEP_BYTES } from '../../../../src/storage/StoreLimits';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { buildLog, indexesOfKey } from '../../../support/storage/logFixture';
import { SMALL_STEPS } from '../../../support/storage/openOn';
import { OWNER } from '../../../support/storage/owner';
import { scannedPrefix, searchedPrefix, workOn } from '../../../support/storage/searchFixture';

const LIMITS = {
  JOURNAL_BYTES: 32_768,
  JOURNAL_FILES_MAX: 4,
  SEGMENT_BYTES: 10_000,
  BLOCK_BYTES: 1000,
  ...SMALL_STEPS,
};
const keyAt = (at: number) => (at % 250 === 7 ? `refund/${at}` : `order/${at}`);

function open(disk: CrashingDisk, limits = LIMITS, bytesMax: number | null = null) {
  const store = DurableLogStore.openOn(
    disk,
    OWNER,
    { release: () => undefined },
    limits,
    null,
    new StoreRoom(bytesMax, limits),
  );
  const { indexing } = store.prefixSearch;
  const problems: IndexingProblem[] = [];
  indexing.onProblem = (problem) => problems.push(problem);
  const append = (count: number, keyOf = keyAt) => {
    for (let left = count; left > 0; left -= 10) {
      const first = store.last?.index ?? 0;
      store.append(
        buildLog(
          Array.from({ length: 10 }, (_, at) => ({ term: 1, key: keyOf(first + at) })),
          store.last,
        ),
        first + 10,
      );
      disk.endLater();
    }
  };
  return { disk, store, indexing, problems, append, files: () => disk.names('search').sort().map(Number) };
}

function filled(count = 1000, limits = LIMITS, keyOf = keyAt) {
  const opened = open(new CrashingDisk(), limits);
  opened.store.setMembership('voter');
  opened.append(count, keyOf);
  return opened;
}

function indexed() {
  const opened = filled();
  workOn(opened.store);
  return opened;
}

function flip(disk: CrashingDisk, name: string, at: number): void {
  const bytes = Buffer.from(disk.bytesOf(name));
  bytes.writeUInt8((bytes.at(at) ?? 0) ^ 1, (at + bytes.length) % bytes.length);
  disk.replace(name, bytes);
}

const FIRST = 'search/00000000000000000001';
const FIRST_SEGMENT = 'log/00000000000000000001.seg';
const REFUNDS = [8, 258, 508, 758];

afterEach(() => jest.restoreAllMocks());

test('a search for a rare prefix reads only its logs once the indexes are built, also in the open segment', () => {
  const { store, indexing, files } = filled(1020);
  expect([indexing.lacking, files()]).toEqual([9, []]);
  expect(searchedPrefix(store, 'refund/').read).toBeGreaterThan(400);
  // The last four closed segments have their keys in memory.
  expect(searchedPrefix(store, 'refund/', 600)).toEqual({ numbers: [758, 1008], read: 2 });
  workOn(store);
  expect([indexing.lacking, files().length]).toEqual([0, 9]);
  expect(searchedPrefix(store, 'refund/')).toEqual({ numbers: [...REFUNDS, 1008], read: 5 });
});

test('the entry of a shortened key shows whether it has a prefix, unless it is trimmed', () => {
  // So many logs in a segment that a rare key keeps only some dozen bytes.
  const long = `account/${'x'.repeat(200)}`;
  const { store } = filled(3000, { ...LIMITS, SEGMENT_BYTES: 150_000 }, (at) =>
    at === 50 || at === 70 ? `${long}7` : `order/${at}`,
  );
  workOn(store);
  expect(store.prefixSearch.candidates(Buffer.from(`${long}8`), 1).bytes).toBeGreaterThan(4096 + long.length);
  expect(searchedPrefix(store, `${long}8`)).toEqual({ numbers: [], read: 0 });
  store.trimTo(store.entryAt(60) as Entry);
  expect(searchedPrefix(store, long).numbers).toEqual([71]);
  store.trimTo(store.entryAt(80) as Entry);
  expect(searchedPrefix(store, `${long}7`).numbers).toEqual([]);
});

test('a reader of a prefix reads a segment’s index once', () => {
  const { store, disk } = filled(1000, LIMITS, (at) => `${at % 5}/${at}`);
  workOn(store);
  const opened = jest.spyOn(disk, 'open');
  expect(searchedPrefix(store, '3/').numbers).toHaveLength(200);
  expect(opened.mock.calls.filter(([name]) => name === FIRST)).toHaveLength(1);
});

test('one step of a search for a key passes FILTERS_A_STEP segments, and then reads one', () => {
  const { store, files, disk } = filled(10 * (FILTERS_A_STEP + 20), { ...LIMITS, SEGMENT_BYTES: 800 });
  workOn(store);
  const firsts = files();
  const end = store['parts'].segments.recentKeys.first;
  const opened = jest.spyOn(disk, 'open');
  // A filter may accept a key by chance, so there are several.
  const keys = ['v', 'w', 'x', 'y', 'z'].map((key) => Buffer.from(key));
  const steps = keys.map((key) => [store.firstOfKey(key, 1), store.lastOfKey(key, end + 1)]);
  expect(steps).toContainEqual([firsts[FILTERS_A_STEP + 1], firsts.at(-1 - FILTERS_A_STEP)]);
  expect(opened.mock.calls.length).toBeLessThanOrEqual(2 * keys.length);
});

test('a step among the keys in memory ends after RECENT_KEYS_STEP_BYTES', () => {
  const { indexing, store } = filled(600, { ...LIMITS, SEGMENT_BYTES: 1e6 }, (at) =>
    String(at).padEnd(512, '-'),
  );
  const { first, count } = store.prefixSearch.candidates(Buffer.from('x'), 1);
  expect([first, count, indexing.lacking]).toEqual([1 + RECENT_KEYS_STEP_BYTES / 512, 0, 0]);
});

test('a segment that was just closed is indexed from memory, and the newest comes first', () => {
  const { store, files } = filled();
  const read = jest.spyOn(store['entries'], 'read');
  while (files().length < 4) workOn(store, 1);
  expect([files().includes(1), read.mock.calls.length]).toEqual([false, 0]);
  workOn(store);
  expect(read).toHaveBeenCalled();
});

test('a start reads no index, its steps read them all, and new indexes get the seed of the old ones', () => {
  const { disk, files } = indexed();
  const opened = jest.spyOn(disk, 'open');
  const created = jest.spyOn(disk, 'create');
  const { store, indexing, append } = open(disk.restart());
  expect([indexing.lacking, indexing.work]).toEqual([files().length, 'files']);
  expect(opened).not.toHaveBeenCalledWith(FIRST);
  workOn(store);
  expect(created).not.toHaveBeenCalledWith(FIRST);
  append(300);
  workOn(store);
  expect([indexing.lacking, store['searchIndexes']['hashes'].size]).toEqual([0, 1]);
});

test('indexes with different seeds find their keys', () => {
  const { disk } = indexed();
  const other = indexed();
  disk.replace(FIRST, other.disk.bytesOf(FIRST));
  const { store, problems } = open(disk.restart());
  workOn(store);
  expect([store['searchIndexes']['hashes'].size, problems]).toEqual([2, []]);
  expect([0, 500].map((at) => indexesOfKey(store, keyAt(at)))).toEqual([[1], [501]]);
});

test.each([
  ['head, at a start', 20, true],
  ['page, at a search', -40, false],
])('an index with a damaged %s, is reported once and built again', (_, at, restarts) => {
  const before = indexed();
  const whole = Buffer.from(before.disk.bytesOf(FIRST));
  flip(before.disk, FIRST, at);
  const { store, problems, disk } = restarts ? open(before.disk.restart()) : before;
  workOn(store);
  expect(searchedPrefix(store, 'refund/').numbers).toEqual(REFUNDS);
  workOn(store);
  expect(problems).toMatchObject([
    { kind: 'unusable', error: { message: expect.stringContaining(FIRST) as string } },
  ]);
  expect(disk.bytesOf(FIRST).equals(whole)).toBe(true);
});

test('a damaged segment gets no index and is reported once, and the store goes on', () => {
  const { disk } = filled();
  flip(disk, FIRST_SEGMENT, 5040);
  const { store, indexing, problems, append, files } = open(disk.restart());
  workOn(store);
  append(200);
  workOn(store);
  expect(problems).toMatchObject([{ kind: 'damaged', error: { code: 'DATA_DAMAGED' } }]);
  expect([indexing.lacking, files().includes(1), store.failedWrite]).toEqual([1, false, null]);
});

test('damage below the floor does not keep a segment from its index', () => {
  const { disk, store: before } = filled();
  before.trimTo(before.entryAt(80) as Entry);
  disk.endLater();
  flip(disk, FIRST_SEGMENT, 40);
  const { store, indexing, problems } = open(disk.restart());
  workOn(store);
  expect([indexing.lacking, problems]).toEqual([0, []]);
  expect(searchedPrefix(store, 'order/8').numbers).toEqual(scannedPrefix(store, 'order/8'));
});

test('a failed write leaves no file, does not fail the store, and is repeated after the other segments', () => {
  const { store, disk, indexing, problems, files } = filled();
  let failed = '';
  disk.beforeChange = (what) => {
    if (!what.startsWith('write') || (failed !== '' && !what.endsWith(failed))) return;
    failed = what.slice(-20);
    throw new Error('EIO');
  };
  while (problems.length < 2) workOn(store, 1);
  expect([problems.map(({ kind }) => kind), indexing.lacking]).toEqual([['failed', 'failed'], 1]);
  expect(files()).not.toContain(Number(failed));
  disk.beforeChange = () => undefined;
  workOn(store);
  expect([indexing.lacking, store.failedWrite]).toEqual([0, null]);
});

test('a trim removes the indexes of its segments, and ends a build of one', () => {
  const { store, files, indexing, problems, disk } = filled();
  while (indexing.lacking > 2) workOn(store, 1);
  workOn(store, 1);
  const [, second = 0, ...later] = files();
  store.trimTo(store.entryAt(second + 5) as Entry);
  disk.endLater();
  workOn(store);
  expect([files(), indexing.lacking, problems]).toEqual([[second, ...later], 0, []]);
});

test('a start removes the indexes without a segment, and leaves other files', () => {
  const { disk, files } = indexed();
  const before = files();
  disk.replace('search/00000000000000000002', Buffer.from('orphan'));
  disk.replace('search/notes.txt', Buffer.from('of a person'));
  workOn(open(disk.restart()).store);
  expect(files()).toEqual([...before, NaN]);
});

test('a trim before the indexes are read leaves no file of the trimmed segments', () => {
  const { store, files, disk } = open(indexed().disk.restart());
  const [, ...later] = files();
  store.trimTo(store.entryAt(Math.min(...later)) as Entry);
  disk.endLater();
  workOn(store);
  expect(files()).toEqual(later);
});

test('the kept matches of a prefix count with their bytes towards their limit', () => {
  const { store } = indexed();
  const set = jest.spyOn(store['keys']['kept'], 'set');
  store.prefixSearch.candidates(Buffer.from('refund/'), 1);
  const [, matches, weight] = set.mock.calls[0] ?? [];
  expect(weight).toBeGreaterThanOrEqual(matches?.length ?? Infinity);
});

test('a prefix that is common in a segment is scanned without a read of the index', () => {
  const { store, disk } = indexed();
  jest.spyOn(SearchIndex.prototype, 'isCommon').mockReturnValue(true);
  const opened = jest.spyOn(disk, 'open');
  expect(store.prefixSearch.candidates(Buffer.from('order/'), 1)).toEqual({
    first: 1,
    count: CANDIDATES_MAX,
  });
  expect(opened).not.toHaveBeenCalled();
});

test.each([
  ['short', 10, 64],
  ['long', 1000, 60],
])('a step of a build from disk reads only a part of a segment with %s keys', (_, length, most) => {
  const limits = { ...LIMITS, SEGMENT_BYTES: 100 * (length + 100) };
  const { disk } = filled(200, limits, (at) => String(at).padEnd(length, '-'));
  const { store } = open(disk.restart(), limits);
  const read = jest.spyOn(store['entries'], 'read');
  workOn(store, 1);
  expect(read).toHaveBeenCalledTimes(1);
  expect((read.mock.results[0]?.value as Entry[] | undefined)?.length).toBeLessThanOrEqual(most);
});

test('a long run of logs with a prefix gives only CANDIDATES_MAX candidates in a step', () => {
  const { store } = filled(50);
  expect(store.prefixSearch.candidates(Buffer.from('order/'), 10)).toEqual({
    first: 10,
    count: CANDIDATES_MAX,
  });
});

test('a shortened key whose first logs are trimmed is still found by a longer prefix', () => {
  const { store } = filled(300, LIMITS, (at) => (at % 50 === 0 ? 'account/7' : `order/${at}`));
  workOn(store);
  store.trimTo(store.entryAt(10) as Entry);
  expect(searchedPrefix(store, 'account/').numbers).toEqual([51, 101, 151, 201, 251]);
});

test('a file that takes several steps is written whole, and its space is reported as taken and as freed', () => {
  const [disk, onSpace] = [new CrashingDisk(), jest.fn<undefined, [number]>()];
  const folder = new SearchFolder(disk, 'search', onSpace);
  const freed = () => onSpace.mock.calls.reduce((sum, [bytes]) => sum + bytes, 0);
  const content = Buffer.alloc(270_000, 'abcdefg');
  expect([...folder.write(1, content)]).toHaveLength(2);
  expect([disk.bytesOf(FIRST).equals(content), freed()]).toEqual([true, -content.length]);
  folder.remove(1);
  expect(freed()).toBe(0);
});

test('a file is closed after a write, and after a read that succeeds or fails', () => {
  const disk = new CrashingDisk();
  const file = disk.create(FIRST);
  const close = jest.spyOn(file, 'close');
  const folder = new SearchFolder(
    Object.assign(disk, { create: () => file, open: () => file }),
    'search',
    jest.fn(),
  );
  Array.from(folder.write(1, Buffer.from('index')));
  folder.reading(1, ({ size }) => size);
  expect(() =>
    folder.reading(1, () => {
      throw new Error('EIO');
    }),
  ).toThrow('EIO');
  expect(close).toHaveBeenCalledTimes(3);
});

test('a closed store does no more work', () => {
  const { store, indexing } = filled();
  workOn(store, 1);
  store.close();
  expect(indexing.work).toBeNull();
});

test('verify names an index whose hashes are right, but which does not match its entries', () => {
  const { store, disk } = filled();
  const keys = store['searchIndexes'].slots.at(-1)?.keys;
  keys?.bytes.write('x');
  workOn(store);
  flip(disk, FIRST, -40);
  const faults = [...open(disk.restart()).indexing.verify()];
  expect(faults.map((fault) => fault !== null)).toEqual(
    faults.map((_, at) => at === 0 || at === faults.length - 1),
  );
  expect(faults[0]).toContain(FIRST);
});

test('verify checks the index of a segment whose beginning is trimmed, and does not warn of trimmed damage', () => {
  const { store, disk, files } = indexed();
  const [, second = 0] = files();
  store.trimTo(store.entryAt(second + 80) as Entry);
  disk.endLater();
  const name = String(second).padStart(20, '0');
  const faults = () => [...open(disk.restart()).indexing.verify()].filter((fault) => fault !== null);
  expect(faults()).toEqual([]);
  flip(disk, `search/${name}`, -40);
  expect(faults()).toEqual([expect.stringContaining(`search/${name}`)]);
  flip(disk, `log/${name}.seg`, 2000);
  expect(faults()).toEqual([]);
});

describe('disk space', () => {
  /** The number of appends that a store takes until it is full. */
  function appendsUntilFull(builds: boolean, sizeBytes: number, bytesMax: number | null) {
    const { store, disk, append, files } = open(new CrashingDisk(), LIMITS, bytesMax);
    store.setMembership('voter');
    let [appends, mostFiles] = [0, 0];
    for (; store.room === 'some'; appends++) {
      if (appends % 50 === 0) store.lookedAt({ freeBytes: sizeBytes - disk.bytes, sizeBytes });
      append(10);
      if (builds) workOn(store);
      mostFiles = Math.max(mostFiles, files().length);
    }
    return { appends, mostFiles, files: files().length, excess: store.excess };
  }

  test('a short disk takes as many logs with indexes as without, because they are removed first', () => {
    const { appends, mostFiles, files } = appendsUntilFull(true, 400_000, null);
    expect(mostFiles).toBeGreaterThan(10);
    expect([appends, files]).toEqual([appendsUntilFull(false, 400_000, null).appends, 0]);
  });

  const FULL = { freeBytes: 0, sizeBytes: 1_000_000 };

  test('a full disk ends the first build and closes its file, and the build is repeated when there is space', () => {
    const { store, disk, indexing } = filled();
    const create = jest.spyOn(disk, 'create');
    while (create.mock.calls.length === 0) workOn(store, 1);
    const close = jest.spyOn(create.mock.results[0]?.value as { close(): void }, 'close');
    store.lookedAt(FULL);
    expect([indexing.work, close.mock.calls.length]).toEqual([null, 1]);
    store.lookedAt({ ...FULL, freeBytes: 500_000 });
    workOn(store);
    expect(indexing.lacking).toBe(0);
  });

  test('a full disk at a start removes all indexes before they are read, also those without a segment', () => {
    const { disk } = indexed();
    disk.replace('search/00000000000000000002', Buffer.from('orphan'));
    const { store, files } = open(disk.restart());
    store.lookedAt(FULL);
    expect(files()).toEqual([]);
  });

  test('indexes that a full disk removed before they were read are built once, and give way again', () => {
    const { store, files, disk } = open(indexed().disk.restart());
    const before = files();
    store.lookedAt(FULL);
    store.lookedAt({ ...FULL, freeBytes: 500_000 });
    const create = jest.spyOn(disk, 'create');
    workOn(store);
    expect(create).toHaveBeenCalledTimes(before.length);
    store.lookedAt(FULL);
    expect(files()).toEqual([]);
  });

  test('indexes do not count towards storeBytesMax', () => {
    const { appends, excess, files } = appendsUntilFull(true, 1e9, 200_000);
    expect(files).toBeGreaterThan(5);
    expect({ appends, excess }).toEqual({
      ...appendsUntilFull(false, 1e9, 200_000),
      files: undefined,
      mostFiles: undefined,
    });
  });

  test('when another file fills the disk, the oldest indexes go, as many as needed, and return with the space', () => {
    const { store, files, indexing, disk, problems } = indexed();
    const before = files();
    // A tenth of the disk is reserved, and the store is full at 1.25 times that.
    const short = 125_000 + 2 * LIMITS.SEGMENT_BYTES + store['loaded'].tail.bytes;
    store.lookedAt({ freeBytes: short - disk.bytesOf(FIRST).length - 1, sizeBytes: 1_000_000 });
    expect([files(), store.room, indexing.lacking, indexing.work]).toEqual([
      before.slice(2),
      'some',
      2,
      null,
    ]);
    expect(searchedPrefix(store, 'refund/').numbers).toEqual(REFUNDS);
    expect(problems).toMatchObject([{ kind: 'failed', error: { message: 'the disk is nearly full' } }]);
    store.lookedAt({ freeBytes: 500_000, sizeBytes: 1_000_000 });
    workOn(store);
    expect(files()).toEqual(before);
  });
});
