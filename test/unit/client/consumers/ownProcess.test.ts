import { listAsWorking, warnWhileWaiting, working } from '../../../../src/client/consumers/ownProcess';
import { useFakeTime } from './parts';

useFakeTime();
afterEach(() => working().clear());

const instanceIn = (identity: string, stopping = new AbortController().signal) => ({
  name: 'c',
  identity,
  stopping,
});

function warningsIn(ms: number): number {
  const warn = jest.spyOn(console, 'warn').mockImplementation().mockClear();
  jest.advanceTimersByTime(ms);
  return warn.mock.calls.length;
}

describe('a waiting instance', () => {
  test('warns within a second if another one of its process gets the lock later', () => {
    warnWhileWaiting(instanceIn('a'));
    expect(warningsIn(5000)).toBe(0);
    listAsWorking(instanceIn('a'));
    expect(warningsIn(1000)).toBe(1);
  });

  test('does not warn of one with its name in another cluster', () => {
    listAsWorking(instanceIn('b'));
    warnWhileWaiting(instanceIn('a'));
    expect(warningsIn(5000)).toBe(0);
  });

  test('does not warn of one that has lost the lock', () => {
    const unlist = listAsWorking(instanceIn('a'));
    warnWhileWaiting(instanceIn('a'));
    unlist();
    expect(warningsIn(5000)).toBe(0);
  });

  test.each(['before', 'during'])('leaves no timer if it is stopped %s its wait', (when) => {
    const stop = new AbortController();
    if (when === 'before') stop.abort();
    warnWhileWaiting(instanceIn('a', stop.signal));
    jest.advanceTimersByTime(1500);
    stop.abort();
    expect(jest.getTimerCount()).toBe(0);
  });
});
