import { FailingKeys, type FailingParts } from '../../../../src/consumers/keys/FailingKeys';
import { backlogOf, BLAMED, FAILED, keyAt, upTo, useFakeTime } from '../backlog/parts';

useFakeTime();

function start(behind: Record<string, number> = {}) {
  const backlog = backlogOf(behind);
  const saves = { progressChanged: jest.fn(), failuresChanged: jest.fn() };
  const options = { retryMs: [100, 300_000], slots: 16 };
  const failing = new FailingKeys({ backlog, options, saves } as unknown as FailingParts, jest.fn());
  const fail = (index: number, callMs = 0) => {
    const calledAt = performance.now();
    jest.advanceTimersByTime(callMs);
    failing.failed(keyAt(index), 'down', calledAt);
  };
  return { backlog, saves, failing, fail };
}

describe('an event that is blamed for a crash', () => {
  test.each([
    [1, 1000],
    [6, 3200],
  ])('after attempt %d pauses for %d ms from the next crash', (attempts, ms) => {
    const { failing, backlog } = start({ a: 1 });
    const [key = keyAt(0)] = backlog.behind.values();
    backlog.failures.set(1, { ...BLAMED, attempts });
    failing.inherit(key);
    failing.pauseBlamed();
    expect(failing.retries.dueAtOf(key)).toBe(ms);
  });

  test.each([
    [BLAMED, undefined],
    [{ ...BLAMED, attempts: 3 }, 2],
    [FAILED, 1],
  ])(
    'with the failure %j has %s attempts after an acquittal, also before it is queued',
    (failure, attempts) => {
      const { failing, backlog } = start({ a: 1 });
      backlog.failures.set(1, failure);
      failing.acquit(1);
      expect(backlog.failures.get(1)?.attempts).toBe(attempts);
    },
  );
});

test('of two keys with equal attempts, the one that has failed more quickly is retried first', () => {
  const { failing, fail } = start();
  fail(1, 500);
  fail(2, 10);
  jest.advanceTimersByTime(100);
  expect(failing.retries.admit()?.first).toBe(2);
});

test('an event that fails again changes its failure, and not the progress', () => {
  const { backlog, saves, fail } = start();
  backlog.failures.set(1, FAILED);
  fail(1);
  expect(saves.failuresChanged).toHaveBeenCalled();
  expect(saves.progressChanged).not.toHaveBeenCalled();
});

describe('at 1,000 failing keys', () => {
  function startAtLimit() {
    const { backlog, failing, fail } = start();
    for (const index of upTo(999)) backlog.failures.set(index, FAILED);
    fail(1000);
    return failing;
  }

  test('a successful retry brings others forward', () => {
    const failing = startAtLimit();
    expect(failing.retries.hasDue).toBe(false);
    failing.succeeded(keyAt(1));
    expect(failing.retries.hasDue).toBe(true);
  });

  test('the end of the work leaves no timer', () => {
    startAtLimit().close();
    expect(jest.getTimerCount()).toBe(0);
  });
});
