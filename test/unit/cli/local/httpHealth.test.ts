import { once } from 'node:events';
import { createServer as createHttpServer, type RequestListener } from 'node:http';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { httpHealth, healthText, HEALTH_LENGTH_MAX } from '../../../../src/cli/local/httpHealth';
import { TestServer } from '../../../support/fakes/FakeHttpNode';

let servers: Server[];
let sockets: Socket[];
beforeEach(() => ([servers, sockets] = [[], []]));
afterEach(() => {
  for (const socket of sockets) socket.destroy();
  for (const server of servers) server.close();
});

async function listen(server: Server): Promise<number> {
  servers.push(server);
  server.on('connection', (socket) => sockets.push(socket.on('error', () => undefined)));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

const answering =
  (status: number, text: string): RequestListener =>
  (_request, answer) =>
    answer.writeHead(status).end(text);

const NO_NODE = {
  code: 'NODE_UNREACHABLE',
  message: expect.stringMatching(/is not a node: check HTTP_PORT/) as string,
};

test.each([
  ['text', answering(200, 'hello')],
  ['HTML', answering(200, '<html></html>')],
  ['nothing', answering(204, '')],
  ['other JSON', answering(200, '{"checks": 5}')],
  ['that it has no such page', answering(404, 'not found')],
])('a server that answers %s is reported as no node, by both checks', async (_name, listener) => {
  const port = await listen(createHttpServer(listener));
  for (const live of [false, true]) await expect(httpHealth({ port }, live)).rejects.toMatchObject(NO_NODE);
});

test.each<[string, Server, RegExp]>([
  [
    'speaks TLS',
    createServer((socket) => socket.end('\x15\x03\x03\0\x02\x02\x46', 'latin1')),
    /no node answers HTTP on .*Parse Error/,
  ],
  ['hangs up', createServer((socket) => socket.destroy()), /no node answers HTTP on/],
  [
    'never ends',
    createHttpServer((_request, answer) => answer.write('x'.repeat(2 * HEALTH_LENGTH_MAX))),
    /the response is too long/,
  ],
  [
    'is cut off',
    createHttpServer((_request, answer) => answer.write('{', () => answer.destroy())),
    /no node answers HTTP on .*aborted/,
  ],
])('a server that %s is NODE_UNREACHABLE, with the cause', async (_name, server, words) => {
  const port = await listen(server);
  const error = { code: 'NODE_UNREACHABLE', message: expect.stringMatching(words) as string };
  await expect(httpHealth({ port }, false)).rejects.toMatchObject(error);
});

test('returns the health of a node, and the problem of one that has no leader or is busy', async () => {
  const opened = await TestServer.open();
  const { node, server } = opened;
  const { port } = new URL(server.address);
  expect(await httpHealth({ port: Number(port) }, true)).toMatchObject({ ok: true });
  expect(await httpHealth({ port: Number(port) }, false)).toMatchObject({ ok: true, problem: null });
  node.info = { ...node.info, leader: null, problem: 'nobody leads' };
  expect(await httpHealth({ port: Number(port) }, false)).toMatchObject({
    ok: false,
    problem: 'nobody leads',
  });
  await opened.close();
  const problem = JSON.stringify({
    type: '',
    title: '',
    status: 503,
    detail: 'too much',
    code: 'BUSY',
    advice: '',
  });
  const busy = await listen(createHttpServer(answering(503, problem)));
  expect(await httpHealth({ port: busy }, false)).toEqual({
    ok: false,
    checks: [{ name: 'answers', ok: false }],
    problem: 'too much',
  });
});

test('ignores unknown fields in the answer of a later version', async () => {
  const port = await listen(createHttpServer(answering(200, '{"status":"ready","checks":[],"since":7}')));
  expect(await httpHealth({ port }, false)).toMatchObject({ ok: true });
});

test('healthText prints the failed checks and the problem on a line each, with controls escaped', () => {
  const checks = [
    { name: 'answers', ok: true },
    { name: 'leader known', ok: false },
    { name: 'member', ok: false },
  ];
  expect(healthText({ ok: true, checks: [], problem: null })).toBe('ok');
  expect(healthText({ ok: false, checks, problem: null })).toBe('not ok: leader known, member');
  expect(healthText({ ok: false, checks, problem: 'no\u001b[31m quorum' })).toBe(
    'not ok: leader known, member\nno\\x1b[31m quorum',
  );
});
