import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { CALM, Cluster, SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { healthy, problemOf } from '../../support/cluster/onCluster';
import { until } from '../../support/until';

/** One backup that is restored twice, for the same members: directories that are left over from before are refused. */
jest.setTimeout(300_000);

const MEMBERS = [0, 1, 2];
const BACKED_UP = 5;

let cluster: Cluster;
let file: string;

beforeAll(async () => {
  cluster = await Cluster.createWithOwnKeys({}, CALM);
  file = join(cluster.dataDirectory, 'log.backup');
});
afterAll(() => cluster.end());

async function run(index: number, ...words: string[]): Promise<void> {
  const env = cluster.environmentOf(index);
  expect(await runToEnd([process.execPath, ...MOKKA_CLUSTER, ...words], { env })).toMatchObject({
    status: 0,
  });
}

/** The identity, once all running members know the same. */
function identityOfAll(): Promise<string> {
  return until(SERVES_WITHIN_MS, 'all know one identity', async () => {
    const [identity, ...others] = new Set((await cluster.infos()).map((info) => info.identity));
    return others.length === 0 ? (identity ?? undefined) : undefined;
  });
}

async function add(count: number): Promise<void> {
  for (let n = 0; n < count; n++) await cluster.running[0]?.addLog('key', `value ${n}`);
}

/** Ends all members, and moves their directories away. */
async function moveAway(name: string): Promise<void> {
  await Promise.all(cluster.running.map((node) => node.kill()));
  for (const index of MEMBERS) renameSync(cluster.directoryOf(index), awayOf(name, index));
}

function awayOf(name: string, index: number): string {
  return join(cluster.dataDirectory, `${name}-${index}`);
}

test('each restore gives the cluster a new identity, and members with another one are refused and named', async () => {
  cluster.startAll();
  await cluster.leader();
  await add(BACKED_UP);
  await run(0, 'backup', file);
  await add(3);
  const identities = [await identityOfAll()];
  await moveAway('original');

  for (const index of MEMBERS) await run(index, 'restore', '--same-cluster', file);
  cluster.startAll();
  await healthy(cluster);
  await add(2);
  identities.push(await identityOfAll());
  await moveAway('first');

  // The members are started one after the other, and all of them again: each keeps what it knows.
  for (const index of [0, 1]) await run(index, 'restore', '--same-cluster', file);
  for (const index of [0, 1]) cluster.start(index);
  await cluster.leader();
  await add(1);
  identities.push(await identityOfAll());
  expect(new Set(identities).size).toBe(3);
  const [identity] = identities.slice(-1);

  for (const left of ['original', 'first']) {
    renameSync(awayOf(left, 2), cluster.directoryOf(2));
    cluster.start(2);
    expect(await problemOf(cluster, 0, /two clusters/)).toMatch(/^node 2 and this node hold/);
    expect(await problemOf(cluster, 2, /^node 0, node 1 and this node hold/)).toContain('two clusters');
    expect(await cluster.node(2).command('add_log not here')).toMatchObject({ ok: false });
    await add(1);
    await cluster.node(2).kill();
    rmSync(cluster.directoryOf(2), { recursive: true });
  }

  // A member that is restored late belongs to them, and so does one that has lost its disk.
  await run(2, 'restore', '--same-cluster', file);
  cluster.start(2);
  await healthy(cluster);
  expect(await identityOfAll()).toBe(identity);
  await cluster.node(1).kill();
  rmSync(cluster.directoryOf(1), { recursive: true });
  cluster.start(1);
  await healthy(cluster);
  expect(await identityOfAll()).toBe(identity);
  await cluster.converged();
});
