import { RequestSlots } from '../calls/RequestSlots';
import { ENDED, onAbort } from '../waits';
import type { HeldLock } from './HeldLock';
import type { Hold } from './Hold';
import type { BlockingPair } from './takenLocks';

/**
 * The queue in which a client's `hold` calls for one key take turns. An earlier call does not prove that the
 * lock is taken: it may be waiting for a cluster that is down.
 */
export class HoldQueue extends RequestSlots {
  /** How many turns have ended. */
  ended = 0;
  /** The last lock that a call of this queue has returned. */
  private lock: HeldLock | null = null;
  /** The queued calls whose deadline has passed. They fail as soon as the lock is known to be taken. */
  private readonly overdue = new Set<Hold>();

  /** Resolves when the call has the turn. @throws the call's error; RequestError BUSY */
  async enter(hold: Hold): Promise<void> {
    if (!this.isFull) return this.take(Infinity, hold.signal);
    const queued = new AbortController();
    const becomeOverdue = (): void => {
      this.overdue.add(hold);
      if (this.lock?.signal.aborted === false) hold.blockedBy(this.lock);
      else void hold.readOutOfTurn(queued.signal);
    };
    if (hold.pastDeadline.aborted) becomeOverdue();
    const unlisten = onAbort(hold.pastDeadline, becomeOverdue);
    try {
      await this.take(Infinity, hold.signal);
    } finally {
      unlisten();
      queued.abort(ENDED);
      this.overdue.delete(hold);
    }
  }

  /** Records that the call with the turn has got the lock. */
  took(lock: HeldLock): void {
    this.lock = lock;
    this.blockedBy(lock);
  }

  /** Records that the key has this pair now. */
  blockedBy(pair: BlockingPair): void {
    for (const hold of this.overdue) hold.blockedBy(pair);
  }
}
