import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { HTTP_PORT_OFFSET, TOKENS_FILE_NAME } from '../../../src/config/httpConfig';
import { CLUSTER_FILE_NAME } from '../../../src/config/writeCluster';
import { formatTokenFile, hashToken, randomToken } from '../../../src/http/access/tokenFile';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { REMOTE_PROBE_MS_MAX } from '../../../src/cli/remote/probeNodes';
import { Cluster } from '../../support/cluster/Cluster';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { startShell } from './RemoteShell';

/** Certificates and tokens of commands with --url, against one real node with TLS. */

const TOKEN = randomToken();

let cluster: Cluster;
let port: number;
let ca: string;
/** A plain server that redirects each request to the node. */
const proxy = createServer(({ url = '' }, answer) =>
  answer.writeHead(308, { location: `https://localhost:${port}${url}` }).end(),
);
let proxyPort: number;

beforeAll(async () => {
  cluster = await Cluster.createWithOwnKeys({}, {}, [generateKeyPair()]);
  port = cluster.startPort + HTTP_PORT_OFFSET;
  const inConfig = (name: string): string => join(cluster.configDirectory, name);
  ca = inConfig('http.pem');
  const subject = ['-subj', '/CN=localhost', '-addext', 'subjectAltName=DNS:localhost'];
  const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-days', '2'];
  const files = ['-keyout', inConfig('http.key'), '-out', ca];
  execFileSync('openssl', ['req', '-x509', ...kind, ...subject, ...files], { stdio: 'ignore' });
  const content = JSON.parse(readFileSync(inConfig(CLUSTER_FILE_NAME), 'utf8')) as object;
  const settings = {
    http: {
      port,
      host: 'localhost',
      tls: { cert: 'http.pem', key: 'http.key' },
      origins: [`https://localhost.:${port}`],
    },
  };
  writeFileSync(inConfig(CLUSTER_FILE_NAME), JSON.stringify({ ...content, settings }));
  const tokens = [{ sha256: hashToken(TOKEN).toString('hex'), scopes: ['append'] as const }];
  writeFileSync(inConfig(TOKENS_FILE_NAME), formatTokenFile(tokens), { mode: 0o600 });
  cluster.start(0);
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  proxyPort = (proxy.address() as AddressInfo).port;
  await cluster.leader();
});
afterAll(async () => {
  proxy.close();
  await cluster.end();
});

const trusted = (): string[] => ['--url', `https://localhost:${port}`, '--ca', ca];

test('with --ca and --token-file, a token that may only append adds a log over TLS', async () => {
  const file = join(cluster.dataDirectory, 'my.token');
  writeFileSync(file, `${TOKEN}\r\n`);
  const added = await startShell({}, ...trusted(), '--token-file', file, 'add_log', 'k', 'v').ended;
  expect(added).toMatchObject({ status: 0, stdout: expect.stringMatching(/^index +1\n/) as string });
});

test('a command reaches a node by its host name, although the look-up process starts slowly', async () => {
  const preload = join(cluster.dataDirectory, 'slowStart.cjs');
  // Of the two processes, only the child has `send`.
  writeFileSync(
    preload,
    `const dns = require('node:dns'), { lookup } = dns;
    dns.lookup = (_host, ...rest) => lookup('localhost', ...rest);
    if (process.send) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${REMOTE_PROBE_MS_MAX + 500});`,
  );
  const env = { MOKKA_TOKEN: TOKEN, NODE_OPTIONS: `--require ${JSON.stringify(preload)}` };
  const shell = startShell(env, '--url', `https://localhost.:${port}`, '--ca', ca, 'add_log', 'k', 'v');
  expect(await shell.ended).toMatchObject({ status: 0, stderr: '' });
});

test.each([
  ['echo "$TOKEN"', 0, /^$/],
  ['true', 2, /is empty/],
  ['while echo "$TOKEN"; do :; done', 2, /is too long/],
])('an add with --token-file <(%s) ends with status %i', async (writer, expected, message) => {
  const script = `"$@" --token-file <(${writer}) add_log k v`;
  const { status, stderr } = await runToEnd(
    ['bash', '-c', script, 'bash', process.execPath, ...MOKKA_CLUSTER, ...trusted()],
    { env: { ...process.env, TOKEN } },
  );
  expect([status, stderr]).toEqual([expected, expect.stringMatching(message)]);
});

