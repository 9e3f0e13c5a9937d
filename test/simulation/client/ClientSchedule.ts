import { Trace } from '../simulator/checks/Trace';
import {
  QUIET_CLUSTER,
  SimulatedCluster,
  ViolationError,
  type ClusterSettings,
} from '../simulator/SimulatedCluster';
import { distantNetwork } from '../simulator/SimulatedNetwork';
import { inSimulatedWorld } from '../simulator/world/inSimulatedWorld';
import { inMacrotask } from '../simulator/world/microtasks';
import { Random } from '../../support/Random';
import { AppendChecks, SENDS_MAX } from './checks/AppendChecks';
import { CommittedLogs } from './checks/CommittedLogs';
import { LockChecks } from './checks/LockChecks';
import { TimeChecks } from './checks/TimeChecks';
import { TransactionChecks } from './checks/TransactionChecks';
import { MS } from './ClientProcess';
import { consumerPlanOf } from './consumers/plan';
import { producersFor } from './consumers/producers';
import { simulateConsumers } from './consumers/simulateConsumers';
import { Workers } from './consumers/Workers';
import { CONSUMER_FAULTS, FAULTS, kill, LOCK_FAULTS, type Fault } from './faults';
import { appendBefore, LOCK_ACTIVITIES, simulateUptime } from './locks';
import type { ClientNetwork } from './network/ClientNetwork';
import { endAnswersAtOnce } from './network/SimulatedServer';
import { PAIR_ACTIVITIES, shortenPages } from './pairs';
import type { ClientPlant } from './plants';
import {
  appendsToLock,
  profileOf,
  usesBusyKey,
  usesConsumer,
  usesLocks,
  usesPairs,
  usesTransactions,
  type Profile,
} from './profiles';
import { Program, type Activity, type World } from './Program';
import { READERS } from './readers';
import { readBeforeRestore, takeTurns, TRANSACTION_ACTIVITIES } from './transactions';
import { trim, WRITERS } from './writers';

export interface ClientScheduleOptions {
  readonly seed: number;
  readonly plant: ClientPlant | null;
  /** Whether the events are wanted in words. */
  readonly words: boolean;
}

export interface ClientScheduleResult {
  readonly profile: Profile;
  /** The first rule that was broken; null: none. */
  readonly failure: string | null;
  /** A hash of all events. */
  readonly trace: string;
  /** The events, without the packets between nodes. */
  readonly words: readonly string[];
}

/** A storm lasts this long, ms. */
const STORM_MS = 10_000;

/** A fault waits this long for an append, ms. */
const AIM_MS = 400;

/** Times are checked this often, ms. */
const WATCH_MS = 25;

/** A node is back in its cluster this long after a fault, and late requests have arrived, ms. */
const RECOVERY_MS = 1500;

/** A leader that has crashed with a worker starts again after this time, ms. */
const RESTART_MS = 300;

/** A cluster is healthy within this time after its faults, and a program ends, ms. */
const PATIENCE_MS = 120_000;

/** Runs two programs against three nodes, with the profile and the faults of a seed. */
export function runClientSchedule({
  seed,
  plant,
  words,
}: ClientScheduleOptions): Promise<ClientScheduleResult> {
  return inMacrotask(() => {
    const profile = profileOf(seed);
    const trace = new Trace(words);
    const cluster = new SimulatedCluster(settingsOf(seed, profile), trace);
    const undo = [
      plant?.plant(),
      endAnswersAtOnce(),
      shortenPages(),
      readBeforeRestore(),
      simulateUptime(cluster),
      usesConsumer(seed) ? simulateConsumers(cluster, consumerPlanOf(seed)) : undefined,
    ];
    let failure: string | null = null;
    try {
      inSimulatedWorld(cluster, { realArithmetic: false }, () => new ClientSchedule(cluster, profile).play());
    } catch (thrown) {
      if (!(thrown instanceof ViolationError)) throw thrown;
      failure = thrown.message;
    } finally {
      for (const step of undo.reverse()) step?.();
    }
    return {
      profile,
      failure,
      trace: trace.hash,
      words: trace.words.filter((line) => !/ \d -> \d: /.test(line)),
    };
  });
}

function settingsOf(seed: number, { nodesRoundTrip, faults }: Profile): ClusterSettings {
  return {
    ...QUIET_CLUSTER,
    seed,
    size: 3,
    ...(usesConsumer(seed) && { consumers: true }),
    ...(nodesRoundTrip > 0 && {
      network: distantNetwork(nodesRoundTrip),
      heartbeat: 500,
      electionTimeout: 2000,
    }),
    // A node then finds the first try of an append only by its `since`. As for users, a batch is smaller than this.
    ...(faults === 'storm' && { limits: { REMEMBERED_PUSHES_MAX: 48 } }),
  };
}

