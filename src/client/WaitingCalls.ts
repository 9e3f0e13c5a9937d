import { CLIENT_GATHER_STEPS } from './clientLimits';
import { NOTHING, onAbort, onTimeout, type Cancel } from './waits';

/** The deadline and the abort signal of a call. */
export interface TimeLimit {
  /** How long the call is retried in all, ms. */
  readonly deadline: number;
  /** When the deadline passes, monotonic ms. */
  readonly endsAt: number;
  readonly signal: AbortSignal | undefined;
}

/** A call that may share a request with others. */
export interface WaitingCall extends TimeLimit {
  hasEnded: boolean;
}

/** Callbacks that end a call when its deadline passes, or its signal is aborted. */
export interface Interruptions<Call> {
  late(call: Call): void;
  aborted(call: Call): void;
}

/**
 * The calls that have no result yet, in their order. One timer watches all their deadlines, because a timer
 * for each call would cost more than sending the call.
 */
export class WaitingCalls<Call extends WaitingCall> {
  /** The number of waiting calls. Only this class sets it. */
  count = 0;
  /** The waiting calls, and ended ones that are not removed yet. */
  private calls: Call[] = [];
  private cancelTimer = NOTHING;
  private timerAt = Infinity;
  private readonly listeners = new Map<Call, Cancel>();

  constructor(private readonly interruptions: Interruptions<Call>) {}

  add(call: Call): void {
    this.calls.push(call);
    this.count++;
    this.wakeAt(call.endsAt);
    if (call.signal === undefined) return;
    const abort = (): void => this.interruptions.aborted(call);
    this.listeners.set(call, onAbort(call.signal, abort));
  }

  /** The waiting calls, in order. */
  list(): readonly Call[] {
    if (this.calls.length > this.count) this.calls = this.calls.filter(({ hasEnded }) => !hasEnded);
    return this.calls;
  }

  /**
   * Waits a few microtasks, so that callers that have just got their results can add their next calls. It
   * uses no timer.
   */
  async gather(countMax: number): Promise<void> {
    for (let quiet = 0; quiet < CLIENT_GATHER_STEPS && this.count < countMax;) {
      const before = this.count;
      await Promise.resolve();
      quiet = this.count === before ? quiet + 1 : 0;
    }
  }

  /** Removes a call. Returns false if it had ended before. */
  end(call: Call): boolean {
    if (call.hasEnded) return false;
    call.hasEnded = true;
    if (--this.count === 0) {
      this.calls = [];
      this.stopTimer();
    } else if (this.calls.length > 2 * this.count) this.list();
    if (call.signal === undefined) return true;
    this.listeners.get(call)?.();
    this.listeners.delete(call);
    return true;
  }

  private readonly endLate = (): void => {
    this.stopTimer();
    const now = performance.now();
    let next = Infinity;
    for (const call of this.list())
      if (call.hasEnded) continue;
      else if (call.endsAt <= now) this.interruptions.late(call);
      else next = Math.min(next, call.endsAt);
    if (this.count > 0) this.wakeAt(next);
  };

  private wakeAt(at: number): void {
    if (at >= this.timerAt) return;
    this.cancelTimer();
    this.timerAt = at;
    this.cancelTimer = onTimeout(Math.max(0, at - performance.now()), this.endLate);
  }

  private stopTimer(): void {
    this.cancelTimer();
    this.timerAt = Infinity;
  }
}
