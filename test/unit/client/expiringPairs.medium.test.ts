import type { LogClient, PutOptions } from '../../../src/client';
import { startNode, type EmbeddedNode } from '../../../src/embedded/startNode';
import { errorOf, stopFakes } from '../../support/fakes/clientFixture';
import { LockCluster } from './LockCluster';

const HOUR = { ttlMs: 3_600_000 };
const WITH_TTL = { ...HOUR, createdAt: expect.any(Number) as number };

let node: EmbeddedNode;
let log: LogClient;

beforeAll(async () => {
  node = await startNode({ memory: true });
  log = node.log;
});
afterAll(() => node.stop());
afterEach(stopFakes);
afterEach(() => jest.restoreAllMocks());

test('get, list and watch show ttlMs and createdAt only for a pair with a TTL', async () => {
  const pairs = log.kv('shown/');
  const [a, b] = await Promise.all([pairs.put('a', '1', HOUR), pairs.put('b', '2')]);
  const expected = [
    { key: 'a', value: '1', index: a.index, ...HOUR, createdAt: a.createdAt },
    { key: 'b', value: '2', index: b.index },
  ];
  expect([a, b]).toEqual([await log.get(a.index), await log.get(b.index)]);
  expect([await pairs.get('a'), await pairs.get('b')]).toEqual(expected);
  const [list, watch] = [pairs.list(), pairs.watch()];
  for (const pair of expected) {
    expect((await list.next()).value).toEqual(pair);
    expect((await watch.next()).value).toEqual({ type: 'put', ...pair });
  }
  await Promise.all([watch.next(), pairs.put('b', '3', HOUR), pairs.put('a', '4')]);
  expect((await watch.next()).value).toMatchObject({ key: 'b', ...WITH_TTL });
  expect((await watch.next()).value).not.toHaveProperty('createdAt');
  await watch.return();
});

test('a put of a transaction or of appendMany gives its pair a time', async () => {
  const { result, logs } = await log.transaction((tx) => {
    tx.kv().put('tx', '', HOUR);
    return tx.kv().get('tx');
  });
  await log.appendMany([{ key: 'many', value: '', kv: 'put', ...HOUR }]);
  expect([result, logs[0], await log.kv().get('tx'), await log.kv().get('many')]).toMatchObject(
    Array(4).fill(WITH_TTL),
  );
});

test('a put with a TTL of ten years is stored', async () => {
  expect(await log.kv().put('decade', '', { ttlMs: 315_619_200_000 })).toMatchObject({
    ttlMs: 315_619_200_000,
  });
});

test.each([0, 999, 1000.5, '1h', 315_619_200_001])('a put with the ttlMs %j is refused', async (ttlMs) => {
  const options = { ttlMs } as PutOptions;
  for (const call of [
    () => log.kv().put('a', '', options),
    () => log.transaction((tx) => tx.kv().put('a', '', options)),
  ])
    expect((await errorOf(call())).message).toMatch(/^ttlMs must be a whole number of ms from 1000 to/);
});

test('a watch marks an expiry', async () => {
  const cluster = new LockCluster();
  cluster.write('a', '', 'put');
  const watch = cluster.client().kv().watch({ key: 'a' });
  await Promise.all([watch.next(), watch.next()]);
  Object.assign(cluster.write('a', '', 'delete'), { expired: true });
  expect((await watch.next()).value).toEqual({ type: 'delete', key: 'a', index: 2, expired: true });
  await watch.return();
});

test('node.log passes a lock on, fences the old holder, and ends its locks and waits at stop', async () => {
  const { log: own, stop } = await startNode({ memory: true });
  const hold = () => own.kv('locks/', JSON).hold('a', { host: 1 }, { ttlMs: 60_000 });
  const [first, second, third] = [await hold(), hold(), errorOf(hold())];
  await first.release();
  const holding = await second;
  await own.transaction((tx) => tx.append('work', ''), { holding });
  const late = await errorOf(own.transaction((tx) => tx.append('work', ''), { holding: first }));
  await stop();
  expect([holding.index, late.code, holding.signal.aborted, (await third).code]).toEqual([
    3,
    'LOCK_LOST',
    true,
    'NODE_UNREACHABLE',
  ]);
});
