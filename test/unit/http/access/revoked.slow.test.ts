import { once } from 'node:events';
import { renameSync, writeFileSync } from 'node:fs';
import { request, type ClientRequest, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { connect } from '../../../../src/client';
import { formatTokenFile, hashToken, type Scope } from '../../../../src/http/access/tokenFile';
import { NDJSON_WINDOW_BYTES_MAX } from '../../../../src/limits/http';
import { until } from '../../../support/until';
import { TestServer } from '../../../support/fakes/FakeHttpNode';

/** Requests that are open while their token is removed, or loses its scope. */

let opened: TestServer;
beforeEach(async () => (opened = await TestServer.open()));
afterEach(() => opened.close());

const LINE = '{"key":"k","value":"v"}\n';

/** Leaves the token of admin only these scopes, and resolves when new requests notice it. */
async function restrict(scopes: Scope[]): Promise<void> {
  const tokens = Object.entries({ 'token-of-admin': scopes, 'token-of-read': ['read' as const] })
    .filter(([, kept]) => kept.length > 0)
    .map(([token, kept]) => ({ sha256: hashToken(token).toString('hex'), scopes: kept }));
  writeFileSync(`${opened.tokensFile}.new`, formatTokenFile(tokens), { mode: 0o600 });
  renameSync(`${opened.tokensFile}.new`, opened.tokensFile);
  const trim = (): Promise<Response> => opened.fetch('/v1/trim', { method: 'POST' });
  await until(60_000, 'the file is read', async () => (await trim()).status !== 415 || undefined);
}

function post(type: string): { body: ClientRequest; answer: Promise<string> } {
  const headers = {
    authorization: 'Bearer token-of-admin',
    'content-type': type,
    expect: '100-continue',
    prefer: 'answers=early',
  };
  const body = request(`${opened.server.address}/v1/log`, { method: 'POST', headers });
  body.on('error', () => undefined);
  return { body, answer: once(body, 'response').then(([answer]) => text(answer as IncomingMessage)) };
}

const pushed = (count: number): Promise<boolean> =>
  until(60_000, 'the lines are pushed', () => opened.node.pushes.length >= count || undefined);

describe.each([
  { change: 'is removed', code: 'UNAUTHENTICATED', reader: [], writer: [] },
  { change: 'loses its scope', code: 'FORBIDDEN', reader: ['append' as const], writer: ['read' as const] },
])('when a token $change', ({ code, reader, writer }) => {
  test('its streams and long polls end with the refusal, and those of another token go on', async () => {
    const answers = ['follow=sse', 'follow=ndjson', 'follow=ndjson&key=k', 'wait=50'].map(async (query) =>
      (await opened.fetch(`/v1/log?${query}`)).text(),
    );
    const follow = (token: string) => connect({ endpoints: opened.server.address, token }).follow();
    const other = follow('token-of-read');
    const [refused, next] = [
      follow('token-of-admin')
        .next()
        .catch((error: unknown) => error),
      other.next(),
    ];
    await opened.followed(answers.length + 2);
    await restrict(reader);
    for (const answer of answers) expect(await answer).toContain(`"code":"${code}"`);
    expect(await refused).toMatchObject({ code });
    const entry = opened.node.add('k', 'later');
    expect((await next).value).toEqual(entry);
    await other.return();
  });

  test('its open request of lines ends with the refusal, and its connection is closed', async () => {
    const { body, answer } = post('application/x-ndjson');
    body.write(LINE);
    await pushed(1);
    const closed = new Promise((resolve) => body.socket?.once('end', resolve));
    await restrict(writer);
    body.write(LINE);
    expect(await answer).toMatch(new RegExp(`^.*"ok":true.*\n.*"code":"${code}".*were not stored.*\n$`));
    await closed;
    expect(opened.node.pushes).toHaveLength(1);
  });

  test('lines in flight get their results, and a line that waits for them is not stored', async () => {
    let commit = (): void => undefined;
    opened.node.held = new Promise((resolve) => (commit = resolve));
    const { body, answer } = post('application/x-ndjson');
    body.end(`{"key":"k","value":"${'v'.repeat(NDJSON_WINDOW_BYTES_MAX / 5)}"}\n`.repeat(5));
    await pushed(4);
    await restrict(writer);
    commit();
    expect((await answer).match(/"ok":true|"code":"\w+"/g)).toEqual([
      ...Array<string>(4).fill('"ok":true'),
      `"code":"${code}"`,
    ]);
    expect(opened.node.pushes).toHaveLength(4);
  });

  test('a JSON body that ends afterwards is refused', async () => {
    const { body, answer } = post('application/json');
    await once(body, 'continue');
    await restrict(writer);
    body.end(LINE);
    expect(JSON.parse(await answer)).toMatchObject({ code });
    expect(opened.node.pushes).toEqual([]);
  });
});

test('a token that keeps the scope of one request loses only its other request', async () => {
  const stream = await opened.fetch('/v1/log?follow=ndjson');
  const { body, answer } = post('application/x-ndjson');
  await once(body, 'continue');
  await restrict(['append']);
  body.end(LINE);
  expect(await answer).toContain('"ok":true');
  expect(await stream.text()).toMatch(/^\s*\{"error":\{"code":"FORBIDDEN"/);
});
