import { BLAME } from '../../../../src/consumers/keys/FailingKeys';
import type { Death } from '../../../../src/shared/consumers/eventRecords';
import type { ConsumerPlan } from '../consumers/plan';
import type { World } from '../Program';
import type { CommittedLog } from './CommittedLogs';
import type { Run } from './ConsumerChecks';
import type { Event, Generation, Grave } from './Generation';

/** A node may believe for this long that the disks are still full, ms. */
const FULL_KNOWN_MS = 1500;

/** The rules of dead events: why one may die, when it may run again, and what may end its record. */
export class DeathChecks {
  /** The events that an operator has ever asked to skip. Such a request may arrive late. */
  readonly skipping = new Set<number>();
  /** The dead event of each revived run whose writes are in the present transaction. */
  private readonly writing: Event[] = [];
  /** The highest index of any trim, and of one that may pass dead events: with `force`, or on full disks. */
  private askedTo = 0;
  private forcedTo = 0;
  private fullAt = -Infinity;

  constructor(
    private readonly world: World,
    private readonly plan: ConsumerPlan,
  ) {
    world.times.watches.add(() => this.watchDisks());
  }

  died(event: Event, { index: pair }: CommittedLog): void {
    const { grave, success, log } = event;
    if (grave === null ? success?.usesTx === true : grave.end !== null)
      this.violated(`Dead: event ${log.index} dies after its commit, or after the skip of its record`);
    if (!this.hasCause(event, JSON.parse(this.world.logs.valueAt(pair)) as Death))
      this.violated(`Dead: event ${log.index} dies without GiveUp, and before its last attempt`);
    event.grave = { pair, isRevived: false, end: null };
    event.wasBlamed = false;
  }

  /** An early try at a new worker may come after the last attempt, and a crash in it counts. */
  checkAttempt({ event, attempt }: Run): void {
    if (this.plan.maxAttempts.every((most = Infinity) => attempt > most + 1))
      this.violated(`Dead: event ${event.log.index} lives to attempt ${attempt}`);
  }

  /** A dead event runs. Its worker may not have heard of a skip yet. */
  begins({ event }: Run, { isRevived, end }: Grave): void {
    const { index } = event.log;
    if (end === 'done') this.violated(`Writes once: event ${index} runs after the commit of its revival`);
    if (!isRevived) this.violated(`Dead: event ${index} runs, although nobody has revived it`);
  }

  written({ event, grave }: Run, { runEnd }: CommittedLog): void {
    if (grave === null || grave !== event.grave || (grave.endedIn ?? runEnd) !== runEnd)
      this.violated(`Writes once: those of event ${event.log.index} are stored after its death, or its end`);
    this.writing.push(event);
  }

  /** A dead record is deleted. @param hasMark whether its transaction has a mark for that event */
  deleted({ grave, runs, log }: Event, { runEnd }: CommittedLog, hasMark: boolean): void {
    if (grave === null || grave.end !== null) return;
    if (hasMark ? !runs.some((run) => run.grave === grave && run.hasReturned) : !this.skipping.has(log.index))
      this.violated(`Dead: event ${log.index} loses its record without a success or a skip`);
    grave.end = hasMark ? 'done' : 'skipped';
    grave.endedIn = runEnd;
  }

  transactionEnded(): void {
    for (const { grave, log } of this.writing.splice(0))
      if (grave?.end === null) this.violated(`Writes once: event ${log.index} stays dead after its commit`);
  }

  /** Call it before a trim. Returns the function to call when that has succeeded. */
  trimBegins(generation: Generation, index: number, force: boolean, isPresent: () => boolean): () => void {
    this.askedTo = Math.max(this.askedTo, index);
    if (force) this.forcedTo = Math.max(this.forcedTo, index);
    const passed = generation.dead.filter(({ log }) => log.index <= index);
    return () => {
      this.watchDisks();
      const lost = passed.find(({ log, grave }) => log.index > this.forcedTo && grave?.end === null);
      if (lost !== undefined && isPresent())
        this.violated(`Dead: a trim up to ${index} passes the dead event ${lost.log.index}`);
    };
  }

  private watchDisks(): void {
    const { cluster, times } = this.world;
    if (cluster.machines.some(({ disk }) => disk.room === 'full')) this.fullAt = times.now;
    if (times.now - this.fullAt < FULL_KNOWN_MS) this.forcedTo = this.askedTo;
  }

  private hasCause(event: Event, { attempts, error }: Death): boolean {
    if (error === BLAME) return this.plan.maxAttempts.some((most) => most !== undefined && attempts >= most);
    const runs = event.runs.filter(({ grave }) => grave === event.grave);
    // A lost worker may have had an attempt without a call.
    const calls = event.wasBlamed ? Infinity : runs.length;
    return runs.some(
      ({ gaveUp, attempt, instance }) => gaveUp || Math.min(attempt, calls) >= (instance.maxAttempts ?? NaN),
    );
  }

  private violated(words: string): void {
    this.world.cluster.violated(words);
  }
}
