import { KNOWN_ENDS_MAX } from '../../../../src/limits/work';
import { DueTimes } from '../../../../src/consumers/backlog/DueTimes';
import { useFakeTime } from './parts';

useFakeTime();

const DAY = 86_400_000;

const eventAt = (logNumber: number, aheadMs = 1000 * DAY) => ({ logNumber, createdAt: Date.now() + aheadMs });

const log = { committedLogNumber: 0 };

function dueTimesOf(minAgeMs: number) {
  log.committedLogNumber = 10;
  return new DueTimes(minAgeMs, log);
}

test('an event is due by its date, or by the time since its index was known, whichever comes first', () => {
  const dueTimes = dueTimesOf(5000);
  jest.advanceTimersByTime(2000);
  log.committedLogNumber++;
  const events = [eventAt(9, -4000), eventAt(10), eventAt(11)];
  expect(events.map((event) => dueTimes.msUntilDue(event))).toEqual([1000, 3000, 5000]);
  jest.advanceTimersByTime(3000);
  expect(events.map((event) => dueTimes.msUntilDue(event))).toEqual([0, 0, 2000]);
});

test('many events with future dates take bounded memory, and none is due early or much later', () => {
  const minAgeMs = 10_000_000;
  const dueTimes = dueTimesOf(minAgeMs);
  for (let second = 1; second <= 15_000; second++) {
    jest.advanceTimersByTime(1000);
    dueTimes.msUntilDue(eventAt(++log.committedLogNumber));
  }
  expect(dueTimes['ends'].length).toBeLessThanOrEqual(2 * KNOWN_ENDS_MAX);
  for (let second = 9000; second < 9020; second++) {
    const lateMs = dueTimes.msUntilDue(eventAt(10 + second)) - (minAgeMs - 1000 * (15_000 - second));
    expect(lateMs).toBeGreaterThanOrEqual(0);
    expect(lateMs).toBeLessThanOrEqual(minAgeMs / KNOWN_ENDS_MAX);
  }
});
