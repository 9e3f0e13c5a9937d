import { wait } from '../waits';
import type { Backlog } from './Backlog';
import type { BehindKey } from './BehindKey';
import type { Blocking } from './Blocking';
import { CRASH_STOP_MS, LATE_CRASH_MS, ROUND_CALLS_MAX, UNSAVED_CALLS_A_SLOT } from './consumerLimits';
import type { SavedWork } from '../../shared/consumers/records';
import type { Recovery } from './Recovery';
import type { Settings } from './settings';

interface RoundsParts {
  readonly settings: Settings;
  readonly lock: { readonly index: number };
  readonly backlog: Backlog;
  readonly recovery: Recovery;
  readonly blocking: Blocking;
  /** Aborted at a stop, and at the end of the work. */
  readonly stopping: AbortSignal;
  readonly signal: AbortSignal;
}

/**
 * Starts no call that the saved progress does not allow. So the next lock knows what may have run at a crash.
 *
 * A healthy instance saves once that any call may start. After a crash, each save allows a number of calls.
 * After two, each save lists a round: the only events that may run. A round does not wait for its slowest
 * call: each save lists the running calls, and those that start next.
 */
export class Rounds {
  /** The events that the last save has listed. Only this class sets it. */
  lastListed: readonly number[] = [];
  /** The keys that have a slot, and wait to start. */
  private readonly queue: BehindKey[] = [];
  /** How many of the first keys in the queue are listed, and how many of those by a confirmed save. */
  private listedCount = 0;
  private confirmedCount = 0;
  /**
   * The events that the next save lists. They run, are about to, or have just failed. Each has its number of
   * failed attempts from before that call.
   */
  private readonly listed = new Map<number, number>();
  /** The most events of the last listed call. */
  private batchSize = 1;
  /** The most listed events. Each call that ends adds one, so it doubles with each round. */
  private roundSize = 1;
  private started = 0;
  private startedAtSave = 0;
  /** The limit of `started` for calls that are not listed, and that limit once the last save is confirmed. */
  private startsMax: number;
  private nextStartsMax: number;
  /** Whether the saved progress is that of another lock, or lists a call that has ended. */
  private isOutdated: boolean;
  /** The `work` of the last save before the stop; null before this lock's first save. */
  private allowed: SavedWork | null;
  /** The `work` at the last uncaught exception, and the time of that exception, monotonic ms. */
  private uncaught: { readonly work: SavedWork; readonly at: number } | null = null;

  /** @param hasSavedLock whether this lock has begun the consumer, and so has saved already */
  constructor(
    private readonly parts: RoundsParts,
    hasSavedLock: boolean,
  ) {
    this.startsMax = this.nextStartsMax = hasSavedLock ? Infinity : 0;
    this.isOutdated = !hasSavedLock;
    this.allowed = hasSavedLock ? { lock: parts.lock.index } : null;
  }

  get waitingCount(): number {
    return this.queue.length;
  }

  /** Whether the last save allows any number of calls. */
  get allowsAnyCalls(): boolean {
    return this.nextStartsMax === Infinity;
  }

  /** Whether the first waiting key may start. */
  get isReady(): boolean {
    const key = this.queue[0];
    return key !== undefined && this.mayStart(key);
  }

  /** Whether the progress should be saved at once. */
  get needsSave(): boolean {
    if (!this.isOutdated && this.queue.length === 0 && this.allowsAnyCalls) return false;
    // A slow stop may be killed. That must not look like one more crash.
    if (this.parts.stopping.aborted) return !this.allowsAnyCalls;
    if (this.isOutdated) return true;
    const key = this.queue[this.listedCount];
    if (key === undefined) return false;
    return this.mustList(key) ? this.fitsRound(key) : this.started >= this.startsMax && !this.hasLoneCall;
  }

  /** The most events of a batch that begins with this one, as the saved progress allows it. */
  maxEventsOf(first: number): number {
    return this.listed.has(first) ? this.batchSize : Infinity;
  }

  /** Returns true if the key's call must begin now. Otherwise the key waits for {@link takeReady}. */
  enter(key: BehindKey): boolean {
    const starts = this.queue.length === 0 && this.mayStart(key);
    if (starts) this.countStart();
    else this.queue.push(key);
    return starts;
  }

  /** Returns the first waiting key, if it may start. Its call must begin now. */
  takeReady(): BehindKey | undefined {
    if (!this.isReady) return undefined;
    this.countStart();
    return this.queue.shift();
  }

  /** Removes a waiting key, unless a save has listed it. Returns whether it has. */
  cancel(key: BehindKey): boolean {
    const at = this.queue.indexOf(key, this.listedCount);
    if (at >= 0) this.queue.splice(at, 1);
    return at >= 0;
  }

  /** The call of this event has ended, and the event is done. */
  succeeded(index: number): void {
    this.parts.blocking.callEnded(this.listed.has(index));
    this.unlist(index);
  }

