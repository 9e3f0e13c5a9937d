import { PausedKeys } from '../../../../src/client/consumers/PausedKeys';
import { ReadyKeys } from '../../../../src/client/consumers/ReadyKeys';
import { keyAt, useFakeTime } from './parts';

useFakeTime();

const DAY = 86_400_000;

function pausedKeys() {
  const ready = new ReadyKeys();
  const takeAll = () => Array.from({ length: ready.size }, () => ready.take()?.first);
  return { ready, takeAll, paused: new PausedKeys(ready, () => undefined) };
}

test('a pause of 90 days ends after 90 days, although no timer can wait that long', () => {
  const { paused, takeAll } = pausedKeys();
  paused.add(keyAt(1), { ms: 90 * DAY, allKeys: false });
  paused.add(keyAt(2), { ms: Infinity, allKeys: false });
  jest.advanceTimersByTime(90 * DAY - 1);
  expect(takeAll()).toEqual([]);
  jest.advanceTimersByTime(1);
  expect(takeAll()).toEqual([1]);
  paused.close();
  expect(jest.getTimerCount()).toBe(0);
});

test('pauses of all keys last until the last one ends, and their oldest event then goes first', () => {
  const { paused, ready, takeAll } = pausedKeys();
  ready.add(keyAt(9));
  for (const index of [2, 1, 3]) paused.add(keyAt(index), { ms: index === 1 ? 200 : 100, allKeys: true });
  paused.add(keyAt(4), { ms: 150, allKeys: false });
  jest.advanceTimersByTime(199);
  expect(paused.pausesAll).toBe(true);
  jest.advanceTimersByTime(1);
  expect([paused.pausesAll, takeAll()]).toEqual([false, [1, 2, 3, 4, 9]]);
});

test('a key whose pause was ended early gets the whole of its next pause', () => {
  const { paused, takeAll } = pausedKeys();
  const key = keyAt(1);
  paused.add(key, { ms: 100, allKeys: false });
  paused.end(key);
  expect(takeAll()).toEqual([1]);
  paused.add(key, { ms: 200, allKeys: false });
  jest.advanceTimersByTime(199);
  expect(takeAll()).toEqual([]);
});

test('a key that has paused all is not ready again at the end of a later pause', () => {
  const { paused, takeAll } = pausedKeys();
  const readyAfter = (index: number) => {
    paused.add(keyAt(index), { ms: 100, allKeys: true });
    jest.advanceTimersByTime(100);
    return takeAll();
  };
  expect([readyAfter(1), readyAfter(2)]).toEqual([[1], [2]]);
});

test('a key that pauses for itself keeps no event in memory', () => {
  const key = keyAt(Infinity);
  key.add({ index: 1, log: { key: 'a', value: { value: '' } } } as never, 0);
  pausedKeys().paused.add(key, { ms: 1, allKeys: false });
  expect([key.event, key.first]).toEqual([undefined, 1]);
});
