import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ROOT } from '../cluster/BenchNode';
import { cpuMsOf } from '../cluster/resources';
import { servedCluster, type ServedCluster } from '../cluster/servedCluster';
import { closedLoop, Window } from '../load/Window';
import { ratioOf } from '../report/comparison';
import { median, rounded } from '../report/percentiles';
import type { Run } from '../Run';
import { inTurns } from '../systems/System';
import { payloadsOf } from './fills';

const PROGRAM = ['-r', 'ts-node/register', join(__dirname, 'watchesMain.ts')];

/** What one cluster did in one round. The CPU is that of all nodes, and null where the system does not report it. */
interface Cost {
  readonly rate: number;
  readonly idleCpuMsASecond: number | null;
  /** Without the idle CPU of the same time. */
  readonly cpuUsAPut: number | null;
}

/**
 * Puts beside `--watches` idle watches of other prefixes: at the leader, and then spread over all nodes. A second cluster has no
 * watches, and the two take turns. Both are new for each place, so that V8 has had the same time for them.
 */
export async function measureWatches(run: Run): Promise<void> {
  for (const at of ['leader', 'all nodes']) {
    const alone = await servedCluster(run);
    const watched = await servedCluster(run);
    const { cluster } = watched;
    run.progress.show(`${run.options.watches} watches begin at ${at}`);
    const nodes = at === 'leader' ? [await cluster.leader()] : cluster.running;
    const ports = nodes.map(({ index }) => cluster.httpPortOf(index));
    const end = await startWatches(run, watched, ports);
    for (const inflight of run.options.inflight) await compare(run, { alone, watched }, at, inflight);
    await end();
    await Promise.all([alone.cluster.end(), cluster.end()]);
  }
}

/** Resolves when all watches are ready, with a function that ends them. Their own process keeps them from delaying the writer. */
async function startWatches(run: Run, { env }: ServedCluster, ports: number[]): Promise<() => Promise<void>> {
  const child = spawn(process.execPath, [...PROGRAM, ...[run.options.watches, ...ports].map(String)], {
    cwd: ROOT,
    env,
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  run.life.track(child, {});
  const fail = (): void => run.life.fail(new Error('the process of the watches has ended'));
  child.once('exit', fail);
  await once(child, 'message');
  return async () => {
    child.off('exit', fail).kill('SIGKILL');
    await once(child, 'close');
  };
}

async function compare(
  run: Run,
  clusters: Record<'alone' | 'watched', ServedCluster>,
  at: string,
  inflight: number,
): Promise<void> {
  const costs = { alone: [] as Cost[], watched: [] as Cost[] };
  for (const { system: name, round } of inTurns(['alone', 'watched'] as const, run.options.rounds)) {
    run.progress.show(`round ${round}: ${inflight} puts in flight, ${name}`);
    costs[name].push(await costAt(run, clusters[name], inflight));
  }
  const { alone, watched } = costs;
  const of = (rounds: Cost[], figure: keyof Cost): number | null =>
    median(rounds.flatMap((cost) => cost[figure] ?? []));
  const ratios = (figure: keyof Cost): number[] =>
    watched.flatMap((cost, round) => ratioOf(cost[figure], alone[round]?.[figure] ?? null) ?? []);
  run.report({
    measure: 'watches',
    ...{ at, watches: run.options.watches, inflight },
    ...{ rate: of(watched, 'rate'), rate_ratio: median(ratios('rate')) },
    ...{ put_cpu_us: of(watched, 'cpuUsAPut'), cpu_ratio: median(ratios('cpuUsAPut')) },
    all_cpu_ratios: ratios('cpuUsAPut'),
    idle_cpu_ms_a_s: of(watched, 'idleCpuMsASecond'),
    idle_alone_ms_a_s: of(alone, 'idleCpuMsASecond'),
  });
}

async function costAt(run: Run, { cluster, connect }: ServedCluster, inflight: number): Promise<Cost> {
  const { warmup, seconds } = run.options;
  const pids = cluster.running.flatMap(({ process: { pid } }) => pid ?? []);
  const log = connect();
  const payloads = payloadsOf(run);
  const pairs = log.kv('busy/');
  const putFor = (time: number): Promise<number> =>
    closedLoop(new Window({ warmupMs: 0, measureMs: 1000 * time }, performance.now()), inflight, (number) =>
      pairs.put(payloads.key(0), payloads.value(number)),
    );
  await putFor(warmup);
  const busy = await withCpu(pids, () => putFor(seconds));
  const idle = await withCpu(pids, () => delay(1000 * seconds));
  await log.close();
  const rate = busy.result / busy.seconds;
  const busyMs = busy.cpuMsASecond;
  const idleMs = idle.cpuMsASecond;
  return {
    rate: rounded(rate, 1),
    idleCpuMsASecond: idleMs === null ? null : rounded(idleMs, 1),
    cpuUsAPut: busyMs === null || idleMs === null ? null : rounded((1000 * (busyMs - idleMs)) / rate, 1),
  };
}

async function withCpu<Result>(
  pids: readonly number[],
  work: () => Promise<Result>,
): Promise<{ result: Result; seconds: number; cpuMsASecond: number | null }> {
  const before = cpuMsOf(pids);
  const begunAt = performance.now();
  const result = await work();
  const after = cpuMsOf(pids);
  const seconds = (performance.now() - begunAt) / 1000;
  const cpuMsASecond = before === null || after === null ? null : (after - before) / seconds;
  return { result, seconds, cpuMsASecond };
}
