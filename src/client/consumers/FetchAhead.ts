import { AHEAD_EVENTS_MAX } from '../../shared/consumers/work';
import { AHEAD_MS, AHEAD_ROUND_TRIPS } from './consumerLimits';

/** Estimates how many events a worker finishes in a moment. It fetches that many ahead, and no more. */
export class FetchAhead {
  /** The quickest answer so far, ms. */
  private roundTripMs = Infinity;
  /** The events that have ended in the present window of time, and in the one before. */
  private window = { endsAt: 0, count: 0, before: 0 };
  /** The recent time of a call for each of its events, ms. */
  private eventMs = 0;

  constructor(private readonly concurrency: number) {}

  get windowMs(): number {
    return this.roundTripMs === Infinity
      ? AHEAD_MS
      : Math.max(AHEAD_MS, AHEAD_ROUND_TRIPS * this.roundTripMs);
  }

  /**
   * At most two answers: one runs while the next one comes. Slow calls that end together make a window look
   * busy, so their own time is a limit too.
   */
  get events(): number {
    const { count, before } = this.windowAt(performance.now());
    const byTime = Math.floor((this.concurrency * this.windowMs) / this.eventMs);
    return Math.min(2 * AHEAD_EVENTS_MAX, Math.max(count, before), byTime);
  }

  answered(ms: number): void {
    this.roundTripMs = Math.min(this.roundTripMs, ms);
  }

  callEnded(events: number, calledAt: number): void {
    const now = performance.now();
    this.windowAt(now).count += events;
    this.eventMs = (this.eventMs + (now - calledAt) / events) / 2;
  }

  private windowAt(now: number): FetchAhead['window'] {
    const { endsAt, count } = this.window;
    if (now < endsAt) return this.window;
    const { windowMs } = this;
    return (this.window = { endsAt: now + windowMs, count: 0, before: now < endsAt + windowMs ? count : 0 });
  }
}
