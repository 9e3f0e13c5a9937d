import { once } from 'node:events';
import { createServer, request, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { connect } from '../../../src/client';
import { clientOf, errorOf, fake, stopFakes } from '../../support/fakes/clientFixture';
import { TestServer } from '../../support/fakes/FakeHttpNode';
import { entry, respond } from '../../support/fakes/FakeNode';
import { runToEnd } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';

/** How the client reaches its endpoints under Node.js. */

let opened: TestServer;
let proxy: Server;
let proxied: string[];

beforeEach(async () => {
  opened = await TestServer.open();
  proxied = [];
  proxy = createServer((incoming, answer) => {
    const { url = '', method, headers } = incoming;
    proxied.push(url);
    const passed = request(url, { method, headers, agent: false }, (response) =>
      response.pipe(answer.writeHead(response.statusCode ?? 502, response.headers)),
    );
    incoming.pipe(passed.on('error', () => answer.destroy()));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
});
afterEach(async () => {
  jest.restoreAllMocks();
  stopFakes();
  proxy.close().closeAllConnections();
  await opened.close();
});

test.each([
  ['NODE_USE_ENV_PROXY', true, { NODE_USE_ENV_PROXY: '1' }, ''],
  ['--use-env-proxy', true, { NODE_OPTIONS: '--use-env-proxy' }, ''],
  ['setGlobalProxyFromEnv', true, {}, 'await log.info(); http.setGlobalProxyFromEnv();'],
  ['NODE_USE_ENV_PROXY and NO_PROXY', false, { NODE_USE_ENV_PROXY: '1', NO_PROXY: '127.0.0.1' }, ''],
  ['HTTP_PROXY alone', false, {}, ''],
])('with %s, appends go through the proxy: %s', async (_, isProxied, variables, before) => {
  const program = `
    import http from 'node:http';
    import { connect } from ${JSON.stringify(join(REPOSITORY, 'dist/client/index.js'))};
    const log = connect({ endpoints: '${opened.server.address}', token: 'token-of-admin' });
    ${before}
    for (let count = 0; count < 5; count++) console.log((await log.append('k', 'v')).index);`;
  const env = { HTTP_PROXY: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, ...variables };
  const { stdout } = await runToEnd([process.execPath, '--input-type=module', '-e', program], { env });
  expect(stdout).toBe('1\n2\n3\n4\n5\n');
  expect(proxied.includes(`${opened.server.address}/v1/log`)).toBe(isProxied);
});

test.each([
  ['is silent', ''],
  ['refuses, and keeps the connection', 'HTTP/1.1 502 Bad Gateway\r\n\r\n'],
])('if a proxy %s at CONNECT, the call names the variables, and the program ends', async (_, answer) => {
  proxy.on('connect', (_request, socket) =>
    socket
      .on('error', () => undefined)
      .resume()
      .write(answer),
  );
  const program = `
    const { connect } = require(${JSON.stringify(join(REPOSITORY, 'dist/client'))});
    const log = connect({ endpoints: 'https://node.invalid' });
    log.get(1, { deadline: 1000 }).catch((error) => console.log(error.message)).then(() => log.close());`;
  const HTTPS_PROXY = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const env = { NODE_USE_ENV_PROXY: '1', HTTPS_PROXY };
  const { status, stdout } = await runToEnd([process.execPath, '-e', program], { env, timeout: 60_000 });
  expect([status, stdout]).toEqual([0, expect.stringContaining('NO_PROXY')]);
});

test('a 407 is reported as the answer of a proxy', async () => {
  const node = await fake((_, answer) => void answer.writeHead(407).end());
  await expect(clientOf([node]).get(1)).rejects.toThrow(/^the proxy for .* answered 407/);
});

test('an endpoint that only the global fetch reaches fails with the advice to pass fetch, which works', async () => {
  const node = await fake((_, answer) => void answer.destroy());
  const fetched = jest.spyOn(globalThis, 'fetch').mockResolvedValue(Response.json(entry(1)));
  const error = await errorOf(connect({ endpoints: node.url }).get(1, { deadline: 200 }));
  expect([error.code, error.message]).toEqual(['NODE_UNREACHABLE', expect.stringContaining('pass fetch')]);
  expect(fetched).not.toHaveBeenCalled();
  expect(await connect({ endpoints: node.url, fetch }).get(1)).toEqual(entry(1));
});

test('a node that has answered once, and then dies, causes no advice to pass fetch', async () => {
  const node = await fake((_, answer) => respond(answer, 200, entry(1)));
  const log = clientOf([node]);
  await log.get(1);
  node.stop();
  expect((await errorOf(log.get(1, { deadline: 200 }))).message).not.toContain('fetch');
});

test('a direct request has a User-Agent', async () => {
  const node = await fake((_, answer) => respond(answer, 200, entry(1)));
  await clientOf([node]).get(1);
  expect(node.requests[0]?.headers['user-agent']).toBe('mokka-cluster-client');
});
