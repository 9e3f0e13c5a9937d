import { ElectionTimer } from '../../../../src/mokka/election/ElectionTimer';
import { WriteTimes } from '../../../../src/mokka/election/WriteTimes';

const HEARTBEAT = 50;
const TIMEOUT = 200;
const TICK = 10;
const LEADER = 'leader';

let writeTimes: WriteTimes;
let timer: ElectionTimer;
let now: number;

/** A node that has ticked and heard its leader just now, and would wait for just one election timeout. */
beforeEach(() => {
  writeTimes = new WriteTimes(TIMEOUT / 2);
  timer = new ElectionTimer({ heartbeat: HEARTBEAT, electionTimeout: TIMEOUT }, writeTimes, () => 0);
  now = 1000;
  timer.tick(now);
  timer.heardLeader(now);
});

/** Time passes in ticks, until something holds; returns how long that took, ms. */
function msUntil(holds: () => boolean): number {
  const from = now;
  while (!holds()) {
    now += TICK;
    timer.tick(now);
  }
  return now - from;
}

/** One step of the node takes so long, of which so much is a write to its disk; then it ticks. */
function step(ms: number, writeMs = 0): number {
  now += ms;
  if (writeMs > 0) timer.wrote(writeMs);
  return timer.tick(now);
}

const hasExpired =
  (leader: string | null = LEADER) =>
  (): boolean =>
    timer.hasExpired(leader, now);
const isLeaderSilent =
  (leader: string | null = LEADER) =>
  (): boolean =>
    timer.isLeaderSilent(leader, now);

test('the timer expires after an election timeout, and the leader counts as silent after one and a half heartbeats', () => {
  expect(msUntil(isLeaderSilent())).toBe(1.5 * HEARTBEAT + 5);
  expect(msUntil(hasExpired())).toBe(TIMEOUT - 80);
});

describe('a stall of this node', () => {
  test.each([190, 1000, 9000])('of %i ms postpones the deadline by that time, less one heartbeat', (ms) => {
    expect(step(ms)).toBe(ms - HEARTBEAT);
    expect(hasExpired()()).toBe(false);
    expect(isLeaderSilent()()).toBe(false);
    expect(msUntil(hasExpired())).toBeLessThanOrEqual(2 * TIMEOUT);
  });

  test('of less than a heartbeat postpones nothing', () => {
    expect(step(HEARTBEAT)).toBe(0);
    expect(msUntil(hasExpired())).toBe(TIMEOUT - HEARTBEAT);
  });

  test('postpones the deadline no further than a leader that is heard now would', () => {
    now += 100_000;
    timer.heardLeader(now);
    timer.tick(now);
    expect(msUntil(hasExpired())).toBe(2 * TIMEOUT);
  });

  test('never moves the time at which the leader was heard into the future', () => {
    now += 100_000;
    timer.heardLeader(now);
    timer.tick(now);
    expect(msUntil(isLeaderSilent())).toBe(1.5 * HEARTBEAT + 5);
  });

  test('that includes a write to disk counts that write once', () => {
    expect(step(400, 400)).toBe(0);
    expect(msUntil(hasExpired())).toBe(TIMEOUT);
    expect(step(400, 100)).toBe(300 - HEARTBEAT);
    expect(step(400)).toBe(400 - HEARTBEAT);
  });
});

test('the time of this node’s own write does not count as silence of the leader', () => {
  step(300, 300);
  expect(isLeaderSilent()()).toBe(false);
  expect(msUntil(isLeaderSilent())).toBe(80);
  expect(msUntil(hasExpired())).toBe(TIMEOUT - 80);
});

describe('a leader with a slow disk', () => {
  beforeEach(() => writeTimes.reported(LEADER, 400));

  test('is waited for three writes longer, before an election and before agreeing to one', () => {
    expect(msUntil(isLeaderSilent())).toBe(80 + 3 * 400);
    expect(msUntil(hasExpired())).toBe(TIMEOUT - 80);
  });

  test('is not waited for once its process is gone', () => {
    now += 10;
    timer.leaderGone(now);
    expect(msUntil(hasExpired())).toBe(70);
    expect(isLeaderSilent()()).toBe(true);
  });

  test('whose process was gone is waited for again once it is heard', () => {
    timer.leaderGone(now);
    timer.heardLeader(now);
    expect(msUntil(hasExpired())).toBe(TIMEOUT + 3 * 400);
  });
});

test('without a leader the timer waits longer for the slowest other member', () => {
  writeTimes.reported('another', 400);
  expect(msUntil(hasExpired(null))).toBe(TIMEOUT + 3 * 400);
});

test('a node that agrees with a candidate waits for two heartbeats, and for the candidate’s writes', () => {
  msUntil(hasExpired());
  timer.deferTo('quick', now);
  expect(msUntil(hasExpired())).toBe(2 * HEARTBEAT);
  writeTimes.reported('slow', 400);
  timer.deferTo('slow', now);
  expect(msUntil(hasExpired())).toBe(2 * HEARTBEAT + 400);
});

test('after the leader’s process is gone, a node waits only until the others count the leader as silent', () => {
  now += HEARTBEAT;
  timer.tick(now);
  timer.leaderGone(now);
  expect(hasExpired()()).toBe(false);
  expect(msUntil(hasExpired())).toBe(30);
  expect(isLeaderSilent()()).toBe(true);
});

test('agreeing with a candidate never shortens the wait', () => {
  timer.deferTo('quick', now);
  expect(msUntil(hasExpired())).toBe(TIMEOUT);
});

test('the end of the leader’s process never postpones an election', () => {
  timer.expire(now);
  timer.leaderGone(now);
  expect(hasExpired()()).toBe(true);
});

test('followers of a leader that is gone and long silent still begin elections at different times', () => {
  const timing = { heartbeat: HEARTBEAT, electionTimeout: 10 * TIMEOUT };
  const half = new ElectionTimer(timing, writeTimes, () => 0.5);
  half.heardLeader(now);
  now += TIMEOUT;
  half.leaderGone(now);
  expect(half.hasExpired(LEADER, now + HEARTBEAT / 2 - 1)).toBe(false);
  expect(half.hasExpired(LEADER, now + HEARTBEAT / 2)).toBe(true);
});

test('expiring the timer does not postpone an earlier deadline', () => {
  writeTimes.reported(LEADER, 400);
  timer.expire(now + TIMEOUT + 100);
  expect(hasExpired()()).toBe(false);
  expect(msUntil(hasExpired())).toBe(TIMEOUT + 3 * 400);
});

describe('a pause of the leader', () => {
  test.each([
    [HEARTBEAT, HEARTBEAT],
    [10 * TIMEOUT, TIMEOUT / 2],
  ])('of %i ms delays the election by %i ms', (pauseMs, delayMs) => {
    timer.leaderPauses(pauseMs, now);
    timer.heardLeader(now);
    expect(msUntil(hasExpired())).toBe(TIMEOUT + delayMs);
  });

  test('counts as silence once its process is gone, and the node stays awake', () => {
    timer.leaderPauses(HEARTBEAT, now);
    timer.heardLeader(now);
    const state = () => [timer.isLeaderSilent(LEADER, now + 2 * HEARTBEAT), timer.watchFrom <= now];
    expect(state()).toEqual([false, false]);
    timer.leaderGone(now);
    expect(state()).toEqual([true, true]);
  });
});

test('a sleep counts as a stall only if the tick after it is late', () => {
  timer.sleeps(100);
  expect([step(100), step(100)]).toEqual([0, 100 - HEARTBEAT]);
  timer.sleeps(100);
  expect(step(300)).toBe(300 - HEARTBEAT);
});
