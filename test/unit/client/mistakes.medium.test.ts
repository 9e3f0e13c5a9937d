import { connect, LogClient } from '../../../src/client';
import { lineNameOf, pushNameOf } from '../../../src/http/requests/pushHeaders';
import { clientOf, errorOf, fake, inOrder, stopFakes } from '../../support/fakes/clientFixture';
import { entry, refuse, respond } from '../../support/fakes/FakeNode';

afterEach(stopFakes);
afterEach(() => jest.restoreAllMocks());

/** The client as plain JavaScript sees it. */
type Untyped = Record<keyof LogClient, (...args: unknown[]) => Promise<unknown> & AsyncGenerator>;

async function untyped() {
  const node = await fake((_, answer) => respond(answer, 200, { ...entry(1), logs: [], next: 9 }));
  return { node, log: clientOf([node]) as unknown as Untyped };
}

test.each<[keyof LogClient, unknown[], string]>([
  ['append', ['k', 'v', { ifKeylast: 0 }], 'ifKeylast is not an option of append: write ifKeyLast'],
  ['append', ['k', 'v', { if_last: 0 }], 'write ifLast'],
  ['append', ['k', 'v', { idempotenceKey: 'a' }], 'write idempotencyKey'],
  ['append', ['k', 'v', { session: 'billing', nonce: 1 }], 'session is not an option of append'],
  ['append', ['k', 'v', 3], 'not the number 3'],
  ['append', ['k', { a: 1 }], 'the value of a log must be a string, not an object'],
  ['append', [undefined, 'v'], 'the key of a log must be a string, not undefined'],
  ['append', ['k', 'v', { ifLast: -1 }], 'ifLast must be a whole number'],
  ['append', ['k', 'v', { ifLast: null }], 'ifLast of append is null'],
  ['append', ['k', 'v', { idempotencyKey: 17 }], 'not the number 17'],
  ['append', ['k', 'v', { idempotencyKey: 'a\nb' }], 'no control character'],
  ['append', ['k', 'v', { idempotencyKey: 'é'.repeat(128) }], '1 to 255 bytes'],
  ['append', ['k', 'v', { idempotencyKey: 'a', nonce: 1 }], 'not both'],
  ['append', ['k', 'v', { signal: new AbortController() }], 'must be an AbortSignal'],
  ['append', ['k', 'v', { deadline: '5s' }], 'deadline must be a number'],
  ['appendMany', [{ key: 'k', value: 'v' }], 'an array or another iterable'],
  ['appendMany', [[], { ifLast: 0 }], 'ifLast is not an option of appendMany'],
  ['follow', [3], 'follow takes an object'],
  ['follow', [{ from: '3' }], "not the string '3'"],
  ['follow', [{ form: 3 }], 'write from'],
  ['history', ['k', { from: 3 }], 'from is not an option of history'],
  ['history', ['k', { limits: 3 }], 'write limit'],
  ['entries', [{ before: 3 }], 'before is not an option of entries'],
  ['entries', [{ limt: 3 }], 'write limit'],
  ['entries', [{ from: '3&limit=1' }], 'from must be a whole number'],
  ['latest', ['k', { before: 3 }], 'before is not an option of latest'],
  ['latest', [undefined], 'not undefined'],
  ['latest', [new Uint8Array(1)], 'not an object'],
  ['latest', [{ id: 7 }], 'not an object'],
  ['latest', [Promise.resolve('k')], 'not an object'],
  ['entries', [{ key: ['a', 'b'] }], 'not an object'],
  ['get', ['u1'], 'use latest(key)'],
  ['get', ['../info'], 'index must be a whole number'],
  ['trim', ['3'], "not the string '3'"],
])('%s with %j is refused, and nothing is sent', async (call, args, words) => {
  const { node, log } = await untyped();
  const error = await errorOf(call === 'follow' ? log.follow(...args).next() : log[call](...args));
  expect([error.code, error.message]).toEqual(['BAD_ARGUMENT', expect.stringContaining(words)]);
  expect(node.requests).toEqual([]);
});

test.each<[keyof LogClient, unknown[]]>([
  ['append', ['k', 'v', { ifKeylast: undefined }]],
  ['append', ['k', 'v', { ifLast: '3' }]],
  ['append', ['k', new Date(0)]],
  ['append', ['k', 'v', false]],
  ['entries', [{ from: '3', limit: 10n }]],
  ['get', ['3', 0]],
  ['latest', [17]],
  ['latest', [Buffer.from('k')]],
  ['history', ['k', 0]],
  ['history', ['k', '']],
  ['latest', [{ toString: () => 'k' }]],
  ['get', [{ toString: () => '3' }]],
])('%s with arguments that have one meaning works: case %#', async (call, args) => {
  const { node, log } = await untyped();
  await log[call](...args);
  expect(node.requests).toHaveLength(1);
});

