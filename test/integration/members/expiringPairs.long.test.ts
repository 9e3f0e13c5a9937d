import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Pair } from '../../../src/client';
import { ChangingCluster } from '../../support/cluster/ChangingCluster';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { healthy } from '../../support/cluster/onCluster';
import { renew } from '../../support/cluster/renewals';
import { until } from '../../support/until';

/** A pair keeps its time, however a node came by it. The tests are steps, in this order. */

const TIMES = { 'timed/renewable': 300_000, 'timed/long': 86_400_000 };

let changing: ChangingCluster;
const pairs: Pair[] = [];

beforeAll(async () => {
  changing = await ChangingCluster.started();
  for (const [key, ttlMs] of Object.entries(TIMES)) {
    const { index, createdAt } = await changing.client.kv().put(key, 'v', { ttlMs });
    pairs.push({ key, value: 'v', index, ttlMs, createdAt });
  }
});
afterAll(() => changing.cluster.end());

/** Only a leader that knows the time of a pair renews it. Node 0 is a member in all steps. */
async function expectTimesAt(node: number): Promise<void> {
  const kv = changing.clientOf(node).kv();
  expect(await Promise.all(pairs.map(({ key }) => kv.get(key)))).toEqual(pairs);
  expect(await renew(changing.http, 0, pairs)).toEqual({ results: ['renewed', 'unrenewable'] });
}

/** Node 0 misses a log, and the third member is then killed. So only this node can be elected. */
async function elect(node: number, third: number): Promise<void> {
  const { cluster } = changing;
  await until(
    SERVES_WITHIN_MS,
    'all vote',
    async () => (await cluster.infos()).every(({ membership }) => membership === 'voter') || undefined,
  );
  await cluster.node(0).kill();
  await changing.client.append('event', 'that node 0 misses');
  await cluster.converged();
  await cluster.node(third).kill();
  changing.restart(0);
  expect((await cluster.leader()).options.index).toBe(node);
}

test('a trim copies the pairs with their times', async () => {
  const log = changing.client;
  await log.trim((await log.append('event', 'last')).index);
  await expectTimesAt(0);
});

test('nodes that start from their checkpoints know the times', async () => {
  const { cluster, client, numbers } = changing;
  const paths = numbers.map((number) => join(cluster.directoryOf(number), 'pairs'));
  // The checkpoint that has this key is later than the copies.
  await client.kv().put('after the copies', '');
  await until(SERVES_WITHIN_MS, 'all have a checkpoint', async () => {
    await client.append('event', 'e'.repeat(1_000_000));
    return (
      paths.every((path) => existsSync(path) && readFileSync(path).includes('after the copies')) || undefined
    );
  });
  await Promise.all(cluster.running.map((node) => node.kill()));
  for (const number of numbers) changing.restart(number);
  await healthy(cluster);
  await expectTimesAt(0);
});

test('a member that has lost its disk knows the times when it leads', async () => {
  await changing.cluster.node(1).kill();
  rmSync(changing.cluster.directoryOf(1), { recursive: true });
  changing.restart(1);
  await elect(1, 2);
  await expectTimesAt(1);
});

test('a new member knows the times when it leads', async () => {
  const added = await changing.replace(2, 'other address');
  await changing.settled();
  await elect(added, 1);
  await expectTimesAt(added);
});
