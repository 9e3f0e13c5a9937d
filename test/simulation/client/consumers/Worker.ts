import { consume, consumeBatches, RequestError, type Consumer } from '../../../../src/client';
import { STOP_OVERRUN_MS } from '../../../../src/client/consumers/consumerLimits';
import { EVENTS_PREFIX } from '../../../../src/shared/consumers/records';
import type { ConsumerChecks } from '../checks/ConsumerChecks';
import { InstanceChecks } from '../checks/InstanceChecks';
import { LASTING_MS } from '../checks/LockChecks';
import { MS } from '../ClientProcess';
import { lingerAfterHold, someTtlMs } from '../locks';
import type { Program } from '../Program';
import { Handlers } from './handler';
import { PlainLoop } from './PlainLoop';
import { NAME, RECORDS } from './plan';

/** The default deadline of a stop, and how long a stop may take beyond its deadline on a slow clock, ms. */
const STOP_MS = 10_000;
const OVERRUN_MS = 5000;

/** A process with one instance of the consumer, from its start to its stop or its crash. */
export class Worker {
  readonly instance: InstanceChecks;
  /** Whether it is neither stopping nor gone. */
  isRunning = true;
  /** The highest index for which `handled` has resolved. */
  handledTo = 0;
  private readonly concurrency: number;
  private readonly ttlMs: number;
  /** When each of its commits began and ended, ms. */
  private readonly commits: { readonly from: number; readonly to: number }[] = [];
  private wake = (): void => undefined;
  private readonly stopped = new Promise<void>((wake) => (this.wake = wake));

  constructor(
    readonly program: Program,
    private readonly checks: ConsumerChecks,
    /** Called when `done` rejects. */
    private readonly onFailed: () => void,
    /** Called when an event has crashed it, unless it was ending anyway. */
    private readonly onCrashed: () => void,
  ) {
    const { process, random } = program;
    this.concurrency = random.pick([1, 2, 3, 16]);
    this.ttlMs = checks.plan.harm === null ? someTtlMs(program) : 1000;
    this.instance = new InstanceChecks(program, this.concurrency);
    this.instance.shared = random.perMille(checks.plan.shared);
    this.instance.isPlain = checks.plan.plain > 0 && random.perMille(checks.plan.plain);
    checks.sharing.instances.add(this.instance);
    process.clockRate = random.between(950, 1000) / 1000;
    process.after(random.below(300), () => {
      (this.instance.isPlain ? this.runPlain() : this.run()).catch((thrown: unknown) =>
        process.violated(`threw ${String(thrown)}`),
      );
    });
  }

  /** Ends it by `stop` or by `close`. */
  stop(afterMs: number): void {
    this.isRunning = false;
    this.program.process.after(afterMs, () => this.wake());
  }

  /** Ends the process. The requests that have not left yet may arrive late, even after its pair's end. */
  crash(afterMs: number): void {
    const { process, network, random } = this.program;
    const { cluster } = process;
    const lateMs = random.pick([0, 0, random.below(this.ttlMs), this.ttlMs + 100, this.ttlMs + 500]);
    const arrivesAt = cluster.now + lateMs * MS;
    this.isRunning = false;
    for (const { up } of network.open) up.silentUntil = Math.max(up.silentUntil, arrivesAt);
    cluster.at(cluster.now + afterMs * MS, () => {
      process.note(`CRASH, with requests that are ${lateMs} ms late`);
      process.hasCrashed = this.program.hasEnded = true;
      this.instance.troubled();
    });
    cluster.at(arrivesAt + (afterMs + 100) * MS, () => network.open.forEach((each) => each.reset()));
  }

  private crashInCall(): Promise<never> {
    if (this.isRunning) this.onCrashed();
    this.crash(0);
    return new Promise(() => undefined);
  }

  private async run(): Promise<void> {
    const { program, instance } = this;
    this.timeCommits();
    this.doubtCommits();
    const consumer = this.consume();
    const done = consumer.done.then(
      () => {
        if (!instance.isStopped) program.process.violated('No end: done resolves without a stop');
      },
      (thrown: unknown) => this.failed(thrown),
    );
    const stopping = new AbortController();
    const polls = this.pollHandled(consumer, stopping.signal);
    await this.stopped;
    stopping.abort();
    await this.end(consumer, done);
    if (instance.live.length > 0) program.process.violated('Nothing left: a handler runs after the end');
    await polls;
    if (instance.ticket.index === 0 || program.world.profile.faults !== 'none')
      lingerAfterHold(program, this.ttlMs);
    await program.checkNothingLeft();
    program.hasEnded = true;
  }

