import { ENTRY_NUMBER_MAX } from '../../../../src/entry/Entry';
import { CLOCK_APART_MS } from '../../../../src/limits/trims';
import { MEMBER_REPORT_MS } from '../../../../src/limits/reads';
import { MemberClocks } from '../../../../src/mokka/status/MemberClocks';

const BEGIN_MS = 1_700_000_000_000;
const DAY_MS = 86_400_000;

/** What node `self` knows of clocks that are so many days ahead, its own first. */
class Clocks {
  passed = 5.5;
  readonly known: MemberClocks;

  constructor(readonly days: number[]) {
    const wallClock = { now: () => this.shownBy(0) };
    this.known = new MemberClocks('self', { now: () => this.passed }, wallClock, { voters: [] });
    this.hear();
  }

  hear(): void {
    for (const at of this.days.keys()) if (at > 0) this.known.seen(`peer ${at}`, this.shownBy(at));
  }

  /** The time of the cluster, and what entries are dated by, days ahead. */
  get times(): number[] {
    return [this.known.now(), this.known.dates.now()].map((time) => (time - this.right) / DAY_MS);
  }

  private get right(): number {
    return BEGIN_MS + Math.floor(this.passed);
  }

  private shownBy(at: number): number {
    return this.right + (this.days[at] ?? 0) * DAY_MS;
  }
}

test.each([
  { days: [60], times: [60, 60] },
  // Which of two is right is not known. The later one dates, and the earlier one is the time: no log seems
  // too old.
  { days: [0, 60], times: [0, 60] },
  { days: [60, 0], times: [0, 60] },
  { days: [-60, 0], times: [-60, 0] },
  { days: [0, -60], times: [-60, 0] },
  { days: [60, 0, 0], times: [0, 0] },
  { days: [-60, 0, 0], times: [0, 0] },
  { days: [0, 60, 0], times: [0, 0] },
  { days: [0, -60, 0], times: [0, 0] },
  { days: [-60, 0, 0, 0], times: [0, 0] },
  { days: [0, 60, 0, 0], times: [0, 0] },
  { days: [0, 60, 60, 0], times: [0, 60] },
  { days: [60, -60, 0, 60, 0], times: [0, 0] },
])('with clocks $days days ahead, the own first, time and dates are $times ahead', ({ days, times }) => {
  expect(new Clocks(days).times).toEqual(times);
});

test('a peer sends a time that no entry can hold: entries are dated by the last one that they can', () => {
  const clocks = new Clocks([0]);
  clocks.known.seen('peer 1', Number.MAX_SAFE_INTEGER);
  expect(clocks.known.dates.now()).toBe(ENTRY_NUMBER_MAX);
});

test('a jump of the own clock counts as that of one clock among three, at once', () => {
  const clocks = new Clocks([0, 0, 0]);
  clocks.days[0] = 60;
  expect(clocks.times).toEqual([0, 0]);
  expect(clocks.known.offsetOf('peer 1')).toBe(-60 * DAY_MS);
  expect(clocks.known.offsetOf('peer 9')).toBeNull();
});

test('a leader dates entries by its own clock if the clocks are only a little apart', () => {
  const clocks = new Clocks([0, CLOCK_APART_MS / DAY_MS, CLOCK_APART_MS / DAY_MS]);
  expect(clocks.times[1]).toBe(0);
  expect(clocks.known.apart).toBeNull();
});

test.each([
  { days: [0], apart: null },
  { days: [0, 0, 60], apart: { members: ['peer 2'], ms: 60 * DAY_MS } },
  { days: [-60, 0, 0], apart: { members: ['self'], ms: -60 * DAY_MS } },
  { days: [0, 60], apart: { members: ['self', 'peer 1'], ms: 60 * DAY_MS } },
])('of the clocks $days the one that is apart is named', ({ days, apart }) => {
  const { known } = new Clocks(days);
  expect(known.apart).toEqual(apart);
});

test('a clock that was not heard lately is not named as wrong, since it may have been set', () => {
  const clocks = new Clocks([0, 0, 60]);
  clocks.passed += MEMBER_REPORT_MS;
  expect(clocks.known.apart).toBeNull();
  clocks.hear();
  expect(clocks.known.apart?.members).toEqual(['peer 2']);
});
