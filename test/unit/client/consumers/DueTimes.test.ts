import { KNOWN_ENDS_MAX } from '../../../../src/client/consumers/consumerLimits';
import { DueTimes } from '../../../../src/client/consumers/DueTimes';
import type { LogEntry } from '../../../../src/shared/contract';
import { useFakeTime } from './parts';

useFakeTime();

const DAY = 86_400_000;

const eventAt = (index: number, aheadMs = 1000 * DAY) =>
  ({ index, createdAt: Date.now() + aheadMs }) as LogEntry;

function dueTimesOf(minAgeMs: number, info = jest.fn().mockResolvedValue({ committedIndex: 0 })) {
  const dueTimes = new DueTimes({ minAgeMs, log: { info } as never });
  dueTimes.begin({ identity: 'a', index: 10 });
  return dueTimes;
}

test('an event is due by its date, or by the time since its index was known, whichever comes first', () => {
  const dueTimes = dueTimesOf(5000);
  jest.advanceTimersByTime(2000);
  const events = [eventAt(9, -4000), eventAt(10), eventAt(11)];
  expect(events.map((event) => dueTimes.msUntilDue(event))).toEqual([1000, 3000, 5000]);
  jest.advanceTimersByTime(3000);
  expect(events.map((event) => dueTimes.msUntilDue(event))).toEqual([0, 0, 2000]);
});

test.each([
  ['the same cluster keeps', 'a', 0],
  ['a restored cluster drops', 'b', 5000],
])('a new lock in %s the times at which indexes were known', (_, identity, ms) => {
  const dueTimes = dueTimesOf(5000);
  jest.advanceTimersByTime(5000);
  dueTimes.begin({ identity: 'a', index: 20 });
  dueTimes.begin({ identity, index: 21 });
  expect(dueTimes.msUntilDue(eventAt(5))).toBe(ms);
});

test('a restored cluster also drops the times of indexes that were not due yet', () => {
  const dueTimes = dueTimesOf(5000);
  jest.advanceTimersByTime(2000);
  dueTimes.begin({ identity: 'b', index: 8 });
  expect(dueTimes.msUntilDue(eventAt(5))).toBe(5000);
});

test('a poll that is answered after its lock has ended makes no index of a restored cluster known', async () => {
  const end = new AbortController();
  const dueTimes = dueTimesOf(5000, jest.fn().mockResolvedValue({ committedIndex: 100 }));
  void dueTimes.untilDue(eventAt(11), () => false, end.signal);
  end.abort();
  dueTimes.begin({ identity: 'b', index: 8 });
  await jest.advanceTimersByTimeAsync(2000);
  expect(dueTimes.msUntilDue(eventAt(50))).toBe(5000);
});

test('many events with future dates take bounded memory, and none is due early or much later', () => {
  const minAgeMs = 10_000_000;
  const dueTimes = dueTimesOf(minAgeMs);
  for (let second = 1; second <= 15_000; second++) {
    jest.advanceTimersByTime(1000);
    dueTimes.msUntilDue(eventAt(10 + second));
  }
  expect(dueTimes['ends'].length).toBeLessThanOrEqual(2 * KNOWN_ENDS_MAX);
  for (let second = 9000; second < 9020; second++) {
    const lateMs = dueTimes.msUntilDue(eventAt(10 + second)) - (minAgeMs - 1000 * (15_000 - second));
    expect(lateMs).toBeGreaterThanOrEqual(0);
    expect(lateMs).toBeLessThanOrEqual(minAgeMs / KNOWN_ENDS_MAX);
  }
});

test('a wait for months ends within a second after the clock is set, and polls the log seldom', async () => {
  const info = jest.fn().mockRejectedValue(new Error('no node'));
  const done = jest.fn();
  void dueTimesOf(90 * DAY, info)
    .untilDue(eventAt(11, 0), () => false, new AbortController().signal)
    .then(done);
  await jest.advanceTimersByTimeAsync(60_000);
  expect([done.mock.calls.length, info.mock.calls.length]).toEqual([0, 1]);
  jest.setSystemTime(Date.now() + 90 * DAY);
  await jest.advanceTimersByTimeAsync(1000);
  expect(done).toHaveBeenCalled();
});

test('a poll that gets no answer is not sent again', async () => {
  const info = jest.fn().mockReturnValue(new Promise(() => undefined));
  void dueTimesOf(5000, info).untilDue(eventAt(11), () => false, new AbortController().signal);
  await jest.advanceTimersByTimeAsync(5000);
  expect(info).toHaveBeenCalledTimes(1);
});
