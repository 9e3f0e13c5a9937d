import type { LogClient, NewLog } from '../../../src/client';
import { HOST } from '../clients/Client';
import type { BenchCluster } from '../cluster/BenchCluster';
import { servedCluster } from '../cluster/servedCluster';
import { countOf, repeat } from '../load/calls';
import { Payloads } from '../load/requests';
import { msOf, rateOf } from '../report/timing';
import type { Run } from '../Run';
import { until } from '../until';

const RARE_KEY = 'rare';
const RARE_LOGS = 10;

/** The concurrent appends with `ifKeyLast: 0`. */
const FIRST_LOGS = 1000;

/** Enough for three nodes on two cores to index a hundred million logs, ms. */
const INDEXED_WITHIN_MS = 3_600_000;

/** The long keys. Of each 40 logs in a row, they have those at these places: a 40th, a 20th and a 10th of the log. */
const PERIOD = 40;
const LONG_KEYS = { 'long-1': [1], 'long-2': [2, 22], 'long-4': [3, 13, 23, 33] };

/** Reads by key in a long log: of a rare key, of three long keys, and by a prefix, also beside appends. */
export async function measureKeys(run: Run): Promise<void> {
  const { cluster, connect } = await servedCluster(run);
  const log = connect();
  const entries = run.options.keys;
  await log.appendMany(logsOf(run));
  await cluster.settled();
  run.progress.show('waiting for the search indexes');
  await indexed(cluster);

  run.progress.show('reading by key');
  const reads = {
    'entries of a key': () => log.entries({ key: RARE_KEY }),
    history: () => log.history(RARE_KEY),
  };
  for (const [call, read] of Object.entries(reads)) {
    const logs = (await read()).logs.length;
    run.report({ measure: 'keys', call, entries, logs, ...(await repeat(run, read)).summary() });
  }
  for (const key of Object.keys(LONG_KEYS)) {
    let logs = 0;
    const ms = await msOf(async () => (logs = await countOf(log.scan({ key }))));
    run.report({ measure: 'keys', call: 'scan of a key', entries, logs, ...rateOf(logs, ms) });
  }

  // It skips nearly all logs, so its rate is that of the logs that the node passes.
  let logs = 0;
  const scan = async (): Promise<number> => (logs = await countOf(log.scan({ keyPrefix: RARE_KEY })));
  const ms = await msOf(scan);
  run.report({ measure: 'keys', call: 'scan of a prefix', entries, logs, ...rateOf(entries, ms) });
  const follow = (): Promise<number> => countOf(log.follow({ keyPrefix: RARE_KEY }), logs);
  await measureAppends(run, connect(), { scans: scan, follows: follow });

  const firsts = Array.from({ length: FIRST_LOGS }, (_, at) => `first/${at}`);
  const firstsMs = await msOf(() => Promise.all(firsts.map((key) => log.append(key, '', { ifKeyLast: 0 }))));
  run.report({
    measure: 'keys',
    call: 'first logs of new keys',
    entries,
    logs: FIRST_LOGS,
    ...rateOf(FIRST_LOGS, firstsMs),
  });
  await cluster.end();
}

async function indexed(cluster: BenchCluster): Promise<void> {
  const headers = { authorization: `Bearer ${cluster.token}` };
  for (const { index } of cluster.running)
    await until(`node ${index} has its search indexes`, INDEXED_WITHIN_MS, async () => {
      const answer = await fetch(`http://${HOST}:${cluster.httpPortOf(index)}/metrics`, { headers });
      return /^mokka_store_unindexed_segments 0$/m.test(await answer.text()) || undefined;
    });
}

/** The latency of one append at a time: alone, then while each kind of read is repeated. */
async function measureAppends(
  run: Run,
  log: LogClient,
  reads: Record<string, () => Promise<unknown>>,
): Promise<void> {
  const payloads = new Payloads(run.options.keyBytes, run.options.valueBytes);
  const measure = async (call: string): Promise<void> => {
    run.progress.show(call);
    const latencies = await repeat(run, () => log.append(payloads.key(0), payloads.value(0)));
    run.report({ measure: 'keys', call, operations: latencies.length, ...latencies.summary() });
  };
  await measure('append');
  for (const [name, read] of Object.entries(reads)) {
    const stop = new AbortController();
    const reading = async (): Promise<void> => {
      while (!stop.signal.aborted) await read();
    };
    await Promise.all([reading(), measure(`append during ${name}`).finally(() => stop.abort())]);
  }
}

function* logsOf({ options, progress }: Run): Generator<NewLog> {
  const payloads = new Payloads(options.keyBytes, options.valueBytes);
  const keyAt = new Map(
    Object.entries(LONG_KEYS).flatMap(([key, places]) => places.map((at) => [at, key] as const)),
  );
  const rareStep = PERIOD * Math.floor(options.keys / RARE_LOGS / PERIOD);
  for (let at = 0; at < options.keys; at++) {
    if (at % 10_000 === 0) progress.show(`filling: ${at} of ${options.keys} entries`);
    const isRare = at % rareStep === 0 && at < RARE_LOGS * rareStep;
    yield {
      key: isRare ? RARE_KEY : (keyAt.get(at % PERIOD) ?? payloads.key(at)),
      value: payloads.value(at),
    };
  }
}
