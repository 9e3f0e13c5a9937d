import { listConsumers, removeConsumer } from '../../../../src';
import type { Grant } from '../../../../src/http/access/tokenFile';
import { allRoutes } from '../../../../src/http/routes/allRoutes';
import { HELD_TEXT_LENGTH_MAX } from '../../../../src/http/lines/HeldAnswers';
import { stoppedConsumer } from '../../../support/consumers/stoppedConsumer';
import { servedNode, type ServedNode } from '../../../support/embedded/servedNode';
import { until } from '../../../support/until';

/** A token with prefixes, at every route. */

const PREFIXES = ['billing/', 'é'];
const GRANT: Grant = { scopes: ['read', 'append'], prefixes: PREFIXES };
const ALLOWED = 'keys that begin with "billing/" or "é"';
const OWN = 'billing/a';
/** No request names it, and no answer may show it or its value. */
const HIDDEN = 'hidden/key';
/** Each is nearly allowed. */
const OTHERS = [
  'billing',
  'billing2/a',
  'Billing/a',
  'a/billing/',
  ' billing/a',
  'e\u0301',
  '\uFEFFbilling/a',
];

let node: ServedNode;
let hiddenAt: number;
beforeAll(async () => {
  node = await servedNode({ confined: GRANT });
  await node.log.kv().put(OWN, 'own');
  for (const key of OTHERS) await node.log.kv().put(key, 'hidden value', { ttlMs: 300_000 });
  ({ index: hiddenAt } = await node.log.kv().put(HIDDEN, 'hidden value'));
});
afterAll(() => node.stop());

interface Request {
  readonly method?: string;
  readonly path: string;
  /** A list is sent as lines. */
  readonly body?: object;
  readonly headers?: Record<string, string>;
}

const get = (path: string, headers = {}): Request => ({ path, headers });
const post = (path: string, body: object, headers = {}): Request => ({ method: 'POST', path, body, headers });
const encoded = encodeURIComponent;

/** The status and the text. Of a stream, the text has its first log. */
async function send({ method = 'GET', path, body, headers }: Request, token = 'confined') {
  const lines = Array.isArray(body) ? new Blob(body.map((line) => `${JSON.stringify(line)}\n`)) : null;
  const init = {
    method,
    headers: { ...(lines && { 'content-type': 'application/x-ndjson' }), ...headers },
    body: lines?.stream() ?? (body === undefined ? null : JSON.stringify(body)),
    duplex: 'half' as const,
  };
  const answer = await node.fetch(path, init, token);
  let text = '';
  for await (const chunk of answer.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk;
    if (path.includes('follow=') && text.includes('"log"')) break;
  }
  return { status: answer.status, text };
}

const transactionsOf = (key: string): object[] => [
  { logs: [OWN, key].map((each) => ({ key: each, value: '' })) },
  { logs: [{ key: OWN, value: '' }], conditions: [OWN, key].map((each) => ({ key: each, ifNoLogAfter: 0 })) },
  { logs: [{ key: OWN, value: '' }], conditions: [{ key, ifIndex: 1 }] },
];

const writesOf = (key: string): object[] => [
  { key, value: '' },
  { key, value: '', kv: 'put' },
  { key, value: '', kv: 'delete' },
  ...transactionsOf(key),
];

const checkOf = (key: string) => ({ conditions: [OWN, key].map((each) => ({ key: each, ifIndex: 1 })) });

const ENDED_WORKER = {
  id: 'a',
  index: 1,
  identity: '0'.repeat(32),
  generation: '',
  epoch: 0,
  number: 1,
  ttlMs: 5000,
};

const WAYS_TO_READ = ['', '&wait=1', '&follow=ndjson', '&follow=sse'];

