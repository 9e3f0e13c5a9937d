import { OLDEST_RETRY_TURN, PAUSE_SPREAD, PAUSE_TIMER_MS_MAX } from '../../limits/work';
import type { BehindKey } from '../backlog/BehindKey';
import type { WorkOptions } from '../backlog/WorkOptions';

/** A failing key's next call. */
interface Retry {
  /** The number of failed attempts, and the time that the last one took, ms. */
  readonly attempts: number;
  readonly callMs: number;
  /** The end of its pause, monotonic ms; 0 once the pause is over. */
  dueAt: number;
}

/**
 * Decides when failing keys are tried again. A key pauses, is then due, and is then admitted to a slot.
 * Retries get at most half of the slots, since each may hang until its time limit.
 */
export class Retries {
  private readonly all = new Map<BehindKey, Retry>();
  private readonly paused = new Map<BehindKey, ReturnType<typeof setTimeout>>();
  /** In the order in which they became due. */
  private readonly due = new Map<BehindKey, Retry>();
  private readonly admitted = new Set<BehindKey>();
  private turns = 0;

  constructor(
    private readonly options: Pick<WorkOptions, 'slots'>,
    /** Called when a timer has ended a pause. */
    private readonly onDue: () => void,
  ) {}

  get pausedKeys(): BehindKey[] {
    return [...this.paused.keys()];
  }

  isPaused(key: BehindKey): boolean {
    return this.paused.has(key);
  }

  get hasDue(): boolean {
    return this.due.size > 0;
  }

  /** The end of the pause of a key that was brought forward, monotonic ms; 0 for any other admitted key. */
  dueAtOf(key: BehindKey): number {
    return this.all.get(key)?.dueAt ?? 0;
  }

  add(key: BehindKey, retry: Retry): void {
    const ms = Math.round(retry.dueAt - performance.now());
    const endPause = (): void => {
      this.endPause(key);
      this.onDue();
    };
    this.all.set(key, retry);
    if (retry.dueAt === 0) this.due.set(key, retry);
    else this.paused.set(key, setTimeout(endPause, Math.max(0, ms)));
  }

  /** Ends a key's pause, if it has one. Its next call is a new attempt. */
  endPause(key: BehindKey): void {
    const retry = this.all.get(key);
    if (retry !== undefined) retry.dueAt = 0;
    this.bringForward(key);
  }

  /** Makes a key due for one call, although its pause goes on. Returns whether it was pausing. */
  bringForward(key: BehindKey): boolean {
    const retry = this.all.get(key);
    clearTimeout(this.paused.get(key));
    if (retry === undefined || !this.paused.delete(key)) return false;
    this.due.set(key, retry);
    return true;
  }

  /** Returns the next due key, unless the retries have all their slots. */
  admit(): BehindKey | undefined {
    if (this.due.size === 0 || this.admitted.size >= this.options.slots / 2) return undefined;
    const takesOldest = ++this.turns % OLDEST_RETRY_TURN === 0;
    const [key] = [...this.due].reduce((best, each) =>
      !takesOldest && comesBefore(each[1], best[1]) ? each : best,
    );
    this.due.delete(key);
    this.admitted.add(key);
    return key;
  }

  /** Call it when any key's turn is over, before the key is added again. */
  endTurn(key: BehindKey): void {
    if (this.admitted.size > 0 && this.admitted.delete(key)) this.all.delete(key);
  }

  /** Removes a key that is not yet admitted. Returns whether there was one. */
  cancel(key: BehindKey): boolean {
    this.bringForward(key);
    return this.due.delete(key) && this.all.delete(key);
  }

  close(): void {
    for (const timer of this.paused.values()) clearTimeout(timer);
  }
}

/** The pause after this many failed attempts, ms. */
export function pauseMsAfter(attempts: number, [firstMs, longestMs]: WorkOptions['retryMs']): number {
  const doubledMs = firstMs * 2 ** (attempts - 1);
  return spread(Math.max(firstMs, Math.min(longestMs / (1 + PAUSE_SPREAD), doubledMs)));
}

/** Lengthens a pause a little, so that keys do not retry in step. */
export function spread(ms: number): number {
  return Math.min(PAUSE_TIMER_MS_MAX, ms * (1 + PAUSE_SPREAD * Math.random()));
}

/** A key with few attempts is the most likely to succeed. A key that fails quickly holds up no other. */
function comesBefore(one: Retry, other: Retry): boolean {
  return one.attempts === other.attempts ? one.callMs < other.callMs : one.attempts < other.attempts;
}
