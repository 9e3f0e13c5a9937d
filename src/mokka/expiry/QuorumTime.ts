import type { Clock } from '../context';

/**
 * A clock, in ms, that advances only while the leader's process runs and has a quorum. Only in that time can
 * a client renew its pair. This clock is never faster than the monotonic clock.
 */
export class QuorumTime {
  /**
   * This clock's reading at the last {@link advance} that found a new answer of a quorum. Only this class
   * sets it.
   */
  confirmed = 0;
  private confirmedAt = -Infinity;
  private heardAt = -Infinity;

  /** @param gapMsMax the most time that counts between two responses of a quorum: see QUORUM_GAP_MS_MAX */
  constructor(
    private readonly clock: Clock,
    private readonly gapMsMax: number,
  ) {}

  /** The reading that this clock would have if a quorum answered at this moment. */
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
