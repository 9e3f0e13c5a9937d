import {
  GROUP_PUSHES_MAX,
  GROUP_REST_FLUSHES_MAX,
  GROUP_REST_SHRINK,
  GROUP_WAIT_FLUSHES,
  GROUP_WAIT_MS_MAX,
} from '../limits/replication';
import type { Clock, FlushRequests } from './context';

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
