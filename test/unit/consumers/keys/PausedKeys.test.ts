import { PausedKeys } from '../../../../src/consumers/keys/PausedKeys';
import { ReadyKeys } from '../../../../src/consumers/keys/ReadyKeys';
import { entryAt, keyAt, useFakeTime } from '../backlog/parts';

useFakeTime();

const DAY = 86_400_000;

function pausedKeys() {
  const ready = new ReadyKeys();
  const takeAll = () => Array.from({ length: ready.size }, () => ready.take()?.first);
  return { ready, takeAll, paused: new PausedKeys(ready, () => undefined) };
}

test('a pause of 90 days ends after 90 days, although no timer can wait that long', () => {
  const { paused, takeAll } = pausedKeys();
  paused.add(keyAt(1), 90 * DAY, false);
  paused.add(keyAt(2), Infinity, false);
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
  for (const index of [2, 1, 3]) paused.add(keyAt(index), index === 1 ? 200 : 100, true);
  paused.add(keyAt(4), 150, false);
  jest.advanceTimersByTime(199);
  expect(paused.pausesAll).toBe(true);
  jest.advanceTimersByTime(1);
  expect([paused.pausesAll, takeAll()]).toEqual([false, [1, 2, 3, 4, 9]]);
});

test('a key whose pause was ended early gets the whole of its next pause', () => {
  const { paused, takeAll } = pausedKeys();
  const key = keyAt(1);
  paused.add(key, 100, false);
  paused.end(key);
  expect(takeAll()).toEqual([1]);
  paused.add(key, 200, false);
  jest.advanceTimersByTime(199);
  expect(takeAll()).toEqual([]);
});

test('a key that has paused all is not ready again at the end of a later pause', () => {
  const { paused, takeAll } = pausedKeys();
  const readyAfter = (index: number) => {
    paused.add(keyAt(index), 100, true);
    jest.advanceTimersByTime(100);
    return takeAll();
  };
  expect([readyAfter(1), readyAfter(2)]).toEqual([[1], [2]]);
});

test('a key that pauses for itself keeps no event in memory', () => {
  const key = keyAt(Infinity);
  key.add(entryAt(1), 0);
  pausedKeys().paused.add(key, 1, false);
  expect([key.events, key.first]).toEqual([[], 1]);
});
