import { pairPageSchema, pairSchema } from '../../../../src/http/contract/schemas';
import { PUSH_HEADERS } from '../../../../src/http/requests/pushHeaders';
import { ENTRY_NUMBER_MAX } from '../../../../src/entry/Entry';
import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';
import { TestServer } from '../../../support/fakes/FakeHttpNode';

const PUT = { method: 'PUT', body: '{"value":""}' };
const DELETE = { method: 'DELETE' };
const OTHER_CLUSTER = { 'mokka-if-identity': 'ab'.repeat(16) };
const READ = { method: 'POST', body: '{"keys":[]}' };

describe('a node with pairs', () => {
  let node: ServedNode;
  beforeAll(async () => (node = await servedNode()));
  afterAll(() => node.stop());

  async function send(path: string, init?: RequestInit): Promise<[number, Record<string, unknown>]> {
    const answer = await node.fetch(path, init);
    return [answer.status, (await answer.json()) as Record<string, unknown>];
  }

  test.each(['config/flags', 'a//b/', '/', 'x/log', 'a%2Fb', '%25%3F%00%0A', 'a+b'])(
    'puts, reads and deletes /v1/kv/%s',
    async (name) => {
      const [path, key] = [`/v1/kv/${name}`, decodeURIComponent(name)];
      const [status, { index, createdAt, kv }] = await send(path, PUT);
      expect([status, kv]).toEqual([201, 'put']);
      expect(await send(path)).toEqual([200, pairSchema.parse({ key, value: '', index, createdAt })]);
      expect(await send(path, DELETE)).toMatchObject([201, { kv: 'delete', log: { key } }]);
      expect(await send(path)).toMatchObject([404, { code: 'NOT_FOUND' }]);
    },
  );

  test('stores a named put once, and checks Mokka-If-Index', async () => {
    const once = { ...PUT, headers: { 'idempotency-key': 'once', 'mokka-if-index': '0' } };
    const first = await send('/v1/kv/once', once);
    expect(await send('/v1/kv/once', once)).toEqual(first);
    expect(await send('/v1/kv/once', { ...DELETE, headers: { 'mokka-if-index': '0' } })).toMatchObject([
      412,
      { code: 'CONDITION_FAILED', lastIndex: first[1]['index'] },
    ]);
  });

  test('a put and a delete with Mokka-If-Identity get 409 in another cluster, and 201 in their own', async () => {
    const own = { 'mokka-if-identity': await node.log.clusterIdentity() };
    for (const init of [PUT, DELETE]) {
      const refused = await send('/v1/kv/own', { ...init, headers: OTHER_CLUSTER });
      expect(refused).toMatchObject([409, { code: 'POSITION_FOREIGN' }]);
      expect((await send('/v1/kv/own', { ...init, headers: own }))[0]).toBe(201);
    }
  });

  test('a put with the identity of its cluster keeps its condition', async () => {
    const headers = { 'mokka-if-identity': await node.log.clusterIdentity(), 'mokka-if-index': '1' };
    expect((await send('/v1/kv/absent', { ...PUT, headers }))[0]).toBe(412);
  });

  test.each([
    ['', 'put', ['POSITION_FOREIGN', undefined]],
    ['ordered, conflicts=skip', 'put', ['POSITION_FOREIGN', 'BUSY']],
    ['', undefined, ['BAD_ARGUMENT', undefined]],
  ])(
    'with Prefer: %s, a line with kv: %s and another identity, and the next line, get %j',
    async (prefer, kv, codes) => {
      const log = { key: 'line', value: '', kv };
      const lines = [{ ...log, identity: OTHER_CLUSTER['mokka-if-identity'] }, log];
      const answer = await node.fetch('/v1/log', {
        method: 'POST',
        headers: { 'content-type': 'application/x-ndjson', prefer },
        body: lines.map((line) => JSON.stringify(line)).join('\n'),
      });
      const answers = (await answer.text()).trim().split('\n');
      expect(answers.map((line) => /"code":"(\w+)"/.exec(line)?.[1])).toEqual(codes);
    },
  );

  test('a put with If-Match: * gets 412 without a pair, and its repeat gets the first answer', async () => {
    const put = (headers = {}) => send('/v1/kv/match', { ...PUT, headers: { 'if-match': '*', ...headers } });
    const REFUSED = [412, { code: 'CONDITION_FAILED', lastIndex: 0 }];
    expect(await put()).toMatchObject(REFUSED);
    await send('/v1/kv/match', PUT);
    const first = await put({ 'idempotency-key': 'match' });
    expect(first[0]).toBe(201);
    expect(await put({ 'mokka-if-index': '1' })).toMatchObject([412, { lastIndex: first[1]['index'] }]);
    await send('/v1/kv/match', DELETE);
    expect(await put({ 'idempotency-key': 'match' })).toEqual(first);
    expect(await put()).toMatchObject(REFUSED);
    expect(await put({ 'mokka-if-index': '0' })).toMatchObject([412, { code: 'BAD_ARGUMENT' }]);
    expect((await send('/v1/kv/match'))[0]).toBe(404);
  });

  test.each(['if-match', 'if-none-match', ...PUSH_HEADERS])(
    'a put with an empty %s is refused, and stores nothing',
    async (name) => {
      const answer = await send('/v1/kv/empty', { ...PUT, headers: { [name]: '' } });
      expect(answer).toMatchObject([400, { code: 'BAD_ARGUMENT' }]);
      expect((await send('/v1/kv/empty'))[0]).toBe(404);
    },
  );

  test('concurrent puts with If-Match: * all get 201, and no Mokka-If-Index matches every pair', async () => {
    await send('/v1/kv/busy', PUT);
    const put = async (headers: Record<string, string>) =>
      (await send('/v1/kv/busy', { ...PUT, headers }))[0];
    const puts = Array.from({ length: 64 }, () => put({ 'if-match': '*' }));
    expect(new Set(await Promise.all(puts))).toEqual(new Set([201]));
    expect(await put({ 'mokka-if-index': String(ENTRY_NUMBER_MAX) })).toBe(412);
  });

  test('lists pages in the order of UTF-8, which no cache may keep', async () => {
    for (const key of ['🍵', '\uffff', 'a']) await node.log.kv('page/').put(key, '');
    const answer = await node.fetch('/v1/kv?keyPrefix=page/&limit=2');
    expect(answer.headers.get('cache-control')).toBe('no-store');
    const { pairs, next, index } = pairPageSchema.parse(await answer.json());
    expect(pairs.map(({ key }) => key)).toEqual(['page/a', 'page/\uffff']);
    expect(await send(`/v1/kv?keyPrefix=page/&after=${next ?? ''}`)).toMatchObject([
      200,
      { pairs: [{ key: 'page/🍵' }], next: null, index },
    ]);
  });

  test.each<[string, RequestInit]>([
    ['/v1/kv/a?ifIndex=0', PUT],
    ['/v1/kv/a?b', DELETE],
    ['/v1/kv/%ff', PUT],
    ['/v1/kv/a', { ...PUT, body: '{"value":{}}' }],
    ['/v1/kv/a', { ...PUT, body: '{"value":"","ifIndex":0}' }],
    ['/v1/kv/a', { ...DELETE, body: '{"ifIndex":1}' }],
    ['/v1/kv/a', { ...PUT, headers: { 'mokka-if-key-last': '0' } }],
    ['/v1/kv/a', { ...DELETE, headers: { 'mokka-ifindex': '0' } }],
    ['/v1/log', { method: 'POST', body: '{"key":"a","value":"b","kv":"delete"}' }],
    ['/v1/log', { method: 'POST', body: '{"key":"a","value":"b"}', headers: { 'mokka-if-index': '0' } }],
    ['/v1/kv/a', { ...PUT, headers: { 'mokka-if-identity': '' } }],
    ['/v1/log', { method: 'POST', body: '{"key":"a","value":"b"}', headers: OTHER_CLUSTER }],
    ['/v1/log', { method: 'POST', body: '{"logs":[{"key":"a","value":"b"}]}', headers: OTHER_CLUSTER }],
    ['/v1/log', { method: 'POST', headers: { ...OTHER_CLUSTER, 'content-type': 'application/x-ndjson' } }],
    ['/v1/kv?prefix=a', {}],
    ['/v1/kv?after=%ff', {}],
    ['/v1/kv?key=', {}],
    ['/v1/kv?key=a&after=a', {}],
  ])('refuses %s with %j, and stores nothing', async (path, init) => {
    const { index } = await node.log.info();
    expect(await send(path, init)).toMatchObject([400, { code: 'BAD_ARGUMENT' }]);
    expect(await node.log.get(index + 1)).toBeNull();
  });
});

describe('a node', () => {
  let opened: TestServer;
  beforeAll(async () => (opened = await TestServer.open()));
  afterAll(() => opened.close());

  test.each([
    ['PUT', '/v1/kv/a', 'append', 'read'],
    ['DELETE', '/v1/kv/a', 'append', 'read'],
    ['GET', '/v1/kv/a', 'read', 'append'],
    ['GET', '/v1/kv', 'read', 'append'],
    ['POST', '/v1/read', 'read', 'append'],
  ])('admits %s %s with the scope %s, not %s', async (method, path, scope, other) => {
    const send = async (token: string): Promise<unknown> => {
      const headers = { authorization: `Bearer token-of-${token}`, 'content-type': 'application/json' };
      return (
        await opened.fetch(path, {
          ...(method === 'PUT' ? PUT : method === 'POST' ? READ : { method }),
          headers,
        })
      ).json();
    };
    expect(await send(scope)).not.toMatchObject({ code: 'FORBIDDEN' });
    expect(await send(other)).toMatchObject({ code: 'FORBIDDEN' });
  });
});
