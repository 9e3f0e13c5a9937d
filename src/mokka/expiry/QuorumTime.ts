import type { Clock } from '../context';

/**
 * The time in which a leader ran and had a quorum, ms. Only in that time can a holder renew its pair. It is never faster than the
 * monotonic clock.
 */
export class QuorumTime {
  /** The time at the last {@link advance} that found a new answer of a quorum. Only this class sets it. */
  confirmed = 0;
  private confirmedAt = -Infinity;
  private heardAt = -Infinity;

  /** @param gapMsMax see QUORUM_GAP_MS_MAX */
  constructor(
    private readonly clock: Clock,
    private readonly gapMsMax: number,
  ) {}

  /** The time that a quorum would confirm at this moment. */
  now(): number {
    return this.at(this.clock.now());
  }

  /** @param quorumHeardAt monotonic ms; Infinity if the leader is a quorum by itself */
  advance(quorumHeardAt: number): void {
    const now = this.clock.now();
    if (quorumHeardAt <= this.heardAt) return;
    this.heardAt = Math.min(now, quorumHeardAt);
    this.confirmed = this.at(now);
    this.confirmedAt = now;
  }

  private at(now: number): number {
    return this.confirmed + Math.min(now - this.confirmedAt, this.gapMsMax);
  }
}
