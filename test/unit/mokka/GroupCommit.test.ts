import {
  GROUP_REST_FLUSHES_MAX,
  GROUP_WAIT_MS_MAX,
  GROUP_PUSHES_MAX,
  GroupCommit,
} from '../../../src/mokka/GroupCommit';

let group: GroupCommit;
let now: number;
let isSyncing: boolean;
const schedule = jest.fn();

/** Whether a flush of this many pushes is made now. It takes `ms`. */
function flushes(pushes: number, ms = 0.5) {
  const before = now;
  group.flushOrWait(pushes, () => (now += ms));
  return now > before;
}

/**
 * Two users are answered, and only one comes back. Returns how many such flushes came before one that waited.
 */
function flushesBeforeWait() {
  let count = 0;
  group.committed(2);
  for (; flushes(1); count++) group.committed(2);
  now += GROUP_WAIT_MS_MAX;
  flushes(1);
  return count;
}

beforeEach(() => {
  jest.useFakeTimers();
  schedule.mockClear();
  now = 0;
  isSyncing = false;
  group = new GroupCommit({ now: () => now }, { schedule }, () => isSyncing);
  flushes(1);
});
afterEach(() => jest.useRealTimers());

test('a flush waits until all users of the last commit are back, and leaves no timer', () => {
  group.committed(8);
  expect([flushes(1), flushes(7), flushes(8), jest.getTimerCount()]).toEqual([false, false, true, 0]);
});

test.each([1, GROUP_PUSHES_MAX + 1])('a flush does not wait after a commit for %i users', (users) => {
  group.committed(users);
  expect(flushes(1)).toBe(true);
});

test.each([
  [0.25, 0.75],
  [100, GROUP_WAIT_MS_MAX],
])('after a flush of %d ms, no push waits from %d ms after the commit on', (flushMs, waitMs) => {
  flushes(1, flushMs);
  group.committed(8);
  now += waitMs - 0.125;
  expect(flushes(1)).toBe(false);
  now += 0.125;
  expect(flushes(2)).toBe(true);
});

test('after a short flush whose sync still runs, a push waits as on any slow disk', () => {
  isSyncing = true;
  flushes(1, 0.125);
  group.committed(8);
  now += GROUP_WAIT_MS_MAX - 0.125;
  expect(flushes(1)).toBe(false);
});

test('a wait ends by its timer if no push comes, even with another commit', () => {
  group.committed(2);
  flushes(1);
  jest.advanceTimersByTime(GROUP_WAIT_MS_MAX);
  group.committed(2);
  expect([schedule.mock.calls.length, flushes(1)]).toEqual([1, true]);
});

test('waits in vain become rare, and good waits undo that', () => {
  const rests = Array.from({ length: 11 }, flushesBeforeWait);
  expect(rests).toEqual([0, 1, 3, 7, 15, 31, 63, 127, 255, 511, GROUP_REST_FLUSHES_MAX]);
  for (let round = 0; round < GROUP_REST_FLUSHES_MAX + 100; round++) {
    group.committed(2);
    if (!flushes(1)) flushes(2);
  }
  expect([flushesBeforeWait(), flushesBeforeWait()]).toEqual([0, 2]);
});
