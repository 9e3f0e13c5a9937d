import type { LogContent } from '../appends/appendRequests';
import { RequestError } from '../../shared/requestErrors';
import { NOTHING, onAbort, wait } from '../waits';
import type { Backlog } from './Backlog';
import type { BehindKey } from './BehindKey';
import { theConsumer } from '../../shared/consumers/consumerWords';
import {
  BEHIND_KEYS_A_MARKED_EVENT,
  FAILURES_A_WRITE_MAX,
  REPLACED_SAVE_MS,
  SAVE_DELAY_MS,
  SAVE_INTERVAL_MS,
  SAVE_LATE_MS,
} from './consumerLimits';
import type { ConsumerStore } from './ConsumerStore';
import type { FailureRecords, FailureWrite } from './FailureRecords';
import { formatRecord, ASKS_FOR_LEVEL } from '../../shared/consumers/records';
import type { Report } from './reports';
import type { Rounds } from './Rounds';
import type { Settings } from './settings';

interface SaveParts {
  readonly settings: Settings;
  readonly store: ConsumerStore;
  readonly backlog: Backlog;
  readonly rounds: Rounds;
  readonly report: Report;
}

/** Saves the progress and the failures of the working instance when they have changed, one save at a time. */
export class Saves {
  /** `next` of the saved progress. Only this class sets these two. */
  savedNext: number;
  hasSaved = false;
  /** Called when handlers may start again. */
  onSaved = NOTHING;
  private onFirst = NOTHING;
  /** Resolves after the first save. */
  readonly first = new Promise<void>((resolve) => (this.onFirst = resolve));
  private savedNeeded: number;
  /** The change of the progress since the last save. A mark can hold `events`, but no `other` change. */
  private change: 'none' | 'events' | 'other' = 'none';
  /** While the change is `events`: the last finished event of each key, unless it has a mark. */
  private readonly unmarked = new Map<string, number>();
  /** When the next save is due, and when one that no mark may replace, monotonic ms. */
  private dueAt = Infinity;
  private progressDueAt = Infinity;
  /** When the save in flight is late, monotonic ms. A handler that blocks would delay a timer. */
  private lateAt = Infinity;
  private isProgressRefused = false;
  private isFull = false;
  /** It stays after an unknown outcome: that mark may still arrive, so no later commit is sent. */
  private markInFlight: Promise<void> | null = null;
  private wake = NOTHING;

  constructor(
    private readonly parts: SaveParts,
    private readonly failureRecords: FailureRecords,
    /** Gives up the save in flight. */
    private readonly givingUp: AbortSignal,
  ) {
    this.savedNext = parts.backlog.next;
    this.savedNeeded = parts.backlog.needed;
    if (failureRecords.hasAny) this.failuresChanged();
  }

  /** Whether a save is late, or the progress was refused. No handler may start then. */
  get isStuck(): boolean {
    return this.isProgressRefused || (this.lateAt < Infinity && performance.now() >= this.lateAt);
  }

  progressChanged(): void {
    this.change = 'other';
    this.failuresChanged();
  }

  /** An operator has put the control pair, and will look for the present progress and errors. */
  requested(): void {
    this.failureRecords.refillBudget();
    this.progressChanged();
  }

  /** Call it before the backlog learns that the key's first event is done. */
  eventDone(key: BehindKey): void {
    const { backlog } = this.parts;
    if (this.change === 'other' || backlog.failures.has(key.first) || !this.isMarkSmaller)
      this.change = 'other';
    else if (!backlog.hasMark(key)) this.unmarked.set(key.hash, key.first);
    this.logsPassed();
  }

