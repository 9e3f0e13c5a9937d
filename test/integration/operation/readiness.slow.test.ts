import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { MemberStatus } from '../../../src/api';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { runToEnd } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';

let http: HttpCluster;

beforeAll(async () => {
  http = await HttpCluster.calm();
});
afterAll(() => http.cluster.end());

async function failedChecks(node: number): Promise<string[]> {
  const answer = await http.fetch(node, '/readyz?verbose');
  const { checks } = (await answer.json()) as { checks: { name: string; ok: boolean }[] };
  return checks.filter(({ ok }) => !ok).map(({ name }) => name);
}

/** Waits until `status` at each node names just these members as loading. */
async function seenLoading(...wanted: number[]): Promise<void> {
  for (const node of http.cluster.running)
    await until(SERVES_WITHIN_MS, `[${wanted.join()}] load their pairs`, async () => {
      const { members } = (await node.expectOk('status')) as { members: MemberStatus[] };
      return members.every((each) => wanted.includes(each.node) === (each.loadsPairs === true)) || undefined;
    });
}

async function health(node: number, env = {}): Promise<number | null> {
  const { cluster } = http;
  const own = { ...cluster.environmentOf(node), INDEX: String(node), DATA_DIR: cluster.dataDirectory };
  return (
    await runToEnd([process.execPath, ...MOKKA_CLUSTER, 'health'], {
      env: { ...process.env, ...own, ...env },
    })
  ).status;
}

test('a restarted node is not ready until it has its pairs, and stays ready when it later falls behind', async () => {
  const { cluster } = http;
  const [leader, follower] = [await cluster.leader(), await cluster.follower()];
  const { index } = follower.options;
  const [file, port] = [join(cluster.dataDirectory, 'wait'), { HTTP_PORT: String(http.portOf(index)) }];
  await leader.expectOk('kv put a 1');
  await cluster.converged();
  await follower.kill();
  writeFileSync(file, '');
  const preload = `--require=${JSON.stringify(require.resolve('../../support/processes/slowPairs.cjs'))}`;
  const restarted = cluster.start(index, { ...port, NODE_OPTIONS: preload, PAIRS_WAIT_FOR: file });
  await cluster.leader();
  await cluster.converged();
  await seenLoading(index);
  expect([await failedChecks(index), await failedChecks(leader.options.index)]).toEqual([
    ['pairs loaded'],
    [],
  ]);
  expect([await health(index, port), await health(index)]).toEqual([1, 1]);
  expect((await restarted.info()).problem).toContain('loading its pairs');

  rmSync(file);
  await seenLoading();
  expect([await health(index, port), await health(index)]).toEqual([0, 0]);

  writeFileSync(file, '');
  await leader.expectOk('kv put b 2');
  await cluster.converged();
  expect([await failedChecks(index), await restarted.info()]).toMatchObject([
    [],
    { pairs: 1, problem: null },
  ]);
});

test('a node that still loads its pairs leaves the election to the other one', async () => {
  const own = await HttpCluster.calm();
  const { cluster } = own;
  const file = join(cluster.dataDirectory, 'wait');
  const preload = `--require=${JSON.stringify(require.resolve('../../support/processes/slowPairs.cjs'))}`;
  try {
    await (await cluster.leader()).expectOk('kv put a 1');
    await cluster.converged();
    const { index } = (await cluster.follower()).options;
    await cluster.node(index).kill();
    writeFileSync(file, '');
    cluster.start(index, { NODE_OPTIONS: preload, PAIRS_WAIT_FOR: file });
    for (let round = 0; round < 5; round++) {
      const leader = await cluster.leader();
      await cluster.converged();
      await leader.kill();
      expect((await cluster.leader()).options.index).not.toBe(index);
      own.start(leader.options.index);
      await until(SERVES_WITHIN_MS, 'the old leader is back', async () => {
        const { pairs, leader: followed } = await cluster.node(leader.options.index).info();
        return (pairs === 1 && followed !== null) || undefined;
      });
    }
  } finally {
    await cluster.end();
  }
});
