import { WaitList } from '../../collections/WaitList';
import { LAGS_DEADLINE_MS } from '../../limits/reads';
import type { NodeContext } from '../context';
import { firstRequestId } from '../messages/firstRequestId';

/**
 * Calls of `status` that may wait for the leader at one node. Further ones are answered without the members'
 * lags, which only the leader knows.
 */
export const LAGS_WAITING_MAX = 1024;

/**
 * How many entries of the leader's log each member does not hold, by the order of the members' public keys.
 */
export type Lags = readonly number[];

/**
 * How many entries each member lacks, in the order of {@link Lags}; null for a member of whose log the leader
 * knows nothing.
 */
export type KnownLags = readonly (number | null)[];

interface PendingRequest {
  readonly id: number;
  readonly leader: string;
  readonly commitIndex: number;
  readonly deadlineAt: number;
  readonly resolve: (lags: KnownLags | null) => void;
}

/** A follower's requests for `status`. Only the leader knows how many entries each member lacks. */
export class LagRequests {
  private readonly waiting = new WaitList<PendingRequest>();
  private lastId = firstRequestId();

  constructor(private readonly context: NodeContext) {}

  /**
   * Requests the members' lags from the leader. Resolves with null when it does not answer within
   * LAGS_DEADLINE_MS, or too many requests wait. Never rejects.
   *
   * @param commitIndex the cluster's commitIndex, as far as this node knows
   */
  send(leader: string, commitIndex: number): Promise<KnownLags | null> {
    if (this.waiting.length >= LAGS_WAITING_MAX) return Promise.resolve(null);
    const { clock, outbox } = this.context;
    return new Promise((resolve) => {
      const id = ++this.lastId;
      this.waiting.add({ id, leader, commitIndex, deadlineAt: clock.now() + LAGS_DEADLINE_MS, resolve });
      outbox.send(leader, { type: 'askLags', id });
    });
  }

  /**
   * Handles the leader's response. If a member has not answered the leader yet, a leader of any release
   * reports its own last index as that member's lag. That is at least commitIndex, so such a lag counts as
   * unknown.
   */
  answered(from: string, id: number, lags: Lags): void {
    for (const { commitIndex, resolve } of this.waiting.take(
      (each) => each.id === id && each.leader === from,
    ))
      resolve(lags.map((lag) => (lag > 0 && lag >= commitIndex ? null : lag)));
  }

  /** Resolves all waiting requests with null, because the node stops. */
  close(): void {
    this.tick(Infinity);
  }

  /** Called every few ms. */
  tick(now: number): void {
    for (const { resolve } of this.waiting.takeOverdue(now)) resolve(null);
  }
}