  /**
   * Call it before a commit for the key is sent. Returns what that commit must wait for. A successor believes
   * a key's last mark, so no mark of an earlier event may be stored after the commit.
   */
  commitBegins({ hash }: BehindKey): Promise<void> | null {
    this.unmarked.delete(hash);
    return this.markInFlight;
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

  /** Call it when {@link Rounds.needsSave} may have changed. */
  roundsChanged(): void {
    if (this.isUrgent) this.wake();
  }

  /** Saves until the work has ended, and then once more. @throws if a save may still be stored */
  async run(ended: AbortSignal): Promise<void> {
    onAbort(ended, () => this.wake());
    let earliestAt = 0;
    for (let isLast = false; !isLast;) {
      await this.untilDue(earliestAt, ended);
      const { isUrgent } = this;
      // An unhandled rejection of the last call ends the process now, before the next call can be blamed.
      if (isUrgent) await wait(0, ended);
      isLast = ended.aborted;
      if (isLast) this.failureRecords.refillBudget();
      if (isLast || isUrgent || performance.now() >= this.progressDueAt) this.change = 'other';
      await this.save(() => ended.aborted && !isLast);
      if (!isUrgent || this.isStuck) earliestAt = performance.now() + SAVE_INTERVAL_MS;
    }
  }

  /** Whether the next save waits for no interval. A refused one does. */
  private get isUrgent(): boolean {
    return !this.isStuck && this.parts.rounds.needsSave;
  }

  private get isMarkSmaller(): boolean {
    return BEHIND_KEYS_A_MARKED_EVENT * (this.unmarked.size + 1) <= this.parts.backlog.behind.size;
  }

  private get mayMarkInstead(): boolean {
    const { backlog, rounds } = this.parts;
    return (
      this.change === 'events' &&
      rounds.allowsAnyCalls &&
      this.isMarkSmaller &&
      backlog.needed === this.savedNeeded
    );
  }

  private async untilDue(earliestAt: number, ended: AbortSignal): Promise<void> {
    while (!ended.aborted && !this.isUrgent) {
      const dueAt = Math.min(this.dueAt, this.progressDueAt, this.failureRecords.dueAt);
      const ms = Math.max(earliestAt, dueAt) - performance.now();
      if (ms <= 0) return;
      const timer = ms < Infinity ? setTimeout(() => this.wake(), Math.ceil(ms)) : undefined;
      await new Promise<void>((wake) => (this.wake = wake));
      clearTimeout(timer);
    }
  }

  /** @param isHurried whether the last save waits for this one. The failures are then left to it. */
  private async save(isHurried: () => boolean): Promise<void> {
    this.lateAt = performance.now() + SAVE_LATE_MS;
    const failures = this.failureRecords.prepareWrites(this.parts.backlog.failures);
    let isProgressSaved = false;
    this.dueAt = Infinity;
    try {
      if (this.mayMarkInstead) await this.saveMark();
      else if (this.change !== 'none') await this.saveProgress();
      isProgressSaved = true;
      await this.saveFailures(failures, isHurried);
      this.isFull = false;
    } catch (thrown) {
      // Unsaved failures repeat no event.
      if (this.givingUp.aborted && isProgressSaved && !isHurried()) return;
      if (!(thrown instanceof RequestError && thrown.code === 'STORE_FULL')) throw thrown;
      this.refused(thrown, isProgressSaved);
    }
    this.lateAt = Infinity;
    this.isProgressRefused = !isProgressSaved;
    if (isProgressSaved) this.parts.rounds.saved();
    this.onFirst();
    this.onSaved();
  }

  private async saveProgress(): Promise<void> {
    const { settings, backlog, rounds } = this.parts;
    const minAgeMs = settings.minAgeMs || undefined;
    const progress = { ...backlog.progress(), work: rounds.prepareSave(), minAgeMs };
    this.change = 'none';
    this.unmarked.clear();
    this.progressDueAt = Infinity;
    const value = formatRecord({ ...ASKS_FOR_LEVEL, ...progress });
    await this.write([{ key: settings.keys.progress, value, kv: 'put' }]);
    this.savedNext = progress.next;
    this.savedNeeded = progress.needed;
    this.hasSaved = true;
  }

  /** Each progress repeats all keys that are behind. With many failing keys, that would fill the disks. */
  private async saveMark(): Promise<void> {
    const { settings, store } = this.parts;
    const done = [...this.unmarked].map(([keyHash, index]) => ({ keyHash, index }));
    this.change = 'none';
    this.unmarked.clear();
    this.progressDueAt = Math.min(this.progressDueAt, performance.now() + REPLACED_SAVE_MS);
    if (done.length === 0) return;
    const value = formatRecord({ generation: store.generation, done });
    this.markInFlight = this.write([{ key: settings.keys.marks, value }]);
    await this.markInFlight;
    this.markInFlight = null;
  }

  /** These pairs are written apart, so that the progress is saved even at a cluster's limit of pairs. */
  private async saveFailures(writes: FailureWrite[], isHurried: () => boolean): Promise<void> {
    while (writes.length > 0 && !isHurried()) {
      const some = writes.splice(0, FAILURES_A_WRITE_MAX);
      await this.write(some.map(({ log }) => log));
      for (const write of some) this.failureRecords.written(write);
    }
  }

  private async write(logs: readonly LogContent[]): Promise<void> {
    const { store, backlog } = this.parts;
    const index = await store.transact({ deadline: Infinity, signal: this.givingUp }, (attempt) => {
      for (const log of logs) attempt.write(log);
    });
    backlog.committedTo(index);
  }

  /** The instance keeps its lock, whose renewals need no space. So it repeats nothing when there is space. */
  private refused(cause: RequestError, isProgressSaved: boolean): void {
    const { settings, report } = this.parts;
    const what = isProgressSaved ? 'its failures' : 'its progress, and starts no handler until it can';
    const message = `${theConsumer(settings)} cannot save ${what}: ${cause.message}`;
    if (!this.isFull) report(new RequestError('STORE_FULL', message, { cause }));
    this.isFull = true;
    this.markInFlight = null;
    // Only a put of the progress shows whether handlers may go on. Else they could use up their attempts.
    this.progressChanged();
  }
}
