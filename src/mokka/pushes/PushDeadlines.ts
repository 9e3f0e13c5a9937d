import { SortedList } from '../../collections/SortedList';
import { PUSH_DEADLINE_MS } from '../../limits/pushes';
import type { PendingPush } from './PendingPushes';

/**
 * The most ms between two polls that count as time without progress. While a program blocks the event loop,
 * no push can proceed.
 */
const POLL_MS_MAX = PUSH_DEADLINE_MS / 2;

/**
 * Decides when to give up a push.
 *
 * A deadline given by the caller counts from the push on, whatever happens; 0 allows one try. Without a
 * deadline, a push ends when it has waited for PUSH_DEADLINE_MS and no push of this node was answered for as
 * long. Example: a program pushes 200,000 logs at once, and the disks take 30 s for them. Each push waits for
 * its turn, and all are stored.
 */
export class PushDeadlines {
  /** Pushes with a deadline that their caller gave. */
  private readonly given = new SortedList<PendingPush>(dueAt);
  private readonly others = new SortedList<PendingPush>(dueAt);
  /** How long no push was answered while some waited, ms. */
  private quietMs = 0;
  private polledAt = 0;

  /** @param tryMs how long the answer to one try may take */
  constructor(private readonly tryMs: number) {}

  add(push: PendingPush): void {
    if (push.deadline !== null) {
      if (push.dueAt < Infinity) this.given.add(push);
      return;
    }
    if (this.others.length === 0) {
      this.quietMs = 0;
      this.polledAt = push.acceptedAt;
    }
    this.others.add(push);
  }

  delete(push: PendingPush): void {
    if (push.deadline === null) this.others.delete(push);
    else if (push.dueAt < Infinity) this.given.delete(push);
  }

  /** Call this every few ms. `progress`: whether a push was answered since the last call. */
  poll(now: number, progress: boolean): void {
    this.quietMs = progress ? 0 : this.quietMs + Math.min(now - this.polledAt, POLL_MS_MAX);
    this.polledAt = now;
  }

  /** Returns the next push whose deadline has passed. */
  next(now: number): PendingPush | undefined {
    for (;;) {
      const { first } = this.given;
      if (first === undefined || first.dueAt > now) break;
      const tryEndsAt = first.deadline === 0 && first.inFlight ? first.sentAt + this.tryMs : 0;
      if (tryEndsAt <= now) return first;
      this.given.delete(first);
      first.dueAt = tryEndsAt;
      this.given.add(first);
    }
    if (this.quietMs < PUSH_DEADLINE_MS) return undefined;
    const { first } = this.others;
    return first === undefined || first.dueAt > now ? undefined : first;
  }
}

function dueAt(push: PendingPush): number {
  return push.dueAt;
}
