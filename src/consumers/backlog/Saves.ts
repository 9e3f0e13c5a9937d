import {
  MARKED_EVENTS_MAX,
  SAVE_DELAY_MS,
  SAVE_INTERVAL_MS,
  SAVE_LATE_MS,
  UNSAVED_RECORDS_MAX,
  UNSAVED_RESULTS_MAX,
} from '../../limits/work';
import { ASKS_FOR_LEVEL, formatRecord, type Progress } from '../../shared/consumers/records';
import { RequestError, TransactionRefusedError } from '../../shared/requestErrors';
import { CONTROL_CONDITION, type RecordStore } from '../records/RecordStore';
import { cannotSave } from '../records/workErrors';
import type { Backlog } from './Backlog';
import type { BehindKey } from './BehindKey';
import type { RecordWrites } from './RecordWrites';

interface SaveParts {
  readonly store: RecordStore;
  readonly backlog: Backlog;
  readonly writes: RecordWrites;
  readonly signal: AbortSignal;
}

/** The part of a save that is about workers. */
export interface SavedWorkers {
  /** Called when a save begins. Returns the function to call when their results so far are stored. */
  resultsSaving(): () => void;
  /** Called when the progress is put: its further fields, and the function to call when it is stored. */
  progressSaving(): {
    readonly fields: Pick<Progress, 'crashes' | 'minAgeMs' | 'waits'>;
    readonly saved: () => void;
  };
  /** Called after each save, also a refused one. */
  saveEnded(newRefusal: RequestError | null): void;
}

/**
 * Saves the progress of a consumer and the records of its events when they have changed, one save at a time.
 */
export class Saves {
  /** `next` of the saved progress. Only this class sets these two. */
  savedNext: number;
  /** Why the last save was refused; null if it was not. */
  refusal: RequestError | null = null;
  /** Whether the progress has changed since the last save. */
  private hasChanged = false;
  private wasFull = false;
  private unsavedResults = 0;
  /** When the next save is due, monotonic ms. */
  private dueAt = Infinity;
  /** When the save in flight is late, monotonic ms; Infinity while there is none. */
  private lateAt = Infinity;
  /** For those who wait for the next save. It then waits for no interval. */
  private awaited: PromiseWithResolvers<boolean> | null = null;
  private wake = (): void => undefined;

  constructor(private readonly parts: SaveParts) {
    this.savedNext = parts.backlog.next;
    if (parts.writes.hasWork) this.progressChanged();
    parts.signal.addEventListener('abort', () => this.wake());
  }

  /** Whether a save is late, or was refused. No event is handed out then. */
  get isStuck(): boolean {
    if (this.refusal !== null || this.unsavedResults >= 2 * UNSAVED_RESULTS_MAX) return true;
    if (this.unsavedRecords >= 2 * UNSAVED_RECORDS_MAX) return true;
    return this.lateAt < Infinity && performance.now() >= this.lateAt;
  }

  /** Whether the stored progress has all that is known. */
  get isClean(): boolean {
    return !this.hasChanged && this.lateAt === Infinity;
  }

  progressChanged(): void {
    this.hasChanged = true;
    this.saveSoon();
  }

  /** An operator has put the control pair, or a worker stops. People will look for the present errors. */
  requested(): void {
    this.parts.writes.refillBudget();
    this.progressChanged();
  }

  /** Saves the progress without a pause. Resolves with false if that is refused, or the work has ended. */
  now(): Promise<boolean> {
    if (this.parts.signal.aborted) return Promise.resolve(false);
    this.progressChanged();
    this.awaited ??= Promise.withResolvers();
    this.wake();
    return this.awaited.promise;
  }

  eventsDone(): void {
    this.progressChanged();
    if (++this.unsavedResults === UNSAVED_RESULTS_MAX || this.unsavedRecords >= UNSAVED_RECORDS_MAX)
      void this.now();
  }

  /** A key's first event has a new wait. @param mayDefer whether its last one may stay saved for a while */
  waitChanged(key: BehindKey, mayDefer = false): void {
    const { backlog, writes } = this.parts;
    if (mayDefer && key.record !== null) {
      writes.repeated.add(key);
      this.saveSoon();
      return;
    }
    backlog.changed.add(key);
    if (this.unsavedRecords >= UNSAVED_RECORDS_MAX) void this.now();
    else this.progressChanged();
  }

