import { setTimeout as delay } from 'node:timers/promises';
import type { Lock, LogClient } from '../../../src/client';
import { connectShipped } from '../clients/mokka';
import type { BenchCluster } from '../cluster/BenchCluster';
import { servedCluster } from '../cluster/servedCluster';
import type { Run } from '../Run';

const TTL_MS = 5000;

/** How long a leader is away, ms. A pair that is not renewed expires in that time, and a frozen leader wakes with all pairs overdue. */
const AWAY_MS = TTL_MS + 1000;

/** So many holders start at a time. A thousand new clients in one process would delay the renewals of the first. */
const STARTING_HOLDERS = 50;

/** Many locks are held while the leader is killed and frozen. No holder holds again after a loss. */
export async function measureHolders(run: Run): Promise<void> {
  const { kvHolders, kvClients, rounds, warmup } = run.options;
  const { cluster } = await servedCluster(run);
  const ports = cluster.running.map(({ index }) => cluster.httpPortOf(index));
  const clients = Array.from({ length: kvClients }, () => connectShipped(ports, cluster.token));
  const locks = await holdAll(run, clients);
  await delay(1000 * warmup);
  const before = await cluster.settled();
  const aborted = (): number => locks.filter(({ signal }) => signal.aborted).length;
  for (let round = 1; round <= rounds; round++)
    for (const signal of ['SIGKILL', 'SIGSTOP'] as const) {
      run.progress.show(`round ${round}: ${signal} of the leader, ${aborted()} signals aborted`);
      await failLeader(cluster, signal);
    }
  const present = new Set<number>();
  for await (const { index } of connectShipped(ports, cluster.token).kv().list()) present.add(index);
  run.report({
    measure: 'kv',
    ...{
      holders: kvHolders,
      clients: kvClients,
      ttl_ms: TTL_MS,
      leaders_killed: rounds,
      leaders_frozen: rounds,
    },
    locks_lost: locks.filter(({ index }) => !present.has(index)).length,
    signals_aborted: aborted(),
    logs_written: (await cluster.settled()).entries - before.entries,
  });
  await Promise.all(clients.map((log) => log.close()));
  await cluster.end();
}

async function holdAll({ options, progress }: Run, clients: readonly LogClient[]): Promise<Lock[]> {
  const locks: Lock[] = [];
  while (locks.length < options.kvHolders) {
    progress.show(`${locks.length} of ${options.kvHolders} locks are held`);
    const length = Math.min(STARTING_HOLDERS, options.kvHolders - locks.length);
    const numbers = Array.from({ length }, (_, at) => locks.length + at);
    const holds = numbers.flatMap(
      (number) =>
        clients[number % clients.length]?.kv('locks/').hold(`${number}`, '', { ttlMs: TTL_MS }) ?? [],
    );
    locks.push(...(await Promise.all(holds)));
  }
  return locks;
}

async function failLeader(cluster: BenchCluster, signal: 'SIGKILL' | 'SIGSTOP'): Promise<void> {
  const leader = await cluster.leader();
  leader.process.kill(signal);
  await delay(AWAY_MS);
  if (signal === 'SIGSTOP') leader.process.kill('SIGCONT');
  else await leader.ended.then(() => cluster.startNode(leader.index));
  await cluster.settled();
}
