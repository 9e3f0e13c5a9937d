import { LOG_LIMITS } from '../../../../src/mokka/context';
import { LogBus, run } from './LogBus';

const APPEND = 2;
const ADDED_IN_TICK = 3;
const LIMITS = {
  ...LOG_LIMITS,
  RECENT_ENTRIES_MAX: 5,
  APPEND_ENTRIES_MAX: APPEND,
  LATE_ENTRIES_MAX: 2,
  BUSY_TICK_ENTRIES: ADDED_IN_TICK,
};
const LACKING = 60;

/** Adds entries, and lets the leader do all that it does between two ticks. */
function add(bus: LogBus, count: number): void {
  for (let made = 0; made < count; made++) bus.propose('a', (bus.log('a').localLog.last?.index ?? 0) + 1);
  do {
    bus.log('a').flush(bus.now);
    bus.deliver();
  } while (bus.log('a').needsFlush);
}

/** The leader a and the follower b are a majority. The follower c is back, and a has read the first entries for it. */
function withLateFollower(): LogBus {
  const bus = new LogBus(['a', 'b', 'c'], LIMITS);
  bus.elect('a', 1, ['b']);
  for (let made = 0; made < LACKING; made += ADDED_IN_TICK) add(bus, ADDED_IN_TICK);
  bus.log('c').follow(1, 'a');
  bus.leader('a').heard('c', run(1), bus.now);
  return bus;
}

const lacks = (bus: LogBus): number =>
  (bus.log('a').localLog.last?.index ?? 0) - (bus.log('c').localLog.last?.index ?? 0);

test('an idle leader sends a late follower all entries at once', () => {
  const bus = withLateFollower();
  // No entry was made since the last two ticks.
  for (let ticks = 0; ticks < 2; ticks++) bus.log('a').tick(bus.now);
  add(bus, 0);
  expect(lacks(bus)).toBe(0);
});

test('a busy leader reads old entries only at its ticks, and the follower still catches up', () => {
  const bus = withLateFollower();
  bus.deliver();
  bus.log('a').tick(bus.now);
  bus.deliver();
  let before = lacks(bus);
  // Soon after that it lacks only entries that are in memory.
  while (before > 3 * LIMITS.RECENT_ENTRIES_MAX) {
    const sent = bus.entriesSentTo('c');
    add(bus, ADDED_IN_TICK);
    expect(bus.entriesSentTo('c')).toBe(sent);
    bus.log('a').tick(bus.now);
    bus.deliver();
    expect(bus.entriesSentTo('c') - sent).toBeLessThanOrEqual(2 * ADDED_IN_TICK);
    expect(lacks(bus)).toBeLessThan(before);
    before = lacks(bus);
  }
});

test('a follower that a commit needs gets old entries at once, however busy the leader is', () => {
  const bus = withLateFollower();
  bus.leader('a').lost('b');
  bus.cut.add('a>b');
  add(bus, ADDED_IN_TICK);
  expect(lacks(bus)).toBe(0);
});
