import { join } from 'node:path';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import { writeCluster } from '../../../src/config/writeCluster';
import { MOKKA_CLUSTER, NODE } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { freeStartPort } from '../../support/ports';
import { LinkProxy } from '../../support/cluster/LinkProxy';
import { NodeProcess } from '../../support/cluster/NodeProcess';
import { until } from '../../support/until';
import { temporaryFolder } from '../../support/temporaryFolder';

const WITHIN_MS = 60_000;

/** An address for documentation (RFC 5737), which no machine has. Nothing dials it here. */
const ABSENT = '192.0.2.1';

let directory: string;
let port: number;
let nodes: NodeProcess[];

beforeEach(async () => {
  directory = temporaryFolder();
  port = await freeStartPort();
  nodes = [];
});
afterEach(async () => {
  await Promise.all(nodes.map((node) => node.kill()));
});

function membersAt(host: string, ...ports: number[]): void {
  writeCluster(
    directory,
    ports.map((each) => ({ host, port: each, keys: generateKeyPair() })),
  );
}

function start(index: number, variables: NodeJS.ProcessEnv): NodeProcess {
  const env = { CLUSTER_CONFIG: join(directory, 'cluster.json'), ...variables };
  const node = new NodeProcess({ index, dataDirectory: directory, env, program: NODE });
  nodes.push(node);
  return node;
}

async function expectCommit(node: NodeProcess): Promise<void> {
  await until(WITHIN_MS, 'the cluster works', async () => (await node.info()).problem === null || undefined);
  expect(await node.addLog('key', 'value')).toMatchObject({ index: 1 });
}

test('two nodes behind forwarded ports, with LISTEN_ADDRESS=HOST:PORT, commit a log', async () => {
  const proxies = await Promise.all([LinkProxy.to(port), LinkProxy.to(port + 1)]);
  try {
    membersAt('127.0.0.1', ...proxies.map((proxy) => proxy.port));
    start(0, { LISTEN_ADDRESS: `127.0.0.1:${port}` });
    await expectCommit(start(1, { LISTEN_ADDRESS: `localhost:${port + 1}` }));
  } finally {
    for (const proxy of proxies) proxy.close();
  }
});

test('nodes that never meet name a LISTEN_ADDRESS of another program in info, and MOKKA_LISTEN_ADDRESS wins over it', async () => {
  membersAt('127.0.0.1', port, port + 1);
  const foreign = { LISTEN_ADDRESS: `127.0.0.1:${port + 2}` };
  const [astray, other] = [start(0, foreign), start(1, {})];
  const { problem } = await astray.info();
  expect(problem).toContain(`127.0.0.1:${port + 2}, as MOKKA_LISTEN_ADDRESS or LISTEN_ADDRESS says`);
  expect(problem).toContain(`set MOKKA_LISTEN_ADDRESS=127.0.0.1:${port},`);
  expect((await other.info()).problem).not.toContain('LISTEN_ADDRESS');
  await astray.kill();
  await expectCommit(start(0, { ...foreign, MOKKA_LISTEN_ADDRESS: `127.0.0.1:${port}` }));
});

test('a node whose machine lacks its address names LISTEN_ADDRESS, and with a HOST keeps its port', async () => {
  membersAt(ABSENT, port);
  const refused = start(0, {});
  expect(await refused.exited).toMatchObject({ code: 1 });
  expect(refused.lastWords).toMatch(/CANNOT_LISTEN.*set MOKKA_LISTEN_ADDRESS=0\.0\.0\.0/);
  await expectCommit(start(0, { LISTEN_ADDRESS: '127.0.0.1' }));
  const second = start(0, { LISTEN_ADDRESS: '127.0.0.1', DATA_DIR: join(directory, 'second') });
  await second.exited;
  expect(second.lastWords).toMatch(new RegExp(`PORT_TAKEN.*127.0.0.1:${port}: .*port in .* LISTEN_ADDRESS`));
});

test('a LISTEN_ADDRESS that the machine lacks is named as the cause', async () => {
  membersAt('127.0.0.1', port);
  const node = start(0, { LISTEN_ADDRESS: ABSENT });
  await node.exited;
  expect(node.lastWords).toMatch(/CANNOT_LISTEN.*no address 192\.0\.2\.1; check .* LISTEN_ADDRESS/);
});

test('start exits with status 2 when MOKKA_LISTEN_ADDRESS gives one port to its three nodes', async () => {
  const variables = {
    DATA_DIR: directory,
    START_PORT: String(port),
    MOKKA_LISTEN_ADDRESS: `127.0.0.1:${port}`,
  };
  const ending = await runToEnd([process.execPath, ...MOKKA_CLUSTER, 'start'], {
    env: { ...process.env, ...variables },
  });
  expect(ending.stderr).toMatch(/^BAD_CONFIG.*LISTEN_ADDRESS must have no port here/);
  expect(ending.status).toBe(2);
});
