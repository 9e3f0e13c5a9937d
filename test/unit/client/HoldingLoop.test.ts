import { getEventListeners } from 'node:events';
import { HeldLock, type LockPut } from '../../../src/client/locks/HeldLock';
import { HoldingLoop } from '../../../src/client/locks/HoldingLoop';
import { Moment } from '../../../src/client/locks/Moment';

test('a work that has ended leaves no listener of the loop’s stop', async () => {
  const put = { key: 'a', ttlMs: 600_000 } as LockPut;
  const hold = () => Promise.resolve(new HeldLock(put, 1, '', new Moment(), () => Promise.resolve()));
  const loop = new HoldingLoop(hold, jest.fn(), put);
  await loop.run();
  expect(getEventListeners(loop.stop.signal, 'abort')).toEqual([]);
});
