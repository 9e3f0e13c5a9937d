import { TrimmedError, type ConsumedEvent } from '../../../../src/client';
import type { Progress } from '../../../../src/client/consumers/records';
import { RECORDS, type ConsumerPlan } from '../consumers/plan';
import type { World } from '../Program';
import type { CommittedLog } from './CommittedLogs';
import type { InstanceChecks } from './InstanceChecks';

/** The events that keep their order: those of one key, or all with the order `log`. */
interface Sequence {
  last: Event | null;
  /** The index of its last event whose writes are stored. */
  written: number;
  /** Whether an instance has reported that a trim has stopped it. */
  isStopped: boolean;
}

interface Event {
  readonly log: CommittedLog;
  readonly sequence: Sequence;
  readonly previous: Event | null;
  readonly runs: Run[];
  /** Its last run that has succeeded. */
  success: Run | null;
}

/** One call of the handler. It succeeds when it returns in time and, with `tx`, its writes are committed. */
export interface Run {
  readonly event: Event;
  readonly instance: InstanceChecks;
  /** The index of the last put of the lock when the run began. */
  readonly lock: number;
  readonly attempt: number;
  readonly signal: AbortSignal;
  hasReturned: boolean;
}

/** The promises of docs/consumers.md about events. It sees only the handlers' calls and the true log. */
export class ConsumerChecks {
  /** The last progress that is committed. */
  saved: Progress | null = null;
  /** When an event last succeeded, ms. */
  succeededAt = 0;
  /** Whether a trim has ended an instance. No event needs to be done then. */
  hasFailed = false;
  private readonly events = new Map<number, Event>();
  private readonly sequences = new Map<string, Sequence>();
  private readonly runsByTag = new Map<string, Run>();
  /** The successes whose events have run again. */
  private readonly repeated: Run[] = [];
  private lock = 0;
  private checkedTo = 0;
  /** Whether a trim has ever removed a log that the main reader of a new instance would need. */
  private wasOvertaken = false;

  constructor(
    private readonly world: World,
    readonly plan: ConsumerPlan,
  ) {
    world.times.watches.add(() => this.update());
  }

  /** The indexes of the events that must still succeed. */
  get unfinished(): number[] {
    this.update();
    return [...this.events.values()]
      .filter(({ success, sequence }) => success === null && !sequence.isStopped)
      .map(({ log }) => log.index);
  }

  get hasStoppedKeys(): boolean {
    return [...this.sequences.values()].some(({ isStopped }) => isStopped);
  }

  begins(instance: InstanceChecks, given: ConsumedEvent, attempt: number, signal: AbortSignal): Run {
    this.update();
    const { index, key, value } = given;
    const event = this.events.get(index);
    if (event?.log.key !== key || event.log.tag !== value) {
      this.violated(`Every event: log ${index} is no event ${value} of ${key}`);
      throw new Error('no event');
    }
    const { previous, sequence, success, runs } = event;
    const run = { event, instance, lock: this.lock, attempt, signal, hasReturned: false };
    instance.begins(run);
    if (previous?.success === null)
      this.violated(`Key's order: event ${index} runs before ${previous.log.index} has succeeded`);
    if (index <= sequence.written)
      this.violated(`Writes once: event ${index} runs after the commit for event ${sequence.written}`);
    if (success?.lock === this.lock) this.violated(`No repeat: event ${index} runs again under one lock`);
    if (index < (this.saved?.needed ?? 0)) this.violated(`No repeat: event ${index} was saved as done`);
    if (success !== null) this.repeated.push(success);
    runs.push(run);
    return run;
  }

  /** The run writes this tag through its `tx`. */
  writes(run: Run, tag: string): void {
    this.runsByTag.set(tag, run);
  }

  /** The handler returns, and its signal has not aborted. */
  returns(run: Run, usesTx: boolean): void {
    this.update();
    run.hasReturned = true;
    if (!usesTx) this.succeeded(run);
  }

  /** `handled` has resolved for this index. */
  handled(index: number): void {
    this.update();
    if (index > this.checkedTo) this.violated(`Handled: it resolves before there is a log ${index}`);
    this.expectDone(index, `Handled: it resolves for ${index}`);
  }

  /** An instance reports that a trim has stopped the key of this event. */
  keyStopped(index: number): void {
    const event = this.events.get(index);
    if (event === undefined || index > this.world.logs.floor || this.plan.trimsBefore === 'needed')
      this.violated(`Every event: a key is stopped at ${index} without cause`);
    else event.sequence.isStopped = true;
  }

  /** An instance has ended with this error. */
  failed(thrown: unknown): void {
    this.update();
    if (thrown instanceof TrimmedError && this.wasOvertaken) this.hasFailed = true;
    else this.violated(`No end: the consumer fails with ${String(thrown)}`);
  }

  /** Call it when all instances have ended. An instance may report its trouble after its successor began. */
  end(): void {
    this.update();
    for (const { event, instance, lock } of this.repeated)
      if (!instance.troubledLocks.has(lock))
        this.violated(`No repeat: event ${event.log.index} runs again after a clean end of the lock ${lock}`);
  }

  private update(): void {
    const { logs } = this.world;
    const first = this.saved?.[this.plan.order === 'log' ? 'needed' : 'next'] ?? Infinity;
    this.wasOvertaken ||= logs.floor >= first;
    for (const log of logs.all.slice(this.checkedTo)) this.committed(log);
    this.checkedTo = logs.last;
  }

  private committed(log: CommittedLog): void {
    const { index, key, kv, tag } = log;
    const run = this.runsByTag.get(tag);
    if (run !== undefined) this.written(run);
    if (kv === null && key.startsWith(this.plan.keyPrefix) && key !== RECORDS.marks) this.addEvent(log);
    if (key === RECORDS.lock && kv === 'put') this.lock = index;
    if (key !== RECORDS.progress) return;
    this.saved = JSON.parse(this.world.logs.valueAt(index)) as Progress;
    this.expectDone(this.saved.needed - 1, `Every event: the progress has reached ${this.saved.needed}`);
  }

  private addEvent(log: CommittedLog): void {
    const name = this.plan.order === 'log' ? '' : log.key;
    const sequence = this.sequences.get(name) ?? { last: null, written: 0, isStopped: false };
    sequence.last = { log, sequence, previous: sequence.last, runs: [], success: null };
    this.sequences.set(name, sequence);
    this.events.set(log.index, sequence.last);
  }

  private written(run: Run): void {
    const { log, sequence, success } = run.event;
    if (success !== null) this.violated(`Writes once: those of event ${log.index} are stored again`);
    if (!run.hasReturned) this.violated(`Writes once: a failed run of event ${log.index} has stored its own`);
    sequence.written = log.index;
    this.succeeded(run);
  }

  private succeeded(run: Run): void {
    run.event.success = run;
    this.succeededAt = this.world.times.now;
  }

  private expectDone(upTo: number, claim: string): void {
    for (const [index, { success }] of this.events)
      if (index <= upTo && success === null) this.violated(`${claim}, but event ${index} has not succeeded`);
  }

  private violated(words: string): void {
    this.world.cluster.violated(words);
  }
}