function someActivities(random: Random): Activity[] {
  const some = (all: readonly Activity[], count: number): Activity[] => random.shuffle(all).slice(0, count);
  const writers = some(WRITERS, random.pick([0, 1, 1, 2]));
  const readers = some(READERS, random.between(writers.length === 0 ? 1 : 0, 3));
  return [...writers, ...readers, ...(random.perMille(200) ? [trim] : [])];
}

function withPairs(random: Random): Activity[] {
  return [...new Set([...someActivities(random), ...PAIR_ACTIVITIES, trim])];
}

function withTransactions(random: Random): Activity[] {
  return [...withPairs(random), ...TRANSACTION_ACTIVITIES];
}

function withBusyKey(random: Random): Activity[] {
  return [takeTurns, random.pick(withTransactions(random))];
}

function withLocks(random: Random): Activity[] {
  return [...random.shuffle(WRITERS).slice(0, random.below(2)), ...LOCK_ACTIVITIES, trim];
}

function activitiesOf(seed: number): (random: Random) => Activity[] {
  if (usesLocks(seed)) return withLocks;
  if (usesBusyKey(seed)) return withBusyKey;
  return usesTransactions(seed) ? withTransactions : usesPairs(seed) ? withPairs : someActivities;
}

function someFaults(seed: number, random: Random): readonly Fault[] {
  if (usesConsumer(seed)) return random.pick([FAULTS, FAULTS, LOCK_FAULTS, CONSUMER_FAULTS]);
  return usesLocks(seed) ? random.pick([FAULTS, LOCK_FAULTS]) : FAULTS;
}

export class ClientSchedule implements World {
  readonly logs: CommittedLogs;
  readonly appends: AppendChecks;
  readonly transactions: TransactionChecks;
  readonly locks: LockChecks;
  readonly times: TimeChecks;
  private readonly programs: readonly Program[];
  private readonly workers: Workers | null;
  private readonly random: Random;
  /** Counts the bodies at which faults aim: those of the consumer, or else of the programs. */
  private bodies = 0;

  constructor(
    readonly cluster: SimulatedCluster,
    readonly profile: Profile,
  ) {
    this.logs = new CommittedLogs(cluster);
    this.appends = new AppendChecks(cluster, this.logs, profile.sync > 0);
    this.transactions = new TransactionChecks(cluster, this.logs);
    this.times = new TimeChecks(cluster);
    this.locks = new LockChecks(cluster, profile, this.logs, this.times);
    this.programs = ['A', 'B'].map((name) => new Program(name, this));
    const { seed } = cluster.settings;
    this.random = new Random(seed, 'faults of clients');
    this.workers = usesConsumer(seed)
      ? new Workers(
          this,
          consumerPlanOf(seed),
          () => this.bodies++,
          () => this.killLeader(),
        )
      : null;
  }

  play(): void {
    const { profile, programs, times, workers } = this;
    const { seed } = this.cluster.settings;
    this.startCluster();
    const endsAt = times.now + profile.lasts;
    for (const program of programs) {
      program.network.onBody = (body, { headers }) => {
        if (workers === null) this.bodies++;
        this.transactions.sent(body, headers);
        if (appendsToLock(seed)) appendBefore(body, this.cluster);
        if (profile.faults === 'none' && workers?.checks.plan.crashesLeader !== true) this.appends.sent(body);
      };
      // A slow clock is the dangerous one for a holder.
      if (usesLocks(seed)) program.process.clockRate = this.random.between(950, 1000) / 1000;
      program.start(endsAt, workers === null ? activitiesOf(seed) : () => producersFor(workers.checks));
    }
    workers?.start(endsAt);
    if (profile.faults === 'storm') this.storm();
    if (profile.faults === 'single') this.singleFaults(endsAt);
    this.until('the programs end', () => programs.every(({ hasEnded }) => hasEnded));
    this.wait(RECOVERY_MS);
    if (workers !== null) this.finishConsumer(workers);
    this.appends.end();
    this.transactions.end();
    this.locks.end();
    for (const { process, network, follows } of programs) {
      // At a slow node a stream may begin with a second try. The try that loses was never a stream.
      const isCalm = profile.name === 'calm';
      const streams = isCalm ? network.streamsRequested : network.streamsOpened;
      // A hold follows its key whenever it must wait.
      if (profile.faults === 'none' && !usesLocks(seed) && streams > follows * (isCalm ? 1 : SENDS_MAX))
        process.violated(`No end: ${follows} calls of follow have opened ${streams} streams`);
    }
    // The cluster throws a violation after its next event.
    this.wait(RECOVERY_MS);
  }

