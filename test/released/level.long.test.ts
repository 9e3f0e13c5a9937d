import { connect, consume } from '../../src/client';
import { Cluster, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { HttpCluster } from '../support/cluster/HttpCluster';
import { healthy } from '../support/cluster/onCluster';
import { until } from '../support/until';
import { BOTH_ORDERS, clientIn, RELEASED, TODAY } from './Release';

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

test('only a new consumer raises level 4, once no member is of 0.8.0, and that release then refuses the data', async () => {
  const http = await HttpCluster.calm({}, RELEASED.node);
  const { cluster } = http;
  const options = {
    endpoints: `http://127.0.0.1:${http.portOf(0)}`,
    token: http.token,
    deadline: SERVES_WITHIN_MS,
  };
  const [log, earlier] = [connect(options), clientIn(RELEASED).connect(options)];

  /** Lets a consumer handle a new log. Returns the level, and whether `ifLast` ignores its records. */
  async function afterConsumer(start: typeof consume, client: typeof log) {
    const { index } = await log.append('event', '');
    const consumer = start(client, 'c', {}, () => undefined);
    await consumer.handled(index);
    await consumer.stop();
    const holds = await log.append('next', '', { ifLast: index }).then(Boolean, () => false);
    const keys = [
      ...(await Array.fromAsync(log.kv().list())),
      ...(await log.entries()).logs.map((each) => each.log),
    ];
    expect(keys.filter(({ key }) => key.startsWith('_'))).toEqual([]);
    return [(await log.info()).level, holds];
  }

  try {
    for (const node of NODES) {
      expect(await afterConsumer(clientIn(RELEASED).consume, earlier)).toEqual([3, false]);
      await cluster.node(node).kill();
      http.start(node, TODAY.node);
      await healthy(cluster);
    }
    expect(await afterConsumer(clientIn(RELEASED).consume, earlier)).toEqual([3, false]);
    expect(await afterConsumer(consume, log)).toEqual([4, true]);
    expect(await afterConsumer(clientIn(RELEASED).consume, earlier)).toEqual([4, true]);
    await cluster.node(0).kill();
    const refused = http.start(0, RELEASED.node);
    await refused.exited;
    expect(refused.lastWords).toContain('uses features of a later release');
  } finally {
    await Promise.all([log.close(), earlier.close()]);
    await cluster.end();
  }
});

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
