import { memoryOf } from '../cluster/resources';
import { servedCluster, type ServedCluster } from '../cluster/servedCluster';
import { countOf, repeat } from '../load/calls';
import { ratioOf } from '../report/comparison';
import { Latencies, rounded } from '../report/percentiles';
import { msOf } from '../report/timing';
import type { Run } from '../Run';
import { inTurns } from '../systems/System';
import { fill, LISTED_PAIRS, LISTED_PREFIX, longLog, payloadsOf } from './fills';

/** Measures for one round, and adds to these latencies. */
export type Turn = (latencies: Latencies) => Promise<unknown>;

/** Alternates between loads. Reports the latencies of each over all rounds, also divided by those of the first load. */
export async function compareLatencies(run: Run, turns: Record<string, Turn>): Promise<void> {
  const loads = Object.entries(turns).map(([call, turn]) => ({ call, turn, latencies: new Latencies() }));
  for (const { system: load, round } of inTurns(loads, run.options.rounds)) {
    run.progress.show(`round ${round}: ${load.call}`);
    await load.turn(load.latencies);
  }
  const first = loads[0]?.latencies.summary();
  for (const { call, latencies } of loads) {
    const own = latencies.summary();
    run.report({
      measure: 'kv',
      ...{ call, operations: latencies.length, ...own },
      p50_ratio: ratioOf(own.p50_ms, first?.p50_ms ?? null),
      p99_ratio: ratioOf(own.p99_ms, first?.p99_ms ?? null),
    });
  }
}

/** One append at a time: alone, and during a trim of the whole log, which must copy every pair. */
export async function measureCopies(run: Run, { cluster, connect }: ServedCluster): Promise<void> {
  const log = connect();
  const operator = connect();
  const payloads = payloadsOf(run);
  const append = (): Promise<{ index: number }> => log.append(payloads.key(0), payloads.value(0));
  const trimMs: number[] = [];
  await compareLatencies(run, {
    append: (latencies) => repeat(run, append, latencies),
    'append during copies': async (latencies) => {
      const { index } = await append();
      const stop = new AbortController();
      const appending = async (): Promise<void> => {
        while (!stop.signal.aborted) latencies.add(await msOf(append));
      };
      const trimming = msOf(() => operator.trim(index, { deadline: Infinity })).finally(() => stop.abort());
      const [ms] = await Promise.all([trimming, appending()]);
      trimMs.push(rounded(ms, 0));
    },
  });
  const rss_mb = Math.max(...cluster.running.map(({ process }) => memoryOf(process.pid).rss_mb ?? 0));
  run.report({ measure: 'kv', call: 'trim', copied_pairs: run.options.kvPairs, all_ms: trimMs, rss_mb });
}

/** Lists the same pairs in a log that has nothing else, and in a long one. */
export async function measureList(run: Run, long: ServedCluster): Promise<void> {
  const empty = await servedCluster(run);
  await fill(run, empty, LISTED_PAIRS, longLog(run, LISTED_PAIRS));
  const listsAt = ({ connect }: ServedCluster): Turn => {
    const pairs = connect().kv(LISTED_PREFIX);
    const list = async (): Promise<void> => {
      const count = await countOf(pairs.list());
      if (count !== LISTED_PAIRS) throw new Error(`a list has ${count} of ${LISTED_PAIRS} pairs`);
    };
    return (latencies) => repeat(run, list, latencies);
  };
  // Later lists find the values in the node's memory.
  const log = long.connect();
  await repeat(run, () => countOf(log.kv(payloadsOf(run).key(0).slice(0, -2)).list(), LISTED_PAIRS));
  const firstMs = await msOf(() => countOf(log.kv(LISTED_PREFIX).list()));
  run.report({ measure: 'kv', call: 'first list in a long log', all_ms: [rounded(firstMs, 1)] });
  await compareLatencies(run, {
    'list in an empty log': listsAt(empty),
    'list in a long log': listsAt(long),
  });
  await empty.cluster.end();
}
