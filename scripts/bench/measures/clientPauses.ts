import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient } from '../../../src/client';
import { connectShipped } from '../clients/mokka';
import { BenchCluster, SERVES_WITHIN_MS } from '../cluster/BenchCluster';
import { median, rounded } from '../report/percentiles';
import type { Run } from '../Run';
import { until } from '../until';

/** The kernel closes the connections of a killed process. Those of a frozen one stay silent, as after a loss of power. */
const FAULTS = { killed: 'SIGKILL', frozen: 'SIGSTOP' } as const;

const CALLS = ['append', 'latest', 'follow'] as const;
type Call = (typeof CALLS)[number];

/** Between a result and the next call, ms. */
const CALL_EVERY_MS = 5;

/** Calm before a fault, ms: at least this, and as much again at random. The client finds the leader in that time. */
const CALM_MS = 300;

/** After so many results since the fault, a call works again. The first ones may have been sent before it. */
const RESULTS_AFTER_FAULT = 20;

/** The longest time between two results of each call when the leader fails. The client has default options and all addresses. */
export async function measureClientPauses(run: Run): Promise<void> {
  const { options, life, directory, progress } = run;
  const cluster = await BenchCluster.start({ ...options, directory, mode: 'pipe', http: true }, life);
  for (const [leader, signal] of Object.entries(FAULTS)) {
    const rounds: Record<Call, Pauses>[] = [];
    for (let nth = 1; nth <= options.failover; nth++) {
      progress.show(`a client's pause, ${leader} leader ${nth} of ${options.failover}`);
      rounds.push(await failLeader(cluster, signal));
    }
    for (const call of CALLS) {
      const all_ms = rounds.map((round) => rounded(round[call].longest, 1));
      const times = { median_ms: median(all_ms), max_ms: Math.max(...all_ms), all_ms };
      run.report({ measure: 'pause', size: options.size, leader, call, ...times });
    }
  }
  await cluster.end();
}

/** The results of one kind of call since the fault. */
class Pauses {
  count = 0;
  longest = 0;
  private lastAt = performance.now();

  begin(): void {
    this.count = this.longest = 0;
  }

  result(): void {
    const now = performance.now();
    this.longest = Math.max(this.longest, now - this.lastAt);
    this.lastAt = now;
    this.count++;
  }
}

async function failLeader(cluster: BenchCluster, signal: NodeJS.Signals): Promise<Record<Call, Pauses>> {
  await cluster.settled();
  const log = connectShipped(
    cluster.running.map(({ index }) => cluster.httpPortOf(index)),
    cluster.token,
  );
  // By then the client uses the leader, so the stream is opened there too. That is the worst case.
  for (const end = performance.now() + CALM_MS; performance.now() < end;) await log.append('pause', '');
  const pauses = { append: new Pauses(), latest: new Pauses(), follow: new Pauses() };
  const stop = new AbortController();
  const fail = async (): Promise<void> => {
    await delay(CALM_MS * (1 + Math.random()));
    const leader = await cluster.leader();
    leader.process.kill(signal);
    for (const call of CALLS) pauses[call].begin();
    await until('all calls succeed again', SERVES_WITHIN_MS, () =>
      Promise.resolve(CALLS.every((call) => pauses[call].count >= RESULTS_AFTER_FAULT) || undefined),
    );
    stop.abort();
    await leader.kill();
    cluster.startNode(leader.index);
  };
  await Promise.all([keepCalling(log, pauses, stop.signal), fail()]);
  await log.close();
  return pauses;
}

async function keepCalling(log: LogClient, pauses: Record<Call, Pauses>, signal: AbortSignal): Promise<void> {
  const stream = log.follow({ from: 'end', signal });
  const repeat = async (call: Call, once: () => Promise<unknown>): Promise<void> => {
    while (!signal.aborted) {
      await once();
      pauses[call].result();
      if (call !== 'follow') await delay(CALL_EVERY_MS);
    }
  };
  await Promise.all([
    repeat('append', () => log.append('pause', '')),
    repeat('latest', () => log.latest('pause')),
    repeat('follow', () => stream.next()),
  ]);
}
