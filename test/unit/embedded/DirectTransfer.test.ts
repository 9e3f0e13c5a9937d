import { setImmediate } from 'node:timers/promises';
import { CLIENT_READ_AHEAD_LENGTH } from '../../../src/client/clientLimits';
import { DirectTransfer } from '../../../src/embedded/DirectTransfer';

const begin = () => new DirectTransfer('/', { method: 'POST', headers: {}, body: '', staysOpen: true });

test('a route that is far ahead of its reader waits until that has read', async () => {
  const [transfer, written] = [begin(), jest.fn()];
  transfer.outgoing.writeHead(200).write('a'.repeat(CLIENT_READ_AHEAD_LENGTH), written);
  await setImmediate();
  expect(written).not.toHaveBeenCalled();
  expect(await transfer.read()).toHaveLength(CLIENT_READ_AHEAD_LENGTH);
  expect(written).toHaveBeenCalled();
});

test('an answer that the route breaks off fails after its last piece', async () => {
  const transfer = begin();
  transfer.outgoing.writeHead(200).write('half');
  transfer.outgoing.destroy();
  expect(await transfer.read()).toBe('half');
  await expect(transfer.read()).rejects.toThrow('cut short');
});

test('an abort before the answer ends the waits of the client and of the route', async () => {
  const transfer = begin();
  transfer.abort();
  await expect(transfer.head).rejects.toThrow('cut short');
  expect(transfer.incoming.destroyed).toBe(true);
});
