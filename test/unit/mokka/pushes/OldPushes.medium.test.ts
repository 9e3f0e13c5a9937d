import { buildEntry, hasKey, type Entry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import { GENESIS } from '../../../../src/entry/LogPoint';
import { INDEX_PART_WINDOWS, INDEX_IDLE_MS, OldPushes } from '../../../../src/mokka/pushes/OldPushes';
import { INDEX_PARTS_MAX } from '../../../../src/mokka/pushes/PushIndex';
import { LOG_LIMITS } from '../../../../src/mokka/context';
import type { PendingPush } from '../../../../src/mokka/pushes/PendingPushes';
import { COMMITTED, follower, IDENTITY, NO_NAMES, refuseCall } from './follower';
import { makePush } from './makePush';

const WINDOW = 128;
const CAPACITY = INDEX_PARTS_MAX * INDEX_PART_WINDOWS * WINDOW;
const BATCH = 100;
/** A row that no log has. */
const NEW = 1_000_000;

const idOf = (row: number) => ({ session: row.toString(16).padStart(16, '0'), nonce: 1 });
const rows = (first: number, count: number) => Array.from({ length: count }, (_, at) => first + at);
const entryOf = (index: number) =>
  buildEntry(
    { index, term: 1, logNumber: index, createdAt: 0 },
    encodePayload({ id: idOf(index), key: 'k', value: 'v' }),
    null,
  );

/** A log of one key that has each row at that index, and counts its reads. */
function searched(length: number) {
  const log = {
    commitIndex: length,
    floor: GENESIS,
    reads: 0,
    names: NO_NAMES,
    entryAt(index: number): Entry | null {
      log.reads++;
      return index > log.floor.index ? entryOf(index) : null;
    },
    lastOfKey(key: Buffer, below: number): Entry | number {
      const entry = log.entryAt(below - 1);
      return entry !== null && hasKey(entry, key) ? entry : below - 1;
    },
  };
  const results = new Map<PendingPush, number | string>();
  const report = (push: PendingPush, result: number | string) =>
    results.set(push, results.has(push) ? 'reported twice' : result);
  const searches = new OldPushes(log, WINDOW, 7, {
    found: (push, { index }) => report(push, index),
    missing: (push, to) => report(push, `not up to ${to}`),
  });
  const begin = (batch: number[], since = 0, key = 'k') =>
    batch.map((row) => {
      const push = Object.assign(makePush({ id: idOf(row), key, bytes: 24 }), { since });
      searches.add(push, since);
      return push;
    });
  const finish = (pushes: PendingPush[]) => {
    while (searches.hasWork) searches.step(2);
    return pushes.map((push) => results.get(push));
  };
  return {
    log,
    searches,
    begin,
    finish,
    search: (...what: Parameters<typeof begin>) => finish(begin(...what)),
  };
}

test('a load with one since reads each entry about once', () => {
  const { log, search } = searched(WINDOW);
  for (; log.commitIndex < 10_000; log.commitIndex += BATCH)
    expect(new Set(search(rows(log.commitIndex + 1, BATCH)))).toEqual(
      new Set([`not up to ${log.commitIndex}`]),
    );
  expect(log.reads).toBeLessThan(11_000);
});

test('a shuffled repeat with new rows first finds each old row, and reads each entry about twice', () => {
  const { log, search } = searched(10_000);
  expect(new Set(search(rows(NEW, BATCH)))).toEqual(new Set(['not up to 10000']));
  for (let first = 0; first < 10_000; first += BATCH) {
    const batch = rows(first, BATCH).map((at) => 1 + ((at * 7919) % 10_000));
    expect(search(batch)).toEqual(batch);
  }
  expect(log.reads).toBeLessThan(21_000);
});

test('past the memory of the index, a batch reads only the entries that it lacks, once', () => {
  const end = CAPACITY + 500;
  const { log, search } = searched(end);
  expect(search([1, CAPACITY, CAPACITY + 1, end, NEW])).toEqual([
    1,
    CAPACITY,
    CAPACITY + 1,
    end,
    `not up to ${end}`,
  ]);
  log.reads = 0;
  expect(new Set(search(rows(NEW, 4000)))).toEqual(new Set([`not up to ${end}`]));
  expect(log.reads).toBeGreaterThanOrEqual(500);
  expect(log.reads).toBeLessThan(600);
});

test('pushes with an earlier since than the index has are found before its beginning', () => {
  const { search } = searched(3000);
  search(rows(NEW, 2), 1000);
  expect(search([11, 769, 1000, 1001, 3000], 10)).toEqual([11, 769, 1000, 1001, 3000]);
});

test.each([[0], [3], [1000]])(
  'a trim past the since after %i turns leaves only missing pushes unknown',
  (turns) => {
    const { log, searches, begin, search } = searched(3000);
    begin(rows(2 * NEW, 2));
    for (let turn = 0; turn < turns; turn++) searches.step(2);
    log.floor = { ...GENESIS, index: 900 };
    expect(search([900, 901, 3000, NEW])).toEqual(['not up to null', 901, 3000, 'not up to null']);
    expect(search([901, NEW], 900)).toEqual([901, 'not up to 3000']);
  },
);

test('a name that an old log of another key has counts as missing, as in a search by key', () => {
  expect(searched(3000).search([5, 6], 0, 'x')).toEqual(['not up to 3000', 'not up to 3000']);
});

test('the index is completed for pushes that ended without a result, so their repeats read nothing', () => {
  const { log, begin, finish, search } = searched(3000);
  const pushes = begin(rows(NEW, 2));
  for (const push of pushes) push.ended = true;
  expect(finish(pushes)).toEqual([undefined, undefined]);
  log.reads = 0;
  expect([search([NEW]), log.reads]).toEqual([['not up to 3000'], 0]);
});

test('a single push builds no index, and an unused index is freed', () => {
  const { searches, search } = searched(3000);
  search([NEW]);
  expect(searches.covers(idOf(NEW), 0)).toBe(false);
  search(rows(NEW, 2));
  searches.tick(0);
  expect(searches.covers(idOf(NEW), 0)).toBe(true);
  searches.tick(INDEX_IDLE_MS);
  searches.tick(2 * INDEX_IDLE_MS);
  expect(searches.covers(idOf(NEW), 0)).toBe(false);
});

test('new pushes between found ones of a sequence go to the leader together, and the found ones do not', () => {
  const { api, sent, commit, pass } = follower('leader', { ...LOG_LIMITS, REMEMBERED_PUSHES_MAX: 4 });
  for (const index of rows(COMMITTED + 1, 20)) commit(entryOf(index));
  const pushAll = (batch: number[]): void => {
    const sequence = api.sequence();
    for (const row of batch)
      void sequence.push(
        'k',
        { value: 'v', nonce: 1 },
        { session: idOf(row).session, since: `${IDENTITY}-${COMMITTED}` },
      );
  };
  pushAll(rows(2 * NEW, 2));
  refuseCall(
    api,
    { ...idOf(2 * NEW), refused: 'STALE_NONCE', since: COMMITTED, lastLogNumber: null },
    COMMITTED + 20,
  );
  sent.length = 0;
  pushAll([50, NEW, 47, 48, NEW + 1, 60, NEW + 2]);
  pass(1);
  const pushes = rows(NEW, 3).map((row) => ({
    since: COMMITTED + 20,
    payload: encodePayload({ id: idOf(row), key: 'k', value: 'v' }),
  }));
  expect(sent).toMatchObject([{ first: { position: 0, committed: 0 }, pushes }]);
});
