import {
  BEHIND_KEYS_A_MARKED_EVENT,
  FAILURES_A_WRITE_MAX,
  MARKED_EVENTS_MAX,
  REPLACED_SAVE_MS,
  SAVE_DELAY_MS,
  SAVE_INTERVAL_MS,
  SAVE_LATE_MS,
  UNSAVED_RESULTS_MAX,
} from '../../limits/work';
import {
  ASKS_FOR_LEVEL,
  formatRecord,
  type MarkedEvent,
  type Progress,
} from '../../shared/consumers/records';
import { RequestError, TransactionRefusedError } from '../../shared/requestErrors';
import type { FailureRecords } from '../records/FailureRecords';
import { CONTROL_CONDITION, type RecordStore } from '../records/RecordStore';
import { cannotSave } from '../records/workErrors';
import type { Backlog } from './Backlog';

interface SaveParts {
  readonly store: RecordStore;
  readonly backlog: Backlog;
  readonly signal: AbortSignal;
}

/** The part of a save that is about workers. */
export interface SavedWorkers {
  /** Called when a save begins. Returns the function to call when their results so far are stored. */
  resultsSaving(): () => void;
  /** Called when the progress is put: its further fields, and the function to call when it is stored. */
  progressSaving(): { readonly fields: Pick<Progress, 'crashes' | 'minAgeMs'>; readonly saved: () => void };
  /** Called after each save, also a refused one. */
  saveEnded(newRefusal: RequestError | null): void;
}

/** Saves the progress and the failures of a consumer when they have changed, one save at a time. */
export class Saves {
  /** `next` of the saved progress. Only this class sets these two. */
  savedNext: number;
  /** Why the last save was refused; null if it was not. */
  refusal: RequestError | null = null;
  private savedNeeded: number;
  /** The change of the progress since the last save. A mark can hold `events`, but no `other` change. */
  private change: 'none' | 'events' | 'other' = 'none';
  /** While the change is `events`: the last finished event of each key. */
  private readonly unmarked = new Map<string, number>();
  private unsavedResults = 0;
  /** When the next save is due, and when one that no mark may replace, monotonic ms. */
  private dueAt = Infinity;
  private progressDueAt = Infinity;
  /** When the save in flight is late, monotonic ms; Infinity while there is none. */
  private lateAt = Infinity;
  private isProgressRefused = false;
  /** For those who wait for the next save. It then waits for no interval. */
  private awaited: PromiseWithResolvers<boolean> | null = null;
  private wake = (): void => undefined;

  constructor(
    private readonly parts: SaveParts,
    private readonly failureRecords: FailureRecords,
  ) {
    this.savedNext = parts.backlog.next;
    this.savedNeeded = parts.backlog.needed;
    if (failureRecords.hasAny) this.failuresChanged();
    parts.signal.addEventListener('abort', () => this.wake());
  }

  /** Whether a save is late, or the progress was refused. No event is handed out then. */
  get isStuck(): boolean {
    if (this.isProgressRefused || this.unsavedResults >= 2 * UNSAVED_RESULTS_MAX) return true;
    return this.lateAt < Infinity && performance.now() >= this.lateAt;
  }

  /** Whether the stored progress has all that is known. */
  get isClean(): boolean {
    return this.change === 'none' && this.lateAt === Infinity && this.progressDueAt === Infinity;
  }

  progressChanged(): void {
    this.change = 'other';
    this.failuresChanged();
  }

