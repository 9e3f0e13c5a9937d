import { setTimeout as delay } from 'node:timers/promises';
import { rounded } from '../report/percentiles';
import type { Row } from '../Run';
import type { BenchCluster } from './BenchCluster';
import { diskBytes, memoryOf, type Memory } from './resources';

/** How long a cluster does nothing before its idle memory is taken, ms. */
const IDLE_MS = 1000;

const BYTES_PER_MB = 1_000_000;

/** The memory of each node of a cluster that has just started. */
export async function idleMemories(cluster: BenchCluster): Promise<Memory[]> {
  await delay(IDLE_MS);
  return cluster.running.map((node) => memoryOf(node.process.pid));
}

/** What each node takes of memory and disk now, beside its idle memory. */
export async function nodeRows(cluster: BenchCluster, idle: readonly Memory[]): Promise<Row[]> {
  const { entries } = await cluster.settled();
  const leader = await cluster.leader();
  return cluster.running.map((node, at) => {
    const { rss_mb, file_pages_mb } = memoryOf(node.process.pid);
    const disk = diskBytes(cluster.dataDirectoryOf(node.index));
    return {
      measure: 'nodes',
      node: node.index,
      role: node === leader ? 'leader' : 'follower',
      idle_rss_mb: idle[at]?.rss_mb ?? null,
      ...{ rss_mb, file_pages_mb, entries },
      disk_mb: rounded(disk / BYTES_PER_MB, 1),
      disk_bytes_per_entry: entries === 0 ? null : Math.round(disk / entries),
    };
  });
}
