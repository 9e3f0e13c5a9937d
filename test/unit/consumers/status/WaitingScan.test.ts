import { keyHashOf } from '../../../../src/shared/consumers/keyHash';
import { formatRecord } from '../../../../src/shared/consumers/records';
import { SavedConsumer } from '../../../../src/shared/consumers/SavedConsumer';
import {
  WaitingScan,
  COUNT_KEPT_MS,
  COUNT_STEP_LOGS,
  COUNT_STEP_MS,
} from '../../../../src/consumers/status/WaitingScan';
import { buildEntry } from '../../../../src/entry/Entry';
import { encodePayload } from '../../../../src/entry/payload';
import {
  COUNTED_LENGTH_MAX,
  EARLIER_COUNT_MS_MAX,
  WAITING_EVENTS_MAX,
} from '../../../../src/limits/consumers';
import { allCandidates } from '../../../support/fakes/allCandidates';
import { Random } from '../../../support/Random';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers().restoreAllMocks());

const KEYS = ['a1', 'a2', 'b1'];
const ENTRIES = KEYS.map((key) =>
  buildEntry(
    { index: 1, term: 1, logNumber: 1, createdAt: 0 },
    encodePayload({ id: { session: '0'.repeat(16), nonce: 1 }, key, value: '' }),
    null,
  ),
);
const keyAt = (index: number) => KEYS[index % KEYS.length] ?? '';

/** A scan of a log whose keys repeat those of KEYS. With `isIndexed`, its store names each candidate. */
function scanOf(committedLogNumber: number, isIndexed = false) {
  const log = {
    floor: { logNumber: 0 },
    committedLogNumber,
    reads: 0,
    searches: 0,
    candidates: (prefix: Buffer, from: number) => {
      expect(from).toBeGreaterThan(log.floor.logNumber);
      log.searches++;
      if (!isIndexed || prefix.length === 0) return allCandidates(prefix, from);
      const end = Math.min(from + 100, log.committedLogNumber + 1);
      for (let first = from; first < end; first++)
        if (keyAt(first).startsWith(String(prefix))) return { first, count: 1 };
      return { first: end, count: 0 };
    },
    readFrom: (from: number, _: number, count: number) => {
      expect(from).toBeGreaterThan(log.floor.logNumber);
      const length = Math.min(count, log.committedLogNumber - from + 1);
      log.reads += length;
      return Array.from({ length }, (_, at) => ({
        ...ENTRIES[(from + at) % KEYS.length],
        logNumber: from + at,
      }));
    },
  };
  const scan = new WaitingScan(log as never);
  return { log, scan, finish: () => Promise.all([scan.run(), jest.runAllTimersAsync()]) };
}

/** @param firsts the first unfinished events of the keys that are behind */
function saved(name: string, keyPrefix: string, next: number, firsts: number[] = [], skipped: number[] = []) {
  const control = { generation: 'g', keyPrefix, order: 'key', skipped };
  const behind = Object.fromEntries(firsts.map((index) => [keyHashOf(control)(keyAt(index)), index]));
  const consumer = new SavedConsumer(name, formatRecord(control));
  consumer['takeProgress'](
    formatRecord({ generation: 'g', next, behind, marksFrom: 1, needed: Math.min(next, ...firsts) }),
    next,
  );
  return consumer;
}

test.each([false, true])(
  'a count equals a plain count after any change of the records, the floor and the log; indexed: %s',
  async (isIndexed) => {
    const random = new Random(1, 'records');
    const upTo = (max: number) => 1 + Math.floor(random.fraction() * max);
    const { log, scan, finish } = scanOf(600, isIndexed);
    let [keyPrefix, next, first, skipped] = ['a', 400, 301, 1];
    const changes = [
      () => (keyPrefix = keyPrefix === 'a' ? '' : 'a'),
      () => (next = 400 + upTo(200)),
      () => (first = 1 + 3 * upTo(130)),
      () => (skipped = upTo(600)),
      () => log.floor.logNumber++,
      () => log.committedLogNumber++,
    ];
    for (let round = 0; round < 200; round++) {
      changes[upTo(changes.length) - 1]?.();
      const events = scan.add(saved('c', keyPrefix, next, [12, first], [skipped]));
      await finish();
      const waiting = Array.from({ length: log.committedLogNumber + 1 }, (_, index) => index)
        .filter(
          (index) => index > log.floor.logNumber && index !== skipped && keyAt(index).startsWith(keyPrefix),
        )
        .filter((index) => index >= ([12, first][index % 3] ?? next));
      expect([events?.count, events?.oldest?.index]).toEqual([waiting.length, waiting[0]]);
    }
  },
);

test.each([0, 1, 50_000])('a count of %i events beyond the limit ends there', async (more) => {
  const { log, scan, finish } = scanOf(WAITING_EVENTS_MAX + more);
  const events = scan.add(saved('c', '', 1));
  await finish();
  expect([events?.count, events?.hasMore]).toEqual([WAITING_EVENTS_MAX, more > 0]);
  expect(log.reads).toBeLessThanOrEqual(WAITING_EVENTS_MAX + COUNT_STEP_LOGS);
});

test('20 consumers share the scan, and the next one reads only the new logs', async () => {
  const { log, scan, finish } = scanOf(10_000);
  const addAll = () => Array.from({ length: 20 }, (_, at) => scan.add(saved(`c${at}`, 'x', 1 + 400 * at)));
  addAll();
  await finish();
  expect(log.reads).toBeLessThanOrEqual(2 * 10_000);
  [log.reads, log.committedLogNumber] = [0, 10_007];
  addAll();
  await finish();
  expect(log.reads).toBe(7);
});

