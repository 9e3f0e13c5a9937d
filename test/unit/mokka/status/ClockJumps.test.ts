import { CLOCK_JUMP_REST_MS } from '../../../../src/limits/trims';
import {
  CLOCK_REPORT_WAIT_MS,
  CLOCK_SAME_JUMP_MS,
  ClockJumps,
} from '../../../../src/mokka/status/ClockJumps';
import { MemberClocks } from '../../../../src/mokka/status/MemberClocks';

const BEGIN_MS = Date.parse('2030-01-01T00:00:00Z');
const DAY_MS = 86_400_000;

class Watcher {
  passed = 0;
  reads = 0;
  voters = ['self'];
  private ownDays = 0;
  private readonly clock = { now: () => this.passed };
  private readonly wallClock = { now: () => this.timeOf(this.ownDays) };
  private readonly clocks = new MemberClocks('self', this.clock, this.wallClock, this);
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

function watcherOf(size: number): Watcher {
  const node = new Watcher();
  for (let peer = 0; peer < size - 1; peer++) node.voters.push(`peer ${peer}`);
  return node;
}

test.each([0, 1, 2])(
  'clock %i of three begins no pause and ages nothing, however it is set while a node starts',
  (wrong) => {
    const knownCounts = [1, 1, 2, 2, 3, 3];
    for (let moves = 0; moves < 3 ** (knownCounts.length - 1); moves++) {
      const node = watcherOf(3);
      const ages = knownCounts.map((known, step) => {
        const days = [0, 60, -60][Math.floor(moves / 3 ** step) % 3] ?? 0;
        node.trusts(...Array.from({ length: known }, (_, at) => (at === wrong ? days : 0)));
        node.passed += CLOCK_REPORT_WAIT_MS;
        return (node.jumps.trustedTime() ?? -Infinity) - BEGIN_MS - node.passed;
      });
      expect([moves, Math.max(...ages), ages.at(-1), node.jumps.report]).toEqual([moves, 0, 0, {}]);
    }
  },
);

test.each([
  [
    [
      [0, 0],
      [60, 60],
    ],
  ],
  [
    [
      [0, 0],
      [-60, -60],
    ],
  ],
  [
    [
      [0, 0],
      [60, 0],
      [60, 0, 60],
    ],
  ],
  [
    [
      [0, 60],
      [120, 120],
    ],
  ],
])('a node that knows two of three clocks begins a pause after %j', (steps) => {
  const node = watcherOf(3);
  for (const days of steps) node.trusts(...days);
  expect(node.jumps.report.clockPauseMs).toBe(CLOCK_JUMP_REST_MS);
});

test('two of three known clocks age nothing if the cluster has five', () => {
  const node = watcherOf(5);
  expect([node.trusts(0, 0), node.trusts(0, 0, 0), node.trusts(0, 60, 60)]).toEqual([false, true, true]);
  expect(node.jumps.trustedTime()).toBe(BEGIN_MS);
});

test('a node that cannot tell a late clock from a jump of the others waits for a report', () => {
  const node = watcherOf(3);
  expect([node.trusts(60, 0), node.trusts(60, 0, 60)]).toEqual([true, false]);
  node.passed = CLOCK_REPORT_WAIT_MS;
  expect(node.trusts(60, 0, 60)).toBe(true);
});

test('a new member whose clock is late begins no pause', () => {
  const node = new Watcher();
  expect([node.trusts(0), node.trusts(0, -60)]).toEqual([true, true]);
});

test('a node reports its clock once each time it is set', () => {
  const node = watcherOf(3);
  const reads = [-1, -1, 0, 0, -1].map((days) => {
    node.trusts(days);
    node.jumps.tick();
    return node.reads;
  });
  expect(reads).toEqual([0, 0, 1, 1, 2]);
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

test('a node that knows two of three clocks begins a pause when they are set back one after the other', () => {
  const node = watcherOf(3);
  expect([node.trusts(0, 0), node.trusts(-60, 0), node.trusts(-60, -60)]).toEqual([true, true, false]);
});

test.each([
  [60, true],
  [0, false],
])(
  'after one of two clocks has moved to the other, a third at %i days restores the trust: %s',
  (third, trusts) => {
    const node = watcherOf(3);
    node.trusts(0, 60);
    node.trusts(60, 60);
    node.passed = CLOCK_JUMP_REST_MS - 1;
    expect([node.trusts(60, 60), node.jumps.report, node.jumps.warning]).toEqual([
      false,
      {},
      expect.stringContaining('set forward'),
    ]);
    expect(node.trusts(60, 60, third)).toBe(trusts);
    node.passed++;
    expect([node.trusts(60, 60, third), node.jumps.warning]).toEqual([true, null]);
  },
);
