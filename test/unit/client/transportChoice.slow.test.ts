import { once } from 'node:events';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { connect } from '../../../src/client';
import { until } from '../../support/until';
import { TestServer } from '../../support/fakes/FakeHttpNode';
import { clientOf, errorOf, fake, stopFakes } from '../../support/fakes/clientFixture';
import { entry, respond } from '../../support/fakes/FakeNode';

/** Programs that have a proxy or a mock in the global `fetch`. */

// Earlier versions of Node.js always use `fetch`.
const withNodeHttp = 'getBuiltinModule' in process ? test : test.skip;

const realFetch = fetch;
const token = 'token-of-admin';
let opened: TestServer;
const servers: Server[] = [];
beforeEach(async () => {
  opened = await TestServer.open();
});
afterEach(async () => {
  jest.restoreAllMocks();
  stopFakes();
  for (const server of servers.splice(0)) server.close();
  await opened.close();
});

const resets = (socket: Socket): void => void socket.destroy();
const isSilent = (socket: Socket): void => void socket.resume().on('error', () => undefined);

/** An address that gives no direct answer. */
async function blocked(serve = resets): Promise<string> {
  const server = createServer(serve);
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const toNode = (url: string, init?: RequestInit) =>
  realFetch(url.replace(new URL(url).origin, opened.server.address), init);

/** Replaces `fetch` for these addresses. Returns the list of the requests that it gets. */
function fetchOf(urls: string[], answer: (url: string, init?: RequestInit) => Promise<Response> | Response) {
  const seen: { hasToken: boolean; body: unknown }[] = [];
  jest.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    if (!urls.includes(new URL(url as string).origin)) throw new TypeError('fetch failed');
    seen.push({ hasToken: new Headers(init?.headers).has('authorization'), body: init?.body });
    return answer(url as string, init);
  });
  return seen;
}

withNodeHttp.each([
  ['reset', resets],
  ['dropped', isSilent],
])(
  'if direct connections are %s, appends go through fetch after a probe without token and log',
  async (_, serve) => {
    const endpoints = [await blocked(serve), await blocked(serve)];
    const seen = fetchOf(endpoints, toNode);
    const log = connect({ endpoints, token, idle: Infinity });
    await log.append('k', 'first', { idempotencyKey: 'a', since: 'mark-0' });
    // Enough for a request that stays open, which fetch cannot send.
    for (let index = 2; index <= 30; index++) expect(await log.append('k', 'v')).toMatchObject({ index });
    expect(seen.slice(0, 2)).toEqual([
      { hasToken: false, body: '' },
      { hasToken: false, body: '' },
    ]);
    expect(seen).toHaveLength(32);
  },
);

withNodeHttp('a mock of fetch that knows only one path answers its call', async () => {
  const url = await blocked();
  fetchOf([url], (asked) => (asked === `${url}/v1/log/7` ? Response.json(entry(7)) : Response.error()));
  expect(await connect({ endpoints: url, token }).get(7)).toEqual(entry(7));
});

withNodeHttp.each([
  ['dead', resets],
  ['frozen', isSilent],
])('with a %s first node and a healthy one, fetch gets no token', async (_, serve) => {
  jest.spyOn(Math, 'random').mockReturnValue(0);
  const endpoints = [await blocked(serve), opened.server.address];
  const seen = fetchOf(endpoints, toNode);
  expect(await connect({ endpoints, token, idle: 4000 }).append('k', 'v')).toMatchObject({ index: 1 });
  expect(seen.filter(({ hasToken }) => hasToken)).toEqual([]);
});

withNodeHttp('after a direct answer, fetch gets nothing even if all nodes die', async () => {
  const node = await fake((_, answer) => respond(answer, 200, entry(1)));
  const seen = fetchOf([node.url], toNode);
  const log = clientOf([node]);
  await log.get(1);
  node.stop();
  expect(await errorOf(log.get(1, { deadline: 500 }))).toMatchObject({ code: 'NODE_UNREACHABLE' });
  expect(seen).toEqual([]);
});

withNodeHttp('a node that starts during the probe is used directly', async () => {
  let isUp = false;
  const node = await fake((_, answer) => (isUp ? respond(answer, 200, entry(1)) : void answer.destroy()));
  const seen = fetchOf([node.url], () => ((isUp = true), Response.json(entry(1))));
  expect(await clientOf([node]).get(1)).toEqual(entry(1));
  expect(seen).toMatchObject([{ hasToken: false }]);
});

withNodeHttp.each([200, 401, 403, 502])(
  'a proxy that answers %i by itself never gets the token',
  async (status) => {
    const url = await blocked();
    const headers = status === 401 ? { 'www-authenticate': 'Bearer realm="proxy"' } : {};
    const seen = fetchOf(
      [url],
      () => new Response('{"code":"NOT_FOUND","detail":"no route","logs":"off"}', { status, headers }),
    );
    const ending = new AbortController();
    const call = connect({ endpoints: url, token }).get(1, { signal: ending.signal });
    await until(60_000, 'the probe is repeated', () => seen.length > 1 || undefined);
    ending.abort('enough');
    await expect(call).rejects.toBe('enough');
    expect(seen.filter(({ hasToken }) => hasToken)).toEqual([]);
  },
);

withNodeHttp('a direct request has a User-Agent', async () => {
  const node = await fake((_, answer) => respond(answer, 200, entry(1)));
  await clientOf([node]).get(1);
  expect(node.requests[0]?.headers['user-agent']).toBe('mokka-cluster');
});
