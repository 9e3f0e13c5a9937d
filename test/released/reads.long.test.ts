import { HttpCluster } from '../support/cluster/HttpCluster';
import { TODAY, unpackRelease } from './Release';

/** Release 0.5.0 confirms a leader only by heartbeats, and its requests name no term. */

const RELEASED = unpackRelease('0.5.0');
const PROGRAMS = [TODAY.node, TODAY.node, RELEASED.node];

test('reads are current at every node, with a member of 0.5.0 as leader, as the only follower, or as a third', async () => {
  const http = await HttpCluster.calm({}, RELEASED.node);
  const { cluster } = http;
  let count = 0;
  const start = (node: number): void => void http.start(node, PROGRAMS[node]);

  /** Each node returns a new log at once, and confirms that there is no later one. */
  async function expectCurrent(nodes: readonly number[]): Promise<void> {
    await cluster.leader();
    for (const node of nodes) {
      const index = await http.pushOnce(`log ${++count}`);
      expect((await http.fetch(node, `/v1/log/${index}`)).status).toBe(200);
      expect((await http.fetch(node, `/v1/log/${index + 1}`)).status).toBe(404);
    }
  }

  try {
    for (const [leader, follower, third] of [
      [2, 0, 1],
      [0, 1, 2],
      [0, 2, 1],
    ] as const) {
      // The follower misses a log, so only the other one can be elected.
      await cluster.node(follower).kill();
      await cluster.leader();
      await http.pushOnce(`log ${++count}`);
      await cluster.node(third).kill();
      start(follower);
      expect(await cluster.leader()).toBe(cluster.node(leader));
      await expectCurrent([leader, follower]);
      start(third);
      await expectCurrent([leader, follower, third]);
    }
  } finally {
    await cluster.end();
  }
});
