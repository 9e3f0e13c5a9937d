import type { WorkRequest } from '../../../../src/shared/consumers/work';
import { Random } from '../../../support/Random';
import { ConsumerChecks } from '../checks/ConsumerChecks';
import { MS } from '../ClientProcess';
import { Program, type World } from '../Program';
import { Operator } from './Operator';
import { RECORDS, type ConsumerPlan } from './plan';
import { Worker } from './Worker';

/** After the faults, some event succeeds within this time, ms. It outlasts a lock, and three hanging calls. */
const STALL_MS = 40_000;

/** The moments at which an instance ends. By chance few ends would hit one of them. */
const MOMENTS = ['any', 'commit', 'commit', 'report', 'results', 'results'] as const;

/** Keeps the instances of one consumer running. Until `endsAt`, it also stops and crashes them. */
export class Workers {
  readonly checks: ConsumerChecks;
  private readonly all: Worker[] = [];
  private readonly random: Random;
  private readonly operator: Operator | null;
  private endsAt = 0;

  constructor(
    private readonly world: World,
    plan: ConsumerPlan,
    /** Called when an instance sends a transaction, or results. */
    private readonly onWrite: () => void,
    private readonly killLeader: () => void,
  ) {
    this.checks = new ConsumerChecks(world, plan);
    this.random = new Random(world.cluster.settings.seed, 'workers');
    this.operator = plan.hasOperator
      ? new Operator(new Program('O', world), this.checks, () => this.delayAnswers(1000))
      : null;
  }

  /** The programs that have not ended. The one that has worked last is first, where most faults strike. */
  get programs(): Program[] {
    const workers = this.all.toSorted((a, b) => b.instance.ranAt - a.instance.ranAt);
    return [...workers, this.operator]
      .flatMap((each) => each?.program ?? [])
      .filter(({ hasEnded }) => !hasEnded);
  }

  private get running(): Worker[] {
    return this.all.filter(({ isRunning }) => isRunning);
  }

  start(endsAt: number): void {
    this.endsAt = endsAt;
    this.operator?.start(endsAt);
    while (this.all.length < this.checks.plan.instances) this.add();
  }

  /**
   * Whether all events are done, `handled` has said so for this index at each instance, and no needless record
   * is left. Call it often after the last append. No instance is replaced by then, since a new one would hide
   * that another is stuck.
   */
  haveHandled(index: number): boolean {
    const { checks, world } = this;
    const [first] = checks.unfinished;
    const isKnown = checks.hasStoppedKeys || this.running.every(({ handledTo }) => handledTo >= index);
    const lack = ((): string | null => {
      if (first !== undefined)
        return `${checks.plan.harm === null ? 'Every event' : 'Other keys'}: ${first} is never done`;
      if (!isKnown) return `Handled: it never resolves for ${index}`;
      const { leftover } = checks;
      return leftover === undefined ? null : `Nothing left: the record ${leftover} stays`;
    })();
    if (lack !== null && world.times.since(Math.max(this.endsAt, checks.succeededAt)) > STALL_MS)
      world.cluster.violated(lack);
    return checks.hasFailed || lack === null;
  }

  stop(): void {
    for (const worker of this.running) worker.stop(0);
    if (this.operator !== null) this.operator.isStopped = true;
  }

  private add(): void {
    const { world, random } = this;
    const { cluster, times } = world;
    const worker: Worker = new Worker(
      new Program(`W${this.all.length + 1}`, world),
      this.checks,
      () => this.restart(worker),
      () => this.crashed(),
    );
    const { instance, program } = worker;
    const [moment, dueAt] = [random.pick(MOMENTS), times.now + random.below(random.pick([1000, 8000]))];
    const reached = (now: (typeof MOMENTS)[number]): void => {
      if (now === moment && times.now >= dueAt) this.replace(worker);
    };
    this.all.push(worker);
    cluster.at(Math.ceil(dueAt) * MS, () => reached('any'));
    program.network.onBody = (body, { headers }) => {
      if (body.includes(RECORDS.marks)) reached('commit');
      if (body.includes('"logs"')) this.onWrite();
      world.transactions.sent(body, headers);
      if (!body.includes('"running"') || instance.isPlain) return;
      const request = JSON.parse(body) as WorkRequest;
      instance.sent(request);
      if (request.unsaved !== undefined) reached('report');
      if (request.done.length + request.results.length === 0) return;
      this.onWrite();
      reached('results');
    };
  }

  private crashed(): void {
    const { cluster } = this.world;
    if (this.checks.plan.crashesLeader) cluster.at(cluster.now, this.killLeader);
    this.add();
  }

  /** The workers then go on for a while with the events that they have. */
  private delayAnswers(ms: number): void {
    const until = this.world.cluster.now + ms * MS;
    for (const { down, answer } of this.running.flatMap(({ program }) => program.network.open))
      if (answer?.request === 'POST /v1/work') down.silentUntil = Math.max(down.silentUntil, until);
  }

  /** Replaces an instance that a trim has ended, if an operator will let it go on. */
  private restart(worker: Worker): void {
    if (this.operator === null || !worker.isRunning) return;
    worker.stop(0);
    this.add();
  }

  private replace(worker: Worker): void {
    const { times, profile } = this.world;
    if (!worker.isRunning || times.now >= this.endsAt) return;
    // Without faults, the runs of each event are counted. A stop would begin the search for a bad one anew.
    if (this.checks.plan.harm !== null && profile.faults === 'none') return;
    const afterMs = this.random.pick([0, 2, 20]);
    if (profile.faults !== 'none' && this.random.perMille(600)) worker.crash(afterMs);
    else worker.stop(afterMs);
    this.add();
  }
}