test('with a search index, consumers read only their events, and those of one prefix share the search', async () => {
  const { log, scan, finish } = scanOf(3000, true);
  const counts = ['x', 'b'].flatMap((prefix) =>
    [1, 1, 1501].map((next, at) => scan.add(saved(prefix + String(at), prefix, next))),
  );
  await finish();
  expect(counts.map((events) => events?.count)).toEqual([0, 0, 0, 1000, 1000, 500]);
  expect([log.reads, log.searches].map((count) => count < 1100)).toEqual([true, true]);
});

test('a count that is behind another one of the same prefix skips none of its events', async () => {
  const { scan, finish } = scanOf(3000, true);
  const counts = [1501, 1].map((next) => scan.add(saved(String(next), 'b', next)));
  await finish();
  expect(counts.map((events) => events?.count)).toEqual([500, 1000]);
});

test('a search that finds no candidates pauses when its time is up', () => {
  const { log, scan } = scanOf(1_000_000, true);
  jest.spyOn(performance, 'now').mockImplementation(() => log.searches / 8);
  const events = scan.add(saved('c', 'x', 1));
  void scan.run();
  expect(events?.next).toBe(1 + 100 * 8 * COUNT_STEP_MS);
});

test('the save of a consumer with an old failing key reads no log again', async () => {
  const { log, scan, finish } = scanOf(3000);
  for (const next of [2901, 3001]) {
    log.reads = 0;
    scan.add(saved('c', '', next, [3]));
    await finish();
  }
  expect(log.reads).toBe(0);
});

test.each([
  ['its main reader', (done: number) => saved('c', '', 1 + done)],
  ['its keys', (done: number) => saved('c', '', 3001, [1 + done, 2 + done, 3 + done])],
])('a consumer that lags by %s has its exact count at once after each save', async (_, after) => {
  const { log, scan, finish } = scanOf(3000);
  scan.add(after(0));
  await finish();
  log.reads = 0;
  for (const done of [30, 31, 2000]) {
    const events = scan.add(after(done));
    expect([events?.count, events?.oldest?.index]).toEqual([3000 - done, 1 + done]);
  }
  expect(log.reads).toBe(3);
});

test('a count at its limit stays while the scan replaces the events that are done', async () => {
  const { scan, finish } = scanOf(WAITING_EVENTS_MAX + 1000);
  scan.add(saved('c', '', 1));
  await finish();
  const events = scan.add(saved('c', '', 2001));
  expect([events?.count, events?.hasMore]).toEqual([WAITING_EVENTS_MAX, true]);
  await finish();
  expect([events?.count, events?.hasMore]).toEqual([WAITING_EVENTS_MAX - 1000, false]);
});

test.each([
  ['is reported', saved('c', '', 1), EARLIER_COUNT_MS_MAX / 2, 100],
  ['is not reported if it is old', saved('c', '', 1), EARLIER_COUNT_MS_MAX + 1, null],
  ['is not reported if all its events are done', saved('c', '', 101), 0, null],
  ['is not reported for other events', saved('c', 'a', 1), 0, null],
])('while new logs are scanned, the earlier count %s', async (_, later, ms, count) => {
  const { log, scan, finish } = scanOf(100);
  scan.add(saved('c', '', 1));
  await finish();
  log.committedLogNumber = 5000;
  jest.advanceTimersByTime(ms);
  expect(scan.add(later)?.count).toBe(count);
});

test('a long scan pauses between its steps, holds up no short count, and goes on after a trim', async () => {
  const { log, scan, finish } = scanOf(1_000_000);
  jest.spyOn(performance, 'now').mockImplementation(() => log.reads / COUNT_STEP_LOGS);
  const [long, short] = [scan.add(saved('long', 'x', 1)), scan.add(saved('short', '', 999_999))];
  void scan.run();
  await jest.advanceTimersByTimeAsync(100);
  expect([long?.count, short?.count]).toEqual([null, 2]);
  expect(log.reads).toBeLessThan(15 * COUNT_STEP_LOGS);
  log.floor.logNumber = 999_999;
  await finish();
  expect([long?.count, short?.count]).toEqual([0, 1]);
});

test.each([
  ['the first event that it counts', '', 1],
  ['the end of its read, if it counts none', 'x', COUNT_STEP_LOGS],
])('a step whose time is up ends at %s', (_, keyPrefix, scanned) => {
  const { scan } = scanOf(1000);
  let now = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => now++);
  const events = scan.add(saved('c', keyPrefix, 1));
  void scan.run();
  expect(events?.next).toBe(1 + scanned);
});

test('a scan whose process was frozen for a minute within a step goes on within 100 ms', async () => {
  const { log, scan } = scanOf(COUNT_STEP_LOGS + 1);
  jest.spyOn(performance, 'now').mockImplementation(() => (log.reads > 0 ? 60_000 : 0));
  const events = scan.add(saved('c', 'x', 1));
  void scan.run();
  await jest.advanceTimersByTimeAsync(100);
  expect(events?.count).toBe(0);
});

test('a count beyond the memory for counts is unknown, until an unused one is dropped', () => {
  const { scan } = scanOf(1);
  const huge = Object.assign(saved('huge', '', 1), { length: COUNTED_LENGTH_MAX });
  expect(scan.add(huge)).toBe(scan.add(huge));
  expect(scan.add(saved('c', '', 1))).toBeNull();
  jest.advanceTimersByTime(COUNT_KEPT_MS + 1);
  expect(scan.add(saved('c', '', 1))).not.toBeNull();
});
