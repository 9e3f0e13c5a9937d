import { TrimmedError, type BatchContext, type ConsumedEvent } from '../../../../src/client';
import { BLAME } from '../../../../src/consumers/keys/FailingKeys';
import {
  countsIn,
  eventKeysOf,
  parseDead,
  parseWaiting,
  REVIVED,
  type Death,
} from '../../../../src/shared/consumers/eventRecords';
import { keyHashOf } from '../../../../src/shared/consumers/keyHash';
import {
  EVENTS_PREFIX,
  type Control,
  type Mark,
  type Progress,
} from '../../../../src/shared/consumers/records';
import { Random } from '../../../support/Random';
import { BadEvents } from '../consumers/BadEvents';
import { alwaysDies, NAME, RECORDS, type ConsumerPlan } from '../consumers/plan';
import type { World } from '../Program';
import type { CommittedLog } from './CommittedLogs';
import { DeathChecks } from './DeathChecks';
import { Generation, isDone, isOpen, type Event, type Grave } from './Generation';
import type { InstanceChecks } from './InstanceChecks';
import { SharingChecks } from './SharingChecks';
import { WaitChecks } from './WaitChecks';

/**
 * One event in a call of the handler. It succeeds when it returns in time and, with `tx`, its writes are
 * committed.
 */
export interface Run {
  readonly event: Event;
  readonly instance: InstanceChecks;
  /** The index of its worker's pair, and that of the leader's last put of the lock when the run began. */
  readonly pair: number;
  readonly lock: number;
  /** The epoch that its worker knew then. */
  readonly epoch: number;
  readonly attempt: number;
  readonly signal: AbortSignal;
  /** The death after which it runs; null if its event has never died. */
  readonly grave: Grave | null;
  /** The run of a revived event always has a transaction. */
  usesTx: boolean;
  hasReturned: boolean;
  gaveUp: boolean;
}

/** The promises of docs/consumers.md about events. It sees only the handlers' calls and the true log. */
export class ConsumerChecks {
  /** When an event last succeeded, died or was skipped, ms. */
  succeededAt = 0;
  /** Whether a trim has ended an instance without an operator. No event needs to be done then. */
  hasFailed = false;
  readonly sharing: SharingChecks;
  readonly deaths: DeathChecks;
  readonly waits: WaitChecks;
  /** An instance goes on in an earlier generation until it learns of the reset. */
  private readonly generations = new Map<string, Generation>();
  private present: Generation;
  private readonly badEvents: BadEvents;
  private readonly runsByTag = new Map<string, Run>();
  /** The successes whose events have run again. */
  private readonly repeated: Run[] = [];
  private lastSuccess: Run | null = null;
  private lock = 0;
  /** The last mark, until the writes of its transaction have followed. */
  private mark: Mark | null = null;
  private checkedTo = 0;
  /** Whether a trim has ever removed a log that the main reader of a new instance would need. */
  private wasOvertaken = false;

  constructor(
    private readonly world: World,
    readonly plan: ConsumerPlan,
  ) {
    this.present = new Generation(plan);
    this.sharing = new SharingChecks(world, plan);
    this.deaths = new DeathChecks(world, plan);
    this.waits = new WaitChecks(world, this.sharing.knownWithinMs);
    this.badEvents = new BadEvents(world, plan);
    world.times.watches.add(() => this.update());
  }

  get saved(): Progress | null {
    return this.present.saved;
  }

  /** The indexes of the events that must still succeed. */
  get unfinished(): number[] {
    this.update();
    const { unfinished, revived } = this.present;
    return [...unfinished.filter(({ sequence }) => !sequence.isStopped), ...revived].map(
      ({ log }) => log.index,
    );
  }

  /** The indexes of the events that have dead records. */
  get dead(): number[] {
    this.update();
    return this.present.dead.map(({ log }) => log.index);
  }

  /** The key of a record that should be deleted: one of an old generation, or the wait of a done event. */
  get leftover(): string | undefined {
    const { present } = this;
    const { all } = eventKeysOf(NAME, present.control?.generation ?? '');
    const isLeft = (key: string): boolean => {
      const event = present.events.get(present.waits.get(key)?.index ?? 0);
      return !key.startsWith(all) || (event !== undefined && !isOpen(event) && !event.sequence.isStopped);
    };
    return this.eventRecords.find(isLeft);
  }

