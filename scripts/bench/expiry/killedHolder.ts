import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ROOT } from '../cluster/BenchNode';
import { servedCluster, type ServedCluster } from '../cluster/servedCluster';
import { median, rounded } from '../report/percentiles';
import type { Run } from '../Run';

const PROGRAM = ['-r', 'ts-node/register', join(__dirname, 'holderMain.ts')];
const KEY = 'locks/killed';
const TTL_MS = 2000;

/** From kill -9 of a holder's process until a watch has the delete of its pair. */
export async function measureKilledHolder(run: Run): Promise<void> {
  const { rounds } = run.options;
  const served = await servedCluster(run);
  const log = served.connect();
  const all_ms: number[] = [];
  for (let round = 0; round < rounds; round++) {
    run.progress.show(`round ${round + 1}: a holder is killed`);
    const holder = await startHolder(run, served);
    // The kills are spread over the time between two renewals. The first is the worst case: the pair has its whole time.
    await delay((TTL_MS * round) / rounds);
    let killedAt = NaN;
    for await (const { type } of log.kv().watch({ key: KEY })) {
      if (type === 'put' && holder.kill('SIGKILL')) killedAt = performance.now();
      if (type === 'delete') break;
      if (Number.isNaN(killedAt)) throw new Error('the pair of a live holder is gone');
    }
    all_ms.push(rounded(performance.now() - killedAt, 0));
  }
  const times = { median_ms: median(all_ms), max_ms: Math.max(...all_ms), all_ms };
  run.report({ measure: 'kv', call: 'kill -9 of a holder until its pair is gone', ttl_ms: TTL_MS, ...times });
  await log.close();
  await served.cluster.end();
}

async function startHolder({ life, options }: Run, { cluster, env }: ServedCluster): Promise<ChildProcess> {
  const port = cluster.httpPortOf((await cluster.nodeOfRole(options.node)).index);
  const holder = spawn(process.execPath, [...PROGRAM, String(port), KEY, String(TTL_MS)], {
    cwd: ROOT,
    env,
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  life.track(holder, {});
  return new Promise((resolve, reject) => {
    holder.once('message', () => resolve(holder));
    holder.once('close', () => reject(new Error('the holder has ended before it held its key')));
  });
}
