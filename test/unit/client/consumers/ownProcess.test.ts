import { warnOfEarlier, working } from '../../../../src/client/consumers/ownProcess';
import { useFakeTime } from '../../consumers/backlog/parts';

useFakeTime();
afterEach(() => working().clear());

function startIn(identity: string, stop = new AbortController()): AbortController {
  warnOfEarlier({ name: 'c', identity, stopping: stop.signal });
  return stop;
}

function warningsIn(ms: number): number {
  const warn = jest.spyOn(console, 'warn').mockImplementation().mockClear();
  jest.advanceTimersByTime(ms);
  return warn.mock.calls.length;
}

describe('a new instance', () => {
  test('warns once, after a second, if earlier ones of its process still run', () => {
    startIn('a');
    expect(warningsIn(5000)).toBe(0);
    startIn('a');
    expect([999, 1, 5000].map(warningsIn)).toEqual([0, 1, 0]);
  });

  test('does not warn of one with its name in another cluster', () => {
    startIn('b');
    startIn('a');
    expect(warningsIn(5000)).toBe(0);
  });

  test('does not warn of one that is stopped within that second', () => {
    const earlier = startIn('a');
    startIn('a');
    earlier.abort();
    expect(warningsIn(5000)).toBe(0);
  });

  test.each(['before', 'after'])('leaves no timer and no item if it is stopped %s its start', (when) => {
    const stop = new AbortController();
    if (when === 'before') stop.abort();
    startIn('a', stop).abort();
    expect([jest.getTimerCount(), working().size]).toEqual([0, 0]);
  });
});
