import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { hasTerminals, Terminal } from '../../../scripts/transcripts/Terminal';
import { Workspace } from '../../../scripts/transcripts/Workspace';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../../src/config/httpConfig';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd, type Ending } from '../../support/processes/StartedProgram';
import { freeStartPort, isFree } from '../../support/ports';
import { Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { unless } from '../../support/processes/disturbances';
import { until } from '../../support/until';

/** HTTP on a default port never stops a start: neither of its own cluster, nor of another one that was given the port. */

let clusters: Cluster[];
beforeEach(() => (clusters = []));
afterEach(() => Promise.all(clusters.map((cluster) => cluster.end())));

/** A demo cluster on a START_PORT. */
async function demo(startPort: number, env: NodeJS.ProcessEnv = {}): Promise<Cluster> {
  const cluster = await Cluster.create({ START_PORT: String(startPort), ...env });
  clusters.push(cluster);
  cluster.startAll();
  await cluster.leader();
  return cluster;
}

/** START_PORTs of two clusters, of which the second's nodes have the first one's ports for HTTP. */
async function twoStartPorts(): Promise<[number, number]> {
  for (;;) {
    const first = await freeStartPort();
    const second = first + HTTP_PORT_OFFSET;
    const free = await Promise.all([0, 1, 2].map((index) => isFree(second + HTTP_PORT_OFFSET + index)));
    if (free.every(Boolean)) return [first, second];
  }
}

/** The status of `GET /v1/info` at the first port for HTTP of a cluster; null where no node of it answers. */
async function httpStatus(cluster: Cluster, port: number): Promise<number | null> {
  const token = readFileSync(join(cluster.dataDirectory, SHARED_TOKEN_NAME), 'utf8').trim();
  const headers = { authorization: `Bearer ${token}` };
  const answer = await fetch(`http://127.0.0.1:${port}/v1/info`, { headers }).catch(() => null);
  return answer?.status ?? null;
}

function health(cluster: Cluster, startPort: number): Promise<Ending> {
  const env = { ...process.env, START_PORT: String(startPort), DATA_DIR: cluster.dataDirectory };
  return runToEnd([process.execPath, ...MOKKA_CLUSTER, 'health'], { env });
}

test.each([
  ['the second', false],
  ['the first', true],
])('two demo clusters 100 ports apart both serve when %s starts last', async (_which, firstIsLast) => {
  const ports = await twoStartPorts();
  const order = firstIsLast ? [...ports].reverse() : ports;
  for (const startPort of order) await demo(startPort);
  const [first, second] = firstIsLast ? [...clusters].reverse() : clusters;
  if (first === undefined || second === undefined) throw new Error('two are started');
  expect(await first.node(0).addLog('one', 'cluster')).toMatchObject({ index: 1 });
  expect(await second.node(1).addLog('the', 'other')).toMatchObject({ index: 1 });
  expect(await httpStatus(second, ports[1] + HTTP_PORT_OFFSET)).toBe(200);
  for (const node of first.nodes)
    await until(SERVES_WITHIN_MS, 'each node of the first says that it has no HTTP', () =>
      node?.lastWords.includes('"event":"no_http"') === true ? true : undefined,
    );
  // A node of the second that is started again gets its port again.
  await second.node(0).kill();
  second.start(0);
  await second.leader();
  for (const [at, cluster] of [first, second].entries())
    expect(await health(cluster, ports[at] ?? 0)).toMatchObject({ status: 0, stdout: 'ok\n' });
});

test('a node whose default HTTP port is taken runs without HTTP', async () => {
  const startPort = await freeStartPort();
  const other = createServer().listen(startPort + HTTP_PORT_OFFSET, '127.0.0.1');
  await once(other, 'listening');
  const cluster = await demo(startPort);
  expect(cluster.node(0).lastWords).toMatch(/"event":"no_http".*another process listens there/);
  expect(await health(cluster, startPort)).toMatchObject({ status: 0, stdout: 'ok\n' });
  expect(await httpStatus(cluster, startPort + HTTP_PORT_OFFSET + 1)).toBe(200);
  other.close();
});

test('a cluster whose START_PORT leaves no ports for HTTP serves, and logs no_http', async () => {
  // Above these of HTTP, and of what the system gives to clients.
  const startPort = 65_434 + 3 * Math.floor(Math.random() * 33);
  const cluster = await demo(startPort);
  expect(cluster.node(0).lastWords).toMatch(/"event":"no_http".*START_PORT \+ 100/);
  expect(await cluster.node(0).addLog('key', 'value')).toMatchObject({ index: 1 });
  expect(await health(cluster, startPort)).toMatchObject({ status: 0 });
});

test('a node keeps an explicit HTTP_PORT, so a later cluster that needs the port fails with PORT_TAKEN', async () => {
  const [first, second] = await twoStartPorts();
  await demo(first, { HTTP_PORT: String(second) });
  const late = await Cluster.create({ START_PORT: String(second) });
  clusters.push(late);
  const node = late.start(0);
  expect((await node.exited).code).toBe(1);
  expect(node.lastWords).toMatch(/PORT_TAKEN: .*START_PORT/);
});

const it = unless(hasTerminals() ? null : 'npm start without HTTP, since tmux is not installed');

it('npm start prints one "no HTTP" line and no page address when the HTTP ports are taken', async () => {
  const startPort = await freeStartPort();
  const others = [0, 1, 2].map((index) =>
    createServer().listen(startPort + HTTP_PORT_OFFSET + index, '127.0.0.1'),
  );
  const workspace = new Workspace();
  try {
    const terminal = await Terminal.open(workspace, 'taken', { START_PORT: String(startPort) });
    terminal.type('npm start --silent');
    const status = /node 0 \w+er {2}node 1 \w+er {2}node 2 \w+er {2}term \d+ .*/;
    await terminal.shows(status);
    await terminal.enter('add_log super test', /hash +\w+/, status);
    const shown = terminal.transcript();
    expect(shown.match(/no HTTP: /g)).toHaveLength(1);
    expect(shown).toContain('demo keys');
    expect(shown).not.toContain('in a browser');
    await terminal.run('exit');
  } finally {
    Terminal.closeAll(workspace);
    workspace.remove();
    for (const other of others) other.close();
  }
});
