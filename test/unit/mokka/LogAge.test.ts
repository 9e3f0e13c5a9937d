import { RETAIN_PARTS_A_POLL, LogAge } from '../../../src/mokka/Retention';
import type { Entry } from '../../../src/entry/Entry';
import { Receipts } from '../../../src/entry/Receipts';
import type { LogPart, LogStore } from '../../../src/storage/LogStore';
import { buildLog, logs } from '../../support/storage/logFixture';

const DAY = 86_400_000;
const [entry] = buildLog(logs(1));

interface Look {
  readonly now: number;
  readonly time: number;
  readonly floorDay?: number;
  readonly size?: number;
  /** Called with the day of each entry that is read. */
  readonly onRead?: (day: number) => void;
}

/**
 * Entries made on these days, in parts of `size`; the floor is the one before, of `floorDay`. Returns how
 * many are old.
 */
function madeBefore({ now, time, floorDay, size = 1, onRead }: Look, days: readonly number[]): number {
  const at = (day: number): Entry => {
    if (entry === undefined) throw new Error('no entry');
    return { ...entry, createdAt: Math.round(day * DAY) };
  };
  const parts: LogPart[] = days
    .map((_, index) => ({ last: index + 2, bytes: 1 }))
    .filter(({ last }) => (last - 1) % size === 0);
  const store: Pick<LogStore, 'receipts'> = {
    receipts: {
      first: floorDay === undefined ? 2 : 1,
      read: () => Object.assign(Receipts.of([], Buffer.alloc(32)), { at: () => at(floorDay ?? 0) }),
      prepare: () => true,
    },
  };
  const log = {
    floor: { index: 1, term: 1, logNumber: 1, bytes: Buffer.alloc(32) },
    entryAt: (index: number) => {
      const day = days[index - 2] ?? Infinity;
      onRead?.(day);
      return at(day);
    },
  };
  const age = new LogAge(log, store, { now: () => now * DAY });
  let found = 0;
  for (let look = 0; look * RETAIN_PARTS_A_POLL <= days.length; look++)
    found = age.madeBefore(time * DAY, parts);
  return found === 0 ? 0 : found - 1;
}

test.each([
  { what: 'dates that are right', days: [1, 2, 3, 4], parts: 2 },
  { what: 'one far in the future is as old as the next', days: [1, 400, 2, 4], parts: 3 },
  { what: 'several far in the future are as old as the next, too', days: [400, 401, 1, 2, 3, 4], parts: 4 },
  { what: 'one in the past is as old as the next, too', days: [1, -60, 4, 5], parts: 1 },
  { what: 'of many in the past none goes early', days: [1, -60, -59, -58, 4], parts: 1 },
  { what: 'those in the past stay until a right date follows', days: [1, -60, -59], parts: 1 },
  { what: 'the floor dates the first part', floorDay: 1, days: [-60, -59, 4], parts: 0 },
  { what: 'a floor of the future does not count', floorDay: 99, days: [1, 2, 3], parts: 2 },
])('on day 10, the parts made before day 3 are found: $what', ({ days, parts, ...floor }) => {
  expect(madeBefore({ now: 10, time: 3, ...floor }, days)).toBe(parts);
});

test.each([
  { days: [9, -51, -51, -51, 9, 9], old: 0 },
  { days: [1, 2, 9, -51, 9, 9], old: 2 },
  { days: [400, 1, 2, 9], old: 2 },
])('of parts with two entries, one that ends before it began is not old: $days', ({ days, old }) => {
  expect(madeBefore({ now: 10, time: 3, size: 2 }, days)).toBe(old);
});

const MINUTE = 1 / (24 * 60);

test.each([
  { minutesBack: 19, time: 3, old: 3 },
  { minutesBack: 20, time: 3, old: 3 },
  { minutesBack: 21, time: 3, old: 1 },
  { minutesBack: 19, time: 2 - MINUTE, old: 0 },
])(
  'after a leader whose clock was $minutesBack minutes ahead, $old of 3 parts are older than day $time',
  ({ minutesBack, time, old }) => {
    const behind = 2 - minutesBack * MINUTE;
    expect(madeBefore({ now: 10, time }, [2, behind, behind])).toBe(old);
  },
);

test('a part dated minutes before the floor is not older than the floor', () => {
  const days = [2 - 5 * MINUTE];
  expect(madeBefore({ now: 10, time: 2 - MINUTE, floorDay: 2 }, days)).toBe(0);
  expect(madeBefore({ now: 10, time: 2 + MINUTE, floorDay: 2 }, days)).toBe(1);
});

test('dates that step back by minutes again and again count only near the latest one', () => {
  expect(madeBefore({ now: 10, time: 3 }, [2, 2 - 15 * MINUTE, 2 - 30 * MINUTE])).toBe(2);
});

test('a part dated 25 minutes before the end of the previous part does not count', () => {
  const days = [2, 2 + 15 * MINUTE, 2 - 10 * MINUTE, 2 - 10 * MINUTE];
  expect(madeBefore({ now: 10, time: 3, size: 2 }, days)).toBe(2);
});

test('a part dated a minute in the future is as old as the next one', () => {
  expect(madeBefore({ now: 10, time: 3 }, [1, 10 + MINUTE, 2])).toBe(3);
});

test('no entry is read after the first part that is too young', () => {
  const read: number[] = [];
  madeBefore({ now: 10, time: 3, onRead: (day) => read.push(day) }, [1, 4, 5, 6]);
  expect(read).toEqual([1, 4]);
});

test('a long run of wrong dates is passed over several polls', () => {
  const wrong = new Array<number>(3 * RETAIN_PARTS_A_POLL).fill(400);
  expect(madeBefore({ now: 10, time: 3 }, [1, ...wrong, 2, 4])).toBe(wrong.length + 2);
});
