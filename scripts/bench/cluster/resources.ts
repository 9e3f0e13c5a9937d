import { spawnSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { processFile } from '../../../src/system/processes';
import { RESERVE_NAME } from '../../../src/storage/room/DiskSpaceMonitor';
import { rounded } from '../report/percentiles';
import type { Row } from '../Run';
import type { BenchCluster } from './BenchCluster';

/** Measures the CPU, memory and disk use of nodes. */

const KIB_PER_MB = 1000_000 / 1024;
const BLOCK_BYTES = 512;

/** In Linux's `stat` of a process, counted from the field after its name. */
const USER_TIME_FIELD = 11;
const MS_PER_CPU_TICK = 10;

/** Memory of a process, MB (10^6 bytes). */
export interface Memory {
  /** All that is resident, as ps shows it. */
  readonly rss_mb: number | null;
  /** The part of it that is pages of files (of Node.js itself, mostly), which the system takes back when it needs them. */
  readonly file_pages_mb: number | null;
}

/** The memory of a running process; null for figures that this system does not report. */
export function memoryOf(pid: number | undefined): Memory {
  const status = processFile(pid ?? 0, 'status');
  if (status !== null) return { rss_mb: fieldMb(status, 'VmRSS'), file_pages_mb: fieldMb(status, 'RssFile') };
  const { stdout } = spawnSync('ps', ['-o', 'rss=', '-p', String(pid)], { encoding: 'latin1' });
  const kib = Number.parseInt(stdout, 10);
  return { rss_mb: Number.isNaN(kib) ? null : rounded(kib / KIB_PER_MB, 1), file_pages_mb: null };
}

/** The CPU time that running processes have used together, ms; null where the system does not report it. */
export function cpuMsOf(pids: readonly number[]): number | null {
  let ticks = 0;
  for (const pid of pids) {
    const [user, system] =
      processFile(pid, 'stat')?.split(') ').at(-1)?.split(' ').slice(USER_TIME_FIELD) ?? [];
    ticks += Number(user) + Number(system);
  }
  return Number.isNaN(ticks) ? null : ticks * MS_PER_CPU_TICK;
}

/** The most that a running process has had resident, MB; null where the system does not report it. */
export function peakMemoryOf(pid: number | undefined): number | null {
  return fieldMb(processFile(pid ?? 0, 'status') ?? '', 'VmHWM');
}

/** Bytes that a running process has written to disks; NaN where the system does not report them. */
export function writtenBytesOf(pid: number | undefined): number {
  return Number(/^write_bytes: (\d+)$/m.exec(processFile(pid ?? 0, 'io') ?? '')?.[1]);
}

/** Bytes that a directory's files take on the disk, but for a node's reserve. */
export function diskBytes(directory: string): number {
  let bytes = 0;
  for (const file of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, file.name);
    if (file.isDirectory()) bytes += diskBytes(path);
    else if (file.isFile() && file.name !== RESERVE_NAME)
      bytes += (statSync(path, { throwIfNoEntry: false })?.blocks ?? 0) * BLOCK_BYTES;
  }
  return bytes;
}

function fieldMb(status: string, name: string): number | null {
  const kib = new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1];
  return kib === undefined ? null : rounded(Number(kib) / KIB_PER_MB, 1);
}

/** How long a cluster does nothing before its idle memory is taken, ms. */
const IDLE_MS = 1000;

export const BYTES_PER_MB = 1_000_000;

/** The memory of each node of a cluster that has just started. */
export async function idleMemories(cluster: BenchCluster): Promise<Memory[]> {
  await delay(IDLE_MS);
  return cluster.running.map((node) => memoryOf(node.process.pid));
}

/** The current memory and disk use of each node, with its idle memory. */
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
