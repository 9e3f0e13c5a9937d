import { Blocking } from '../../../../src/client/consumers/Blocking';
import { partsWith, useFakeTime } from './parts';

useFakeTime();

/** With the default TTL, the budget of all calls is 1,000 ms. */
function start(callMs = 0, concurrency = 16) {
  const parts = partsWith([], { concurrency });
  const blocking = new Blocking(parts, callMs);
  const startedAt = Date.now();
  let blockedMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => Date.now() - startedAt + blockedMs);
  /** Lets time pass, but fires no timer. */
  const block = (ms: number) => (blockedMs += ms);
  /** Starts a suspect call for each time. One after another then blocks that long, and ends. */
  const round = (...times: number[]) => {
    times.forEach(() => blocking.callStarts(true));
    for (const ms of times) {
      block(ms);
      blocking.callEnded(true);
    }
  };
  return { ...parts, blocking, block, round };
}

test.each([
  [100, { isLimiting: false, slots: 10 }],
  [101, { isLimiting: true, slots: 9 }],
])('ten calls that block for %d ms each have %j', (ms, limit) => {
  expect(start(ms, 10).blocking).toMatchObject(limit);
});

test.each([
  ['waits for a renewal that the block has delayed', { at: 0, ageMs: 1001 }, false],
  ['starts if no renewal is due', { at: 0, ageMs: 1000 }, true],
  ['starts if the lock was renewed since', { at: 600, ageMs: 1001 }, true],
])('a call after a block %s', (_, confirmed, starts) => {
  const { blocking, lock, round } = start();
  round(600);
  Object.assign(lock, { confirmed });
  expect(blocking.allowsStart).toBe(starts);
});

describe('the estimate of a call’s block', () => {
  test.each([
    [[99], 0],
    [[100], 100],
    [[600, 0, 300], 300],
  ])('after a round that blocks for %j ms is %d ms', (times, ms) => {
    const { blocking, round } = start();
    round(...times);
    expect(blocking.callMs).toBe(ms);
  });

  test('is the longest block, exact to 20 ms, if the call yields between several', () => {
    const { blocking, block } = start();
    blocking.callStarts(true);
    for (const ms of [200, 300, 200]) {
      block(ms);
      jest.advanceTimersByTime(1000);
    }
    blocking.callEnded(true);
    expect(blocking.callMs).toBe(320);
  });

  test('rises with a call that is no suspect, if a limit applies', () => {
    const { blocking, block } = start(200);
    blocking.callStarts(false);
    block(700);
    blocking.callEnded(false);
    expect(blocking.callMs).toBe(700);
  });

  test.each([
    [500, 9999, 500],
    [500, 10_000, 250],
    [498, 0, 249],
  ])('after a block of %d ms, and a quick round %d ms later, is %d ms', (blockMs, laterMs, ms) => {
    const { blocking, round } = start();
    round(blockMs);
    jest.advanceTimersByTime(laterMs);
    round(0, 0);
    expect(blocking.callMs).toBe(ms);
  });

  test.each([
    [500, 500],
    [501, 1000],
  ])('that was 1,000 ms, after a block of %d ms, is %d ms', (blockMs, ms) => {
    const { blocking, round } = start(1000);
    round(blockMs);
    expect(blocking.callMs).toBe(ms);
  });
});

test.each([
  ['are reported once if they lower the concurrency', 3, 1, 1],
  ['are not reported if the concurrency is low enough', 2, 1, 0],
  ['are not reported if the lock has expired', 3, 0, 0],
])('blocks %s', (_, concurrency, leftMs, reports) => {
  const { lock, report, round } = start(0, concurrency);
  Object.assign(lock, { leftMs });
  round(500);
  round(500);
  expect(report).toHaveBeenCalledTimes(reports);
});

test.each([
  [1000, 0, 0],
  [1001, 4999, 1001],
  [1001, 5000, 0],
])('a block of %d ms, %d ms before the end of the lock, counts as %d ms', (blockMs, laterMs, ms) => {
  const { blocking, round } = start();
  round(blockMs);
  jest.advanceTimersByTime(laterMs);
  expect(blocking.close()).toBe(ms);
});

test.each<[string, (blocking: Blocking) => unknown]>([
  ['the last call ends', (blocking) => blocking.callEnded(true)],
  ['a call of a healthy instance starts', (blocking) => blocking.callStarts(false)],
  ['the work ends', (blocking) => blocking.close()],
])('the timer that measures blocks stops when %s', (_, act) => {
  const { blocking } = start();
  blocking.callStarts(true);
  expect(jest.getTimerCount()).toBe(1);
  act(blocking);
  expect(jest.getTimerCount()).toBe(0);
});
