import { Random } from '../../../support/Random';
import { ConsumerChecks } from '../checks/ConsumerChecks';
import { MS } from '../ClientProcess';
import { appendAtLeader } from '../locks';
import type { Connection } from '../network/Connection';
import { Program, type World } from '../Program';
import { Operator } from './Operator';
import { RECORDS, type ConsumerPlan } from './plan';
import { Worker } from './Worker';

/** After the faults, some event succeeds within this time, ms. It outlasts a lock, and three hanging calls. */
const STALL_MS = 40_000;

/** The time to read one page in a slow cluster, ms. */
const SLOW_PAGE_MS = 1000;

/** The moments at which an instance ends. By chance few ends would hit one of them. */
const MOMENTS = ['any', 'commit', 'commit', 'first save', 'save', 'read by key'] as const;

/** Keeps the instances of one consumer running. Until `endsAt`, it also stops and crashes them. */
export class Workers {
  readonly checks: ConsumerChecks;
  private readonly all: Worker[] = [];
  private readonly random: Random;
  private readonly operator: Operator | null;
  private endsAt = 0;
  private controlWatch: Connection | null = null;

  constructor(
    private readonly world: World,
    plan: ConsumerPlan,
    /** Called when an instance sends a transaction. */
    private readonly onWrite: () => void,
  ) {
    this.checks = new ConsumerChecks(world, plan);
    this.random = new Random(world.cluster.settings.seed, 'workers');
    this.operator = plan.hasOperator
      ? new Operator(new Program('O', world), this.checks, () => this.delay(this.controlWatch, 1000))
      : null;
  }

  /** The programs that have not ended. The one that has worked last is first, where most faults strike. */
  get programs(): Program[] {
    const workers = this.all.toSorted((a, b) => b.instance.lock - a.instance.lock);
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
   * Whether all events are done, and `handled` has said so for this index at each instance. Call it often
   * after the last append. No instance is replaced by then, since a new one would hide that another is stuck.
   */
  haveHandled(index: number): boolean {
    const { checks, world } = this;
    const [first] = checks.unfinished;
    // After a skip, one scan may read the whole log in the plan's tiny pages, and find no event.
    const { isSlow, hasOperator, pageLogs } = checks.plan;
    const scanMs = isSlow && hasOperator ? (SLOW_PAGE_MS * index) / pageLogs : 0;
    if (world.times.since(Math.max(this.endsAt, checks.succeededAt)) > STALL_MS + scanMs)
      world.cluster.violated(
        first === undefined
          ? `Handled: it never resolves for ${index}`
          : `${checks.plan.harm === null ? 'Every event' : 'Other keys'}: ${first} is never done`,
      );
    const isKnown = checks.hasStoppedKeys || this.running.every(({ handledTo }) => handledTo >= index);
    return checks.hasFailed || (first === undefined && isKnown);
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
      () => this.add(),
    );
    const { instance, program } = worker;
    const [moment, dueAt] = [random.pick(MOMENTS), times.now + random.below(random.pick([1000, 8000]))];
    const reached = (now: (typeof MOMENTS)[number]): void => {
      if (now === moment && (now === 'first save' || times.now >= dueAt)) this.replace(worker);
    };
    this.all.push(worker);
    cluster.at(Math.ceil(dueAt) * MS, () => reached('any'));
    program.network.onRequest = ({ searchParams }, connection) => {
      const key = searchParams.get('key') ?? '';
      if (key === RECORDS.control && searchParams.has('follow')) this.controlWatch = connection;
      if (!this.checks.plan.keys.includes(key)) return;
      if (times.now < this.endsAt && random.perMille(150)) this.overtakeRead(key, connection);
      reached('read by key');
    };
    program.network.onBody = (body, { headers }) => {
      const { saveCount } = instance;
      if (body.includes(RECORDS.marks)) reached('commit');
      if (body.includes('"logs"')) this.onWrite();
      world.transactions.sent(body, headers);
      instance.sent(body);
      if (instance.saveCount > saveCount) reached(saveCount === 0 ? 'first save' : 'save');
    };
  }

  /** Delays the answer to a read by key, so that the main reader first passes a new event of that key. */
  private overtakeRead(key: string, connection: Connection): void {
    const { cluster, appends } = this.world;
    this.delay(connection, 50);
    appendAtLeader(cluster, key, appends.newOrder()());
  }

  private delay(connection: Connection | null, ms: number): void {
    if (connection === null) return;
    connection.down.silentUntil = Math.max(connection.down.silentUntil, this.world.cluster.now + ms * MS);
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
