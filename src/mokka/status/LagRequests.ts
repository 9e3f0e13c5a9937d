import { randomBytes } from 'node:crypto';
import { WaitList } from '../../collections/WaitList';
import { LAGS_DEADLINE_MS, LAGS_WAITING_MAX } from '../../limits';
import type { NodeContext } from '../context';

/** How many entries of the leader's log each member does not hold, by the order of the members' public keys. */
export type Lags = readonly number[];

/** The same, with null for a member of whose log the leader knows nothing. */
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
  /** Begins at random, so that an answer to an earlier process of this node does not count. */
  private lastId = randomBytes(6).readUIntBE(0, 6);

  constructor(private readonly context: NodeContext) {}

  /**
   * The leader's answer; null when it does not answer within LAGS_DEADLINE_MS, or too many requests wait. Never rejects.
   *
   * @param commitIndex the cluster's, as far as this node knows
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

  /** A leader of any release reports its whole log for a member that has not answered it. That log has all committed entries. */
  answered(from: string, id: number, lags: Lags): void {
    for (const { commitIndex, resolve } of this.waiting.take(
      (each) => each.id === id && each.leader === from,
    ))
      resolve(lags.map((lag) => (lag > 0 && lag >= commitIndex ? null : lag)));
  }

  /** Ends all: the node stops. */
  close(): void {
    this.tick(Infinity);
  }

  /** Called every few ms. */
  tick(now: number): void {
    for (const { resolve } of this.waiting.takeOverdue(now)) resolve(null);
  }
}
