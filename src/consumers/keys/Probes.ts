import { PROBE_INTERVAL_MS, RETRIES_A_SUCCESS } from '../../limits/work';
import { FAILING_KEYS_MAX } from '../../shared/consumers/recordLimits';
import type { Backlog } from '../backlog/Backlog';
import type { BehindKey } from '../backlog/BehindKey';
import type { Retries } from './Retries';

/**
 * At the limit of failing keys, finds out when the target is back. No new event runs then, and all keys may
 * be in their longest pause. Each success brings more retries forward, until all have had one.
 */
export class Probes {
  /** The pausing keys that have not yet been brought forward. */
  private candidates: BehindKey[] = [];
  /** When a call last showed that the target is back, monotonic ms. */
  private recoveredAt = -Infinity;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly backlog: Pick<Backlog, 'failures'>,
    private readonly retries: Retries,
    /** Called when a timer has made a key due. */
    private readonly onDue: () => void,
  ) {}

  private get isAtLimit(): boolean {
    return this.backlog.failures.size >= FAILING_KEYS_MAX;
  }

  /** Call it when a key has begun a pause. @param calledAt when its failed call began */
  failed(key: BehindKey, calledAt: number): void {
    if (calledAt < this.recoveredAt) this.retries.bringForward(key);
    this.setTimer();
  }

  /** Call it when a retry has succeeded, while its key still counts as failing. */
  succeeded(wasBroughtForward: boolean): void {
    const isRecovery = this.isAtLimit && performance.now() >= this.recoveredAt + PROBE_INTERVAL_MS;
    if (isRecovery) {
      this.recoveredAt = performance.now();
      this.candidates = this.retries.pausedKeys;
    }
    if (isRecovery || wasBroughtForward) this.bringForward(RETRIES_A_SUCCESS);
  }

  close(): void {
    clearTimeout(this.timer);
  }

  private setTimer(): void {
    if (this.isAtLimit) this.timer ??= setTimeout(() => this.probe(), PROBE_INTERVAL_MS);
  }

  private probe(): void {
    this.timer = undefined;
    this.setTimer();
    // A due retry is as good as a probe.
    if (!this.isAtLimit || this.retries.hasDue) return;
    if (this.candidates.length === 0) this.candidates = this.retries.pausedKeys;
    this.bringForward(1);
    this.onDue();
  }

  /** Takes keys at random, because neighbours often fail for the same permanent cause. */
  private bringForward(count: number): void {
    const { candidates, retries, backlog } = this;
    for (let left = count; left > 0;) {
      const [key] = candidates.splice(Math.floor(Math.random() * candidates.length), 1);
      if (key === undefined) return;
      if (backlog.failures.get(key.first)?.endedLock !== true && retries.bringForward(key)) left--;
    }
  }
}
