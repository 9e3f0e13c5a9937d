import { CLOCK_JUMP_REST_MS, CLOCK_SAME_JUMP_MS } from '../../../../src/limits';
import { ClockJumps, MemberClocks } from '../../../../src/mokka/status/MemberClocks';

const BEGIN_MS = Date.parse('2030-01-01T00:00:00Z');
const DAY_MS = 86_400_000;

class Watcher {
  passed = 0;
  reads = 0;
  private ownDays = 0;
  private readonly clock = { now: () => this.passed };
  private readonly wallClock = { now: () => this.timeOf(this.ownDays) };
  private readonly clocks = new MemberClocks('self', this.clock, this.wallClock);
  readonly jumps = new ClockJumps(
    this.clocks,
    this.clock,
    this.wallClock,
    CLOCK_JUMP_REST_MS,
    () => this.reads++,
  );

  /** Whether the time is trusted when the clocks are this many days ahead, the own one first. */
  trusts(own = 0, ...peers: number[]): boolean {
    this.ownDays = own;
    peers.forEach((days, peer) => this.clocks.seen(`peer ${peer}`, this.timeOf(days)));
    return this.jumps.trustedTime() !== null;
  }

  private timeOf(days: number): number {
    return BEGIN_MS + this.passed + days * DAY_MS;
  }
}

test.each([1, 2, 3, 4, 5, 6, 7])(
  'of %i clocks a minority that jumps begins no pause, and a majority one of an hour',
  (size) => {
    const node = new Watcher();
    const ahead = (count: number) => Array.from({ length: size }, (_, at) => (at < size - count ? 0 : 60));
    const majority = Math.floor(size / 2) + 1;
    expect([0, majority - 1, majority].map((count) => node.trusts(...ahead(count)))).toEqual([
      true,
      true,
      false,
    ]);
    node.passed = CLOCK_JUMP_REST_MS - 1;
    expect(node.trusts(...ahead(majority))).toBe(false);
    node.passed++;
    expect([node.trusts(...ahead(majority)), node.jumps.warning]).toEqual([true, null]);
  },
);

test('the warning says until when the pause lasts', () => {
  const node = new Watcher();
  node.trusts(0);
  node.trusts(-1);
  node.passed = 15 * 60_000;
  expect(node.jumps.warning).toContain('for 45 min, until 2029-12-31T01:00:00Z');
});

test.each([
  [[60, 0, 0], true],
  [[0, -60, 0], false],
  [[60, 0, 60], false],
  [[0, 60, 60], false],
])('a node that starts, and hears of the clocks %j one by one, trusts the time: %s', (days, trusts) => {
  const node = new Watcher();
  for (const known of [1, 2]) node.trusts(...days.slice(0, known));
  expect(node.trusts(...days)).toBe(trusts);
});

test('a reported pause holds for an hour at most, and a shorter one does not end it', () => {
  const node = new Watcher();
  node.jumps.reported({ clockPauseMs: Number.MAX_SAFE_INTEGER, clockPauseId: 1 });
  node.jumps.reported({ clockPauseMs: 5, clockPauseId: 2 });
  expect([node.trusts(), node.jumps.report]).toEqual([
    false,
    { clockPauseMs: CLOCK_JUMP_REST_MS, clockPauseId: 1 },
  ]);
  node.passed = CLOCK_JUMP_REST_MS;
  expect([node.trusts(), node.jumps.report]).toEqual([true, {}]);
});

test('a pause of release 0.4.0, which has no id, is passed on, and its late echo begins no new one', () => {
  const [one, other] = [new Watcher(), new Watcher()];
  one.jumps.reported({ clockPauseMs: 1000 });
  other.jumps.reported(one.jumps.report);
  one.passed = 1000;
  one.jumps.reported(other.jumps.report);
  expect([one.trusts(), other.trusts()]).toEqual([true, false]);
});

test('a second jump begins a whole pause on a node that only hears of it', () => {
  const [one, other] = [new Watcher(), new Watcher()];
  for (const days of [0, 60, 120]) {
    other.passed = one.passed += 1000;
    one.trusts(days);
    other.jumps.reported(one.jumps.report);
  }
  expect(other.jumps.report.clockPauseMs).toBe(CLOCK_JUMP_REST_MS);
});

test('the clocks are read once for a jump that several members report, and again for a later jump', () => {
  const node = new Watcher();
  const reads = [0, CLOCK_SAME_JUMP_MS, CLOCK_SAME_JUMP_MS + 1].map((ms, clockPauseId) => {
    node.passed += ms;
    node.jumps.reported({ clockPauseMs: CLOCK_JUMP_REST_MS, clockPauseId });
    return node.reads;
  });
  expect(reads).toEqual([1, 1, 2]);
});
