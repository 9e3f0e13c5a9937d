import { once } from 'node:events';
import { connect } from 'node:net';
import type { LogClient } from '../../../src/client';
import { HOST } from '../clients/Client';
import { connectShipped } from '../clients/mokka';
import { SERVES_WITHIN_MS, type BenchCluster } from '../cluster/BenchCluster';
import { servedCluster, type ServedCluster } from '../cluster/servedCluster';
import { msOf } from '../report/timing';
import type { Run } from '../Run';
import { until } from '../until';
import { fill, found, payloadsOf } from './fills';
import { compareLatencies, type Turn } from './latencies';

/** From kill -9 to the first confirmed read at the killed node: of a pair, and of the last log in as long a log without pairs. */
export async function measureStart(run: Run, long: ServedCluster): Promise<void> {
  const payloads = payloadsOf(run);
  const key = payloads.key(0);
  const plain = await servedCluster(run);
  const { entries } = await long.cluster.settled();
  await fill(run, plain, entries, (number) => ({ key, value: payloads.value(number) }));
  for (const killed of run.options.size > 1 ? (['a follower', 'all'] as const) : (['all'] as const))
    await compareLatencies(run, {
      [`start of ${killed} without pairs`]: restarts(plain.cluster, killed, (log) => log.latest(key)),
      [`start of ${killed} with pairs`]: restarts(long.cluster, killed, (log) => log.kv().get(key)),
    });
  await plain.cluster.end();
}

function restarts(
  cluster: BenchCluster,
  killed: 'a follower' | 'all',
  read: (log: LogClient) => Promise<unknown>,
): Turn {
  return async (latencies) => {
    const reader = await cluster.nodeOfRole(killed === 'all' ? 'leader' : 'follower');
    const nodes = killed === 'all' ? cluster.running : [reader];
    const port = cluster.httpPortOf(reader.index);
    const ms = await msOf(async () => {
      await Promise.all(nodes.map((node) => node.kill()));
      for (const { index } of nodes) cluster.startNode(index);
      // Otherwise the client's growing pauses between its tries would be measured.
      await until(`node ${reader.index} listens`, SERVES_WITHIN_MS, () => accepts(port));
      await found(read(connectShipped(port, cluster.token)));
    });
    latencies.add(ms);
    await cluster.settled();
  };
}

function accepts(port: number): Promise<unknown> {
  const socket = connect(port, HOST);
  return once(socket, 'connect').finally(() => socket.destroy());
}
