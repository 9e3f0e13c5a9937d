import type { LogContent } from '../appends/appendRequests';
import { RequestError } from '../clientErrors';
import { NOTHING, onTimeout, wait, waitAtMost } from '../waits';
import type { Backlog } from './Backlog';
import { theConsumer } from './consumerErrors';
import { FAILURES_A_WRITE_MAX, SAVE_DELAY_MS, SAVE_INTERVAL_MS, SAVE_LATE_MS } from './consumerLimits';
import type { ConsumerStore } from './ConsumerStore';
import { formatRecord, type Failure } from './records';
import type { Report } from './reports';
import type { Settings } from './settings';

interface SaveParts {
  readonly settings: Settings;
  readonly store: ConsumerStore;
  readonly backlog: Backlog;
  readonly report: Report;
}

/** Saves the progress and the failures of the working instance when they have changed, one save at a time. */
export class Saves {
  /** Whether a save is late, or the progress was refused. No handler may start then. */
  isStuck = false;
  /** `next` of the saved progress. Only this class sets these three. */
  savedNext: number;
  hasSaved = false;
  /** Called when handlers may start again. */
  onSaved = NOTHING;
  private isProgressNew = false;
  /** Whether anything is to be saved. */
  private isDue = false;
  private isFull = false;
  private wake = NOTHING;

  constructor(
    private readonly parts: SaveParts,
    private readonly savedFailures: Map<number, Failure | null>,
    /** Gives up the save in flight. */
    private readonly givingUp: AbortSignal,
  ) {
    this.savedNext = parts.backlog.next;
    this.isDue = savedFailures.size > 0;
  }

  progressChanged(): void {
    this.isProgressNew = true;
    this.failuresChanged();
  }

  failuresChanged(): void {
    if (!this.isDue) this.wake();
    this.isDue = true;
  }

  /** Saves until the work has ended, and then once more. @throws if a save may still be stored */
  async run(ended: AbortSignal): Promise<void> {
    for (let isLast = false; !isLast;) {
      if (!this.isDue && !ended.aborted)
        await waitAtMost(Infinity, new Promise((wake) => (this.wake = wake)), ended);
      await wait(SAVE_DELAY_MS, ended);
      isLast = ended.aborted;
      if (isLast && this.parts.backlog.next > this.savedNext) this.progressChanged();
      await this.save(() => ended.aborted && !isLast);
      await wait(SAVE_INTERVAL_MS - SAVE_DELAY_MS, ended);
    }
  }

  /** @param isHurried whether the last save waits for this one. The failures are then left to it. */
  private async save(isHurried: () => boolean): Promise<void> {
    const cancelTimer = onTimeout(SAVE_LATE_MS, () => (this.isStuck = true));
    const failures = new Map(this.parts.backlog.failures);
    let isProgressSaved = false;
    this.isDue = false;
    try {
      if (this.isProgressNew) await this.saveProgress();
      isProgressSaved = true;
      await this.saveFailures(failures, isHurried);
      this.isFull = false;
    } catch (thrown) {
      // Unsaved failures repeat no event.
      if (this.givingUp.aborted && isProgressSaved && !isHurried()) return;
      if (!(thrown instanceof RequestError && thrown.code === 'STORE_FULL')) throw thrown;
      this.refused(thrown, isProgressSaved);
    } finally {
      cancelTimer();
    }
    this.isStuck = !isProgressSaved;
    this.onSaved();
  }

  private async saveProgress(): Promise<void> {
    const { settings, backlog } = this.parts;
    const progress = backlog.progress();
    this.isProgressNew = false;
    await this.write([{ key: settings.keys.progress, value: formatRecord(progress), kv: 'put' }]);
    this.savedNext = progress.next;
    this.hasSaved = true;
  }

  /** These pairs are written apart, so that the progress is saved even at a cluster's limit of pairs. */
  private async saveFailures(
    failures: ReadonlyMap<number, Failure>,
    isHurried: () => boolean,
  ): Promise<void> {
    const { savedFailures: saved } = this;
    const all = new Set([...saved.keys(), ...failures.keys()]);
    const changed = [...all].filter((index) => saved.get(index) !== failures.get(index));
    while (changed.length > 0 && !isHurried()) {
      const some = changed
        .splice(0, FAILURES_A_WRITE_MAX)
        .map((index) => [index, failures.get(index)] as const);
      await this.write(some.map(([index, failure]) => this.logOf(index, failure)));
      for (const [index, failure] of some)
        if (failure === undefined) saved.delete(index);
        else saved.set(index, failure);
    }
  }

  private logOf(index: number, failure: Failure | undefined): LogContent {
    const { settings, store } = this.parts;
    const key = `${settings.keys.failing}${index}`;
    if (failure === undefined) return { key, value: '', kv: 'delete' };
    return { key, value: formatRecord({ generation: store.generation, ...failure }), kv: 'put' };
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
    // Only a put of the progress shows whether handlers may go on. Else they could use up their attempts.
    this.progressChanged();
  }
}
