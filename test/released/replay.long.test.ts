import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HTTP_PORT_OFFSET, TOKENS_FILE_NAME } from '../../src/config/httpConfig';
import { CLUSTER_FILE_NAME } from '../../src/config/writeCluster';
import { CALM, Cluster } from '../support/cluster/Cluster';
import type { Answer } from '../support/cluster/NodeProcess';
import { MOKKA_CLUSTER } from '../support/processes/programs';
import { runToEnd } from '../support/processes/StartedProgram';
import { Comparison } from './Comparison';
import { ask, contentOf, type RecordedAnswer, type RecordedRequest } from './httpAnswers';
import { KEYS, readJson, sample } from './samples';

/**
 * Programs of release 0.2.0 send what they sent then, to today's nodes, over the same log: each answer has all that it had,
 * with the same meaning. Fields that are new pass, and so do other words for people.
 */

const LINES = readJson('lines.json') as readonly { readonly line: string; readonly answer: Answer }[];
const REQUESTS = readJson('http.json') as readonly {
  readonly request: RecordedRequest;
  readonly answer: RecordedAnswer;
}[];

/** The last log of the backup, which was taken before the first line was sent. */
const LAST_RESTORED = 300;

const MEMBERS = [0, 1, 2];

let cluster: Cluster;
let comparison: Comparison;
beforeEach(() => (comparison = new Comparison(LAST_RESTORED)));
const portOf = (index: number): number => cluster.startPort + HTTP_PORT_OFFSET + index;
beforeAll(async () => {
  cluster = await Cluster.createWithOwnKeys({}, CALM, KEYS);
  const file = serveHttp();
  const env = { ...process.env, CLUSTER_CONFIG: file, DATA_DIR: cluster.dataDirectory };
  const restore = [process.execPath, ...MOKKA_CLUSTER, 'restore', '--same-cluster', sample('trimmed.backup')];
  for (const index of MEMBERS)
    expect(await runToEnd(restore, { env: { ...env, INDEX: String(index) } })).toMatchObject({ status: 0 });
  cluster.startAll();
  await cluster.leader();
  await cluster.converged();
});
afterAll(() => cluster.end());

/** Has the cluster serve HTTP as that of the samples did, with its tokens. Returns its cluster.json. */
function serveHttp(): string {
  const file = join(cluster.configDirectory, CLUSTER_FILE_NAME);
  const { members, settings } = JSON.parse(readFileSync(file, 'utf8')) as {
    members: object[];
    settings: object;
  };
  const withPorts = members.map((member, index) => ({ ...member, httpPort: portOf(index) }));
  writeFileSync(
    file,
    JSON.stringify({ members: withPorts, settings: { ...settings, http: { port: portOf(0) } } }),
  );
  const tokens = JSON.stringify(readJson('cluster/tokens.json'));
  writeFileSync(join(cluster.configDirectory, TOKENS_FILE_NAME), tokens, { mode: 0o600 });
  return file;
}

test('recorded stdin lines get answers that are compatible with the released ones', async () => {
  const node = cluster.node(0);
  // All at once, as they were sent then.
  const answers = await Promise.all(LINES.map(({ line }) => node.command(line)));
  for (const [at, { line, answer }] of LINES.entries()) comparison.compare(line, answer, answers[at]);
  expect(comparison.differences).toEqual([]);
});

test('recorded HTTP requests get responses that are compatible with the released ones', async () => {
  let since: string | undefined;
  for (const { request, answer } of REQUESTS) {
    const { method, path, headers = {} } = request;
    // What it was answered before its first push, a program sends back with each.
    const marked =
      since !== undefined && 'mokka-since' in headers ? { ...headers, 'mokka-since': since } : headers;
    const last = path.includes('follow=') ? (answer.body.match(/"index":\d+/g)?.at(-1) ?? null) : null;
    const now = await ask(portOf(0), { ...request, headers: marked }, last);
    since ??= now.headers['mokka-since'] as string | undefined;
    const name = `${method} ${path}`;
    comparison.compare(`${name} status`, answer.status, now.status);
    comparison.compare(`${name} headers`, answer.headers, now.headers);
    // The document itself is held by the test of the public face.
    if (path !== '/openapi.json') comparison.compare(`${name} body`, contentOf(answer), contentOf(now));
  }
  expect(comparison.differences).toEqual([]);
});
