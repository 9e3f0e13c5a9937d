import type { Clock, FlushRequests } from './context';

/**
 * A flush waits for a group of at most this many pushes. With more pushes, waiting gains nothing: while some
 * of them are synced, the others are sent.
 */
export const GROUP_PUSHES_MAX = 16;

/**
 * After a commit, a group commit waits for more pushes as long as this many flushes take. A user that comes
 * later would gain less than the others lose.
 */
const GROUP_WAIT_FLUSHES = 3;

/**
 * The longest wait of a group commit for more pushes, ms. A user in the same data centre sends its next push
 * sooner.
 */
export const GROUP_WAIT_MS_MAX = 3;

/**
 * The longest back-off of the group commit, in flushes that do not wait. It is reached after many waits have
 * timed out, and keeps those waits out of the 99th percentile.
 */
export const GROUP_REST_FLUSHES_MAX = 512;

/**
 * The back-off of the group commit shrinks by this factor after a successful wait, and doubles after a
 * timeout. So waits go on while 7 of 8 succeed.
 */
const GROUP_REST_SHRINK = 0.9;

/**
 * Lets a leader's flush wait for the next pushes of the users that it has just answered. Users with one push
 * at a time would otherwise split into groups, and each group would wait for the syncs of the others too.
 *
 * A flush waits until there are as many new pushes as were pending at the last commit. So a lone user never
 * waits. If users push at random times, the wait times out. It then backs off: after each timeout, more
 * flushes skip the wait.
 */
export class GroupCommit {
  private expected = 0;
  /** The time by which the users of the last commit are expected to push again, monotonic ms. */
  private dueAt = -Infinity;
  private flushMs = 0;
  /** The timeout of the flush that waits; null if none waits. */
  private timer: NodeJS.Timeout | null = null;
  /** The backoff: how many flushes skip the wait after a wait has timed out. `restLeft` counts them down. */
  private rest = 0;
  private restLeft = 0;

  constructor(
    private readonly clock: Clock,
    private readonly flushes: FlushRequests,
    /** Whether another thread is still syncing the entries of a flush. */
    private readonly isSyncing: () => boolean,
  ) {}

  /**
   * Notes a commit, after which the next flush may wait.
   *
   * @param pending the number of this node's unanswered pushes, including those of this commit
   */
  committed(pending: number): void {
    this.expected = pending <= GROUP_PUSHES_MAX ? pending : 0;
    this.dueAt = this.clock.now() + Math.min(GROUP_WAIT_FLUSHES * this.flushMs, GROUP_WAIT_MS_MAX);
  }

  /**
   * Calls `flush` now, or waits for more pushes and schedules a flush at the timeout.
   *
   * @param pushes the number of new pushes so far
   */
  flushOrWait(pushes: number, flush: () => void): void {
    const now = this.clock.now();
    const isInTime = now < this.dueAt;
    if (isInTime && pushes < this.expected && this.restLeft <= 0) {
      this.timer ??= setTimeout(this.giveUp, GROUP_WAIT_MS_MAX);
      return;
    }
    if (this.timer === null) this.restLeft--;
    else if (isInTime) this.rest *= GROUP_REST_SHRINK;
    else this.restLeft = this.rest = Math.min(2 * this.rest + 1, GROUP_REST_FLUSHES_MAX);
    this.endWait();
    flush();
    // Only a slow disk is still syncing after the flush has returned, so the longest wait applies.
    this.flushMs = this.isSyncing() ? GROUP_WAIT_MS_MAX : this.clock.now() - now;
  }

  /** Cancels the timeout of a wait. Call it when the node flushes for another reason, or stops. */
  endWait(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
  }

  private readonly giveUp = (): void => {
    // A commit may come before the scheduled flush, and must not make that flush wait again.
    this.flushMs = 0;
    this.dueAt = -Infinity;
    this.flushes.schedule();
  };
}