  /**
   * The call of this event has failed. Its other tasks may still end the process, so a listed event stays a
   * suspect for a moment. Resolves after that, with whether the progress has changed.
   */
  async failed(index: number): Promise<boolean> {
    const { recovery, blocking, signal } = this.parts;
    const isListed = this.listed.has(index);
    blocking.callEnded(isListed);
    if (!isListed) return recovery.acquit(index);
    await wait(LATE_CRASH_MS, signal);
    if (signal.aborted) return false;
    this.unlist(index);
    return recovery.acquit(index);
  }

  /** The process has an uncaught exception. If a stop follows soon, its saves will show a crash. */
  exceptionThrown(): void {
    const { allowed, queue } = this;
    if (allowed === null || this.parts.stopping.aborted) return;
    const hasStarted = allowed.running?.some((index) => !queue.some(({ first }) => first === index));
    this.uncaught = {
      work: hasStarted === false ? { ...allowed, running: [] } : allowed,
      at: performance.now(),
    };
  }

  /** A stop long after the last exception is a clean one. */
  stopBegins(): void {
    if (this.uncaught !== null && performance.now() - this.uncaught.at > CRASH_STOP_MS) this.uncaught = null;
  }

  /** Chooses the calls that a save allows, and returns its field. Call {@link saved} once it is stored. */
  prepareSave(): SavedWork {
    const { lock, recovery, blocking, stopping, signal } = this.parts;
    const blockMs = blocking.isLimiting ? Math.ceil(blocking.callMs) : undefined;
    this.isOutdated = false;
    recovery.update();
    if (stopping.aborted || signal.aborted) {
      this.nextStartsMax = Infinity;
      if (stopping.aborted && this.uncaught !== null) return this.uncaught.work;
      return { alone: recovery.record().alone, blockMs };
    }
    const otherCalls = this.chooseRound() ? 0 : this.callsUntilNextSave();
    this.startedAtSave = this.started;
    this.nextStartsMax = this.started + otherCalls;
    this.startsMax = Math.min(this.startsMax, this.nextStartsMax);
    this.lastListed = this.allowsAnyCalls ? [] : [...this.listed.keys()];
    const [attempts] = this.lastListed.length === 1 ? this.listed.values() : [];
    const batchSize = this.listed.size > 0 && this.batchSize > 1 ? this.batchSize : undefined;
    const calls = this.allowsAnyCalls ? {} : { running: this.lastListed, attempts, batchSize, otherCalls };
    this.allowed = { lock: lock.index, ...calls, ...recovery.record(), blockMs };
    return this.allowed;
  }

  saved(): void {
    this.confirmedCount = this.listedCount;
    this.startsMax = this.nextStartsMax;
  }

  /** @param key the next one to start */
  private mayStart(key: BehindKey): boolean {
    if (!this.parts.blocking.allowsStart) return false;
    if (this.listedCount > 0) return this.confirmedCount > 0;
    return this.started < this.startsMax && !this.mustList(key);
  }

  private countStart(): void {
    if (this.listedCount > 0) {
      this.listedCount--;
      this.confirmedCount--;
    }
    this.started++;
    const { settings, blocking } = this.parts;
    blocking.callStarts(!this.allowsAnyCalls || settings.maxEvents > 1);
  }

  /** Lists as many of the waiting keys as fit. Returns whether no other call may start. */
  private chooseRound(): boolean {
    const { settings, backlog, recovery } = this.parts;
    for (const key of this.queue.slice(this.listedCount)) {
      if (!this.mustList(key) || !this.fitsRound(key)) break;
      this.listed.set(key.first, backlog.failures.get(key.first)?.attempts ?? 0);
      this.listedCount++;
      this.batchSize = recovery.mayJoinBatch(key.first) ? settings.maxEvents : 1;
      recovery.chosen(key.first);
    }
    return recovery.needsRounds || this.hasLoneCall;
  }

  /** After a crash, the number doubles until the usual saves come before it is reached. */
  private callsUntilNextSave(): number {
    const { recovery, settings } = this.parts;
    if (!recovery.followsCrash) return Infinity;
    return Math.max(UNSAVED_CALLS_A_SLOT * settings.concurrency, 2 * (this.started - this.startedAtSave));
  }

  private mustList({ first }: BehindKey): boolean {
    const { recovery } = this.parts;
    return recovery.needsRounds || recovery.runsAlone(first);
  }

  private fitsRound({ first }: BehindKey): boolean {
    const { recovery, blocking } = this.parts;
    const { size } = this.listed;
    if (recovery.runsAlone(first)) return size === 0 && blocking.running === 0;
    return size < Math.min(this.roundSize, blocking.slots) && !this.hasLoneCall && !this.listed.has(first);
  }

  private get hasLoneCall(): boolean {
    const [first = 0] = this.listed.keys();
    return this.parts.recovery.runsAlone(first);
  }

  private unlist(index: number): void {
    if (!this.listed.delete(index)) return;
    this.isOutdated = true;
    if (!this.parts.recovery.runsAlone(index)) this.roundSize = Math.min(ROUND_CALLS_MAX, this.roundSize + 1);
  }
}
