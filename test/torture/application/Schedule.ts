import { listConsumers, type NewLog } from '../../../src/client';
import { LAST_VERSION } from '../../released/lastPackage';
import { Random } from '../../support/Random';
import type { TortureOptions } from '../torture';
import type { Application } from './Application';
import {
  NODE_FAULT_KINDS,
  NODE_FAULTS,
  PROGRAM_FAULT_KINDS,
  PROGRAM_FAULTS,
  type NodeFaultKind,
  type ProgramFaultKind,
} from './faults';
import { SAMPLES_MIN, type Samples } from './growth';
import { MEMBERS, RETAINED_LOGS, SMALL_SEGMENT_BYTES } from './Nodes';
import type { Version } from './releases';
import { INSTANCES, type Service } from './Service';

/**
 * When each roll begins, and how many nodes it changes. A consumer ends the way back once all nodes are new.
 * `at` and the next five constants are fractions of the run.
 */
const ROLLS = [
  { at: 0.1, to: 'today', nodes: 2 },
  { at: 0.25, to: LAST_VERSION, nodes: 2 },
  { at: 0.4, to: 'today', nodes: 3 },
] as const;
/** These programs are rolled with the last node, since a new consumer waits while an old node runs. */
const CONSUMERS = ['audit', 'mailer', 'reminder', 'sales'];
/** The time between two steps of a roll, in which faults hit nodes and programs of both releases. */
const ROLL_STEP = 0.03;
/** The history stays whole until here. Then trims pass through it evenly, up to the outage. */
const HISTORY_TRIMS_AT = 0.2;
const OUTAGE_AT = 0.6;
/** Until here, the nodes that restarted last fill their caches, which would look like a leak. */
const WARM_AT = 0.68;
const MEASURED_PART = 0.35;

/** The faults of a round begin within this time, so they overlap in any order. */
const STAGGER_MS = 1500;
/** Each sample collects the garbage of all processes, so samples are few and far enough apart. */
const SAMPLES = 60;
const SAMPLE_MS_MIN = 1000;

const TRIMS = 'rounds with a trim';
const HISTORY_TRIMS = 'rounds with a trim inside the history';

/** Faults that begin in one round, each at another program. */
const ROUND_OF_PROGRAMS = [...PROGRAM_FAULT_KINDS, ...PROGRAM_FAULT_KINDS];
const FREEZES: ProgramFaultKind[] = ['freeze', 'freeze'];

interface Instance {
  readonly service: Service;
  readonly instance: number;
}

/**
 * The course of a run. The seed chooses the faults, and the machine's speed decides how many fit. A short run
 * leaves out no step, and so takes longer than its seconds.
 */
export class Schedule {
  readonly counts = new Map(
    [
      ...NODE_FAULT_KINDS.map((kind) => `${kind} a node`),
      ...PROGRAM_FAULT_KINDS.map((kind) => `${kind} a program`),
      ...ROLLS.map(({ to }) => `roll a node to ${to}`),
      ...ROLLS.map(({ to }) => `roll a program to ${to}`),
      TRIMS,
    ].map((name) => [name, 0]),
  );
  private startedAt = 0;
  private readonly random: Random;
  private readonly nodeFaults: Iterator<NodeFaultKind, never>;
  private leader = 0;
  private floor = 0;
  /** The fraction of the run at which the next step is due. */
  private nextStepAt = 0;

  constructor(
    private readonly application: Application,
    private readonly options: TortureOptions,
  ) {
    this.random = new Random(options.seed, 'faults');
    this.nodeFaults = eachInTurn(NODE_FAULT_KINDS, this.random);
    if (application.history.logs > 0) this.counts.set(HISTORY_TRIMS, 0);
  }

  /** Returns the samples of the last part. */
  async run(): Promise<Samples> {
    const { supervisor, backups } = this.application;
    this.startedAt = performance.now();
    await this.recover();
    const members = this.random.shuffle(MEMBERS);
    for (const { at, to, nodes } of ROLLS) {
      await this.round();
      await this.roundsUntil(at);
      // So the first series begins with the whole history, from a node of the last release.
      await supervisor.untilLogIsRead('a backup succeeds', () => backups.taken.length > 0);
      const { first = [], last = [] } = Object.groupBy(this.random.shuffle(this.instances), ({ service }) =>
        CONSUMERS.includes(service.name) ? 'last' : 'first',
      );
      for (const [step, index] of this.random.shuffle(members.slice(0, nodes)).entries()) {
        await this.roundsUntil(at + step * ROLL_STEP);
        const instances = first.filter((_, place) => place % nodes === step);
        await this.roll(index, step === MEMBERS.length - 1 ? [...instances, ...last] : instances, to);
      }
    }
    await this.openDesk();
    await this.roundsUntil(OUTAGE_AT);
    await this.endHistory();
    await this.outlastRetention();
    return this.measure();
  }