  /** The keys of the records of waiting and dead events. */
  get eventRecords(): string[] {
    return [...this.world.logs.pairsAt(this.checkedTo).keys()].filter((key) => key.startsWith(EVENTS_PREFIX));
  }

  get hasStoppedKeys(): boolean {
    return this.present.hasStoppedKeys;
  }

  /** Whether only a skip or a death can end this event. */
  alwaysFails(index: number): boolean {
    const { plan, world } = this;
    return (
      (plan.hasOperator || alwaysDies(plan)) &&
      new Random(world.cluster.settings.seed, `log ${index}`).perMille(20)
    );
  }

  /** Call it before a trim. Returns the function to call when that has succeeded. */
  trimBegins(index: number, force: boolean): () => void {
    this.update();
    const { present, deaths } = this;
    const check = deaths.trimBegins(present, index, force, () => this.present === present);
    return () => {
      this.update();
      check();
    };
  }

  begins(instance: InstanceChecks, given: ConsumedEvent, attempt: number, signal: AbortSignal): Run {
    this.update();
    const { index, key, value } = given;
    const generation = this.generations.get(instance.ticket.generation) ?? this.present;
    const event = generation.events.get(index);
    if (event?.log.key !== key || event.log.tag !== value) {
      this.violated(`Every event: log ${index} is no event ${value} of ${key}`);
      throw new Error('no event');
    }
    const { runs, grave } = event;
    const { index: pair, epoch } = instance.ticket;
    const run = {
      event,
      instance,
      pair,
      lock: this.lock,
      epoch,
      attempt,
      signal,
      grave,
      usesTx: grave !== null,
      hasReturned: false,
      gaveUp: false,
    };
    const last = runs.findLast((each) => each.pair === pair);
    const followsConflict = last?.attempt === attempt && last.usesTx && last.grave === grave;
    instance.begins(run, followsConflict);
    this.sharing.begins(run, given.entry.createdAt, followsConflict);
    if (!followsConflict) this.waits.begins(run, generation);
    this.deaths.checkAttempt(run);
    let { previous } = event;
    while (previous !== null && (isDone(previous) || previous.runs.at(-1)?.signal === signal))
      ({ previous } = previous);
    if (previous !== null)
      this.violated(`Key's order: event ${index} runs before ${previous.log.index} has succeeded`);
    // A plain worker does not know that it has lost its pair. Its writes are refused then.
    if (!instance.isPlain || this.sharing.hasPair(pair)) this.checkRepeat(run, generation.saved);
    runs.push(run);
    this.badEvents.begins(run);
    return run;
  }

  /** Call it before {@link begins} for each of the events. */
  batchBegins(instance: InstanceChecks, batch: readonly ConsumedEvent[], context: BatchContext): void {
    this.update();
    const { events } = this.generations.get(instance.ticket.generation) ?? this.present;
    const { finishedBefore, attempt } = context;
    if (batch.length === 0 || batch.length > (attempt > 1 ? 1 : (instance.maxEvents ?? 0)))
      this.violated(`Starts: a batch has ${batch.length} events at attempt ${attempt}`);
    const finished = [...events.values()].filter(({ success }) => success !== null);
    const last = this.lastSuccess;
    const isRight =
      last?.pair === instance.ticket.index
        ? finishedBefore === last.event.log.index + 1
        : finishedBefore === null || finished.some(({ log }) => log.index + 1 === finishedBefore);
    if (!isRight)
      this.violated(`Handled: the batch from ${batch[0]?.index} has finishedBefore ${finishedBefore}`);
  }

  /** Whether this run must end its process or its lock. */
  isHarmful(run: Run): boolean {
    return this.badEvents.isHarmful(run, this.present.unfinished);
  }

  /** The run writes this tag through its `tx`. */
  writes(run: Run, tag: string): void {
    run.usesTx = true;
    this.runsByTag.set(tag, run);
  }

  /** The handler returns, and its signal has not aborted. */
  returns(run: Run): void {
    this.update();
    run.hasReturned = true;
    if (!run.usesTx) this.succeeded(run);
  }

