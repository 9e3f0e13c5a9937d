import {
  GROUP_PUSHES_MAX,
  GROUP_REST_FLUSHES_MAX,
  GROUP_REST_SHRINK,
  GROUP_WAIT_FLUSHES,
  GROUP_WAIT_MS_MAX,
} from '../limits/replication';
import type { Clock, FlushRequests } from './context';

/**
 * Lets a leader's flush wait for the users that it has just answered. Users with one push at a time would otherwise split into
 * groups, and each would wait for the syncs of the others too.
 *
 * A flush waits until as many pushes are new as were pending at the last commit. So a lone user never waits. Users who push at
 * random times do not come back. After each wait in vain, more flushes go without one.
 */
export class GroupCommit {
  private expected = 0;
  /** When the users of the last commit should be back, monotonic ms. */
  private dueAt = -Infinity;
  private flushMs = 0;
  /** null: no flush waits. */
  private timer: NodeJS.Timeout | null = null;
  /** The flushes that go without a wait after one in vain, and how many of them are left. */
  private rest = 0;
  private restLeft = 0;

  constructor(
    private readonly clock: Clock,
    private readonly flushes: FlushRequests,
    /** Whether the disk still syncs a flush that has returned. */
    private readonly isSyncing: () => boolean,
  ) {}

  /** @param pending the pushes of this node without an answer, with those of this commit */
  committed(pending: number): void {
    this.expected = pending <= GROUP_PUSHES_MAX ? pending : 0;
    this.dueAt = this.clock.now() + Math.min(GROUP_WAIT_FLUSHES * this.flushMs, GROUP_WAIT_MS_MAX);
  }

  /** Calls `flush` for this many new pushes, or requests another flush for later. */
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
    // Only a slow disk syncs that late.
    this.flushMs = this.isSyncing() ? GROUP_WAIT_MS_MAX : this.clock.now() - now;
  }

  /** The node flushes for another reason, or stops. */
  endWait(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
  }

  private readonly giveUp = (): void => {
    // A commit may come before the flush, and must not renew the wait.
    this.flushMs = 0;
    this.dueAt = -Infinity;
    this.flushes.schedule();
  };
}