  private get seconds(): number {
    return (performance.now() - this.startedAt) / 1000;
  }

  /**
   * The part of the log that may be trimmed by now. A run that is late keeps the history for its remaining
   * steps.
   */
  private get trimmedPart(): number {
    const reached = Math.min(this.seconds / this.options.seconds, this.nextStepAt);
    return (reached - HISTORY_TRIMS_AT) / (OUTAGE_AT - HISTORY_TRIMS_AT);
  }

  private get instances(): Instance[] {
    return Object.values(this.application.services).flatMap((service) =>
      INSTANCES.map((instance) => ({ service, instance })),
    );
  }

  private async roundsUntil(fraction: number): Promise<void> {
    this.nextStepAt = fraction;
    while (this.seconds < fraction * this.options.seconds) await this.round();
  }

  /** Disturbs a node, and another program for each of `programFaults`, at about the same time. */
  private async round(
    nodeFault = this.nodeFaults.next().value,
    programFaults = ROUND_OF_PROGRAMS,
  ): Promise<void> {
    const services = eachInTurn(this.application.running, this.random);
    await Promise.all([
      this.disturbNode(nodeFault),
      ...programFaults.map((kind) => this.disturbProgram(kind, services.next().value)),
    ]);
    await this.recover();
  }

  private async disturbNode(kind: NodeFaultKind): Promise<void> {
    const { random, application, leader } = this;
    const index = random.pick([leader, ...MEMBERS]);
    const length = random.fraction();
    await application.supervisor.pause(random.below(STAGGER_MS));
    const { nodes, observer } = application;
    const unindexed = await nodes.unindexedSegments(index);
    const state = `${nodes.versionOf(index)}, ${observer.lastIndex - this.floor} logs, ${unindexed} segments to index`;
    this.options.say(`${kind} node-${index}${index === leader ? ', the leader' : ''} (${state})`);
    if (unindexed > 0) this.count('faults of a node that builds search indexes');
    await NODE_FAULTS[kind](application, index, length);
    this.count(`${kind} a node`);
  }

  private async disturbProgram(kind: ProgramFaultKind, service: Service): Promise<void> {
    const { random, application } = this;
    const instance = random.pick(INSTANCES);
    const length = random.fraction();
    await application.supervisor.pause(random.below(STAGGER_MS));
    this.options.say(`${kind} ${service.name}-${instance}`);
    await PROGRAM_FAULTS[kind](application, service, instance, length);
    this.count(`${kind} a program`);
  }

  /** One step of a roll: a node and some programs change their release at the same time. */
  private async roll(index: number, instances: readonly Instance[], version: Version): Promise<void> {
    const names = instances.map(({ service, instance }) => `${service.name}-${instance}`);
    this.options.say(`roll node-${index}, ${names.join(', ')} to ${version}`);
    await Promise.all([
      this.rollNode(index, version),
      ...instances.map((each) => this.rollProgram(each, version)),
    ]);
    await this.recover();
  }

  private async rollNode(index: number, version: Version): Promise<void> {
    const { nodes } = this.application;
    await nodes.stop(index, 'SIGTERM');
    nodes.start(index, version);
    this.count(`roll a node to ${version}`);
  }

  private async rollProgram({ service, instance }: Instance, version: Version): Promise<void> {
    service.install(instance, version);
    await PROGRAM_FAULTS.deploy(this.application, service, instance);
    this.count(`roll a program to ${version}`);
  }

  /** Begins what needs today's release on all nodes. A round of faults follows in any case. */
  private async openDesk(): Promise<void> {
    const { application } = this;
    this.options.say('add a rule of retention, and open the desk');
    application.nodes.addRule();
    await this.deployNodes();
    await application.openDesk();
    await this.round();
  }

  private async deployNodes(): Promise<void> {
    for (const index of MEMBERS) {
      await NODE_FAULTS.deploy(this.application, index);
      await this.recover();
    }
  }