/** The requests that name a key, by operation. */
const OF_KEY: Record<string, (key: string) => Request[]> = {
  append: (key) =>
    writesOf(key).flatMap((write) => [
      post('/v1/log', write),
      post('/v1/log', [write]),
      post('/v1/log', [write], { prefer: 'ordered' }),
    ]),
  transact: (key) =>
    transactionsOf(key).flatMap((write) => [
      post('/v1/transaction', write),
      post('/v1/transaction', [write]),
    ]),
  getLogs: (key) => [
    ...['key', 'keyPrefix'].flatMap((name) =>
      WAYS_TO_READ.map((way) => get(`/v1/log?${name}=${encoded(key)}${way}`)),
    ),
    get(`/v1/log?key=${encoded(key)}&wait=1`, { accept: '*/*; keep-alive=fast' }),
  ],
  getLatest: (key) => [get(`/v1/keys/${encoded(key)}`)],
  getHistory: (key) => [get(`/v1/keys/${encoded(key)}/log`)],
  getLatestByQuery: (key) => [get(`/v1/key?key=${encoded(key)}`)],
  getHistoryByQuery: (key) => [get(`/v1/key/log?key=${encoded(key)}`)],
  getPairs: (key) => ['key', 'keyPrefix'].map((name) => get(`/v1/kv?${name}=${encoded(key)}`)),
  getPair: (key) => [get(`/v1/kv/${encoded(key)}`)],
  readPairs: (key) =>
    [{ keys: [OWN, key] }, [{ keys: [OWN, key] }], checkOf(key)].map((body) => post('/v1/read', body)),
  check: (key) => [post('/v1/check', checkOf(key))],
  putPair: (key) =>
    [{}, { 'if-match': '*' }].map((headers) => ({
      ...post(`/v1/kv/${encoded(key)}`, { value: '' }, headers),
      method: 'PUT',
    })),
  deletePair: (key) => [{ method: 'DELETE', path: `/v1/kv/${encoded(key)}` }],
  renewPairs: (key) => [post('/v1/renew', { pairs: [OWN, key].map((each) => ({ key: each, index: 2 })) })],
  work: (key) =>
    [
      { name: key },
      { name: `${OWN}-${key}`, keyPrefix: key },
      { worker: ENDED_WORKER, results: [{ index: 1, logs: [{ key, value: '' }] }] },
    ].map((fields) => post('/v1/work', { name: OWN, keyPrefix: OWN, limit: 0, stop: true, ...fields })),
  getWork: (key) => [get(`/v1/work?name=${encoded(key)}`)],
};

/** The changes of a consumer, with the fields that they need beside its name. */
const CHANGES = {
  retry: {},
  skip: { all: 'dead' },
  reset: { from: 'end' },
  pause: {},
  resume: {},
  remove: {},
};

/** They show no key in a cluster without consumers. test/unit/consumers has the other case. */
const FOR_ALL = ['getInfo', 'getStatus', 'getMetrics', 'listConsumers'];

/** They have all keys, by operation. */
const OF_BACKUPS = {
  getBackupHead: '/v1/backup/head',
  getBackupEntries: `/v1/backup/entries?identity=${'0'.repeat(32)}&from=1&to=1`,
};

const ROUTES = allRoutes(true);

test('each route that takes a token is tested here', () => {
  const names = ROUTES.filter(({ scope }) => scope !== null && scope !== 'admin').map(
    (route) => route.operationId,
  );
  const changes = Object.keys(CHANGES).map((action) => `${action}Consumer`);
  expect(names.sort()).toEqual(
    [...Object.keys({ ...OF_KEY, ...OF_BACKUPS }), ...FOR_ALL, ...changes, 'getLog'].sort(),
  );
});

test.each(Object.entries(OF_BACKUPS))('%s is refused, since a backup has all keys', async (_, path) => {
  const { status, text } = await send(get(path));
  expect([status, JSON.parse(text)]).toMatchObject([403, { code: 'FORBIDDEN', prefixes: PREFIXES }]);
});

describe.each(Object.entries(OF_KEY))('%s', (_, requestsOf) => {
  test('refuses a key beyond the prefixes, names them, and stores nothing', async () => {
    const before = await node.log.info();
    for (const request of OTHERS.flatMap(requestsOf)) {
      const { status, text } = await send(request);
      // The head of these answers leaves before their result is known.
      const isEarly = Array.isArray(request.body) || request.headers?.['accept'] !== undefined;
      const content = JSON.parse(text) as { error?: object };
      expect([request, status, content.error ?? content]).toMatchObject([
        request,
        isEarly ? 200 : 403,
        { code: 'FORBIDDEN', prefixes: PREFIXES },
      ]);
      expect(text).toContain(JSON.stringify(ALLOWED).slice(1));
      expect(text).not.toContain('hidden');
    }
    expect((await node.log.info()).index).toBe(before.index);
  });

  test('serves a key of each prefix, and shows no other', async () => {
    for (const key of [OWN, 'billing/', 'é', 'éa']) {
      await node.log.kv().put(key, 'own');
      for (const request of requestsOf(key)) {
        const { status, text } = await send(request);
        expect([200, 201, 412]).toContain(status);
        expect(text).not.toMatch(/FORBIDDEN|hidden/);
      }
    }
  });
});

