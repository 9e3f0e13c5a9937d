import type { Entry } from '../../../../src/entry/Entry';
import { decodeEntries, framedBytes } from '../../../../src/entry/entryFrames';
import type { DurableLogStore } from '../../../../src/storage/durable/DurableLogStore';
import type { FoundRecord } from '../../../../src/storage/journal/JournalRecord';
import { PAIRS_LEVEL } from '../../../../src/storage/LogStore';
import { STORE_LIMITS, type StoreLimits } from '../../../../src/storage/StoreLimits';
import { CrashingDisk } from '../../../support/storage/CrashingDisk';
import { recordsOf } from '../../../support/storage/journalRecords';
import { buildLog, logs } from '../../../support/storage/logFixture';
import { openOn } from '../../../support/storage/openOn';

/** A durable store whose journal syncs on another thread. Each sync ends when the test says so, or when a call waits for it. */

const LIMITS = { ...STORE_LIMITS, JOURNAL_BYTES: 65_536 };
const MiB = 1024 * 1024;

let disk: CrashingDisk;
let store: DurableLogStore;
/** Each ends a sync, and runs its callback. */
let syncEnds: (() => void)[];
let onWait: jest.Mock;
/** For each report: the last index of the append, or the code of its failure. */
let reported: (number | string)[];

function open(limits: StoreLimits = LIMITS): void {
  disk = new CrashingDisk();
  store = openOn(disk, limits);
  store.setMembership('voter');
  [syncEnds, onWait, reported] = [[], jest.fn(), []];
  disk.chooseSync = (end) => {
    syncEnds.push(end);
    return { onWait };
  };
}

const next = (valueBytes = 5): Entry[] => buildLog(logs(1, 1, valueBytes), store.last);

function append(entries = next(), commitIndex = store.commitIndex): void {
  store.append(entries, commitIndex, (failure) => reported.push(failure?.code ?? entries.at(-1)?.index ?? 0));
}

function endSyncs(count = Infinity): void {
  for (let left = count; left > 0 && syncEnds.length > 0; left--) syncEnds.shift()?.();
}

function journal(): FoundRecord[] {
  return recordsOf(disk.bytesOf(disk.allNames().find((name) => name.includes('journal')) ?? ''));
}

/** The indexes in each record of entries. */
function records(): number[][] {
  return journal()
    .filter(({ kind }) => kind === 'append')
    .map(({ body }) => decodeEntries(body).map(({ index }) => index));
}

function fail(): never {
  throw new Error('I/O error');
}

beforeEach(() => open());

describe('appends during a sync', () => {
  test('share the next record, and each is reported when its record is on disk', () => {
    for (let count = 0; count < 3; count++) append();
    expect([records(), reported, store.last?.index]).toEqual([[[1]], [], 3]);
    endSyncs(1);
    expect([records(), reported]).toEqual([[[1], [2, 3]], [1]]);
    endSyncs(1);
    expect([reported, syncEnds, onWait.mock.calls]).toEqual([[1, 2, 3], [], []]);
  });

  test('share a record only as far as they fit into it', () => {
    append();
    for (let count = 0; count < 3; count++) append(next(12_000));
    endSyncs();
    expect(records()).toEqual([[1], [2, 3], [4]]);
  });

  test('begin a new record with one that replaces entries', () => {
    append();
    append();
    append();
    append(buildLog(logs(1, 2), store.entryAt(2)));
    append(buildLog(logs(1, 2), store.last));
    endSyncs();
    expect(records()).toEqual([[1], [2, 3], [3, 4]]);
  });

  test('save the last commitIndex, also that of an append without entries', () => {
    append();
    append(next(), 1);
    append([], 2);
    endSyncs();
    expect([records(), openOn(disk.copy(), LIMITS).commitIndex]).toEqual([[[1], [2]], 2]);
  });

  test('are on disk when another write returns, and are reported later, before any later append', () => {
    append();
    append();
    store.saveHardState({ term: 1, votedFor: null });
    const afterCrash = disk.crash(() => 0);
    expect([openOn(afterCrash, LIMITS).last?.index, reported]).toEqual([2, []]);
    disk.chooseSync = () => null;
    append();
    endSyncs();
    expect(reported).toEqual([1, 2, 3]);
  });

  test.each([
    ['setMembership', () => store.setMembership('voter')],
    ['setIdentity', () => store.setIdentity('1d'.repeat(16))],
    ['setLevel', () => store.setLevel(PAIRS_LEVEL)],
  ])('are on disk before %s changes the marker', (_, mark) => {
    append();
    append();
    mark();
    expect([records(), disk.isSyncing]).toEqual([[[1], [2]], false]);
  });

  test('are saved as they were, even if the caller then changes its array', () => {
    append();
    const entries = next();
    append(entries);
    entries.pop();
    endSyncs();
    expect(records()).toEqual([[1], [2]]);
  });

  test('reach no segment until their commit is on disk', () => {
    open({ ...LIMITS, SEGMENT_WRITE_BYTES: 1 });
    append(next(), 1);
    append(next(), 2);
    expect(disk.names('log')).toEqual([]);
    endSyncs();
    append();
    expect(disk.names('log')).toHaveLength(1);
  });

  test('are not reported by the late callback of a sync that a call has waited for', () => {
    append();
    store.seal();
    append();
    endSyncs(1);
    expect(reported).toEqual([1]);
  });

  test('are saved by a close, and are not reported after it', () => {
    append();
    append();
    store.close();
    endSyncs();
    expect([reported, openOn(disk.copy(), LIMITS).last?.index]).toEqual([[], 2]);
  });

  test.each([
    ['the sync fails', () => (disk.beforeSyncEnd = fail)],
    ['the next record cannot be written', () => (disk.beforeChange = fail)],
    [
      'the sync fails while a call waits for it',
      () => {
        disk.beforeSyncEnd = fail;
        expect(() => store.seal()).toThrow('I/O error');
      },
    ],
  ])('are all reported of the failure if %s', (_, breakDisk) => {
    for (let count = 0; count < 3; count++) append();
    breakDisk();
    endSyncs();
    expect(reported).toEqual(['STORE_FAILED', 'STORE_FAILED', 'STORE_FAILED']);
    expect(() => append()).toThrow('I/O error');
  });
});

