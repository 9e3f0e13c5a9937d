import type { LogEntry } from '../../../../src';
import { FailingKeys, type FailingParts } from '../../../../src/client/consumers/FailingKeys';
import { Recovery } from '../../../../src/client/consumers/Recovery';
import { NOTHING } from '../../../../src/client/waits';
import { BLAMED, FAILED, keyAt, partsWith, PREVIOUS, upTo, useFakeTime } from './parts';

useFakeTime();

const EVENT = { index: 1, log: { key: 'a' } } as LogEntry;

/** Takes the lock after a crash. @param event the result of each read; null if it is trimmed */
function start(event: LogEntry | null = EVENT) {
  const parts = partsWith([], { retryMs: [100, 300_000] });
  let confirmSave = NOTHING;
  const first = new Promise<void>((resolve) => (confirmSave = resolve));
  const saves = { first, progressChanged: jest.fn(), failuresChanged: jest.fn() };
  const reads = { eventAt: () => Promise.resolve(event) };
  const recovery = new Recovery(parts, { lock: PREVIOUS, alone: [9, 1] });
  const failing = new FailingKeys({ ...parts, recovery, saves, reads } as unknown as FailingParts, NOTHING);
  const fail = (index: number, callMs = 0) => {
    const key = keyAt(index);
    const attempt = failing.attemptOf(key);
    jest.advanceTimersByTime(callMs);
    failing.failed(key, EVENT, attempt, new Error('down'));
  };
  return { ...parts, saves, failing, fail, confirmSave };
}

describe('an event that is blamed for a crash', () => {
  test('is reported only after the first save', async () => {
    const { failing, report, confirmSave } = start();
    const blamed = failing.blame(keyAt(1));
    await jest.advanceTimersByTimeAsync(1000);
    expect(report).not.toHaveBeenCalled();
    confirmSave();
    await blamed;
    expect(report).toHaveBeenCalledTimes(1);
  });

  test('is not reported if it is trimmed', async () => {
    const { failing, report, confirmSave } = start(null);
    confirmSave();
    await failing.blame(keyAt(1));
    expect(report).not.toHaveBeenCalled();
  });

  test.each([
    [1, 1050],
    [6, 3360],
  ])('after attempt %d pauses for %d ms, if it was the second of two to crash', (attempts, ms) => {
    const { failing, backlog } = start();
    const key = keyAt(1);
    backlog.failures.set(1, { ...BLAMED, attempts });
    failing.inherit(key);
    expect(failing.retries.dueAtOf(key)).toBeCloseTo(ms);
  });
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

  test('a successful retry brings others forward, and a successful first attempt does not', () => {
    const failing = startAtLimit();
    failing.succeeded(failing.attemptOf(keyAt(1001)));
    expect(failing.retries.hasDue).toBe(false);
    failing.succeeded(failing.attemptOf(keyAt(1)));
    expect(failing.retries.hasDue).toBe(true);
  });

  test('the end of the work leaves no timer', () => {
    startAtLimit().close();
    expect(jest.getTimerCount()).toBe(0);
  });
});
