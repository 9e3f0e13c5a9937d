import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient, LogEntry } from '../../../src/client';
import { NodeMetrics } from '../../../src/metrics/NodeMetrics';
import { all } from '../../support/all';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { errorOf } from '../../support/fakes/clientFixture';

let node: ServedNode;
let log: LogClient;
beforeEach(async () => {
  node = await servedNode({
    writer: { scopes: ['read', 'append'] },
    confined: { scopes: ['read', 'append'], prefixes: ['a/'] },
  });
  log = node.connect();
});
afterEach(async () => {
  await log.close();
  await node.stop();
});

const valuesOf = (logs: readonly LogEntry[]) => logs.map((each) => each.erased ?? each.log.value.value);
const appendTo = (...keys: string[]) => log.appendMany(keys.map((key) => ({ key, value: `"${key}"` })));
const post = (body: object, bearer?: string, headers = {}, query = '') =>
  node.fetch(`/v1/erase${query}`, { method: 'POST', body: JSON.stringify(body), headers }, bearer);

describe('erase', () => {
  test('of a prefix removes its earlier values, and no others', async () => {
    await appendTo('a/1', 'b', 'a/2');
    expect(await log.erase({ keyPrefix: 'a/' })).toEqual({ to: 3, notDone: [] });
    await appendTo('a/1');
    expect(valuesOf(await all(log.scan()))).toEqual([true, '"b"', true, '"a/1"']);
    expect(valuesOf(await all(log.scan({ keyPrefix: 'a/' })))).toEqual(['"a/1"']);
  });

  test('of a key in an embedded node leaves of an earlier put only its position, key, nonce and hash', async () => {
    await log.transaction((tx) => tx.kv().put('a', 'old', { ttlMs: 600_000 }));
    const { kv: _kv, ttlMs: _ttlMs, ...before } = (await log.get(1)) as LogEntry;
    await log.kv().put('a', 'new');
    await node.log.erase({ key: 'a' });
    const value = { ...before.log.value, value: '' };
    expect(await log.get(1)).toEqual({ ...before, log: { key: 'a', value }, erased: true });
    expect(await log.kv().get('a')).toMatchObject({ value: 'new' });
  });

  test('sends one request while the node waits for longer than its idle time', async () => {
    const erase = jest
      .spyOn(node.mokka.served.erasures, 'erase')
      .mockImplementation(() => delay(2500, { to: 0, notDone: [] }));
    await node.connect({ idle: 2000 }).erase({ key: 'a' });
    expect(erase).toHaveBeenCalledTimes(1);
  });

  test('shows in info, whose erasedTo no later log or trim moves', async () => {
    await appendTo('a', 'b');
    expect(await log.info()).not.toHaveProperty('erasedTo');
    await log.erase({ key: 'a' });
    await appendTo('c', 'd');
    await log.trim(3);
    expect(await log.info()).toMatchObject({ erasedTo: 2, floor: 3 });
  });

  test('succeeds in an empty log', async () => {
    expect(await log.erase({ key: 'a' })).toEqual({ to: 0, notDone: [] });
  });

  test('of a prefix with a pair is refused, and names the command that deletes pairs', async () => {
    await log.kv().put('a/1', 'v');
    const { code, message } = await errorOf(log.erase({ keyPrefix: 'a/' }));
    expect(code).toBe('CHANGE_REFUSED');
    expect(message).toContain('kv delete --prefix');
  });
});

describe('the route', () => {
  test('erases only up to its to', async () => {
    await appendTo('a', 'a');
    expect(await (await post({ key: 'a', to: 1 })).json()).toEqual({ to: 1, notDone: [] });
    expect(valuesOf(await all(log.scan()))).toEqual([true, '"a"']);
  });

  test.each<[string, number, Parameters<typeof post>]>([
    ['a token without admin', 403, [{ key: 'a/1' }, 'writer']],
    ['a token with prefixes', 403, [{ key: 'a/1' }, 'confined']],
    ['no key', 400, [{}]],
    ['an empty key', 400, [{ key: '' }]],
    ['an empty prefix', 400, [{ keyPrefix: '' }]],
    ['a key and a prefix', 400, [{ key: 'a/1', keyPrefix: 'a/' }]],
    ['an unknown field', 400, [{ key: 'a/1', from: 2 }]],
    ['a query', 400, [{ key: 'a/1' }, undefined, {}, '?to=0']],
    ['a condition that it would ignore', 400, [{ key: 'a/1' }, undefined, { 'mokka-if-last': '0' }]],
    ['a key that is too long', 413, [{ key: 'a'.repeat(1025) }]],
    ['a log that does not exist', 404, [{ key: 'a/1', to: 2 }]],
    ['another cluster', 409, [{ key: 'a/1' }, undefined, { 'mokka-if-identity': '0'.repeat(32) }]],
  ])('refuses %s with %d, and erases nothing', async (_, status, request) => {
    await appendTo('a/1');
    expect((await post(...request)).status).toBe(status);
    expect(valuesOf(await all(log.scan()))).toEqual(['"a/1"']);
  });
});