  private async runPlain(): Promise<void> {
    const { program, checks, instance } = this;
    const { timeoutMs, ...options } = this.chooseOptions();
    const handlers = new Handlers(program, checks, instance, { ...options, timeoutMs }, () =>
      this.crashInCall(),
    );
    this.handledTo = Infinity;
    void this.stopped.then(() => (instance.isStopped = true));
    await new PlainLoop(program, instance, handlers, options, (text) => this.reported(text))
      .run()
      .catch((thrown: unknown) => this.failed(thrown));
    program.hasEnded = true;
  }

  private failed(thrown: unknown): void {
    this.instance.troubled();
    this.checks.failed(thrown);
    this.onFailed();
  }

  private timeCommits(): void {
    const { client, world } = this.program;
    const commit = client.calls.commit.bind(client.calls);
    client.calls.commit = (...parts) => {
      const from = world.times.now;
      const result = commit(...parts);
      const ended = (): void => void this.commits.push({ from, to: world.times.now });
      result.then(ended, ended);
      return result;
    };
  }

  /**
   * Replaces the results of some commits by errors. Such a commit is stored, refused, or still on its way.
   */
  private doubtCommits(): void {
    const { client, process, random } = this.program;
    const commit = client.calls.commit.bind(client.calls);
    client.calls.commit = async (logs, conditions, limit) => {
      // Few commits are those of revived events.
      const factor = logs.some(({ key }) => key.startsWith(EVENTS_PREFIX)) ? 10 : 1;
      if (logs[0]?.key !== RECORDS.marks || !random.perMille(factor * this.checks.plan.inDoubt))
        return commit(logs, conditions, limit);
      // A real error ends the retries. This one does not.
      const { deadline, signal } = limit;
      const endsAt = Math.min(limit.endsAt, performance.now() + this.ttlMs);
      const send = (): Promise<unknown> =>
        commit(logs, conditions, { deadline, endsAt, signal }).catch(() => undefined);
      // Later commits may be confirmed before the error is known.
      if (random.perMille(600)) await send().then(() => process.sleep(random.below(100)));
      else process.after(random.pick([0, 150]), () => void send());
      throw new RequestError(
        random.pick(['UNKNOWN_OUTCOME', 'STALE_NONCE', 'INTERNAL'] as const),
        'simulated',
      );
    };
  }

  private chooseOptions() {
    const { program, checks, instance, concurrency, ttlMs } = this;
    const { order, keyPrefix, isSlow, minAges } = checks.plan;
    const timeoutMs = isSlow ? LASTING_MS : program.random.pick([300, 1500]);
    const retryMs = [program.random.pick([5, 100, 500]), 1000] as const;
    const minAgeMs = (instance.minAgeMs = minAges.length === 0 ? 0 : program.random.pick(minAges));
    const { shared, isPlain } = instance;
    const maxAttempts = (instance.maxAttempts =
      checks.plan.maxAttempts[program.random.below(checks.plan.maxAttempts.length)]);
    const options = {
      order,
      keyPrefix,
      from: 1,
      shared,
      concurrency,
      ttlMs,
      timeoutMs,
      retryMs,
      minAgeMs,
      maxAttempts,
    };
    program.process.note(`consumes${isPlain ? ' over HTTP' : ''} with ${JSON.stringify(options)}`);
    return options;
  }

  private consume(): Consumer {
    const { program, checks, instance } = this;
    const { withBatches } = checks.plan;
    const options = this.chooseOptions();
    const onError = (error: unknown, event?: { readonly index: number }): void => {
      program.process.note(`reports for ${event?.index ?? 'a batch'}: ${String(error)}`);
    };
    const onTrouble = (error: unknown): void => {
      program.process.note(`reports for itself: ${String(error)}`);
      this.reported(String(error));
    };
    const handlers = new Handlers(program, checks, instance, options, () => this.crashInCall());
    if (withBatches === 0 || !program.random.perMille(withBatches))
      return consume(program.client, NAME, { ...options, onError, onTrouble }, handlers.ofEvent);
    const maxEvents = (instance.maxEvents = program.random.pick([2, 5, 500]));
    const { order: _, concurrency: __, ...ofBatches } = { ...options, maxEvents, onError, onTrouble };
    program.process.note(`takes batches of ${maxEvents}`);
    return consumeBatches(program.client, NAME, ofBatches, handlers.ofBatch);
  }