describe.each(Object.entries(CHANGES))('the change %s', (action, fields) => {
  const change = (name: string) => send(post(`/v1/consumers/${action}`, { name, ...fields }));

  test('refuses a name beyond the prefixes alike, whether or not the consumer exists, and stores nothing', async () => {
    await node.log.appendMany(stoppedConsumer('billing', 1));
    const before = await node.log.info();
    for (const name of OTHERS) {
      const { status, text } = await change(name);
      expect([name, status, JSON.parse(text)]).toMatchObject([
        name,
        403,
        { code: 'FORBIDDEN', prefixes: PREFIXES },
      ]);
    }
    expect((await node.log.info()).index).toBe(before.index);
  });

  test('serves a consumer whose name has a prefix', async () => {
    await node.log.appendMany(stoppedConsumer(OWN, 1, OWN));
    expect(await change(OWN)).toMatchObject({ status: 200 });
  });
});

test('a skip by an own consumer of all keys does not show an event beyond the prefixes', async () => {
  await node.log.appendMany(stoppedConsumer(OWN, 1));
  const { status, text } = await send(post('/v1/consumers/skip', { name: OWN, index: hiddenAt }));
  expect([status, text.includes('hidden')]).toEqual([403, false]);
});

test.each([
  ...WAYS_TO_READ.flatMap((way) => [`/v1/log?from=1${way}`, `/v1/log?keyPrefix=${way}`]),
  '/v1/log?from=1&limit=1',
  '/v1/kv',
  '/v1/kv?keyPrefix=',
  '/v1/kv?after=billing/',
])('%s is refused, and not narrowed to the prefixes', async (path) => {
  const { status, text } = await send(get(path));
  expect([status, JSON.parse(text)]).toMatchObject([
    403,
    {
      detail: `the request is for all keys, but must name a key or a prefix: this token is only for ${ALLOWED}`,
    },
  ]);
});

test.each([
  ['key', post('/v1/log', { key: 'x'.repeat(5000), value: '' })],
  ['prefix', get(`/v1/kv?keyPrefix=${'%01'.repeat(1000)}`)],
])('the refusal of a very long %s still names the prefixes in its text', async (_, request) => {
  const { detail } = JSON.parse((await send(request)).text) as { detail: string };
  expect(detail).toContain(ALLOWED);
});

test.each(['/v1/log', '/v1/kv'])('%s with the parameter prefix names keyPrefix', async (path) => {
  expect((await send(get(`${path}?prefix=billing/`))).text).toContain('write keyPrefix');
});

test('an own key beside another prefix reads nothing', async () => {
  for (const path of ['/v1/log', '/v1/kv'])
    expect(await send(get(`${path}?key=${OWN}&keyPrefix=h`))).toMatchObject({ status: 400 });
});

test('a read by index gets an own log, only the index and time of another, and 404 after the end', async () => {
  const hidden = await node.log.get(hiddenAt);
  expect(JSON.parse((await send(get('/v1/log/1'))).text)).toEqual(await node.log.get(1));
  for (const headers of [{}, { 'if-none-match': `"${hidden?.hash ?? ''}"` }]) {
    const { status, text } = await send(get(`/v1/log/${hiddenAt}`, headers));
    expect([status, JSON.parse(text)]).toMatchObject([
      403,
      { code: 'FORBIDDEN', prefixes: PREFIXES, index: hiddenAt, createdAt: hidden?.createdAt },
    ]);
    expect(text).not.toContain('hidden');
  }
  expect(await send(get('/v1/log/1000000'))).toMatchObject({ status: 404 });
});

test.each(ROUTES.filter(({ scope }) => scope === 'admin'))(
  '$operationId needs admin, and its refusal names the prefixes',
  async ({ method, path }) => {
    const { status, text } = await send({ method, path: path.replace('{node}', '0') });
    expect([status, JSON.parse(text)]).toMatchObject([
      403,
      { detail: `the token lacks the scope admin: it only has read, append, for ${ALLOWED}` },
    ]);
  },
);

