import { CRASH_PAUSE_MS_MIN } from '../../limits/work';
import { ERROR_LENGTH_MAX } from '../../shared/consumers/recordLimits';
import type { Failure } from '../../shared/consumers/records';
import { shortened } from '../../shared/consumers/shortened';
import type { Backlog } from '../backlog/Backlog';
import type { BehindKey } from '../backlog/BehindKey';
import type { Saves } from '../backlog/Saves';
import type { WorkOptions } from '../backlog/WorkOptions';
import { ENDED_WORKER } from '../records/workErrors';
import { Probes } from './Probes';
import { pauseMsAfter, Retries, spread } from './Retries';

export interface FailingParts {
  readonly backlog: Backlog;
  readonly options: WorkOptions;
  readonly saves: Saves;
}

/** Counts the attempts of events. It records each failure, and plans the retry. */
export class FailingKeys {
  readonly retries: Retries;
  private readonly probes: Probes;

  /** @param onDue called when a timer has made a retry due */
  constructor(
    private readonly parts: FailingParts,
    onDue: () => void,
  ) {
    this.retries = new Retries(parts.options, onDue);
    this.probes = new Probes(parts.backlog, this.retries, onDue);
  }

  /** Takes a key whose failure is recorded already, as under an earlier leader. Its pause goes on. */
  inherit(key: BehindKey): void {
    const { attempts = 1, failedAt = 0 } = this.failureOf(key) ?? {};
    const ms = pauseMsAfter(attempts, this.parts.options.retryMs) - Math.max(0, Date.now() - failedAt);
    this.retries.add(key, { attempts, callMs: 0, dueAt: ms > 0 ? performance.now() + ms : 0 });
  }

  /**
   * The number of a call of the key's first event that begins at this time. A call that was brought forward
   * repeats the last number, or handlers would give up early.
   */
  attemptOf(key: BehindKey, calledAt: number): number {
    const failure = this.failureOf(key);
    return failure === undefined ? 1 : failure.attempts + (calledAt < this.retries.dueAtOf(key) ? 0 : 1);
  }

  /** Call it before the backlog learns that the failing event of this key is done. */
  succeeded(key: BehindKey): void {
    this.probes.succeeded(performance.now() < this.retries.dueAtOf(key));
  }

  /** Ends the turn of a key whose call has failed, and begins its pause. */
  failed(key: BehindKey, error: string, calledAt: number): void {
    const now = performance.now();
    const attempts = this.attemptOf(key, calledAt);
    const isEarly = attempts === this.failureOf(key)?.attempts;
    const dueAt = isEarly
      ? this.retries.dueAtOf(key)
      : now + pauseMsAfter(attempts, this.parts.options.retryMs);
    if (!isEarly)
      this.record(key, { attempts, error: shortened(error, ERROR_LENGTH_MAX), failedAt: Date.now() });
    key.unload();
    this.retries.endTurn(key);
    this.retries.add(key, { attempts, callMs: now - calledAt, dueAt });
    this.probes.failed(key, calledAt);
  }

  /** Counts the loss of a worker as a failure of this key's first event. It plans no retry. */
  blame(key: BehindKey): number {
    const attempts = (this.failureOf(key)?.attempts ?? 0) + 1;
    this.record(key, {
      attempts,
      error: `LOCK_LOST: ${ENDED_WORKER}`,
      failedAt: Date.now(),
      endedLock: true,
    });
    return attempts;
  }

  /** Takes the last blame of an event back. Its key may not be queued yet, as in a new epoch. */
  acquit(index: number): void {
    const { backlog, saves } = this.parts;
    const failure = backlog.failures.get(index);
    if (failure?.endedLock !== true) return;
    if (failure.attempts === 1) backlog.failures.delete(index);
    else backlog.failures.set(index, { ...failure, attempts: failure.attempts - 1 });
    for (const key of this.retries.pausedKeys) if (key.first === index) this.retries.endPause(key);
    saves.progressChanged();
  }

  /** Begins the pauses of all blamed events anew. Otherwise they could take turns at ending the process. */
  pauseBlamed(): void {
    const { backlog, options } = this.parts;
    for (const key of backlog.behind.values()) {
      const { attempts = 0, endedLock = false } = this.failureOf(key) ?? {};
      if (!endedLock || !this.retries.cancel(key)) continue;
      const ms = Math.max(pauseMsAfter(attempts, options.retryMs), spread(CRASH_PAUSE_MS_MIN));
      this.retries.add(key, { attempts, callMs: 0, dueAt: performance.now() + ms });
    }
  }

  close(): void {
    this.retries.close();
    this.probes.close();
  }

  private record(key: BehindKey, failure: Failure): void {
    const { backlog, saves } = this.parts;
    if (backlog.failures.has(key.first)) saves.failuresChanged();
    else saves.progressChanged();
    backlog.failures.set(key.first, failure);
  }

  private failureOf({ first }: BehindKey): Failure | undefined {
    const { failures } = this.parts.backlog;
    return failures.size === 0 ? undefined : failures.get(first);
  }
}