  private reported(text: string): void {
    const { process, world } = this.program;
    if (text.includes('have no room') && this.checks.plan.room < Infinity) return;
    // The instance now puts its pair anew, and a stop may cancel that.
    if (text.includes('was reset')) lingerAfterHold(this.program, this.ttlMs);
    const [, trimmed] = /its event (\d+) was trimmed/.exec(text) ?? [];
    if (trimmed !== undefined) this.checks.keyStopped(this.instance, Number(trimmed));
    else if (
      world.profile.faults !== 'none' ||
      this.checks.plan.harm !== null ||
      /did not stop within|an aborted call|are trimmed|was reset/.test(text) ||
      (text.includes('the last save') && (this.isDelayedByOperator || this.isDelayedByCluster))
    )
      this.instance.troubled();
    else process.violated(`No end: without a fault, the consumer reports ${text}`);
  }

  /**
   * An operator's request refuses the next save under the same lock. A slow cluster may lack the time for a
   * second try. That try may also fall into a stop that has begun after the request.
   */
  private get isDelayedByOperator(): boolean {
    const { logs, times } = this.program.world;
    const { isSlow, hasOperator } = this.checks.plan;
    const index = logs.lastOf(RECORDS.control);
    const secondTry =
      logs.lastOf(RECORDS.lock) < index
        ? logs.all.slice(index).find(({ key }) => key === RECORDS.progress)
        : undefined;
    const delayedAt = (secondTry ?? logs.all[index - 1])?.at ?? -Infinity;
    return isSlow && hasOperator && times.now - delayedAt < STOP_OVERRUN_MS;
  }

  /** A stop has time for three commits. A slow cluster may take longer than that share for any of them. */
  private get isDelayedByCluster(): boolean {
    const { now } = this.program.world.times;
    const commits = [...this.commits, { from: this.instance.lastSaveAt, to: now }];
    const waits = commits.map(({ from, to }) => to - Math.max(from, now - STOP_OVERRUN_MS));
    return this.checks.plan.isSlow && waits.some((ms) => ms > STOP_OVERRUN_MS / 3);
  }

  private async end(consumer: Consumer, done: Promise<void>): Promise<void> {
    const { program } = this;
    const closes = (program.closes = program.random.perMille(300));
    const deadline = closes ? STOP_MS : program.random.pick([0, 50, STOP_MS, STOP_MS]);
    const what = closes ? 'close' : `stop within ${deadline} ms`;
    const givesUpAt = program.process.now() + deadline + STOP_OVERRUN_MS;
    this.instance.isStopped = true;
    const within = deadline / program.process.clockRate + OVERRUN_MS;
    await program.call(what, {}, { within }, async () => {
      await (closes ? program.client.close() : consumer.stop({ deadline }));
      await done;
    });
    // A stop that has used up its time leaves the delete of the pair running.
    if (program.process.now() >= givesUpAt) lingerAfterHold(program, this.ttlMs);
  }

  private async pollHandled(consumer: Consumer, signal: AbortSignal): Promise<void> {
    const { process, random, world } = this.program;
    const deadline = this.checks.plan.isSlow ? 5000 : 300;
    for (let index = 0; !signal.aborted;) {
      const { last } = world.logs;
      // An instance that kept asking for a log that never comes would look stuck.
      const ahead = index > last ? last : last + 1;
      index = random.pick([last, ahead, this.checks.unfinished[0] ?? last]);
      try {
        await consumer.handled(index, { deadline, signal });
        this.checks.handled(index);
        this.handledTo = Math.max(this.handledTo, index);
      } catch (thrown) {
        const isLate = thrown instanceof RequestError && thrown.code === 'BUSY';
        if (!isLate && thrown !== signal.reason) this.checks.failed(thrown);
      }
      await process.sleep(random.between(1, 2000));
    }
  }
}
