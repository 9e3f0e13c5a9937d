import { Cluster } from '../../support/cluster/Cluster';
import type { NodeProcess } from '../../support/cluster/NodeProcess';
import { runs } from '../../support/runs';

const ORDERS = [
  [2, 0, 1],
  [0, 1, 2],
  [0, 2, 1],
  [1, 0, 2],
  [1, 2, 0],
  [2, 1, 0],
];

/** Waits until a node has logged an event, so that the next one starts after it. */
async function answers(node: NodeProcess): Promise<void> {
  await node.info();
}

test.each(ORDERS.slice(0, runs(ORDERS.length, 1)))(
  'nodes started in the order %d, %d, %d form a cluster and commit a log',
  async (first, second, third) => {
    const cluster = await Cluster.create();
    try {
      for (const index of [first, second]) {
        cluster.start(index);
        await answers(cluster.node(index));
      }
      cluster.start(third);
      // Its program is loaded, which takes a busy machine longer than an add is tried; then the cluster forms.
      await answers(cluster.node(third));
      const early = cluster.node(first).addLog('early', 'bird');
      expect((await early).index).toBe(1);
      await cluster.leader();
      expect(await cluster.node(third).getLog(1)).toEqual(await early);
    } finally {
      await cluster.end();
    }
  },
);
