import { rmSync } from 'node:fs';
import { CALM, Cluster } from '../support/cluster/Cluster';
import { healthy } from '../support/cluster/onCluster';
import { runToEnd, type Ending } from '../support/processes/StartedProgram';
import { TODAY, unpackRelease, type Release } from './Release';
import { KEYS, sample } from './samples';

/** Clusters that one release restored, with nodes of the other one. */
jest.setTimeout(300_000);

const RELEASED = unpackRelease('0.2.0');

let cluster: Cluster;

beforeEach(async () => {
  cluster = await Cluster.createWithOwnKeys({}, CALM, KEYS);
});
afterEach(() => cluster.end());

async function restore({ mokkaCluster }: Release, members: readonly number[]): Promise<void> {
  for (const index of members) {
    const words = ['restore', '--same-cluster', sample('trimmed.backup')];
    const ending = await runToEnd([process.execPath, ...mokkaCluster, ...words], {
      env: cluster.environmentOf(index),
    });
    expect(ending).toMatchObject({ status: 0, stderr: '' });
  }
}

test('a cluster restored by 0.2.0 keeps its identity while its nodes are upgraded one by one', async () => {
  await restore(RELEASED, [0, 1, 2]);
  cluster.startAll(RELEASED.node);
  await cluster.leader();
  for (const index of [0, 1, 2]) {
    await cluster.node(index).kill();
    cluster.start(index, {}, TODAY.node);
    await healthy(cluster);
    await cluster.node(index).addLog('upgraded', String(index));
  }
  const identity = await cluster.identity();
  await cluster.node(0).kill();
  rmSync(cluster.directoryOf(0), { recursive: true });
  cluster.start(0, {}, TODAY.node);
  await healthy(cluster);
  expect(await cluster.identity()).toBe(identity);
});

test('0.2.0 refuses data restored by today’s release until the cluster has run, and accepts them afterwards', async () => {
  await restore(TODAY, [0, 1]);
  const refused: Ending = await runToEnd([process.execPath, ...RELEASED.node], {
    env: cluster.environmentOf(0),
  });
  expect(refused.status).not.toBe(0);
  expect(refused.stderr).toContain('marker.json is of format 7');

  // A member of 0.2.0 without data gets the log from the others.
  cluster.start(2, {}, RELEASED.node);
  for (const index of [0, 1]) cluster.start(index, {}, TODAY.node);
  await healthy(cluster);
  const identity = await cluster.identity();

  // The way back.
  for (const index of [0, 1]) {
    await cluster.node(index).kill();
    cluster.start(index, {}, RELEASED.node);
    await healthy(cluster);
    await cluster.node(index).addLog('went back', String(index));
  }
  expect(await cluster.identity()).toBe(identity);
  await cluster.converged();
});
