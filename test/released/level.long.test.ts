import { connect } from '../../src/client';
import { Cluster, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { healthy } from '../support/cluster/onCluster';
import { until } from '../support/until';
import { BOTH_ORDERS, RELEASED, TODAY } from './Release';

const NODES = [0, 1, 2];

test.each(BOTH_ORDERS.map(([leader, followers]) => ({ leader, followers })))(
  'a leader of $leader.version raises the level of followers of $followers.version, and the other release reads it from each disk',
  async ({ leader, followers }) => {
    const http = await HttpCluster.calm({}, leader.node);
    const { cluster } = http;
    const levelsAre = (level: number) =>
      until(
        SERVES_WITHIN_MS,
        `level ${level}`,
        async () => (await cluster.infos()).every((info) => info.level === level) || undefined,
      );
    try {
      const leading = (await cluster.leader()).options.index;
      const others = NODES.filter((node) => node !== leading);
      for (const node of others) {
        await cluster.node(node).kill();
        http.start(node, followers.node);
        await healthy(cluster);
      }
      const endpoints = others.map((node) => `http://127.0.0.1:${http.portOf(node)}`);
      const pairs = connect({ endpoints, token: http.token, deadline: SERVES_WITHIN_MS }).kv();
      await levelsAre(0);
      await pairs.put('plain', 'value');
      await levelsAre(2);
      await pairs.put('timed', 'value', { ttlMs: 86_400_000 });
      await levelsAre(3);
      await cluster.converged();

      await Promise.all(cluster.running.map((node) => node.kill()));
      // Each starts alone, so that no other member can send it the level.
      for (const node of NODES) {
        const started = http.start(node, (node === leading ? followers : leader).node);
        expect(await started.info()).toMatchObject({ level: 3, index: 2 });
        await started.kill();
      }
    } finally {
      await cluster.end();
    }
  },
);

/** Logs that the last member lacks while the others change their release. */
const BEHIND = 20_000;

test('a member that was down while the others were upgraded catches up through their restarts, and no log is lost', async () => {
  const cluster = await Cluster.create();

  async function restartWithToday(index: number): Promise<void> {
    await cluster.node(index).kill();
    cluster.start(index, {}, TODAY.node);
  }

  try {
    cluster.startAll(RELEASED.node);
    await cluster.leader();
    await cluster.node(2).kill();
    const adder = await cluster.leader();
    const added = await Promise.all(
      Array.from({ length: BEHIND }, (_, number) => adder.addLog('log', String(number))),
    );
    for (const index of [0, 1]) await restartWithToday(index);
    await cluster.leader();
    cluster.start(2, {}, RELEASED.node);
    for (const index of NODES) await restartWithToday(index);
    const last = added.reduce((one, other) => (one.index > other.index ? one : other));
    expect(await cluster.converged()).toEqual({ index: BEHIND, hash: last.hash });
  } finally {
    await cluster.end();
  }
});