  /** `handled` has resolved for this index. */
  handled(index: number): void {
    this.update();
    if (index > this.checkedTo) this.violated(`Handled: it resolves before there is a log ${index}`);
    const isDoneIn = ({ unfinished }: Generation): boolean =>
      unfinished.every(({ log }) => log.index > index);
    if (![...this.generations.values()].some(isDoneIn))
      this.expectDone(index, `Handled: it resolves for ${index}`);
  }

  /** An instance reports that a trim has stopped the key of this event. */
  keyStopped({ ticket }: InstanceChecks, index: number): void {
    this.update();
    const { events, floor } = this.generations.get(ticket.generation) ?? this.present;
    const event = events.get(index);
    if (event === undefined || index > floor || this.plan.trimsBefore === 'needed')
      this.violated(`Every event: a key is stopped at ${index} without cause`);
    else event.sequence.isStopped = !this.plan.hasOperator;
  }

  /** An instance has ended with this error. */
  failed(thrown: unknown): void {
    this.update();
    if (thrown instanceof TrimmedError && this.wasOvertaken) this.hasFailed = !this.plan.hasOperator;
    else this.violated(`No end: the consumer fails with ${String(thrown)}`);
  }

  /** Call it when all instances have ended. An instance may report its trouble after its successor began. */
  end(): void {
    this.update();
    for (const { event, instance, pair } of this.repeated)
      if (!instance.troubledPairs.has(pair))
        this.violated(`No repeat: event ${event.log.index} runs again after a clean end of the pair ${pair}`);
  }

  private checkRepeat(run: Run, saved: Progress | null): void {
    const { event, grave } = run;
    if (grave !== null) {
      this.deaths.begins(run, grave);
      return;
    }
    const { log, sequence, success, isSkipped, isLost } = event;
    const { index } = log;
    if (index <= sequence.written)
      this.violated(`Writes once: event ${index} runs after the commit for event ${sequence.written}`);
    // Its worker may not have heard of a skip yet.
    if (index < (saved?.needed ?? 0) && !isSkipped && !isLost)
      this.violated(`No repeat: event ${index} was saved as done`);
    if (success === null || (success.instance.isPlain && success.epoch < this.lock)) return;
    if (this.sharing.hasPair(success.pair))
      this.violated(`No repeat: event ${index} runs again while the worker of its success has its pair`);
    this.repeated.push(success);
  }

  private update(): void {
    const { logs } = this.world;
    const first = this.saved?.[this.plan.order === 'log' ? 'needed' : 'next'] ?? Infinity;
    this.wasOvertaken ||= logs.floor >= first;
    this.present.floor = logs.floor;
    for (const log of logs.all.slice(this.checkedTo)) this.committed(log);
    this.checkedTo = logs.last;
  }

  private committed(log: CommittedLog): void {
    const { index, key, kv, tag } = log;
    const run = this.runsByTag.get(tag);
    if (run !== undefined) this.written(run, log);
    for (const generation of new Set([this.present, ...this.generations.values()])) generation.add(log);
    this.sharing.committed(log);
    if (key.startsWith(EVENTS_PREFIX)) this.recordChanged(log);
    if (key === RECORDS.lock && kv === 'put') this.lock = index;
    if (key === RECORDS.control) this.controlPut(JSON.parse(this.world.logs.valueAt(index)) as Control, log);
    if (key === RECORDS.marks) this.mark = JSON.parse(this.world.logs.valueAt(index)) as Mark;
    if (key === RECORDS.progress)
      this.progressPut(JSON.parse(this.world.logs.valueAt(index)) as Progress, index);
    if (index === log.runEnd) this.transactionEnded();
  }

  private controlPut(control: Control, log: CommittedLog): void {
    const { generation, skippedTo = 0 } = control;
    if (skippedTo > this.world.logs.floor)
      this.violated(`Every event: log ${skippedTo} is skipped as trimmed`);
    if (this.generations.size > 0 && !this.generations.has(generation))
      this.present = new Generation(this.plan);
    this.generations.set(generation, this.present);
    const { length } = this.present.unfinished;
    this.present.obey(control);
    this.waits.controlPut(control, log);
    if (this.present.unfinished.length < length) this.succeededAt = this.world.times.now;
  }

