import { OwnLocks } from '../../../../src/client/consumers/OwnLocks';
import { upTo } from './parts';

test('an instance that has outlived 17 locks knows the last 16 as outages, and no other lock', () => {
  const locks = new OwnLocks();
  for (const lock of upTo(17)) locks.add({ lock, blockedMs: 0, running: [] });
  expect(upTo(18).filter((lock) => !locks.wasOutage(lock))).toEqual([1, 18]);
});

test('an event that ran under several locks gets the block of the last one under which it ran alone', () => {
  const locks = new OwnLocks();
  locks.add({ lock: 10, blockedMs: 6000, running: [1] });
  locks.add({ lock: 11, blockedMs: 7000, running: [1] });
  locks.add({ lock: 12, blockedMs: 8000, running: [1, 2] });
  locks.add({ lock: 13, blockedMs: 9000, running: [3] });
  expect([locks.blockedMsOf(1), locks.blockedMsOf(2)]).toEqual([7000, 0]);
});