test('a record that another thread has synced gets a seal, so that damage to it is noticed', () => {
  store.seal();
  append();
  endSyncs();
  store.seal();
  expect(journal().at(-1)?.kind).toBe('seal');
});

describe('an append waits for the disk', () => {
  test('only while more than UNSYNCED_BYTES_MAX are not synced', () => {
    open({ ...LIMITS, UNSYNCED_BYTES_MAX: 3 * framedBytes(next()) });
    const waits = Array.from({ length: 7 }, () => {
      append();
      return onWait.mock.calls.length;
    });
    expect(waits).toEqual([0, 0, 0, 1, 2, 2, 2]);
    endSyncs();
    expect(reported).toEqual([1, 2, 3, 4, 5, 6, 7]);
  });

  test('for as many records as it takes to get below UNSYNCED_BYTES_MAX', () => {
    open({ ...LIMITS, UNSYNCED_BYTES_MAX: 1000 });
    append();
    append(next(2000));
    expect([onWait.mock.calls.length, disk.isSyncing]).toEqual([2, false]);
  });

  test('above 16 MiB by default', () => {
    const entries = buildLog(logs(1024, 1, 16_384));
    const fitting = Math.floor((16 * MiB) / framedBytes(entries.slice(0, 1)));
    // This spares the test from writing them all.
    onWait.mockImplementation(fail);
    append(entries.slice(0, fitting));
    expect(() => append(entries.slice(fitting, fitting + 1))).toThrow('I/O error');
  });
});

test('appends that take a file of the journal each wait for no sync, once it has enough files', () => {
  open({ ...LIMITS, SEGMENT_SYNC_BYTES: 1000, SEGMENT_WRITE_BYTES: 1000 });
  const appendLarge = (): void => {
    append(next(40_000), store.last?.index ?? 0);
    endSyncs();
    disk.endLater();
  };
  for (let count = 0; count < 5; count++) appendLarge();
  const changes: string[] = [];
  disk.beforeChange = (what) => changes.push(what);
  for (let count = 0; count < 10; count++) appendLarge();
  expect([changes.filter((what) => what.startsWith('sync journal')), reported.length]).toEqual([[], 15]);
  expect(
    openOn(
      disk.crash(() => 0),
      LIMITS,
    ).last?.index,
  ).toBe(15);
});

test('a reported that throws does not keep later appends of its record from being reported', () => {
  append();
  store.append(next(), 0, fail);
  append();
  expect(endSyncs).toThrow('I/O error');
  expect(reported).toEqual([1, 3]);
});