  /**
   * Lets retention take the rest of the history. Then segments become small, so that it trims every few
   * seconds.
   */
  private async endHistory(): Promise<void> {
    const { application } = this;
    const { history, nodes, supervisor, log } = application;
    if (history.logs === 0) return;
    this.options.say('trim the rest of the history');
    await history.release();
    if (nodes.segmentBytes !== SMALL_SEGMENT_BYTES) {
      nodes.segmentBytes = SMALL_SEGMENT_BYTES;
      await this.deployNodes();
    }
    await supervisor.untilLogIsRead(
      'the history is trimmed',
      async () => (await log.info()).floor >= history.lastIndex,
    );
  }

  /**
   * Stops a consumer until only its protection keeps its events. A node fails while that is so. The backups
   * stop too, and nothing protects their series.
   */
  private async outlastRetention(): Promise<void> {
    const { services, supervisor, observer, nodes, log, backups } = this.application;
    const consumer = this.random.pick([services.mailer, services.sales]);
    const { name } = consumer;
    this.options.say(`stop ${name} and the backups for longer than retention`);
    await Promise.all([consumer.stopAll(), backups.stop()]);
    await this.application.observed();
    const stoppedAt = observer.lastIndex;
    const due = stoppedAt + RETAINED_LOGS;
    // A run that is over its time does not wait for the programs to write all these logs.
    if (this.seconds > this.options.seconds) await log.appendMany(fillers(RETAINED_LOGS));
    for (let last = observer.lastIndex; last < due; last = observer.lastIndex)
      await supervisor.until('the log grows', () => observer.lastIndex > last);
    const holdsRetention = (): Promise<void> =>
      supervisor.until(`retention waits for ${name}`, async () =>
        (await listConsumers(log, { name })).consumers.some((status) => status.holdsRetention),
      );
    await holdsRetention();
    await this.disturbNode(this.nodeFaults.next().value);
    const { floor, index } = await nodes.healthy(observer.lastIndex);
    await holdsRetention();
    this.options.say(`start ${name}, for which the nodes keep ${index - floor} logs`);
    await consumer.startAll();
    await this.recover();
    await supervisor.until('retention goes on', async () => (await log.info()).floor > floor);
    await supervisor.until('a trim passes the series', async () =>
      (await nodes.cluster.infos()).every((info) => info.floor > stoppedAt),
    );
    await backups.take();
    backups.start();
  }

  /** Samples all processes while they are only frozen, because a restart would hide a leak. */
  private async measure(): Promise<Samples> {
    const { supervisor } = this.application;
    while (this.seconds < WARM_AT * this.options.seconds) await this.round('freeze', FREEZES);
    const seconds = MEASURED_PART * this.options.seconds;
    const end = Math.max(this.options.seconds, this.seconds + seconds);
    this.options.say('measure memory, descriptors and disk; no process restarts from here on');
    const timer = setInterval(
      () => supervisor.requestSamples(),
      Math.max(SAMPLE_MS_MIN, (1000 * seconds) / SAMPLES),
    );
    try {
      while (this.seconds < end) await this.round('freeze', FREEZES);
      await supervisor.until('each process has enough samples', () =>
        [...supervisor.samples().values()].every(({ length }) => length >= SAMPLES_MIN),
      );
      return supervisor.samples();
    } finally {
      clearInterval(timer);
    }
  }

  /**
   * Waits until all works again. So outages do not add up, and a wipe never meets a member that still
   * rejoins.
   */
  private async recover(): Promise<void> {
    const { application } = this;
    await application.working();
    const { node, floor } = await application.nodes.healthy(application.observer.lastIndex);
    if (floor > this.floor) this.count(TRIMS);
    if (floor > this.floor && floor < application.history.lastIndex) this.count(HISTORY_TRIMS);
    this.leader = node;
    this.floor = floor;
    // A trim follows within a second, so it meets the next faults.
    await application.history.keepFrom(Math.floor(this.trimmedPart * application.observer.lastIndex));
    this.options.onProgress?.(this.seconds);
  }

  private count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }
}

function fillers(length: number): NewLog[] {
  return Array.from({ length }, () => ({ key: 'filler', value: '-'.repeat(200) }));
}

/** Yields all items in a random order before it repeats one. */
function* eachInTurn<Item>(items: readonly Item[], random: Random): Iterator<Item, never> {
  for (;;) yield* random.shuffle(items);
}
