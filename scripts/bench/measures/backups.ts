import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { servedCluster } from '../cluster/servedCluster';
import { runCommand } from '../load/runCommand';
import { rateOf } from '../report/timing';
import type { Run } from '../Run';
import { logsOf } from './transfer';

const INCREMENT_LOGS = 1000;

/** A whole backup over HTTP, an increment, and `verify` and `restore` of that series. */
export async function measureBackups(run: Run): Promise<void> {
  const { options, progress } = run;
  const served = await servedCluster(run);
  const { cluster, env } = served;
  const log = served.connect();
  await log.appendMany(logsOf(run, options.backup));
  const folder = join(cluster.directory, 'backups');
  const backup = ['backup', '--into', folder, '--url', env['MOKKA_URL'] ?? ''];
  // The restored node is of the demo cluster, and is never started.
  const restored = { INDEX: '0', CLUSTER_CONFIG: undefined, DATA_DIR: join(folder, 'restored') };
  for (let round = 1; round <= options.rounds; round++) {
    const measure = async (way: string, logs: number, words: readonly string[]): Promise<void> => {
      progress.show(`round ${round}: ${way}`);
      const { ms, peak_rss_mb } = await runCommand(run, { ...served, env: { ...env, ...restored } }, words);
      run.report({ measure: 'backup', way, round, logs, ...rateOf(logs, ms), peak_rss_mb });
    };
    const { entries } = await cluster.settled();
    await measure('whole', entries, backup);
    await log.appendMany(logsOf(run, INCREMENT_LOGS));
    await measure('increment', INCREMENT_LOGS, backup);
    await measure('verify', entries + INCREMENT_LOGS, ['verify', folder]);
    await measure('restore', entries + INCREMENT_LOGS, ['restore', folder]);
    rmSync(folder, { recursive: true });
  }
  await cluster.end();
}