  private finishConsumer(workers: Workers): void {
    const { last } = this.logs;
    while (!workers.haveHandled(last)) this.wait(WATCH_MS);
    workers.stop();
    this.until('the instances end', () => workers.programs.length === 0);
    workers.checks.end();
  }

  private startCluster(): void {
    const { cluster, profile } = this;
    for (const machine of cluster.machines) machine.diskDelay = machine.diskDelayMin = profile.sync * MS;
    for (const node of cluster.nodes) cluster.start(node);
    this.untilHealthy();
  }

  private singleFaults(endsAt: number): void {
    const { random, times } = this;
    this.wait(random.below(2000));
    while (times.now < endsAt - (this.workers === null ? this.profile.callWithin : 0)) {
      const lasts = random.pick([
        random.between(100, 2000),
        this.profile.logWithin + random.between(500, 3000),
      ]);
      this.aim();
      this.beginFault(lasts);
      this.wait(lasts + RECOVERY_MS + random.below(1000));
      this.untilHealthy();
    }
  }

  private storm(): void {
    const { random, times } = this;
    const endsAt = times.now + STORM_MS;
    times.excuse('outage', endsAt + RECOVERY_MS);
    while (times.now < endsAt) {
      this.beginFault(Math.min(endsAt - times.now, random.between(100, 3000)));
      this.wait(random.below(600));
      this.aim();
    }
  }

  /** Waits a while for a moment at which an append is in flight. By chance few faults would hit one. */
  private aim(): void {
    const { cluster, bodies } = this;
    cluster.runUntil(cluster.now + AIM_MS * MS, () => this.bodies > bodies);
    this.wait(this.random.below(6));
  }

  private beginFault(lasts: number): void {
    const { cluster, random, times } = this;
    const fault = random.pick(someFaults(cluster.settings.seed, random));
    const node = random.pick([...cluster.nodes, ...cluster.leaders]);
    const note = (words: string): void =>
      cluster.trace.add(cluster.now, words, node, 0, () => `FAULT ${words}: ${fault.name} (node ${node})`);
    const endsAt = cluster.now + lasts * MS;
    note(`begins, with leader ${cluster.leader ?? 'none'}`);
    times.strike();
    this.locks.faultBegins(fault, endsAt / MS);
    if (fault.excuse !== undefined) times.excuse(fault.excuse, endsAt / MS);
    const { networks } = this;
    const end = fault.begin({ cluster, networks, node, endsAt, strikes: () => times.strike() });
    cluster.at(endsAt, () => {
      note('ends');
      end();
    });
  }

  private get networks(): ClientNetwork[] {
    return [...(this.workers?.programs ?? []), ...this.programs].map(({ network }) => network);
  }

  private killLeader(): void {
    const { cluster, networks, times } = this;
    const node = cluster.leader;
    if (node === null) return;
    const endsAt = cluster.now + RESTART_MS * MS;
    times.excuse('outage', endsAt / MS + RECOVERY_MS);
    cluster.at(endsAt, kill({ cluster, networks, node, endsAt, strikes: () => times.strike() }));
  }

  private untilHealthy(): void {
    const { cluster } = this;
    const { nodes, network, checks } = cluster;
    const isHealthy = (node: number): boolean =>
      cluster.machine(node).disk.membership === 'voter' &&
      cluster.processAt(node)?.mokka.commitIndex === checks.committed.length &&
      nodes.every((peer) => peer === node || network.isLinked(node, peer));
    this.until('all nodes are healthy', () => checks.committed.length > 0 && nodes.every(isHealthy));
  }

  private until(what: string, holds: () => boolean): void {
    for (let ms = 0; !holds(); ms += WATCH_MS) {
      if (ms > PATIENCE_MS) throw new ViolationError(`not within ${PATIENCE_MS} ms: ${what}`);
      this.wait(WATCH_MS);
    }
  }

  private wait(ms: number): void {
    const { cluster } = this;
    for (let left = ms; left > 0; left -= WATCH_MS) {
      cluster.runUntil(cluster.now + Math.min(left, WATCH_MS) * MS);
      this.logs.update();
      for (const watch of this.times.watches) watch();
    }
  }
}