  /**
   * Saves until the work has ended.
   *
   * @param end called if the lock is lost, or a save may still be stored. That comes before anyone who waits
   * for this save goes on, so a worker's stop is never confirmed without it.
   */
  async run(workers: SavedWorkers, end: (thrown: unknown) => void): Promise<void> {
    let earliestAt = 0;
    let awaited: Saves['awaited'] = null;
    try {
      while (await this.untilDue(earliestAt)) {
        ({ awaited } = this);
        this.awaited = null;
        await this.save(workers);
        awaited?.resolve(this.refusal === null);
        if (awaited === null || this.refusal !== null) earliestAt = performance.now() + SAVE_INTERVAL_MS;
      }
    } catch (thrown) {
      end(thrown);
    }
    for (const each of [awaited, this.awaited]) each?.resolve(false);
  }

  /** Those without room wait for other keys, which must go on. */
  private get unsavedRecords(): number {
    const { backlog, writes } = this.parts;
    return writes.isFull ? 0 : backlog.changed.size;
  }

  private saveSoon(): void {
    if (this.dueAt < Infinity) return;
    this.dueAt = performance.now() + SAVE_DELAY_MS;
    this.wake();
  }

  /** Returns false if the work has ended instead. */
  private async untilDue(earliestAt: number): Promise<boolean> {
    while (!this.parts.signal.aborted) {
      const dueAt = Math.min(this.dueAt, this.parts.writes.dueAt);
      const ms = Math.max(earliestAt, dueAt) - performance.now();
      if (ms <= 0 || this.awaited !== null) return true;
      const timer = ms < Infinity ? setTimeout(() => this.wake(), Math.ceil(ms)) : undefined;
      await new Promise<void>((wake) => (this.wake = wake));
      clearTimeout(timer);
    }
    return false;
  }

  private async save(workers: SavedWorkers): Promise<void> {
    const wasRefused = this.refusal !== null;
    this.lateAt = performance.now() + SAVE_LATE_MS;
    this.dueAt = Infinity;
    try {
      await this.underControl(() => this.saveResults(workers));
      this.refusal = null;
    } catch (thrown) {
      if (!(thrown instanceof RequestError && thrown.code === 'STORE_FULL')) throw thrown;
      this.refusal = cannotSave(this.parts.store.name, thrown);
      this.progressChanged();
    }
    this.lateAt = Infinity;
    workers.saveEnded(wasRefused ? null : this.refusal);
  }

  /** Repeats a write that a new control pair has refused. */
  private async underControl(write: () => Promise<void>): Promise<void> {
    const { store, signal } = this.parts;
    for (;;)
      try {
        signal.throwIfAborted();
        await write();
        return;
      } catch (thrown) {
        if (!(thrown instanceof TransactionRefusedError && thrown.condition === CONTROL_CONDITION))
          throw thrown;
        await store.readControl();
        this.hasChanged = true;
      }
  }

  /** The records come first: the progress leaves out their keys, and may pass the marks of their events. */
  private async saveResults(workers: SavedWorkers): Promise<void> {
    const { store, backlog, writes } = this.parts;
    if (writes.dying.size > 0) await writes.writeDeaths();
    if (!writes.prepare() && !this.hasChanged && writes.isFull === this.wasFull) return writes.write();
    const marked = backlog.unmarkedAhead;
    const { unsavedResults } = this;
    const resultsSaved = workers.resultsSaving();
    const { fields, saved } = workers.progressSaving();
    const progress = { ...backlog.progress(store.position), ...fields };
    this.hasChanged = false;
    this.wasFull = writes.isFull;
    while (marked.length > 0) await store.write([store.markOf(marked.splice(0, MARKED_EVENTS_MAX))]);
    await writes.write();
    await store.write([
      { key: store.keys.progress, value: formatRecord({ ...ASKS_FOR_LEVEL, ...progress }), kv: 'put' },
    ]);
    this.savedNext = progress.next;
    this.unsavedResults -= unsavedResults;
    saved();
    resultsSaved();
  }
}
