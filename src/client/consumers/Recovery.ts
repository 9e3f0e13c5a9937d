import type { Backlog } from './Backlog';
import type { BehindKey } from './BehindKey';
import { ALONE_EVENTS_MAX, UNSAVED_CALLS_A_SLOT } from './consumerLimits';
import type { ConsumerStore } from './ConsumerStore';
import type { OwnLocks } from './OwnLocks';
import type { SavedWork } from '../../shared/consumers/records';
import type { Settings } from './settings';

interface RecoveryParts {
  readonly settings: Settings;
  readonly lock: { readonly index: number };
  readonly store: ConsumerStore;
  readonly backlog: Backlog;
  readonly ownLocks: OwnLocks;
}

/**
 * Knows which events may have caused the crashes before this lock. Here a crash is any end of a lock without
 * a last save. It sends nothing, and has no timer.
 */
export class Recovery {
  /** The key whose event was the only one to run at the last crash. Only this class sets it. */
  blamed: BehindKey | null = null;
  /** The number of that call. Its failure may be stored already, and must not count twice. */
  readonly blamedAttempt: number;
  /** Whether the events that were blamed begin with their pauses. */
  readonly pausesFirst: boolean = false;
  /** Whether other failing events go on with their pauses. Each restart would otherwise use up an attempt. */
  readonly keepsPauses: boolean = false;
  /** The unfinished events before this index have seen one crash; 0 when the instance is past them. */
  private crashedOnceBefore = 0;
  /** Those before this index have seen two. */
  private crashedTwiceBefore = 0;
  /**
   * The calls that must still run in rounds, to cover those that the second crash has lost. Without this
   * bound, a long backlog would need a save for each round up to its end.
   */
  private lostCalls = 0;
  /** Whether those calls cover a batch that was listed at a crash. */
  private splitsBatch = false;
  /**
   * The events that run alone, in the order of their last crashes. Those with equal pauses take turns in this
   * order. So one that was blamed by mistake does not wait behind bad ones.
   */
  private readonly alone: Set<number>;
  /** The unfinished events that have had a turn under this lock, and have not ended it. */
  private readonly tried = new Set<number>();
  private retries: number;

  constructor(
    private readonly parts: RecoveryParts,
    saved: SavedWork,
  ) {
    const { lock, store, backlog, ownLocks } = parts;
    const { lock: previous = lock.index, running = [] } = saved;
    this.blamedAttempt = (saved.attempts ?? 0) + 1;
    this.alone = new Set(saved.alone);
    // An instance of 0.7.0 may have saved the progress since.
    for (const index of backlog.failures.keys()) if (this.wasBlamed(index)) this.alone.add(index);
    this.retries = store.retries;
    if (previous >= lock.index) return;

    this.retries = saved.retries ?? 0;
    this.pausesFirst = this.retries === store.retries;
    this.keepsPauses = this.pausesFirst && running.length > 0;
    this.crashedOnceBefore = lock.index;
    this.crashedTwiceBefore = previous;
    this.lostCalls = saved.lostCalls ?? 0;
    this.splitsBatch = saved.splitsBatch ?? false;
    if (!ownLocks.wasOutage(previous)) this.suspectCalls(saved);
  }

  /** Whether an event that has seen a crash may still cause another. */
  get followsCrash(): boolean {
    return this.crashedOnceBefore > 0;
  }

  /** Whether each call must be saved before it starts. */
  get needsRounds(): boolean {
    return this.lostCalls > 0;
  }

  runsAlone(index: number): boolean {
    return this.alone.has(index);
  }

  /** Of the events that run alone, the share whose last crash is older than this one's. */
  shareBefore(index: number): number {
    return [...this.alone].indexOf(index) / this.alone.size;
  }

  /** Whether the event's next listed call may be a batch. A crash is blamed only on a single event. */
  mayJoinBatch(index: number): boolean {
    return !this.splitsBatch && !this.runsAlone(index) && !this.parts.backlog.failures.has(index);
  }

  /** Whether this event's last failure was a crash. */
  wasBlamed(index: number): boolean {
    return this.parts.backlog.failures.get(index)?.endedLock === true;
  }

  /** Call it when an event is chosen for a round. */
  chosen(index: number): void {
    this.retries = this.parts.store.retries;
    // Each lock first retries all failing events. Those calls bring it no nearer to the crash.
    const isFirstRetry = this.parts.backlog.failures.has(index) && !this.tried.has(index);
    if (this.lostCalls > 0 && !isFirstRetry) this.lostCalls--;
  }

  /**
   * An event only waits in its pause, or is trimmed. So it no longer counts as having seen a crash. Returns
   * whether this needs a save.
   */
  acquit(index: number): boolean {
    const isNew = this.followsCrash && !this.tried.has(index);
    if (isNew) this.tried.add(index);
    return this.alone.delete(index) || isNew;
  }

  /** Drops all that the instance is past. Call it before a save, since it takes as long as one. */
  update(): void {
    if (!this.followsCrash && this.alone.size === 0) return;
    const { backlog, settings } = this.parts;
    const firsts = new Set(backlog.behind.values().map(({ first }) => first));
    for (const indexes of [this.alone, this.tried])
      for (const index of indexes) if (!firsts.has(index)) indexes.delete(index);
    // Events that the main reader may not take only wait for the pauses of others.
    let untried = backlog.failures.size >= settings.failingKeysMax ? Infinity : backlog.next;
    for (const first of firsts)
      if (first < untried && !this.tried.has(first) && !this.wasBlamed(first)) untried = first;
    if (untried >= this.crashedTwiceBefore) this.lostCalls = 0;
    if (untried >= this.crashedOnceBefore) this.crashedOnceBefore = 0;
  }

  /** The fields to save. */
  record(): Pick<SavedWork, 'alone' | 'lostCalls' | 'splitsBatch' | 'retries'> {
    const { alone, lostCalls, splitsBatch, retries } = this;
    return {
      ...(alone.size > 0 && { alone: [...alone].slice(-ALONE_EVENTS_MAX) }),
      ...(lostCalls > 0 && { lostCalls }),
      ...(lostCalls > 0 && splitsBatch && { splitsBatch }),
      ...(retries > 0 && { retries }),
    };
  }

  /** Decides how the calls that may have run at the last crash run now. */
  private suspectCalls({ running = [], otherCalls = 0, batchSize = 1 }: SavedWork): void {
    const { settings, store, backlog } = this.parts;
    if (batchSize > 1 && running.length > 0 && otherCalls === 0) {
      this.lostCalls = batchSize;
      this.splitsBatch = true;
      return;
    }
    for (const index of running) {
      this.alone.delete(index);
      this.alone.add(index);
    }
    // Further calls were running at the save, and this lock may start them all in another order.
    if (otherCalls > 0) this.lostCalls = otherCalls + UNSAVED_CALLS_A_SLOT * settings.concurrency;
    else if (running.length === 1)
      this.blamed =
        backlog.behind
          .values()
          .find((key) => key.first === running[0] && !backlog.isMarked(key) && !store.isSkipped(key.first)) ??
        null;
  }
}