test.each(['/v1/log/1', '/v1/log?limit=2', '/v1/log?limit=1&keyPrefix=a'])(
  'a cached answer to %s is no longer valid after an erasure',
  async (path) => {
    await appendTo('a', 'ab');
    const headers = { 'if-none-match': (await node.fetch(path)).headers.get('etag') ?? '' };
    expect((await node.fetch(path, { headers })).status).toBe(304);
    await log.erase({ key: 'a' });
    expect((await node.fetch(path, { headers })).status).toBe(200);
  },
);

test('a new stream gets no erased value from the page of an earlier one', async () => {
  await appendTo('a');
  const [early, late] = [log.follow(), log.follow()];
  expect((await early.next()).value).toMatchObject({ log: { value: { value: '"a"' } } });
  await log.erase({ key: 'a' });
  expect((await late.next()).value).toMatchObject({ erased: true, log: { value: { value: '' } } });
});

test('the gauge mokka_erasing is 1 only while this node is not done', async () => {
  const metrics = new NodeMetrics(node.mokka, { dataDirectory: null });
  const vitals = node.mokka.vitals();
  expect(await metrics.text()).toMatch(/^mokka_erasing 0$/m);
  const members = vitals.members.map((member) => ({ ...member, erasing: 'blocked' as const }));
  jest.spyOn(node.mokka, 'vitals').mockReturnValue({ ...vitals, members });
  expect(await metrics.text().finally(() => metrics.close())).toMatch(/^mokka_erasing 1$/m);
});

describe('typed events', () => {
  beforeEach(async () => {
    await appendTo('a/1', 'a/2');
    await log.erase({ key: 'a/1' });
  });

  test('of one key fail with ERASED at an erased log', async () => {
    const events = log.events('a/');
    const errors = await Promise.all([
      errorOf(events.latest('1')),
      errorOf(all(events.scan({ key: '1' }))),
      errorOf(events.follow({ key: '1' }).next()),
      errorOf(log.transaction((tx) => tx.events('a/').latest('1'))),
    ]);
    for (const { code, message } of errors) expect(`${code} ${message}`).toMatch(/^ERASED .*"a\/1" in log 1/);
  });

  test('of one key go on after an erased log with onInvalid', async () => {
    await appendTo('a/1');
    const onInvalid = jest.fn();
    expect(await all(log.events('a/', JSON).scan({ key: '1', onInvalid }))).toMatchObject([{ index: 3 }]);
    expect(onInvalid.mock.calls).toMatchObject([['1', { code: 'ERASED' }, { index: 1 }]]);
  });

  test.each(['a/', ''])('of the prefix %j leave erased logs out', async (prefix) => {
    expect(await all(log.events(prefix, JSON).scan())).toMatchObject([{ index: 2 }]);
  });
});

test('a watch of a key that lags behind an erasure yields no empty value', async () => {
  const watch = log.kv().watch({ key: 'a' });
  expect((await watch.next()).value).toMatchObject({ type: 'ready' });
  for (const value of ['old', 'new']) await log.kv().put('a', value);
  await log.erase({ key: 'a' });
  expect((await watch.next()).value).toMatchObject({ type: 'put', value: 'new' });
});

test('a lock whose earlier puts are erased stays held, and passes to the next holder', async () => {
  const [locks, ttl] = [log.kv(), { ttlMs: 60_000 }];
  await (await locks.hold('a', 'first', ttl)).release();
  const second = await locks.hold('a', 'second', ttl);
  const third = node.log.kv().hold('a', 'third', ttl);
  await log.erase({ key: 'a' });
  expect(await locks.get('a')).toMatchObject({ value: 'second' });
  await second.release();
  await third;
  expect(await locks.get('a')).toMatchObject({ value: 'third' });
});
