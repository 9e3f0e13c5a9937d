import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { ROOT } from '../cluster/BenchNode';
import { peakMemoryOf } from '../cluster/resources';
import type { ServedCluster } from '../cluster/servedCluster';
import type { Run } from '../Run';

const PROGRAM = join(ROOT, 'dist', 'bin', 'mokkaCluster.js');
const MEMORY_POLL_MS = 20;

/** The time of a way to move all logs, and the peak memory of its process if it has its own. */
export interface Cost {
  readonly ms: number;
  readonly peak_rss_mb: number | null;
}

/** Runs a shell command from its start to its end, with stdout in a file. */
export async function runCommand(
  { life }: Run,
  { cluster, env }: ServedCluster,
  words: readonly string[],
): Promise<Cost> {
  const output = openSync(join(cluster.directory, 'stdout'), 'w');
  const start = performance.now();
  const child = spawn(process.execPath, [PROGRAM, ...words], { env, stdio: ['ignore', output, 'pipe'] });
  life.track(child, {});
  closeSync(output);
  let peak_rss_mb: number | null = null;
  const polls = setInterval(() => (peak_rss_mb = peakMemoryOf(child.pid) ?? peak_rss_mb), MEMORY_POLL_MS);
  const [stderr] = await Promise.all([child.stderr === null ? '' : text(child.stderr), once(child, 'close')]);
  clearInterval(polls);
  if (child.exitCode !== 0) throw new Error(`${words.join(' ')} failed: ${stderr.trim()}`);
  return { ms: performance.now() - start, peak_rss_mb };
}
