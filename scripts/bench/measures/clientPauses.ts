import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient } from '../../../src/client';
import { ANSWER_MS_MAX } from '../../../src/limits/connections';
import { connectShipped } from '../clients/mokka';
import { BenchCluster, SERVES_WITHIN_MS } from '../cluster/BenchCluster';
import type { BenchNode } from '../cluster/BenchNode';
import { median, rounded } from '../report/percentiles';
import type { Run } from '../Run';
import { until } from '../until';

/** Does the harm. It may return what mends it, which is done after the calls have succeeded again. */
type Fault = (cluster: BenchCluster, leader: BenchNode) => Promise<(() => Promise<void>) | undefined>;

/**
 * The kernel closes the connections of a killed process. Those of a frozen one stay silent, as after a loss
 * of power. So for the other members, these are also the two ways in which a network cuts a member off.
 */
const FAULTS: readonly (readonly [Record<string, string>, Fault])[] = [
  [{ leader: 'killed' }, failLeader('SIGKILL')],
  [{ leader: 'frozen' }, failLeader('SIGSTOP')],
  [{ follower: 'killed' }, loseFollower('SIGKILL')],
  [{ follower: 'frozen' }, loseFollower('SIGSTOP')],
  [{ rolling_restart: 'SIGTERM' }, restartEach('SIGTERM')],
  [{ rolling_restart: 'SIGKILL' }, restartEach('SIGKILL')],
];

/** How long a follower is away, ms: until the leader has given up its link. */
const AWAY_MS = ANSWER_MS_MAX + 1000;

const CALLS = ['append', 'latest', 'follow'] as const;
type Call = (typeof CALLS)[number];

/** Between a result and the next call, ms. */
const CALL_EVERY_MS = 5;

/**
 * Calm before a fault, ms: at least this, and as much again at random. The client finds the leader in that
 * time.
 */
const CALM_MS = 300;

/** After so many results since the fault, a call works again. The first ones may have been sent before it. */
const RESULTS_AFTER_FAULT = 20;

/**
 * The longest time between two results of each call under each fault. The client has default options and all
 * addresses.
 */
export async function measureClientPauses(run: Run): Promise<void> {
  const { options, life, directory, progress } = run;
  const cluster = await BenchCluster.start({ ...options, directory, mode: 'pipe', http: true }, life);
  for (const [columns, fault] of FAULTS) {
    const rounds: Record<Call, Pauses>[] = [];
    for (let nth = 1; nth <= options.failover; nth++) {
      progress.show(
        `a client's pause, ${Object.entries(columns).flat().join(' ')}, ${nth} of ${options.failover}`,
      );
      rounds.push(await pausesUnder(fault, cluster, 'v'.repeat(options.valueBytes)));
    }
    for (const call of CALLS) {
      const all_ms = rounds.map((round) => rounded(round[call].longest, 1));
      const times = { median_ms: median(all_ms), max_ms: Math.max(...all_ms), all_ms };
      run.report({ measure: 'pause', size: options.size, ...columns, call, ...times });
    }
  }
  await cluster.end();
}

function failLeader(signal: NodeJS.Signals): Fault {
  return (cluster, leader) => {
    leader.process.kill(signal);
    return Promise.resolve(async () => {
      await leader.kill();
      cluster.startNode(leader.index);
    });
  };
}

/** A follower is away, returns and catches up. */
function loseFollower(signal: 'SIGKILL' | 'SIGSTOP'): Fault {
  return async (cluster, leader) => {
    const follower = cluster.node((leader.index + 1) % cluster.size);
    follower.process.kill(signal);
    await delay(AWAY_MS);
    if (signal === 'SIGSTOP') follower.process.kill('SIGCONT');
    else await follower.ended.then(() => cluster.startNode(follower.index));
    await caughtUp(cluster, follower.index);
    return undefined;
  };
}

/** Each member in turn ends, starts again and catches up. The leader is the first. */
function restartEach(signal: NodeJS.Signals): Fault {
  return async (cluster, leader) => {
    for (let nth = 0; nth < cluster.size; nth++) {
      const node = cluster.node((leader.index + nth) % cluster.size);
      node.process.kill(signal);
      await node.ended;
      cluster.startNode(node.index);
      await caughtUp(cluster, node.index);
    }
    return undefined;
  };
}

async function caughtUp(cluster: BenchCluster, index: number): Promise<void> {
  const { committedIndex } = await (await cluster.leader()).info();
  await until(`node ${index} has caught up`, SERVES_WITHIN_MS, async () =>
    (await cluster.node(index).info()).committedIndex >= committedIndex ? true : undefined,
  );
}

/** The results of one kind of call since the fault. */
class Pauses {
  count = 0;
  longest = 0;
  private lastAt = performance.now();

  result(): void {
    const now = performance.now();
    this.longest = Math.max(this.longest, now - this.lastAt);
    this.lastAt = now;
    this.count++;
  }
}

async function pausesUnder(
  fault: Fault,
  cluster: BenchCluster,
  value: string,
): Promise<Record<Call, Pauses>> {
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
    for (const call of CALLS) pauses[call].longest = 0;
    const mend = await fault(cluster, leader);
    for (const call of CALLS) pauses[call].count = 0;
    await until('all calls succeed again', SERVES_WITHIN_MS, () =>
      Promise.resolve(CALLS.every((call) => pauses[call].count >= RESULTS_AFTER_FAULT) || undefined),
    );
    stop.abort();
    await mend?.();
  };
  await Promise.all([keepCalling(log, value, pauses, stop.signal), fail()]);
  await log.close();
  return pauses;
}

async function keepCalling(
  log: LogClient,
  value: string,
  pauses: Record<Call, Pauses>,
  signal: AbortSignal,
): Promise<void> {
  const stream = log.follow({ from: 'end', signal });
  const repeat = async (call: Call, once: () => Promise<unknown>): Promise<void> => {
    while (!signal.aborted) {
      await once();
      pauses[call].result();
      if (call !== 'follow') await delay(CALL_EVERY_MS);
    }
  };
  await Promise.all([
    repeat('append', () => log.append('pause', value)),
    repeat('latest', () => log.latest('pause')),
    repeat('follow', () => stream.next()),
  ]);
}
