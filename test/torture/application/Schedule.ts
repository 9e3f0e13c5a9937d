import { listConsumers } from '../../../src/client';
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
import { MEMBERS, RETAINED_LOGS, type Version } from './Nodes';
import { INSTANCES, type Service } from './Service';

/** When each roll begins. This and the next three are fractions of the run. */
const ROLLS = [
  { at: 0.1, to: 'today' },
  { at: 0.25, to: '0.6.0' },
  { at: 0.4, to: 'today' },
] as const;
/** The time between two nodes of a roll, in which faults hit a cluster of both releases. */
const ROLL_STEP = 0.03;
const OUTAGE_AT = 0.6;
const MEASURED_PART = 0.35;

/** The faults of a round begin within this time, so they overlap in any order. */
const STAGGER_MS = 1500;
/** Each sample collects the garbage of all processes, so samples are few and far enough apart. */
const SAMPLES = 60;
const SAMPLE_MS_MIN = 1000;

const TRIMS = 'rounds with a trim';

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
      TRIMS,
    ].map((name) => [name, 0]),
  );
  private readonly startedAt = performance.now();
  private readonly random: Random;
  private readonly nodeFaults: Iterator<NodeFaultKind, never>;
  private leader = 0;
  private floor = 0;

  constructor(
    private readonly application: Application,
    private readonly options: TortureOptions,
  ) {
    this.random = new Random(options.seed, 'faults');
    this.nodeFaults = eachInTurn(NODE_FAULT_KINDS, this.random);
  }

  /** Returns the samples of the last part. */
  async run(): Promise<Samples> {
    await this.recover();
    for (const { at, to } of ROLLS) {
      await this.round();
      for (const [step, index] of this.random.shuffle(MEMBERS).entries()) {
        await this.roundsUntil(at + step * ROLL_STEP);
        await this.roll(index, to);
      }
    }
    await this.roundsUntil(OUTAGE_AT);
    await this.outlastRetention();
    return this.measure();
  }

  private get seconds(): number {
    return (performance.now() - this.startedAt) / 1000;
  }

  private async roundsUntil(fraction: number): Promise<void> {
    while (this.seconds < fraction * this.options.seconds) await this.round();
  }

  /** Disturbs a node, and another program for each of `programFaults`, at about the same time. */
  private async round(
    nodeFault = this.nodeFaults.next().value,
    programFaults = PROGRAM_FAULT_KINDS,
  ): Promise<void> {
    const services = eachInTurn(Object.values(this.application.services), this.random);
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
    this.options.say(`${kind} node-${index}${index === leader ? ', the leader' : ''}`);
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

  private async roll(index: number, version: Version): Promise<void> {
    const { nodes } = this.application;
    this.options.say(`roll node-${index} to ${version}`);
    await nodes.stop(index, 'SIGTERM');
    nodes.start(index, version);
    await this.recover();
    this.count(`roll a node to ${version}`);
  }

  /** Stops a consumer until only its protection keeps its events. A node fails while that is so. */
  private async outlastRetention(): Promise<void> {
    const { services, supervisor, observer, nodes, log } = this.application;
    const consumer = this.random.pick([services.mailer, services.sales]);
    const { name } = consumer;
    this.options.say(`stop ${name} for longer than retention`);
    await consumer.stopAll();
    const due = observer.lastIndex + RETAINED_LOGS.today;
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
  }

  /** Samples all processes while they are only frozen, because a restart would hide a leak. */
  private async measure(): Promise<Samples> {
    const { supervisor } = this.application;
    const seconds = MEASURED_PART * this.options.seconds;
    const end = Math.max(this.options.seconds, this.seconds + seconds);
    this.options.say('measure memory, descriptors and disk; no process restarts from here on');
    const timer = setInterval(
      () => supervisor.requestSamples(),
      Math.max(SAMPLE_MS_MIN, (1000 * seconds) / SAMPLES),
    );
    try {
      while (this.seconds < end) await this.round('freeze', ['freeze']);
      await supervisor.until('each process has enough samples', () =>
        [...supervisor.samples().values()].every(({ length }) => length >= SAMPLES_MIN),
      );
      return supervisor.samples();
    } finally {
      clearInterval(timer);
    }
  }

  /** Waits until all works again. So outages do not add up, and a wipe never meets a member that still rejoins. */
  private async recover(): Promise<void> {
    const { application } = this;
    await application.working();
    const { node, floor } = await application.nodes.healthy(application.observer.lastIndex);
    if (floor > this.floor) this.count(TRIMS);
    this.leader = node;
    this.floor = floor;
    this.options.onProgress?.(this.seconds);
  }

  private count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }
}

/** Yields all items in a random order before it repeats one. */
function* eachInTurn<Item>(items: readonly Item[], random: Random): Iterator<Item, never> {
  for (;;) yield* random.shuffle(items);
}
