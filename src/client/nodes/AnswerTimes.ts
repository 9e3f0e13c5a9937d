import { CLIENT_LATE_MS, CLIENT_QUICK_BODY_MS, CLIENT_SLOWEST_LENGTH_PER_MS } from '../clientLimits';

/** Learns how long the answers to one kind of request take, so that a slow cluster does not count as a dead one. */
export class AnswerTimes {
  private usualMs = 0;
  private quickestMs: number | null = null;
  /** Characters of a body that the link has carried quickly. */
  private carried = 0;

  /** An answer is late after this time. */
  get lateMs(): number {
    return CLIENT_LATE_MS + 2 * Math.round(this.usualMs);
  }

  /** How long to wait for an answer that no call needs. An earlier outage does not prolong this. */
  get lingerMs(): number {
    return CLIENT_LATE_MS + Math.round(this.quickestMs ?? 0);
  }

  /** How much longer a body may take, ms. A link may carry a short burst faster than a long one, so it is trusted with twice as much. */
  extraMs(length: number): number {
    return slowestMs(Math.max(0, length - 2 * this.carried));
  }

  /** @param msMax a longer time may be that of an outage, and counts as this one */
  took(ms: number, msMax: number, length: number): void {
    this.usualMs = (this.usualMs + Math.min(ms, msMax)) / 2;
    this.quickestMs = Math.min(ms, this.quickestMs ?? ms);
    if (ms <= CLIENT_QUICK_BODY_MS) this.carried = Math.max(this.carried, length);
    else this.carried = Math.min(this.carried, (length * CLIENT_QUICK_BODY_MS) / ms);
  }
}

/** The time of this many characters on the slowest link. */
export function slowestMs(length: number): number {
  return Math.floor(length / CLIENT_SLOWEST_LENGTH_PER_MS);
}