  /** An operator has put the control pair, or a worker stops. People will look for the present errors. */
  requested(): void {
    this.failureRecords.refillBudget();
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

  /** Call it before the backlog learns that a key's events up to this index are done. */
  eventsDone(hash: string, index: number, hasFailed: boolean): void {
    if (this.change === 'other' || hasFailed || !this.isMarkSmaller) this.change = 'other';
    else this.unmarked.set(hash, Math.max(index, this.unmarked.get(hash) ?? 0));
    this.logsPassed();
    if (++this.unsavedResults === UNSAVED_RESULTS_MAX) void this.now();
  }

  logsPassed(): void {
    if (this.change === 'none') this.change = 'events';
    this.failuresChanged();
  }

  failuresChanged(): void {
    if (this.dueAt < Infinity) return;
    this.dueAt = performance.now() + SAVE_DELAY_MS;
    this.wake();
  }

  /** Saves until the work has ended. @throws if the lock is lost, or a save may still be stored */
  async run(workers: SavedWorkers): Promise<void> {
    let earliestAt = 0;
    try {
      while (await this.untilDue(earliestAt)) {
        const { awaited } = this;
        this.awaited = null;
        await this.save(workers).finally(() =>
          awaited?.resolve(!this.isProgressRefused && this.lateAt === Infinity),
        );
        if (awaited === null || this.isProgressRefused) earliestAt = performance.now() + SAVE_INTERVAL_MS;
      }
    } finally {
      this.awaited?.resolve(false);
    }
  }

  private get isMarkSmaller(): boolean {
    return BEHIND_KEYS_A_MARKED_EVENT * (this.unmarked.size + 1) <= this.parts.backlog.behind.size;
  }

  /** Each progress repeats all keys that are behind. With many failing keys, that would fill the disks. */
  private get mayMarkInstead(): boolean {
    const isOld = performance.now() >= this.progressDueAt;
    return (
      this.change === 'events' &&
      !isOld &&
      this.isMarkSmaller &&
      this.parts.backlog.needed === this.savedNeeded
    );
  }

  /** Returns false if the work has ended instead. */
  private async untilDue(earliestAt: number): Promise<boolean> {
    while (!this.parts.signal.aborted) {
      const dueAt = Math.min(this.dueAt, this.progressDueAt, this.failureRecords.dueAt);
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
    let isProgressSaved = false;
    this.lateAt = performance.now() + SAVE_LATE_MS;
    this.dueAt = Infinity;
    try {
      await this.underControl(() => this.saveResults(workers));
      isProgressSaved = true;
      await this.underControl(() => this.saveFailures());
      this.refusal = null;
    } catch (thrown) {
      if (!(thrown instanceof RequestError && thrown.code === 'STORE_FULL')) throw thrown;
      this.refusal = cannotSave(this.parts.store.name, isProgressSaved ? 'failures' : 'progress', thrown);
      // Only a put of the progress shows whether handlers may go on. Else they could use up their attempts.
      this.progressChanged();
    }
    this.lateAt = Infinity;
    this.isProgressRefused = !isProgressSaved;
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
        this.change = 'other';
      }
  }

  private async saveResults(workers: SavedWorkers): Promise<void> {
    const { store, backlog } = this.parts;
    if (this.change === 'none' && performance.now() < this.progressDueAt) return;
    const marked = backlog.unmarkedAhead;
    const { unsavedResults } = this;
    const resultsSaved = workers.resultsSaving();
    const put = this.mayMarkInstead ? null : this.progressPut(workers);
    if (put === null) for (const [keyHash, index] of this.unmarked) marked.push({ keyHash, index });
    this.progressDueAt = put ? Infinity : Math.min(this.progressDueAt, performance.now() + REPLACED_SAVE_MS);
    this.change = 'none';
    this.unmarked.clear();
    await this.saveMarks(marked);
    if (put !== null) {
      await store.write([{ key: store.keys.progress, value: put.value, kv: 'put' }]);
      put.saved();
    }
    this.unsavedResults -= unsavedResults;
    resultsSaved();
  }

  private progressPut(workers: SavedWorkers): { readonly value: string; readonly saved: () => void } {
    const { store, backlog } = this.parts;
    const { fields, saved } = workers.progressSaving();
    const progress = { ...backlog.progress(store.position), ...fields };
    return {
      value: formatRecord({ ...ASKS_FOR_LEVEL, ...progress }),
      saved: () => {
        this.savedNext = progress.next;
        this.savedNeeded = progress.needed;
        saved();
      },
    };
  }

  private async saveMarks(events: MarkedEvent[]): Promise<void> {
    const { store } = this.parts;
    while (events.length > 0) await store.write([store.markOf(events.splice(0, MARKED_EVENTS_MAX))]);
  }

  /** These pairs are written apart, so that the progress is saved even at the limit of records. */
  private async saveFailures(): Promise<void> {
    const { store, backlog } = this.parts;
    const writes = this.failureRecords.prepareWrites(backlog.failures);
    while (writes.length > 0) {
      const some = writes.splice(0, FAILURES_A_WRITE_MAX);
      await store.write(some.map(({ log }) => log));
      for (const write of some) this.failureRecords.written(write);
    }
  }
}
