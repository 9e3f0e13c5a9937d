import { Ticks } from '../../../src/mokka/Ticks';

beforeEach(() => jest.useFakeTimers({ now: 0 }));
afterEach(() => jest.useRealTimers());

test.each([
  ['early in a sleep brings a tick soon', 50, 60],
  ['late in a sleep does not delay the tick', 105, 111],
])('a wake %s', (_, wakeAt, tickAt) => {
  const times: number[] = [];
  const ticks = new Ticks(10, Date, () => {
    times.push(Date.now());
    return 100;
  });
  ticks.start();
  jest.advanceTimersByTime(wakeAt);
  ticks.wake();
  jest.advanceTimersToNextTimer();
  expect(times).toEqual([10, tickAt]);
});

test('a stop during a tick leaves no timer, even after a wake', () => {
  const ticks: Ticks = new Ticks(10, Date, () => {
    ticks.stop();
    return 100;
  });
  ticks.start();
  jest.advanceTimersToNextTimer();
  ticks.wake();
  expect(jest.getTimerCount()).toBe(0);
});
