import { RENEWABLE_MS_MAX, TTL_MS_MIN } from '../../../src/shared/limits';
import { SERVES_WITHIN_MS } from '../cluster/BenchCluster';
import { servedCluster, type ServedCluster } from '../cluster/servedCluster';
import { repeat } from '../load/calls';
import { fill, payloadsOf } from '../pairs/fills';
import { ratioOf } from '../report/comparison';
import { Latencies, rounded } from '../report/percentiles';
import { msOf } from '../report/timing';
import type { Run } from '../Run';
import { until } from '../until';

/** The puts with a TTL may take this many times as long as the same puts without a TTL. */
const FILL_FACTOR = 2;

/**
 * All pairs are due at one moment. One append at a time runs before it, and from then until they are gone.
 */
export async function measureMassExpiry(run: Run): Promise<void> {
  const { kvPairs, rounds } = run.options;
  const served = await servedCluster(run);
  const log = served.connect();
  const append = (): Promise<unknown> => log.append('event', payloadsOf(run).value(0));
  for (let round = 1; round <= rounds; round++) {
    const dueAt = await putDueTogether(run, served);
    run.progress.show(`round ${round}: appends before ${kvPairs} pairs expire`);
    const before = (await repeat(run, append)).summary();
    if (performance.now() > dueAt) run.progress.note(`round ${round} is void: its puts took too long`);
    while (performance.now() < dueAt) await append();

    run.progress.show(`round ${round}: appends while ${kvPairs} pairs expire`);
    const leader = await served.cluster.leader();
    const stop = new AbortController();
    const gone = until('all pairs are gone', RENEWABLE_MS_MAX + SERVES_WITHIN_MS, async () =>
      (await leader.info()).pairs === 0 ? performance.now() : undefined,
    ).finally(() => stop.abort());
    const latencies = new Latencies();
    while (!stop.signal.aborted) latencies.add(await msOf(append));
    const { p50_ms, p99_ms, max_ms } = latencies.summary();
    run.report({
      measure: 'kv',
      ...{ round, expired_pairs: kvPairs, gone_after_ms: rounded((await gone) - dueAt, 0) },
      ...{
        appends: latencies.length,
        p50_before_ms: before.p50_ms,
        p50_ms,
        p99_before_ms: before.p99_ms,
        p99_ms,
        max_ms,
      },
      p99_ratio: ratioOf(p99_ms, before.p99_ms),
    });
  }
  await served.cluster.end();
}

/**
 * Returns the moment at which the pairs are due. It leaves time for the appends before it.
 * A timer starts at the commit, so the pairs are due a little later. That counts against the result.
 */
async function putDueTogether(run: Run, served: ServedCluster): Promise<number> {
  const { kvPairs, warmup, seconds } = run.options;
  const payloads = payloadsOf(run);
  const putOf = (number: number) =>
    ({ key: payloads.key(number), value: payloads.value(number), kv: 'put' }) as const;
  const fillMs = await msOf(() => fill(run, served, kvPairs, putOf));
  const dueAt = performance.now() + FILL_FACTOR * fillMs + 1000 * (warmup + seconds) + TTL_MS_MIN;
  await fill(run, served, kvPairs, (number) => ({
    ...putOf(number),
    ttlMs: Math.max(TTL_MS_MIN, Math.ceil(dueAt - performance.now())),
  }));
  return dueAt;
}
