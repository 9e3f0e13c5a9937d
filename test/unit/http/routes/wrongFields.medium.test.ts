import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';

const LOG = { key: 'k', value: 'v' };

let node: ServedNode;
beforeAll(async () => (node = await servedNode()));
afterAll(() => node.stop());

async function post(path: string, content: object, headers = {}): Promise<unknown> {
  return (await node.fetch(path, { method: 'POST', body: JSON.stringify(content), headers })).json();
}

test('an error names the unknown fields of a body, a line, a query and the headers', async () => {
  expect([
    await post('/v1/log', { ...LOG, color: 1, size: 2 }),
    await post('/v1/transaction', { logs: [{ ...LOG, color: 1 }] }),
    await post('/v1/log', { ...LOG, color: 1 }, { 'content-type': 'application/x-ndjson' }),
    await (await node.fetch('/v1/log?color=1')).json(),
    await post('/v1/log', LOG, { 'mokka-if-color': '1' }),
  ]).toMatchObject([
    // Released clients read this sentence.
    { code: 'BAD_ARGUMENT', unknownFields: ['color', 'size'], detail: 'Unrecognized keys: "color", "size"' },
    { unknownFields: ['logs.0.color'] },
    { error: { unknownFields: ['color'] } },
    { unknownFields: ['color'] },
    { unknownFields: ['mokka-if-color'] },
  ]);
});

test('an error for many unknown fields names only the first short ones', async () => {
  const names = Array.from({ length: 20 }, (_, at) => `field${at}`);
  const fields = Object.fromEntries(['x'.repeat(100_000), ...names].map((name) => [name, 1]));
  expect(await post('/v1/log', { ...LOG, ...fields })).toHaveProperty('unknownFields', names.slice(0, 8));
});

test.each([
  ['conditions.0.ifIndex', '/v1/transaction', { logs: [LOG], conditions: [{ key: 'k', ifIndex: '1' }] }],
  ['pairs.0.index', '/v1/renew', { pairs: [{ key: 'k', index: '1' }] }],
  ['ttlMs', '/v1/log', { ...LOG, kv: 'put', ttlMs: '5000' }],
])('a number in quotes as %s is refused with that cause', async (field, path, content) => {
  expect(await post(path, content)).toHaveProperty(
    'detail',
    `${field} must be a number, not a string: leave out its quotes`,
  );
});

test.each<[string, string, Record<string, string>]>([
  ['POST', '/v1/log', { 'If-Last': '0' }],
  ['POST', '/v1/log', { 'If-Match': '*' }],
  ['POST', '/v1/log', { 'X-Idempotency-Key': 'a' }],
  ['POST', '/v1/log?ifIndex=0', {}],
  ['PUT', '/v1/kv/k', { 'If-Index': '0' }],
  ['PUT', '/v1/kv/k', { 'X-Mokka-If-Index': '0' }],
  ['PUT', '/v1/kv/k', { 'If-Unmodified-Since': 'Sat, 01 Jan 2000 00:00:00 GMT' }],
  ['DELETE', '/v1/kv/k', { 'If-Match': '*' }],
  ['POST', '/v1/trim', { 'Mokka-If-Last': '0' }],
])('%s %s with %j is refused, since the route would ignore that condition', async (method, path, headers) => {
  const { index } = await node.log.kv().put('k', 'good');
  const content = { PUT: { value: 'bad' }, POST: path === '/v1/trim' ? { index } : LOG }[method];
  const answer = await node.fetch(path, { method, headers, body: JSON.stringify(content ?? {}) });
  expect(await answer.json()).toMatchObject({ status: 400, unknownFields: [expect.any(String)] });
  expect(await node.log.info()).toMatchObject({ committedIndex: index, floor: 0 });
});
