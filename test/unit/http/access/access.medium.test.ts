import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { sharedToken } from '../../../../src/http/access/tokenFile';
import { allRoutes } from '../../../../src/http/routes/allRoutes';
import { PUSH_HEADERS } from '../../../../src/http/requests/pushHeaders';
import { TestServer, writeTokens } from '../../../support/fakes/FakeHttpNode';
import { temporaryFolder } from '../../../support/temporaryFolder';

let opened: TestServer;
afterEach(() => opened.close());

const ORIGIN = 'https://page.example';

/** The status of a request with headers that fetch does not let through. */
function statusOf(path: string, headers: Record<string, string>): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    request(`${opened.server.address}${path}`, { headers }, (answer) => {
      answer.resume();
      resolve(answer.statusCode);
    })
      .once('error', reject)
      .end();
  });
}

describe('tokens', () => {
  beforeEach(async () => (opened = await TestServer.open()));

  test.each([
    ['read', { '/v1/log': 200, '/v1/info': 200, '/v1/status': 200 }, 403],
    ['append', { '/v1/log': 403, '/v1/info': 403, '/v1/status': 403 }, 201],
    ['admin', { '/v1/log': 200, '/v1/info': 200, '/v1/status': 200 }, 201],
  ] as const)(
    'a token with the scope %s may read or append only as that scope allows',
    async (scope, reads, appends) => {
      const headers = { authorization: `Bearer token-of-${scope}` };
      for (const [path, status] of Object.entries(reads))
        expect((await opened.fetch(path, { headers })).status).toBe(status);
      const answer = await opened.post({ key: 'a', value: '1' }, headers);
      expect(answer.status).toBe(appends);
      if (appends === 403) expect(answer.headers.get('www-authenticate')).toContain('insufficient_scope');
    },
  );

  test.each(['', 'Bearer nobody', 'Basic dG9rZW4=', 'Bearer'])(
    '%p is 401, with a challenge',
    async (authorization) => {
      const answer = await opened.fetch('/v1/info', { headers: { authorization } });
      expect([answer.status, ((await answer.json()) as { code: string }).code]).toEqual([
        401,
        'UNAUTHENTICATED',
      ]);
      expect(answer.headers.get('www-authenticate')).toMatch(/^Bearer realm=/);
    },
  );

  test('an empty token, as from a variable that is not set, is named as the cause', async () => {
    const answer = await opened.fetch('/v1/info', { headers: { authorization: 'Bearer ' } });
    expect(await answer.text()).toContain('the token is empty');
  });

  test('probes and the OpenAPI document need no token, and a log needs one', async () => {
    const headers = { authorization: '' };
    for (const path of ['/livez', '/readyz', '/openapi.json'])
      expect((await opened.fetch(path, { headers })).status).toBe(200);
    expect((await opened.fetch('/v1/log/1', { headers })).status).toBe(401);
  });

  test('a token that is removed from the file stops working without a restart', async () => {
    writeTokens(opened.tokensFile, ['read']);
    while ((await opened.fetch('/v1/info')).status === 200) await pause(50);
    const headers = { authorization: 'Bearer token-of-read' };
    expect((await opened.fetch('/v1/info', { headers })).status).toBe(200);
  });
});

describe('a file of tokens', () => {
  beforeEach(async () => (opened = await TestServer.open()));

  test('fails the start if others can read it, or if it is malformed', async () => {
    chmodSync(opened.tokensFile, 0o644);
    await expect(TestServer.open({ tokensFile: opened.tokensFile })).rejects.toMatchObject({
      code: 'BAD_KEY',
    });
    chmodSync(opened.tokensFile, 0o600);
    writeFileSync(opened.tokensFile, '{"tokens":[{"sha256":"00","scopes":["read"]}]}');
    await expect(TestServer.open({ tokensFile: opened.tokensFile })).rejects.toThrow(/64 hex digits/);
  });

  test('for the demo’s shared token is made once, and only its owner can read it', () => {
    const directory = temporaryFolder();
    const path = join(directory, 'token');
    const token = sharedToken(path);
    expect([sharedToken(path), readFileSync(path, 'utf8')]).toEqual([token, `${token}\n`]);
    expect(Buffer.from(token, 'base64url')).toHaveLength(32);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    chmodSync(path, 0o644);
    expect(() => sharedToken(path)).toThrow(/chmod 600/);
  });
});

