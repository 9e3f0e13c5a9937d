import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, createWriteStream, openSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { NewLog } from '../../../src/client';
import { ROOT } from '../cluster/BenchNode';
import { peakMemoryOf } from '../cluster/resources';
import { servedCluster, type ServedCluster } from '../cluster/servedCluster';
import { Payloads } from '../load/requests';
import { median } from '../report/percentiles';
import { msOf, rateOf } from '../report/timing';
import type { Run } from '../Run';

const PROGRAM = join(ROOT, 'dist', 'bin', 'mokkaCluster.js');
const MEMORY_POLL_MS = 20;

/** The time of a way to move all logs, and the peak memory of its process if it has its own. */
interface Cost {
  readonly ms: number;
  readonly peak_rss_mb: number | null;
}

/** The commands `import` and `export`, beside `appendMany` of the same logs. Each round has two new clusters. */
export async function measureTransfer(run: Run): Promise<void> {
  const { options, life, progress } = run;
  const logs = options.import;
  const directory = life.temporaryDirectory(run.directory);
  const file = join(directory, 'logs.ndjson');
  await pipeline(linesOf(run), createWriteStream(file));
  const ratios: number[] = [];
  for (let round = 1; round <= options.rounds; round++) {
    const measure = async (
      way: string,
      { cluster }: ServedCluster,
      move: () => Promise<Cost>,
    ): Promise<number> => {
      progress.show(`round ${round}: ${way}`);
      const { ms, peak_rss_mb } = await move();
      const { entries } = await cluster.settled();
      if (entries !== logs) throw new Error(`after ${way} the cluster has ${entries} logs, not ${logs}`);
      run.report({ measure: 'import', way, round, logs, ...rateOf(logs, ms), peak_rss_mb });
      return ms;
    };
    const first = await servedCluster(run);
    const plainMs = await measure('appendMany', first, async () => ({
      ms: await msOf(() => first.connect().appendMany(logsOf(run))),
      peak_rss_mb: null,
    }));
    await first.cluster.end();
    const second = await servedCluster(run);
    const importMs = await measure('import', second, () => runCommand(run, second, ['import', file]));
    await measure('export', second, () => runCommand(run, second, ['export']));
    await second.cluster.end();
    ratios.push(plainMs / importMs);
  }
  life.remove(directory);
  run.report({
    measure: 'ratio',
    of: 'import',
    to: 'appendMany',
    rounds: options.rounds,
    median_rate: median(ratios),
  });
}

/** Runs a shell command from its start to its end, with stdout in a file. */
async function runCommand(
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

function* logsOf({ options }: Run): Generator<NewLog> {
  const payloads = new Payloads(options.keyBytes, options.valueBytes);
  for (let at = 0; at < options.import; at++) yield { key: payloads.key(at), value: payloads.value(at) };
}

function* linesOf(run: Run): Generator<string> {
  for (const log of logsOf(run)) yield `${JSON.stringify(log)}\n`;
}
