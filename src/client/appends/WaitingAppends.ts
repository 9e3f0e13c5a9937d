import type { LogEntry } from '../contract';
import { NOTHING, onAbort, onTimeout, type Cancel } from '../waits';
import type { NamedLog } from './appendRequests';

/** An append from its call until its result. */
export interface Append extends NamedLog {
  /** The number of its call in its client: 1, 2, 3, … */
  readonly sequence: number;
  since: string | undefined;
  /** Whether the caller gave `since`. Otherwise each try gets a fresh one, until a try may have stored the log. */
  readonly keepsSince: boolean;
  /** How long it is tried, and until when, ms. */
  readonly deadline: number;
  readonly endsAt: number;
  readonly signal: AbortSignal | undefined;
  /** Whether a try may have stored it, or may yet. */
  isInDoubt: boolean;
  hasEnded: boolean;
  readonly resolve: (entry: LogEntry) => void;
  readonly reject: (reason: unknown) => void;
}

/** Ends appends without an answer of a node. */
export interface Interruptions {
  late(append: Append): void;
  aborted(append: Append): void;
}

/**
 * The appends of a client that have no result yet, in the order of their calls. It watches their deadlines with one timer.
 * One for every append would cost more than to send it.
 */
export class WaitingAppends {
  /** Only this class sets it. */
  count = 0;
  /** Some of these may have ended. */
  private appends: Append[] = [];
  private cancelTimer = NOTHING;
  private timerAt = Infinity;
  private readonly listeners = new Map<Append, Cancel>();

  constructor(private readonly interruptions: Interruptions) {}

  /** No deadline is earlier than this, monotonic ms. */
  get firstEndsAt(): number {
    return this.timerAt;
  }

  add(append: Append): void {
    this.appends.push(append);
    this.count++;
    this.wakeAt(append.endsAt);
    if (append.signal === undefined) return;
    const abort = (): void => this.interruptions.aborted(append);
    this.listeners.set(append, onAbort(append.signal, abort));
  }

  /** All that wait, in order. */
  list(): readonly Append[] {
    if (this.appends.length > this.count) this.appends = this.appends.filter(({ hasEnded }) => !hasEnded);
    return this.appends;
  }

  /** Removes an append. Returns false if it had ended before. */
  end(append: Append): boolean {
    if (append.hasEnded) return false;
    append.hasEnded = true;
    if (--this.count === 0) {
      this.appends = [];
      this.stopTimer();
    } else if (this.appends.length > 2 * this.count) this.list();
    if (append.signal === undefined) return true;
    this.listeners.get(append)?.();
    this.listeners.delete(append);
    return true;
  }

  private readonly endLate = (): void => {
    this.stopTimer();
    const now = performance.now();
    let next = Infinity;
    for (const append of this.list())
      if (append.hasEnded) continue;
      else if (append.endsAt <= now) this.interruptions.late(append);
      else next = Math.min(next, append.endsAt);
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
