import { getEventListeners } from 'node:events';
import { clientOf, fake, stopFakes } from '../../support/fakes/clientFixture';
import { entry, respond } from '../../support/fakes/FakeNode';

afterEach(stopFakes);

test('appendMany sends logs while a slow synchronous source is still read', async () => {
  const node = await fake((_, answer) => respond(answer, 201, entry(1)));
  const rowsMax = 1000;
  function* rows() {
    for (let row = 0; row < rowsMax && node.requests.length < 2; row++) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 8);
      yield { key: 'k', value: 'v' };
    }
  }
  expect((await clientOf([node]).appendMany(rows())).count).toBeLessThan(rowsMax);
});

test('calls of appendMany with one signal share one listener, and leave none', async () => {
  const log = clientOf([await fake((_, answer) => respond(answer, 201, entry(1)))]);
  const { signal } = new AbortController();
  const calls = Array.from({ length: 12 }, () => log.appendMany([{ key: 'k', value: 'v' }], { signal }));
  const listeners = getEventListeners(signal, 'abort').length;
  await Promise.all(calls);
  expect([listeners, getEventListeners(signal, 'abort').length]).toEqual([1, 0]);
});

test('appendMany warns against a repeat, if it is aborted while its first log is in flight', async () => {
  const aborting = new AbortController();
  const log = clientOf([await fake(() => aborting.abort())]);
  const call = log.appendMany([{ key: 'k', value: 'v' }], { signal: aborting.signal });
  await expect(call).rejects.toMatchObject({ stored: 0, uncertain: 1 });
  await expect(call).rejects.toThrow('can store logs twice');
});
