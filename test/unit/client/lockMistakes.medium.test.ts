import type { Lock, LogClient } from '../../../src/client';
import { startNode, type EmbeddedNode } from '../../../src/embedded/startNode';
import { errorOf } from '../../support/fakes/clientFixture';

const MINUTE = { ttlMs: 60_000 };

let node: EmbeddedNode;
let log: LogClient;
let lock: Lock;

beforeAll(async () => {
  node = await startNode({ memory: true });
  log = node.log;
  lock = await log.kv().hold('taken', '', MINUTE);
});
afterAll(() => node.stop());
afterEach(() => jest.restoreAllMocks());

test.each<[string, (options: object) => Promise<unknown>]>([
  ['a transaction', (options) => log.transaction((tx) => tx.append('k', 'v'), options)],
  ['an append', (options) => log.append('k', 'v', options)],
  ['a put', (options) => log.kv().put('k', 'v', options)],
  ['a delete', (options) => log.kv().delete('k', options)],
  ['appendMany', (options) => log.appendMany([{ key: 'k', value: 'v' }], options)],
])('%s that would ignore a lock among its options is refused', async (_, write) => {
  for (const options of [lock, { ...lock }, { lock }, { locks: [lock] }])
    await expect(write(options)).rejects.toThrow('is not an option of');
});

test.each([5000, '1h'])('a put of a transaction with %j as its options is refused', async (options) => {
  const call = log.transaction((tx) => tx.kv().put('k', 'v', options as never));
  await expect(call).rejects.toThrow('put takes an object with { ttlMs }');
});

test.each(['timeout', 'wait'])('a hold with %s in place of deadline is refused', async (name) => {
  const error = await errorOf(log.kv().hold(name, '', { ...MINUTE, [name]: 500 }));
  expect(error.message).toBe(`${name} is not an option of hold: it takes ttlMs, signal, deadline`);
});
