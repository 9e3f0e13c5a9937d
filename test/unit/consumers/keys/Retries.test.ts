import { pauseMsAfter, Retries } from '../../../../src/consumers/keys/Retries';
import { keyAt, upTo, useFakeTime } from '../backlog/parts';

useFakeTime();

test('due retries go by their attempts, even if those took longer, but every fourth is the oldest', () => {
  const retries = new Retries({ slots: 16 }, jest.fn());
  for (const index of upTo(9)) retries.add(keyAt(index), { attempts: 10 - index, callMs: index, dueAt: 0 });
  expect(upTo(8).map(() => retries.admit()?.first)).toEqual([9, 8, 7, 1, 6, 5, 4, 2]);
});

describe('a key that is brought forward', () => {
  function start() {
    const [retries, key] = [new Retries({ slots: 16 }, jest.fn()), keyAt(1)];
    retries.add(key, { attempts: 1, callMs: 0, dueAt: 1000 });
    retries.bringForward(key);
    retries.admit();
    return { retries, key };
  }

  test('leaves no timer that could end a later pause', () => {
    start();
    expect(jest.getTimerCount()).toBe(0);
  });

  test.each(['endTurn', 'endPause'] as const)('keeps the end of its pause until %s', (end) => {
    const { retries, key } = start();
    expect(retries.dueAtOf(key)).toBe(1000);
    retries[end](key);
    expect(retries.dueAtOf(key)).toBe(0);
  });
});

test('a pause is no shorter than the first one, if the longest equals that', () => {
  expect(pauseMsAfter(3, [1000, 1000])).toBe(1000);
});

test('a pause at the limit of timers is not spread beyond it', () => {
  const ms = 2 ** 31 - 1;
  jest.spyOn(Math, 'random').mockReturnValue(0.5);
  expect(pauseMsAfter(1, [ms, ms])).toBe(ms);
});
