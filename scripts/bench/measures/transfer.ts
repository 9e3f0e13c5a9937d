import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { NewLog } from '../../../src/client';
import { servedCluster, type ServedCluster } from '../cluster/servedCluster';
import { Payloads } from '../load/requests';
import { runCommand, type Cost } from '../load/runCommand';
import { median } from '../report/percentiles';
import { msOf, rateOf } from '../report/timing';
import type { Run } from '../Run';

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

export function* logsOf({ options }: Run, count = options.import): Generator<NewLog> {
  const payloads = new Payloads(options.keyBytes, options.valueBytes);
  for (let at = 0; at < count; at++) yield { key: payloads.key(at), value: payloads.value(at) };
}

function* linesOf(run: Run): Generator<string> {
  for (const log of logsOf(run)) yield `${JSON.stringify(log)}\n`;
}
