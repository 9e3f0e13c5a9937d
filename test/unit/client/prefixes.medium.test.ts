import { AppendManyError, ForbiddenKeyError, RequestError, type LogClient } from '../../../src/client';
import { all } from '../../support/all';
import { servedNode, type ServedNode } from '../../support/embedded/servedNode';
import { refusalOf } from '../../support/refusalOf';
import { until } from '../../support/until';

/** The calls of a client whose token has a prefix, in a log that also has other keys. */

const FORBIDDEN = { name: 'ForbiddenKeyError', code: 'FORBIDDEN', prefixes: ['own/'] };

let node: ServedNode;
let log: LogClient;
beforeEach(async () => {
  node = await servedNode({
    confined: { scopes: ['read', 'append'], prefixes: ['own/'] },
    reader: { scopes: ['read'], prefixes: ['own/'] },
  });
  log = node.connect({ token: 'confined' });
});
afterEach(async () => {
  await log.close();
  await node.stop();
});

const addOthers = (count: number) => node.log.appendMany(Array(count).fill({ key: 'other', value: '' }));

/** A client whose search for the end of the log meets 20 logs of another key. */
function withStaleInfo(): LogClient {
  const fetcher: typeof fetch = async (url, init) => {
    const answer = await fetch(url, init);
    if (answer.url.endsWith('/v1/info')) await addOthers(20);
    return answer;
  };
  return node.connect({ token: 'confined', fetch: fetcher });
}

const outcomesOf = async (calls: Promise<unknown>[]) =>
  (await Promise.allSettled(calls)).map((each) =>
    each.status === 'fulfilled' ? 'ok' : (each.reason as RequestError).name,
  );

test('info lists the prefixes, and has no such field for another token', async () => {
  expect((await log.info()).prefixes).toEqual(['own/']);
  expect(await node.connect().info()).not.toHaveProperty('prefixes');
});

test('get of another key’s log fails with its index and time', async () => {
  const { index, createdAt } = await node.log.append('other', '');
  const error = await refusalOf(log.get(index));
  expect(error).toMatchObject({ ...FORBIDDEN, index, createdAt });
  for (const type of [ForbiddenKeyError, RequestError]) expect(error).toBeInstanceOf(type);
});

test('a missing scope is no ForbiddenKeyError', async () => {
  const error = await refusalOf(node.connect({ token: 'reader' }).append('own/a', ''));
  expect(error).toMatchObject({ name: 'RequestError', code: 'FORBIDDEN' });
});

test.each<[string, () => Promise<unknown>]>([
  ['append', () => log.append('other', '')],
  ['latest', () => log.latest('other')],
  ['history', () => log.history('other')],
  ['entries', () => log.entries()],
  ['entries that wait', () => log.entries({ keyPrefix: 'ow', wait: 60_000 })],
  ['scan', () => log.scan().next()],
  ['follow', () => log.follow({ from: 'end' }).next()],
  ['put', () => log.kv().put('other', '')],
  ['get of a pair', () => log.kv().get('other')],
  ['delete', () => log.kv().delete('other')],
  ['list', () => log.kv().list().next()],
  ['watch', () => log.kv().watch().next()],
  ['hold', () => log.kv().hold('other', '', { ttlMs: 60_000 })],
  ['a transaction that reads', () => log.transaction((tx) => tx.kv().get('other'))],
  ['a transaction that writes', () => log.transaction((tx) => tx.append('other', ''))],
])('%s beyond the prefix fails with the prefixes, and with no index', async (_, call) => {
  const error = await refusalOf(call());
  expect(error).toMatchObject(FORBIDDEN);
  expect(error).not.toHaveProperty('index');
});

test('appendMany stops at the first log beyond the prefix', async () => {
  const error = await refusalOf(
    log.appendMany(['own/a', 'other', 'own/b'].map((key) => ({ key, value: '' }))),
  );
  expect(error).toBeInstanceOf(AppendManyError);
  expect(error).toMatchObject({ code: 'FORBIDDEN', stored: 1, uncertain: 0, cause: FORBIDDEN });
  expect((await log.info()).index).toBe(1);
});

test.each<[string, (key: string) => Promise<unknown>]>([
  ['appends', (key) => log.append(key, '')],
  ['gets', (key) => log.kv().get(key)],
])('among concurrent %s, only the one beyond the prefix fails', async (_, call) => {
  // Later rounds use a request that stays open.
  for (let round = 0; round < 3; round++) {
    for (let warm = 0; warm < 50; warm++) await call('own/a');
    expect(await outcomesOf(['own/a', 'other', 'own/b'].map(call))).toEqual([
      'ok',
      'ForbiddenKeyError',
      'ok',
    ]);
  }
});

test('a scan of several pages finds the end of the log among other keys', async () => {
  await log.appendMany(Array(1001).fill({ key: 'own/a', value: '' }));
  expect(await all(withStaleInfo().scan({ keyPrefix: 'own/' }))).toHaveLength(1001);
});

test('follow from the end yields the next own log, though others were added during its search', async () => {
  await log.append('own/a', 'earlier');
  const late = withStaleInfo();
  const next = late.follow({ from: 'end', keyPrefix: 'own/' }).next();
  await late.append('own/a', 'later');
  expect((await next).value).toMatchObject({ index: 22, log: { value: { value: 'later' } } });
  await late.close();
});

test('a Date finds the first own log of that time among other keys', async () => {
  await log.append('own/a', 'earlier');
  const { last } = await addOthers(20);
  const from = new Date((last?.createdAt ?? 0) + 1);
  await until(60_000, 'the clock has moved', async () => {
    const { createdAt } = await node.log.append('other', '');
    return createdAt >= from.getTime() || undefined;
  });
  const later = await log.append('own/a', 'later');
  await addOthers(20);
  expect(await all(log.scan({ from, keyPrefix: 'own/' }))).toEqual([later]);
  await node.log.trim(5);
  expect((await log.follow({ from, key: 'own/a' }).next()).value).toEqual(later);
});

test('watch yields the own pairs of several pages, and then own changes', async () => {
  await log.appendMany(
    Array.from({ length: 1001 }, (_, at) => ({ key: `own/${at}`, value: '', kv: 'put' as const })),
  );
  await node.log.kv().put('other', '');
  const keys: string[] = [];
  for await (const change of log.kv('own/').watch()) {
    if (change.type === 'delete') break;
    if (change.type === 'put') keys.push(change.key);
    else await node.log.transaction((tx) => ['other', 'own/0'].forEach((key) => tx.kv().delete(key)));
  }
  expect(keys).toHaveLength(1001);
});

test('a lock is waited for, guards a transaction, and passes on', async () => {
  const first = await node.log.kv('own/').hold('lock', '', { ttlMs: 60_000 });
  await addOthers(3);
  const next = log.kv('own/').hold('lock', '', { ttlMs: 60_000 });
  await log.info();
  await first.release();
  const holding = await next;
  const { logs } = await log.transaction(
    async (tx) => {
      await Promise.all([tx.kv('own/').get('a'), tx.latest('own/b')]);
      tx.append('own/b', '');
    },
    { holding },
  );
  expect(logs).toHaveLength(1);
  await holding.release();
  expect(await log.kv('own/').get('lock')).toBeNull();
});
