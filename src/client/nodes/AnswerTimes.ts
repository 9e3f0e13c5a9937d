import { CLIENT_LATE_MS, CLIENT_LOST_MS } from '../clientLimits';

/**
 * Characters that the slowest link carries in a ms: 128 kbit/s. A body gets that much time before it is sent
 * again.
 */
const CLIENT_SLOWEST_LENGTH_PER_MS = 16;

/**
 * Learns how long the answers to one kind of request take, so that a slow cluster does not count as a dead
 * one.
 */
export class AnswerTimes {
  private usualMs = 0;
  /** The length of a body, in characters, that the network is known to carry within CLIENT_LOST_MS. */
  private carried = 0;

  /** An answer is late after this time. */
  get lateMs(): number {
    return CLIENT_LATE_MS + 2 * Math.round(this.usualMs);
  }

  /** The extra time, in ms, that a request with a body of this length may take. */
  extraMs(length: number): number {
    return slowestMs(Math.max(0, length - this.carried));
  }

  /**
   * Records a response time.
   *
   * @param msMax caps the recorded time, because a longer one may come from an outage
   */
  took(ms: number, msMax: number, length: number): void {
    this.usualMs = (this.usualMs + Math.min(ms, msMax)) / 2;
    // A link may carry a short burst faster than a long one, so the estimate is at most twice the length that
    // it has carried.
    if (2 * ms <= CLIENT_LOST_MS) this.carried = Math.max(this.carried, 2 * length);
    else this.carried = Math.min(this.carried, (length * CLIENT_LOST_MS) / ms);
  }
}

/** How many ms it takes to send this many characters over the slowest supported network. */
export function slowestMs(length: number): number {
  return Math.floor(length / CLIENT_SLOWEST_LENGTH_PER_MS);
}
