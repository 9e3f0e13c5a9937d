import { spawnSync } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { connectShipped } from '../clients/mokka';
import { BenchCluster } from '../cluster/BenchCluster';
import { addLoad, levelLength } from '../load/fill';
import type { OnProgress } from '../load/load';
import { Payloads } from '../load/requests';
import { requestLoad } from '../load/runLoad';
import { closedLoop, Window } from '../load/Window';
import { Latencies } from '../report/percentiles';
import { msOf } from '../report/timing';
import type { Run } from '../Run';

/** The clients that append beside the gets, one log at a time each. */
const WRITERS = 8;

/** The longest pause between two gets, ms. It is random, so that the gets meet each moment of a sync. */
const GET_PAUSE_MS_MAX = 10;

/** Every sync of the nodes takes `--slow-disk` ms longer, as on a disk behind a network. */
export async function measureSlowDisk(run: Run): Promise<void> {
  if (spawnSync('strace', ['-V']).status !== 0)
    throw new Error('--slow-disk needs Linux and strace, which delays the syncs: apt-get install strace');
  await measureProgram(run);
  await measureGets(run);
}

/** Appends through `node.log`, and how long its program stands still meanwhile. */
async function measureProgram(run: Run): Promise<void> {
  const { options, directory, life, progress } = run;
  const { size, slowDisk: syncDelayMs } = options;
  const cluster = await BenchCluster.start({ size, mode: 'embedded', directory, syncDelayMs }, life);
  const node = await cluster.nodeOfRole(options.node);
  for (const inflight of options.inflight) {
    const load = { ...addLoad(run, inflight, 0, levelLength(run)), stallMs: syncDelayMs };
    const show: OnProgress = ({ operations }) => progress.show(`${inflight} in flight: ${operations} adds`);
    const {
      rate,
      p50_ms,
      p99_ms,
      stalled_percent = null,
    } = await requestLoad(node, 'node.log', { load }, show);
    run.report({
      measure: 'slow disk',
      call: 'node.log.append',
      inflight,
      rate,
      p50_ms,
      p99_ms,
      stalled_percent,
    });
  }
  await cluster.end();
}

/** Single gets of the client at ordinary nodes: alone, and while other clients append. */
async function measureGets(run: Run): Promise<void> {
  const { options, directory, life, progress } = run;
  const cluster = await BenchCluster.start(
    { ...options, directory, http: true, syncDelayMs: options.slowDisk },
    life,
  );
  const port = cluster.httpPortOf((await cluster.nodeOfRole(options.node)).index);
  const payloads = new Payloads(options.keyBytes, options.valueBytes);
  const pairs = connectShipped(port, cluster.token).kv();
  await pairs.put(payloads.key(0), payloads.value(0));
  for (const count of [0, WRITERS]) {
    progress.show(`gets while ${count} clients append`);
    const writers = Array.from({ length: count }, () => connectShipped(port, cluster.token));
    const from = performance.now();
    const appending = closedLoop(new Window(levelLength(run), from), count, async (number, place) =>
      writers[place]?.append(payloads.key(number + 1), payloads.value(number)),
    );
    const getting = timeCalls(run, () => pairs.get(payloads.key(0)));
    const [latencies] = await Promise.all([getting, appending]);
    const { p50_ms, p99_ms } = latencies.summary();
    const call = count === 0 ? 'get alone' : `get while ${count} clients append`;
    run.report({ measure: 'slow disk', call, inflight: 1, p50_ms, p99_ms });
  }
  await cluster.end();
}

async function timeCalls({ options }: Run, call: () => Promise<unknown>): Promise<Latencies> {
  const latencies = new Latencies();
  const from = performance.now() + 1000 * options.warmup;
  while (latencies.length === 0 || performance.now() < from + 1000 * options.seconds) {
    const ms = await msOf(call);
    if (performance.now() >= from) latencies.add(ms);
    await delay(GET_PAUSE_MS_MAX * Math.random());
  }
  return latencies;
}
