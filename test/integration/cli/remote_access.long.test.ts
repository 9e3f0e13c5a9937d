import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { HTTP_PORT_OFFSET, TOKENS_FILE_NAME } from '../../../src/config/httpConfig';
import { CLUSTER_FILE_NAME } from '../../../src/config/writeCluster';
import { formatTokenFile, hashToken, randomToken } from '../../../src/http/access/tokenFile';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { Cluster } from '../../support/cluster/Cluster';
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
  const settings = { http: { port, host: 'localhost', tls: { cert: 'http.pem', key: 'http.key' } } };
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
  ['no token', trusted, '', /^UNAUTHENTICATED: .* needs a token: .*MOKKA_TOKEN or by --token-file/],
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
