import { randomBytes } from 'node:crypto';
import { LAGS_DEADLINE_MS, LAGS_WAITING_MAX } from '../../limits';
import type { Clock, Outbox } from '../context';

/** How many entries of the leader's log each member does not hold, by the order of the members' public keys. */
export type Lags = readonly number[];

interface PendingRequest {
  readonly leader: string;
  readonly deadlineAt: number;
  readonly resolve: (lags: Lags | null) => void;
}

/** A follower's questions for `status`. Only the leader knows how many entries each member lacks. */
export class LagRequests {
  private readonly waiting = new Map<number, PendingRequest>();
  /** Begins at random, so that an answer to an earlier process of this node does not count. */
  private lastId = randomBytes(6).readUIntBE(0, 6);

  constructor(
    private readonly outbox: Outbox,
    private readonly clock: Clock,
  ) {}

  /** The leader's answer; null when it does not answer within LAGS_DEADLINE_MS, or too many questions wait. Never rejects. */
  send(leader: string): Promise<Lags | null> {
    if (this.waiting.size >= LAGS_WAITING_MAX) return Promise.resolve(null);
    return new Promise((resolve) => {
      const id = ++this.lastId;
      this.waiting.set(id, { leader, deadlineAt: this.clock.now() + LAGS_DEADLINE_MS, resolve });
      this.outbox.send(leader, { type: 'askLags', id });
    });
  }

  answered(from: string, id: number, lags: Lags): void {
    const request = this.waiting.get(id);
    if (request?.leader === from) this.end(id, request, lags);
  }

  /** Ends all: the node stops. */
  close(): void {
    this.tick(Infinity);
  }

  /** Called every few ms. */
  tick(now: number): void {
    for (const [id, request] of this.waiting) if (now >= request.deadlineAt) this.end(id, request, null);
  }

  private end(id: number, { resolve }: PendingRequest, lags: Lags | null): void {
    this.waiting.delete(id);
    resolve(lags);
  }
}
