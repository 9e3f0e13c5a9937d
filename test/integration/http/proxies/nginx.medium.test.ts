import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request, type ClientRequest, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { PAGE_WAIT_S_MAX } from '../../../../src/shared/limits';
import { FOLLOW_COMMENT_MS } from '../../../../src/limits/http';
import { PROBE_MS_MAX } from '../../../../src/http/routes/probeRoutes';
import { TestServer } from '../../../support/fakes/FakeHttpNode';
import { unless } from '../../../support/processes/disturbances';
import { REPOSITORY } from '../../../support/repository';
import { missing, ReverseProxy } from './ReverseProxy';

/** A node's HTTP server behind nginx, as it is by default and with our file. */

const FILE = readFileSync(join(REPOSITORY, 'scripts/deploy/nginx.conf'), 'utf8');

test('the read timeouts of the shipped nginx file exceed the longest silence of a node', () => {
  const [, seconds] = /proxy_read_timeout (\d+)s;/.exec(FILE) ?? [];
  expect(Number(seconds)).toBeGreaterThan(Math.max(PAGE_WAIT_S_MAX, FOLLOW_COMMENT_MS / 1000));
  const [, ofProbe] = /location = \/readyz [^}]*proxy_read_timeout (\d+)s;/.exec(FILE) ?? [];
  expect(Number(ofProbe)).toBeGreaterThan(PROBE_MS_MAX / 1000);
});

const whyNot = missing('nginx');
const behindNginx = unless(whyNot);

let opened: TestServer;
let proxies: Record<'default' | 'ours', ReverseProxy>;
beforeEach(async () => {
  if (whyNot !== null) return;
  opened = await TestServer.open();
  const port = Number(new URL(opened.server.address).port);
  proxies = {
    default: await ReverseProxy.start('nginx', port),
    ours: await ReverseProxy.start('nginx with our file', port),
  };
});
afterEach(async () => {
  if (whyNot !== null) return;
  for (const proxy of Object.values(proxies)) await proxy.stop();
  await opened.close();
});

function ask(
  server: 'default' | 'ours',
  method: string,
  path: string,
  type = 'application/json',
): ClientRequest {
  const headers = { authorization: 'Bearer token-of-admin', 'content-type': type };
  return request({ host: '127.0.0.1', port: proxies[server].port, method, path, headers });
}

async function answerTo(asked: ClientRequest): Promise<IncomingMessage> {
  const [answer] = (await once(asked, 'response')) as [IncomingMessage];
  return answer.setEncoding('utf8');
}

async function read(answer: IncomingMessage, last: string): Promise<void> {
  let text = '';
  for await (const piece of answer) if ((text += piece as string).includes(last)) return;
  throw new Error(`it ends: ${text}`);
}

behindNginx.each(['default', 'ours'] as const)(
  'nginx passes a stream through without buffering, with the configuration: %s',
  async (server) => {
    for (const follow of ['sse', 'ndjson']) {
      const answer = await answerTo(ask(server, 'GET', `/v1/log?from=1&follow=${follow}`).end());
      opened.node.add('key', 'comes later');
      await read(answer, 'comes later');
    }
  },
);

behindNginx('nginx with the shipped file passes the longest value, and a key with a slash', async () => {
  const key = 'a/b';
  const value = 'v'.repeat(1024 * 1024);
  const pushed = await answerTo(ask('ours', 'POST', '/v1/log').end(JSON.stringify({ key, value })));
  expect(pushed.statusCode).toBe(201);
  const found = await answerTo(ask('ours', 'GET', '/v1/keys/a%2Fb').end());
  expect(found.statusCode).toBe(200);
  await read(found, '"key":"a/b"');
});

behindNginx(
  'nginx with the shipped file passes the response to an NDJSON line before the request ends',
  async () => {
    const lines = ask('ours', 'POST', '/v1/log', 'application/x-ndjson').setHeader('prefer', 'answers=early');
    lines.write('{"key":"a","value":"the first"}\n');
    const answer = await answerTo(lines);
    await read(answer, 'the first');
    lines.destroy();
  },
);

behindNginx('nginx with the shipped file refuses a PUT of 100 MB before it stores the body', async () => {
  const put = ask('ours', 'PUT', '/v1/kv/key').setHeader('content-length', 100_000_000);
  put.flushHeaders();
  expect((await answerTo(put)).statusCode).toBe(413);
  put.destroy();
});