describe('where a request comes from', () => {
  beforeEach(async () => (opened = await TestServer.open({ origins: [ORIGIN] })));

  test.each([
    ['localhost:2100', 200],
    ['127.0.0.1', 200],
    ['[::1]:80', 200],
    ['page.example', 200],
    ['rebound.example:2100', 403],
    ['127.0.0.1.example', 403],
  ])('a Host of %s is %d', async (host, status) => {
    expect(await statusOf('/livez', { host })).toBe(status);
  });

  test('only a listed origin gets the CORS headers', async () => {
    const listed = await opened.fetch('/v1/info', { headers: { origin: ORIGIN } });
    expect(listed.headers.get('access-control-allow-origin')).toBe(ORIGIN);
    expect(listed.headers.get('access-control-expose-headers')).toMatch(/Mokka-As-Of.*Mokka-Since/);
    expect(listed.headers.get('vary')).toContain('Origin');
    const other = await opened.fetch('/v1/info', { headers: { origin: 'https://other.example' } });
    expect(other.headers.has('access-control-allow-origin')).toBe(false);
  });

  test('a preflight request gets the allowed methods and headers without a token', async () => {
    const preflight = { origin: ORIGIN, 'access-control-request-method': 'POST', authorization: '' };
    const answer = await opened.fetch('/v1/log', { method: 'OPTIONS', headers: preflight });
    expect(answer.status).toBe(204);
    const allowed = answer.headers.get('access-control-allow-headers')?.split(', ');
    const read = allRoutes(true).flatMap(({ headers = {} }) => Object.keys(headers));
    expect(read).toEqual(
      expect.arrayContaining(
        PUSH_HEADERS.map((name) => expect.stringMatching(new RegExp(`^${name}$`, 'i')) as string),
      ),
    );
    expect(allowed).toEqual(expect.arrayContaining(['Authorization', 'Content-Type', ...read]));
    expect(answer.headers.get('access-control-allow-methods')).toContain('POST');
    expect((await opened.fetch('/v1/log', { headers: { ...preflight, origin: ORIGIN } })).status).toBe(401);
    const noPreflight = { origin: ORIGIN };
    expect((await opened.fetch('/v1/log', { method: 'OPTIONS', headers: noPreflight })).status).toBe(405);
  });
});

describe('paths and methods', () => {
  beforeEach(async () => (opened = await TestServer.open()));

  test('another path is 404, another method 405 with those there are', async () => {
    expect((await opened.fetch('/v2')).status).toBe(404);
    const answer = await opened.fetch('/v1/log', { method: 'DELETE' });
    expect([answer.status, answer.headers.get('allow')]).toEqual([405, 'POST, GET, HEAD']);
    expect(await answer.json()).toMatchObject({ code: 'BAD_COMMAND' });
  });

  test('a public address without TLS is refused, unless plain is set', async () => {
    await expect(TestServer.open({ host: '0.0.0.0' })).rejects.toMatchObject({ code: 'BAD_CONFIG' });
    const plain = await TestServer.open({ host: '0.0.0.0', plain: true });
    await plain.close();
  });

  test('a taken port fails the start with PORT_TAKEN', async () => {
    const port = Number(new URL(opened.server.address).port);
    await expect(TestServer.open({ port })).rejects.toMatchObject({
      code: 'PORT_TAKEN',
      message: expect.stringContaining('HTTP_PORT') as string,
    });
  });
});
