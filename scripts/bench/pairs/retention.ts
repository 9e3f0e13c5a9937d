import { BYTES_PER_MB, diskBytes, memoryOf, writtenBytesOf } from '../cluster/resources';
import type { ServedCluster } from '../cluster/servedCluster';
import { countOf } from '../load/calls';
import { ratioOf } from '../report/comparison';
import { rounded } from '../report/percentiles';
import { msOf, rateOf } from '../report/timing';
import type { Run } from '../Run';
import { clusterWithPairs, fill, longLog } from './fills';

/** The puts are divided into this many parts, each with its own peaks. */
const PARTS = 5;

/** Disk and memory are read this often in each part. */
const SAMPLES_A_PART = 100;

/** The cost of many puts. Each figure is the highest of the nodes. */
export interface PutCosts {
  readonly seconds: number;
  readonly rate: number;
  readonly written_mb: number | null;
  readonly disk_peaks_mb: readonly number[];
  readonly rss_peaks_mb: readonly number[];
}

/** Makes the puts of a long log. */
export async function putMany(run: Run, served: ServedCluster): Promise<PutCosts> {
  const { kvLogs } = run.options;
  const { cluster } = served;
  const written = (): number[] => cluster.running.map((node) => writtenBytesOf(node.process.pid));
  const before = written();
  const disk: number[] = [];
  const rss: number[] = [];
  const sample = (part: number): void => {
    for (const node of cluster.running) {
      const bytes = diskBytes(cluster.dataDirectoryOf(node.index));
      disk[part] = Math.max(disk[part] ?? 0, Math.round(bytes / BYTES_PER_MB));
      rss[part] = Math.max(rss[part] ?? 0, Math.round(memoryOf(node.process.pid).rss_mb ?? 0));
    }
  };
  const logAt = longLog(run, kvLogs);
  const distance = Math.ceil(kvLogs / PARTS / SAMPLES_A_PART);
  const ms = await msOf(() =>
    fill(run, served, kvLogs, (number) => {
      if (number % distance === 0) sample(Math.floor((PARTS * number) / kvLogs));
      return logAt(number);
    }),
  );
  sample(PARTS - 1);
  const most = Math.max(...written().map((bytes, at) => bytes - (before[at] ?? 0)));
  const written_mb = Number.isNaN(most) ? null : rounded(most / BYTES_PER_MB, 1);
  return { ...rateOf(kvLogs, ms), written_mb, disk_peaks_mb: disk, rss_peaks_mb: rss };
}

/** Makes the same puts with `retain.bytes`, and reports both costs. */
export async function measureRetention(run: Run, without: PutCosts): Promise<void> {
  const { kvRetainBytes, kvLogs: puts, kvPairs } = run.options;
  const served = await clusterWithPairs(run, { bytes: kvRetainBytes });
  const retained = await putMany(run, served);
  const log = served.connect();
  const { floor } = await log.info();
  const pairs = await countOf(log.kv().list());
  if (pairs < kvPairs) throw new Error(`only ${pairs} of ${kvPairs} pairs are left after the trims`);
  await served.cluster.end();
  const report = (call: string, costs: PutCosts, trimmed: number): void => {
    const written_ratio = ratioOf(costs.written_mb, without.written_mb);
    run.report({ measure: 'kv', call, puts, trimmed, ...costs, written_ratio });
  };
  report('puts without retention', without, 0);
  report('puts with retention', retained, floor);
}
