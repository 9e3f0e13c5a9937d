import type { NewLog } from '../../../src/client';
import { memoryOf } from '../cluster/resources';
import { servedCluster } from '../cluster/servedCluster';
import type { Run } from '../Run';
import { fill, payloadsOf } from './fills';

/** No session expires during the benchmark. */
const TTL_MS = 86_400_000;

/** Logs between two readings of the memory. */
const SAMPLE_LOGS = 1000;

/** The peak memory of the largest node while sessions are put, put again, and replaced by new ones. */
export async function measureSessions(run: Run): Promise<void> {
  const { kvPairs: pairs } = run.options;
  const served = await servedCluster(run);
  const payloads = payloadsOf(run);
  const put = (number: number): NewLog => ({
    key: payloads.key(number),
    value: payloads.value(number),
    kv: 'put',
    ttlMs: TTL_MS,
  });
  const replace = (number: number): NewLog =>
    number % 2 === 0
      ? { key: payloads.key(number / 2), value: '', kv: 'delete' }
      : put(pairs + (number - 1) / 2);
  const measure = async (call: string, count: number, logAt: (number: number) => NewLog): Promise<void> => {
    let rss_mb = 0;
    await fill(run, served, count, (number) => {
      if (number % SAMPLE_LOGS === 0)
        for (const { process } of served.cluster.running)
          rss_mb = Math.max(rss_mb, memoryOf(process.pid).rss_mb ?? 0);
      return logAt(number);
    });
    run.report({ measure: 'kv', call, pairs, rss_mb });
  };
  await measure('sessions put', pairs, put);
  await measure('sessions put again', pairs, put);
  await measure('sessions replaced twice', 4 * pairs, replace);
  await served.cluster.end();
}