test.each([
  ['add_log k v', 0, /^$/],
  ['add_log k -', 2, /cannot both read stdin/],
  ['import -', 2, /cannot both read stdin/],
])('%s with the token piped to stdin ends with status %i', async (line, expected, message) => {
  const script = `echo "$TOKEN" | "$@" --token-file /dev/stdin ${line}`;
  const { status, stderr } = await runToEnd(
    ['bash', '-c', script, 'bash', process.execPath, ...MOKKA_CLUSTER, ...trusted()],
    { env: { ...process.env, TOKEN } },
  );
  expect([status, stderr]).toEqual([expected, expect.stringMatching(message)]);
});

test('--ca with an intermediate certificate trusts only the hosts that it has signed', async () => {
  const path = (name: string): string => join(cluster.configDirectory, name);
  const openssl = (line: string): unknown =>
    execFileSync('openssl', line.split(' '), { cwd: path(''), stdio: 'ignore' });
  const issue = (name: string, issuer: string, extension: string): void => {
    writeFileSync(path('extension'), extension);
    openssl(`req -new -newkey rsa:2048 -nodes -subj /CN=${name} -keyout ${name}.key -out request`);
    openssl(
      `x509 -req -sha256 -in request -CA ${issuer}.pem -CAkey ${issuer}.key -set_serial 1 -extfile extension -out ${name}.pem`,
    );
  };
  for (const name of ['signer', 'sibling']) issue(name, 'http', 'basicConstraints=CA:TRUE');
  issue('server', 'signer', 'subjectAltName=DNS:localhost');
  issue('stranger', 'signer', 'subjectAltName=DNS:other.invalid');
  const errorOf = async (name: string, authority: string): Promise<string> => {
    const files = { key: readFileSync(path(`${name}.key`)), cert: readFileSync(path(`${name}.pem`)) };
    const server = createSecureServer(files, (_request, answer) => answer.writeHead(401).end());
    await once(server.listen(0, 'localhost'), 'listening');
    const url = `https://localhost:${(server.address() as AddressInfo).port}`;
    const shell = startShell({}, '--url', url, '--ca', path(`${authority}.pem`), 'info');
    return (await shell.ended.finally(() => server.close())).stderr;
  };
  expect(await errorOf('server', 'signer')).toContain('needs a token');
  expect(await errorOf('server', 'sibling')).toContain('not trusted');
  expect(await errorOf('stranger', 'signer')).toContain('for another host');
});

test.each<[string, () => string[], string, RegExp]>([
  [
    'no --ca',
    () => ['--url', `https://localhost:${port}`],
    TOKEN,
    /^NODE_UNREACHABLE: .*not trusted.*--ca FILE/,
  ],
  ['http for https', () => ['--url', `http://localhost:${port}`], TOKEN, /write https:\/\//],
  ['https for http', () => ['--url', `https://127.0.0.1:${proxyPort}`], TOKEN, /write http:\/\//],
  [
    'a redirect',
    () => ['--url', `http://127.0.0.1:${proxyPort}`],
    TOKEN,
    /redirects to https:\/\/localhost:\d+: /,
  ],
  ['a path', () => ['--url', `https://localhost:${port}/v1`, '--ca', ca], TOKEN, /leave the path out/],
  ['no token', trusted, '', /^UNAUTHENTICATED: .* needs a token: .*MOKKA_TOKEN or with --token-file/],
  ['an unknown token', trusted, `${TOKEN}x`, /^UNAUTHENTICATED: .* does not know the token/],
  ['a token without the scope', trusted, TOKEN, /^FORBIDDEN: .* token create --scope read /],
])(
  'a read with %s ends with status 1, names the remedy and not the token',
  async (_name, options, token, message) => {
    const { status, stdout, stderr } = await startShell({ MOKKA_TOKEN: token }, ...options(), 'info').ended;
    expect([status, stdout]).toEqual([1, '']);
    expect(stderr).toMatch(message);
    expect(stderr).not.toContain(TOKEN);
  },
);

test('tail --follow does not wait for a node whose certificate is not trusted', async () => {
  const tail = startShell({ MOKKA_TOKEN: TOKEN }, '--url', `https://localhost:${port}`, 'tail', '--follow');
  expect(await tail.ended).toMatchObject({ status: 1, stderr: expect.stringContaining('--ca') as string });
});