test.each(ROUTES.filter(({ operationId }) => FOR_ALL.includes(operationId)))(
  '$path answers as for any token, but that info lists the prefixes',
  async ({ path }) => {
    for (const { name } of (await listConsumers(node.log)).consumers) await removeConsumer(node.log, name);
    const [own, other] = [await send(get(path)), await send(get(path), node.token)];
    const listed = path === '/v1/info' ? `,"prefixes":${JSON.stringify(PREFIXES)}}` : '}';
    expect(own).toEqual({ status: 200, text: other.text.replace(/}$/, listed) });
  },
);

test.each([
  ['', ['ok', 'FORBIDDEN', 'ok']],
  ['ordered', ['ok', 'FORBIDDEN', 'BUSY']],
  ['ordered, conflicts=skip', ['ok', 'FORBIDDEN', 'BUSY']],
])('with Prefer: %p, lines around a refused one get %j', async (prefer, codes) => {
  for (const refused of writesOf('other')) {
    const before = await node.log.info();
    const own = { key: OWN, value: '' };
    const { text } = await send(post('/v1/log', [own, refused, own], { prefer }));
    const answers = text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { error?: { code: string } });
    expect(answers.map(({ error }) => error?.code ?? 'ok')).toEqual(codes);
    expect((await node.log.info()).index - before.index).toBe(codes.filter((code) => code === 'ok').length);
  }
});

test('held answers that are read again from the log are whole', async () => {
  const { index } = await node.log.info();
  const count = Math.ceil(HELD_TEXT_LENGTH_MAX / 1_000_000) + 2;
  async function* body(): AsyncGenerator<Buffer> {
    yield Buffer.from(`${JSON.stringify({ key: OWN, value: 'v'.repeat(1_000_000) })}\n`.repeat(count));
    await until(
      60_000,
      'all are stored',
      async () => (await node.log.info()).committedIndex === index + count || undefined,
    );
  }
  const headers = { 'content-type': 'application/x-ndjson', prefer: 'answers=last' };
  const answer = await node.fetch(
    '/v1/log',
    { method: 'POST', headers, body: body(), duplex: 'half' },
    'confined',
  );
  expect((await answer.text()).split(`"log":{"key":"${OWN}"`).length - 1).toBe(count);
});

test('the name of another token’s append is refused, and does not show that log', async () => {
  const named = { 'idempotency-key': 'order-17' };
  await send(post('/v1/log', { key: HIDDEN, value: 'hidden value' }, named), node.token);
  for (const write of [{ key: OWN, value: '' }, { logs: [{ key: OWN, value: '' }] }]) {
    const { status, text } = await send(post('/v1/log', write, named));
    expect(status).toBe(422);
    expect(text).not.toContain('hidden');
  }
});

test('a reader continues from a position after another token’s log', async () => {
  const { index } = await node.log.append(HIDDEN, '');
  const { identity } = await node.log.info();
  const { status, text } = await send(get(`/v1/log?key=${OWN}&from=${index + 1}&identity=${identity ?? ''}`));
  expect([status, JSON.parse(text)]).toEqual([200, { logs: [], next: index + 1, upToDate: true }]);
});

test('a stream ends when an edit of the file gives its token other prefixes, and another goes on', async () => {
  const edited = await servedNode({ edited: { scopes: ['read'] }, confined: GRANT });
  try {
    const [refused, kept] = await Promise.all(
      ['edited', 'confined'].map((token) => edited.fetch(`/v1/log?follow=ndjson&key=${OWN}`, {}, token)),
    );
    edited.writeTokens({ edited: { scopes: ['read'], prefixes: ['a'] }, confined: GRANT });
    expect(await refused?.text()).toContain('"FORBIDDEN","message":"the prefixes of the token have changed');
    await edited.log.append(OWN, 'later');
    const reader = kept?.body?.pipeThrough(new TextDecoderStream()).getReader();
    await until(
      60_000,
      'the log comes',
      async () => (await reader?.read())?.value?.includes('later') || undefined,
    );
  } finally {
    await edited.stop();
  }
});

test('two tokens at one node each have only their own prefixes', async () => {
  const shared = await servedNode({
    a: { scopes: ['read'], prefixes: ['a'] },
    b: { scopes: ['read'], prefixes: ['b'] },
  });
  try {
    const statuses: number[] = [];
    for (const token of ['a', 'b'])
      for (const key of ['a', 'b'])
        statuses.push((await shared.fetch(`/v1/kv?key=${key}`, {}, token)).status);
    expect(statuses).toEqual([200, 403, 403, 200]);
  } finally {
    await shared.stop();
  }
});