test('a client in a Proxy works, and its JSON has no token', async () => {
  const { node } = await untyped();
  const log = new Proxy(connect({ endpoints: node.url, token: 'secret' }), {});
  expect(await log.get(1)).toMatchObject(entry(1));
  expect(JSON.stringify({ log })).toBe('{"log":{}}');
});

test('connect takes one text as endpoints, and a token with a line end', async () => {
  const node = await fake((_, answer) => respond(answer, 200, entry(1)));
  for (const endpoints of [node.url, `${node.url}, ${node.url}`])
    await connect({ endpoints, token: 'secret\n' }).get(1);
  expect(node.requests.map(({ headers }) => headers.authorization)).toEqual([
    'Bearer secret',
    'Bearer secret',
  ]);
});

test.each([
  [{ endpoint: 'http://a.test' }, 'write endpoints'],
  [{ endpoints: 'http://a.test', Token: 'a' }, 'write token'],
  [{ endpoints: 'http://a.test', token: 'a\nb' }, 'token contains a line break'],
  [{ endpoints: 2100 }, 'not the number 2100'],
  ['http://a.test', 'connect takes an object'],
])('connect with %j is refused', (options, words) => {
  expect(() => connect(options as never)).toThrow(words);
});

test('an append that a node answers with 408 is repeated, and is not in doubt', async () => {
  const node = await fake(
    inOrder(
      (answer) => refuse(answer, 408, 'BAD_ARGUMENT'),
      (answer) => refuse(answer, 507, 'STORE_FULL'),
    ),
  );
  expect(await errorOf(clientOf([node]).append('k', 'v'))).toMatchObject({ code: 'STORE_FULL' });
});

test.each([
  ['Bun', 'NODE_UNREACHABLE', Object.assign(new Error('Unable to connect'), { code: 'ConnectionRefused' })],
  [
    'Deno',
    'UNKNOWN_OUTCOME',
    new TypeError(
      'error sending request for url (http://a.test/): client error (Connect): tcp connect error',
    ),
  ],
])('an append whose connection is refused in %s ends with %s', async (_, code, refused) => {
  const log = connect({ endpoints: 'http://a.test', fetch: () => Promise.reject(refused), deadline: 100 });
  const error = await errorOf(log.append('k', 'v', { idempotencyKey: 'a', since: 'kept' }));
  expect(error.code).toBe(code);
});

test.each([
  ['connect', 'NODE_UNREACHABLE'],
  ['read', 'UNKNOWN_OUTCOME'],
  ['write', 'UNKNOWN_OUTCOME'],
])('an append whose %s fails with EHOSTUNREACH ends with %s', async (syscall, code) => {
  const lost = new TypeError('fetch failed', { cause: { code: 'EHOSTUNREACH', syscall } });
  const log = connect({ endpoints: 'http://a.test', fetch: () => Promise.reject(lost), deadline: 100 });
  expect(await errorOf(log.append('k', 'v', { idempotencyKey: 'a', since: 'kept' }))).toMatchObject({ code });
});

test('a redirect is followed, and the token does not reach another origin', async () => {
  const other = await fake((_, answer) => respond(answer, 200, entry(2)));
  const node = await fake(({ url }, answer) => {
    if (url === '/moved') respond(answer, 200, entry(1));
    else answer.writeHead(307, { location: url === '/v1/log/1' ? '/moved' : other.url }).end();
  });
  const log = clientOf([node]);
  expect([await log.get(1), await log.get(2)]).toEqual([entry(1), entry(2)]);
  expect(other.requests.map(({ headers }) => headers.authorization)).toEqual([undefined]);
});

test('under Node.js the client does not call fetch', async () => {
  const node = await fake((_, answer) => respond(answer, 201, entry(1)));
  const fetched = jest.spyOn(globalThis, 'fetch');
  await clientOf([node]).append('k', 'ü');
  expect(fetched).not.toHaveBeenCalled();
  expect(node.requests[0]?.body).toBe('{"key":"k","value":"ü"}');
  fetched.mockRestore();
});

test.each(['a1', 'é🙂', '"é"'])(
  'the idempotency key %s names the same push alone as in a line, by headers in ASCII',
  async (idempotencyKey) => {
    const node = await fake((_, answer) => respond(answer, 201, entry(1)));
    await clientOf([node]).append('k', 'v', { idempotencyKey });
    const headers = node.requests[0]?.headers ?? {};
    expect(pushNameOf(headers)).toEqual(lineNameOf({ idempotencyKey, since: 'mark-1' }, {}));
    expect(JSON.stringify(headers)).toMatch(/^[ -~]*$/);
  },
);