  private recordChanged(log: CommittedLog): void {
    const { key, kv, index: pair } = log;
    const { present, world } = this;
    const { all, waiting, dead } = eventKeysOf(NAME, present.control?.generation ?? '');
    if (!key.startsWith(all)) {
      if (kv === 'put') this.violated(`Nothing left: ${key} is put after a reset`);
      return;
    }
    const wait = key.startsWith(waiting) ? parseWaiting(key.slice(waiting.length)) : null;
    const event = present.events.get((wait ?? parseDead(key.slice(dead.length), pair))?.index ?? 0);
    if (event === undefined) {
      this.violated(`Every event: ${key} is the record of no event`);
      return;
    }
    const { index } = event.log;
    if (wait === null) {
      this.succeededAt = world.times.now;
      if (kv !== 'put') {
        this.deaths.deleted(event, log, this.mark?.done.some((each) => each.index === index) === true);
        return;
      }
      if ((JSON.parse(world.logs.valueAt(pair)) as Death).error === BLAME) this.badEvents.blamed(index);
      this.deaths.died(event, log);
    } else if (kv === 'put') {
      present.waits.set(key, { ...wait, pair });
      event.wasBlamed ||= wait.kind === 'blamed';
      if (wait.kind === 'blamed') this.badEvents.blamed(index);
    } else present.waits.delete(key);
  }

  private progressPut(progress: Progress, index: number): void {
    const { present, generations, world } = this;
    if (generations.get(progress.generation) !== present) this.violated('Every event: a save undoes a reset');
    const isReset = present.saved === null && generations.size > 1;
    if (isReset) for (const log of world.logs.all.slice(progress.next - 1, index)) present.add(log);
    present.saved = progress;
    this.checkShown(progress);
    this.expectDone(progress.needed - 1, `Every event: the progress has reached ${progress.needed}`);
  }

  /** A new leader would take an event as done that is neither listed nor recorded. */
  private checkShown(progress: Progress): void {
    const { control, waits, unfinished } = this.present;
    const hashOf = keyHashOf({ generation: progress.generation, order: control?.order ?? '' });
    const firsts = new Map(Object.entries(progress.behind));
    for (const wait of waits.values()) if (countsIn(progress, wait)) firsts.set(wait.hash, wait.index);
    for (const { log } of unfinished)
      if (log.index < (firsts.get(hashOf(log.key)) ?? progress.next))
        this.violated(`Every event: the progress and the records show event ${log.index} as done`);
  }

  private transactionEnded(): void {
    this.deaths.transactionEnded();
    const done = this.mark?.done ?? [];
    this.mark = null;
    for (const { keyHash, index } of done) {
      const event = this.present.events.get(index);
      if (event === undefined || (keyHash.endsWith(REVIVED) ? isOpen(event) : !isDone(event)))
        this.violated(`Every event: ${index} has a mark, but is not done`);
    }
  }

  private written(run: Run, write: CommittedLog): void {
    const { log, sequence, success, isSkipped, grave } = run.event;
    if ((isSkipped && grave === null) || this.present.events.get(log.index) !== run.event)
      this.violated(`Writes once: those of event ${log.index} are stored after its skip or a reset`);
    // A batch has no `tx`, so after a crash its events may run again at an instance that has.
    if (success?.usesTx === true) this.violated(`Writes once: those of event ${log.index} are stored again`);
    if (!run.hasReturned) this.violated(`Writes once: a failed run of event ${log.index} has stored its own`);
    if (grave !== null) {
      this.deaths.written(run, write);
      return;
    }
    sequence.written = log.index;
    this.succeeded(run);
  }

  private succeeded(run: Run): void {
    run.event.success = this.lastSuccess = run;
    this.succeededAt = this.world.times.now;
  }

  private expectDone(upTo: number, claim: string): void {
    const index = this.present.unfinished[0]?.log.index ?? Infinity;
    if (index <= upTo) this.violated(`${claim}, but event ${index} has not succeeded`);
  }

  private violated(words: string): void {
    this.world.cluster.violated(words);
  }
}
