import { CRASH_PAUSE_MS_MIN, LONG_ERRORS_MAX, SHORT_ERROR_LENGTH, SLOW_CALL_MS } from '../../limits/work';
import { isFailing } from '../../shared/consumers/eventRecords';
import { ERROR_LENGTH_MAX } from '../../shared/consumers/recordLimits';
import { shortened } from '../../shared/consumers/shortened';
import { Wait, type BehindKey } from '../backlog/BehindKey';
import type { Saves } from '../backlog/Saves';
import type { WorkOptions } from '../backlog/WorkOptions';
import type { RecordStore } from '../records/RecordStore';
import { ENDED_WORKER } from '../records/workErrors';
import type { Alarm } from './Alarm';
import { EarlyTries } from './EarlyTries';
import { pauseMsAfter, Retries, spread } from './Retries';

export interface FailingParts {
  readonly store: RecordStore;
  readonly options: WorkOptions;
  readonly saves: Saves;
}

/** The error of an event that was blamed for a crash. */
export const BLAME = `LOCK_LOST: ${ENDED_WORKER}`;

/** Counts the attempts of events. It records each failure, and plans the retry. */
export class FailingKeys {
  readonly retries: Retries;
  readonly early: EarlyTries;
  /** Also has waits that are over. */
  private readonly blamed = new Set<Wait>();

  constructor(
    private readonly parts: FailingParts,
    alarm: Alarm,
    triedAt: number | undefined,
  ) {
    this.retries = new Retries(parts.options, alarm);
    this.early = new EarlyTries(this.retries, alarm, triedAt);
  }

  /** Takes a failure that is recorded already. Its pause goes on, unless a deploy has made pauses shorter. */
  inherit(wait: Wait): void {
    const { retries } = this;
    wait.dueAt = Math.min(wait.dueAt, retries.now + pauseMsAfter(wait.attempts, this.parts.options.retryMs));
    if (wait.kind === 'blamed') this.blamed.add(wait);
    retries.add(wait);
  }

  /** The number of the next call of a key's first event. An early one repeats the last number. */
  attemptOf({ wait }: BehindKey): number {
    return wait === null ? 1 : wait.attempts + Number(!wait.isEarly);
  }

  /** Begins the pause of a key whose call has failed. */
  failed(key: BehindKey, error: string, calledAt: number): void {
    const { options, saves } = this.parts;
    const { retries } = this;
    const last = key.wait;
    key.unload();
    if (last?.isEarly === true) {
      last.error = this.toSave(error);
      saves.waitChanged(key, true);
      retries.add(last);
      return;
    }
    const attempts = key.attempts + 1;
    const dueAt = retries.now + pauseMsAfter(attempts, options.retryMs);
    const wait = (key.wait = new Wait(key, 'failing', attempts, dueAt, this.toSave(error)));
    wait.wasSlow = performance.now() - calledAt >= SLOW_CALL_MS;
    saves.waitChanged(key, last?.kind === 'failing');
    retries.add(wait);
  }

  /** Counts the loss of a worker as a failure of this key's first event. {@link inherit} plans its retry. */
  blame(key: BehindKey): Wait {
    const { options, saves } = this.parts;
    const attempts = key.attempts + 1;
    key.wait = new Wait(
      key,
      'blamed',
      attempts,
      this.retries.now + pauseMsAfter(attempts, options.retryMs),
      BLAME,
    );
    saves.waitChanged(key);
    return key.wait;
  }

  /**
   * Takes the last blame of an event back. Returns whether its key was pausing. It then needs a new place.
   */
  acquit(key: BehindKey): boolean {
    const { wait } = key;
    if (wait?.kind !== 'blamed') return false;
    const wasPausing = this.retries.cancel(key);
    key.wait = wait.attempts === 1 ? null : new Wait(key, 'blamed', wait.attempts - 1, 0, BLAME);
    this.parts.saves.waitChanged(key);
    return wasPausing;
  }

  /** Begins the pauses of all blamed events anew. Otherwise they could take turns at ending the process. */
  pauseBlamed(): void {
    const { retries, blamed } = this;
    for (const wait of blamed)
      if (wait.key.wait !== wait) blamed.delete(wait);
      else if (retries.cancel(wait.key)) {
        wait.dueAt =
          retries.now +
          Math.max(pauseMsAfter(wait.attempts, this.parts.options.retryMs), spread(CRASH_PAUSE_MS_MIN));
        retries.add(wait);
      }
  }

  /** Ends the pause of a failing key. Its next call is a new attempt. */
  endPause(key: BehindKey): void {
    const { wait } = key;
    if (wait === null || !isFailing(wait) || !this.retries.cancel(key)) return;
    wait.dueAt = 0;
    this.retries.add(wait);
  }

  /** Call it when any key's turn is over, before the key is added again. */
  endTurn(key: BehindKey): void {
    this.retries.endTurn(key);
    this.early.endTurn(key);
  }

  toSave(error: string): string {
    return shortened(
      error,
      this.parts.store.allRecords.count > LONG_ERRORS_MAX ? SHORT_ERROR_LENGTH : ERROR_LENGTH_MAX,
    );
  }
}
