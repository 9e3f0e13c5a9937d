import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient } from '../../../src/client';
import { formatRecord, recordKeysOf } from '../../../src/shared/consumers/records';
import type { ConsumerList } from '../../../src/shared/consumers/consumerStatus';
import { HOST } from '../clients/Client';
import type { BenchCluster } from '../cluster/BenchCluster';
import { servedCluster } from '../cluster/servedCluster';
import { fillTo } from '../load/fill';
import { Latencies, median, rounded } from '../report/percentiles';
import type { Run } from '../Run';
import { compareSides } from './compareSides';
import { now } from './Job';

/** Each is also the prefix of its consumer's events. */
const NAMES = Array.from({ length: 100 }, (_, at) => `stopped-${at}/`);

/** The log has this many times `--consumers-events`: a million entries by default. */
const ENTRIES_FACTOR = 5;

/** The pause between two scrapes of a node, ms. The end of a scan is seen at most this late. */
const SCRAPE_PAUSE_MS = 1000;

/** A round ends after this time even if counts are unknown, ms. A scan that slow is a fault. */
const SCAN_MS_MAX = 300_000;

/** The cost of counting for stopped consumers. They have few events, so each node scans its whole log. */
export async function measureStopped(run: Run): Promise<void> {
  const { consumersEvents, seconds, warmup, valueBytes } = run.options;
  const { cluster, connect } = await servedCluster(run);
  const entries = await fillTo(run, cluster, ENTRIES_FACTOR * consumersEvents);
  const log = connect();
  const value = 'v'.repeat(valueBytes);
  await log.appendMany(NAMES.filter((_, at) => at % 2 === 0).map((key) => ({ key, value })));
  const scrapes = new Latencies();
  const scans: number[] = [];

  const p99Without = (forSeconds: number): Promise<number> =>
    p99During(
      log,
      value,
      scrapeUntil(cluster, 1000 * forSeconds, new Latencies(), () => false),
    );

  const p99With = async (round: number): Promise<number> => {
    const records = NAMES.flatMap((name) => recordsOf(name, `round-${round}`));
    await Promise.all(records.map(([key, record]) => log.kv().put(key, record)));
    const scanned = scrapeUntil(cluster, SCAN_MS_MAX, scrapes, isCounted);
    const p99 = await p99During(log, value, scanned);
    scans.push(Math.max(...(await Promise.all(scanned))));
    await Promise.all(records.map(([key]) => log.kv().delete(key)));
    return p99;
  };

  await p99Without(warmup);
  await compareSides(run, 'stopped', 'p99_ms', [
    { name: 'appends during the scan', measure: p99With },
    { name: 'without consumers', measure: () => p99Without(seconds) },
  ]);
  run.report({
    measure: 'consumers',
    row: 'stopped',
    consumers: NAMES.length,
    entries,
    scrape_max_ms: scrapes.summary().max_ms,
    counted_ms: median(scans),
    all_ms: scans,
  });
  await log.close();
  await cluster.end();
}

/** The pairs of a consumer that has handled nothing. Nodes count anew for each generation. */
function recordsOf(name: string, generation: string): [key: string, value: string][] {
  const { control, progress } = recordKeysOf(name);
  return [
    [control, formatRecord({ generation, keyPrefix: name, order: 'key' })],
    [progress, formatRecord({ generation, next: 1, behind: {}, marksFrom: 1, needed: 1 })],
  ];
}

function isCounted({ consumers }: ConsumerList): boolean {
  return consumers.filter(({ waiting }) => waiting !== null).length === NAMES.length;
}

/**
 * Scrapes each node until its list passes `isDone`. Gives each node's time, ms, or Infinity after `msMax`.
 */
function scrapeUntil(
  cluster: BenchCluster,
  msMax: number,
  scrapes: Latencies,
  isDone: (list: ConsumerList) => boolean,
): Promise<number>[] {
  const begunAt = now();
  return cluster.running.map(async ({ index }) => {
    while (now() - begunAt < msMax) {
      const calledAt = now();
      await get(cluster, index, '/metrics');
      scrapes.add(now() - calledAt);
      const list = JSON.parse(await get(cluster, index, '/v1/consumers')) as ConsumerList;
      if (isDone(list)) return rounded(now() - begunAt, 0);
      await delay(SCRAPE_PAUSE_MS);
    }
    return Infinity;
  });
}

async function get(cluster: BenchCluster, node: number, path: string): Promise<string> {
  const headers = { authorization: `Bearer ${cluster.token}` };
  const answer = await fetch(`http://${HOST}:${cluster.httpPortOf(node)}${path}`, { headers });
  if (!answer.ok) throw new Error(`node ${node} answers ${path} with ${answer.status}`);
  return answer.text();
}

/** The p99 of single appends until the first node is done, ms. Resolves when all are done. */
async function p99During(log: LogClient, value: string, nodes: readonly Promise<number>[]): Promise<number> {
  const appends = new Latencies();
  let isMeasuring = true;
  const append = async (): Promise<void> => {
    while (isMeasuring) {
      const calledAt = now();
      await log.append('other', value);
      appends.add(now() - calledAt);
    }
  };
  await Promise.all([append(), Promise.race(nodes).finally(() => (isMeasuring = false)), ...nodes]);
  return appends.summary().p99_ms ?? NaN;
}
