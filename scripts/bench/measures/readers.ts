import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient } from '../../../src/client';
import { connectShipped } from '../clients/mokka';
import { BenchCluster } from '../cluster/BenchCluster';
import { memoryOf } from '../cluster/resources';
import { levelLength } from '../load/fill';
import { LiveReaders } from '../load/LiveReaders';
import { Payloads } from '../load/requests';
import { Window, type WindowResult } from '../load/Window';
import { ROLES, type Role } from '../options';
import { ratioOf } from '../report/comparison';
import { median } from '../report/percentiles';
import { OURS, type Run } from '../Run';

/** The longest pause before an append, ms. Its length is random, so that appends are not in step with heartbeats. */
const PAUSE_MS_MAX = 10;

/**
 * The time from a call of `append` at the leader until `follow` has given the log to a reader: to one at the leader
 * and to one at a follower, alternating, and then to the last of `--readers` at one node. The writer and all readers
 * are shipped clients in this process, so they share a clock, and the time includes the work of all readers.
 */
export async function measureReaders(run: Run): Promise<void> {
  const { options, life, directory } = run;
  const cluster = await BenchCluster.start({ ...options, directory, http: true }, life);
  const rounds: Map<Role, WindowResult>[] = [];
  for (let round = 0; round < options.rounds; round++) {
    const results = new Map<Role, WindowResult>();
    for (const role of round % 2 === 0 ? ROLES : ROLES.toReversed())
      results.set(role, await measureDelivery(run, cluster, role, 1));
    rounds.push(results);
  }
  if (options.readers > 1) await measureDelivery(run, cluster, options.node, options.readers);
  await cluster.end();
  const ratios = (figure: 'p50_ms' | 'p99_ms'): number[] =>
    rounds.flatMap(
      (results) =>
        ratioOf(results.get('follower')?.[figure] ?? null, results.get('leader')?.[figure] ?? null) ?? [],
    );
  run.report({
    measure: 'ratio',
    ...{ of: 'reader at a follower', to: 'reader at the leader', rounds: rounds.length },
    ...{
      median_p50: median(ratios('p50_ms')),
      all_p50: ratios('p50_ms'),
      median_p99: median(ratios('p99_ms')),
    },
  });
}

/** Appends one log at a time, each after the one before has reached all readers, and reports a row. */
async function measureDelivery(
  run: Run,
  cluster: BenchCluster,
  role: Role,
  count: number,
): Promise<WindowResult> {
  const { entries } = await cluster.settled();
  const leader = await cluster.leader();
  const node = await cluster.nodeOfRole(role);
  const clientOf = (index: number): LogClient => connectShipped(cluster.httpPortOf(index), cluster.token);
  run.progress.show(`readers at the ${role}: ${count}`);
  const rss_before_mb = memoryOf(node.process.pid).rss_mb;
  const writer = clientOf(leader.index);
  const readers = new LiveReaders(
    Array.from({ length: count }, () => clientOf(node.index)),
    entries + 1,
  );
  const payloads = new Payloads(run.options.keyBytes, run.options.valueBytes);
  let number = entries;
  const deliver = async (): Promise<number> => {
    const key = payloads.key(number);
    const value = payloads.value(number++);
    const [arrivedAt] = await Promise.all([readers.nextArrival(), writer.append(key, value)]);
    return arrivedAt;
  };
  // The first log is not timed: it shows that all readers are connected.
  await deliver();
  const window = new Window(levelLength(run), performance.now());
  while (window.take(1, performance.now()) > 0) {
    await delay(Math.random() * PAUSE_MS_MAX);
    const sentAt = performance.now();
    window.answered(await deliver(), sentAt);
  }
  const { rss_mb } = memoryOf(node.process.pid);
  await readers.close();
  const result = window.result();
  const { operations: logs, p50_ms, p99_ms, max_ms } = result;
  run.report({
    measure: 'readers',
    ...{ system: OURS, node: role, readers: count, logs, p50_ms, p99_ms, max_ms, rss_before_mb, rss_mb },
  });
  return result;
}
