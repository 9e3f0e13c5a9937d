import { FORWARD_BYTES_WAITING_MAX } from '../../limits/pushes';
import type { LogLimits } from '../log/LogLimits';
import { payloadId } from '../../entry/Entry';
import { Deque } from '../../collections/Deque';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import { isFailedCondition, type Proposal } from '../replication/Replication';
import type { ForwardedPush, PushOrder } from '../messages/pushes';
import type { LeaderAnswers } from './LeaderAnswers';
import { SequencePositions } from './SequencePositions';

/** A push that waits for the leader's log. */
interface WaitingPush extends Proposal {
  /** null: it belongs to no sequence. */
  readonly order: PushOrder | null;
}

/** Pushes that wait for the leader's log, either of its own users or of one peer. */
export interface PushSource {
  /**
   * Removes and returns the next push for the log. Returns null if none can be proposed now: none waits, or the last log
   * of its key is not known yet.
   *
   * @param now monotonic ms
   */
  nextProposal(now: number): WaitingPush | null;
}

/**
 * The pushes that wait for the leader's log, of its own users and of other nodes. They are proposed in steps, as many
 * as the log has room for, and one from each node in turn. So a burst at one node delays neither heartbeats nor the
 * pushes of other nodes.
 */
export class PushIntake {
  private readonly forwarded = new Map<string, ForwardedQueue>();
  /** The node's own pushes first, then those of each peer. `pusher` is the peer, and null for this node. */
  private readonly sources: { readonly pusher: string | null; readonly pushes: PushSource }[];
  private readonly positions = new SequencePositions();
  private turn = 0;

  constructor(
    private readonly log: Pick<ReplicatedLog, 'hasRoom' | 'canPropose' | 'foresee' | 'propose'>,
    own: PushSource,
    private readonly answers: Pick<LeaderAnswers, 'proposed'>,
    private readonly limits: LogLimits,
  ) {
    this.sources = [{ pusher: null, pushes: own }];
  }

  /** Whether pushes of other nodes wait. */
  get holdsForwarded(): boolean {
    for (const { pushes } of this.forwarded.values()) if (pushes.length > 0) return true;
    return false;
  }

  /**
   * Takes a push of a peer. The next flush calls {@link step}, which proposes it. If too many wait already, the push is
   * dropped, and the peer sends it again.
   *
   * @throws MalformedEntryError when the payload is malformed.
   */
  take(
    peer: string,
    { since, ifLast, ifKeyLast, payload }: ForwardedPush,
    order: PushOrder | null = null,
  ): void {
    const id = payloadId(payload);
    let queue = this.forwarded.get(peer);
    if (queue === undefined) {
      queue = new ForwardedQueue(this.log, this.limits);
      this.forwarded.set(peer, queue);
      this.sources.push({ pusher: peer, pushes: queue });
    }
    queue.add({ id, since, ifLast, ifKeyLast, payload, order });
  }

  /** Proposes as many pushes as the log has room for. Each flush calls this. */
  step(now: number): void {
    const { sources, log } = this;
    for (let empty = 0; empty < sources.length && log.hasRoom; this.turn++) {
      const source = sources[this.turn % sources.length];
      const push = source?.pushes.nextProposal(now) ?? null;
      if (source === undefined || push === null) empty++;
      else {
        empty = 0;
        this.propose(push, source.pusher);
      }
    }
  }

  /** Drops the pushes of other nodes: this node no longer leads, or leads in another term. */
  clear(): void {
    for (const queue of this.forwarded.values()) queue.clear();
    this.positions.clear();
  }

  private propose(push: WaitingPush, pusher: string | null): void {
    const { order } = push;
    if (order !== null && !this.positions.allows(order)) return;
    const result = this.log.propose(push, pusher);
    if (order !== null && typeof result !== 'string' && !isFailedCondition(result))
      this.positions.appended(order);
    this.answers.proposed(pusher, push, result);
  }
}

/** The pushes that one peer forwarded, in their order. */
class ForwardedQueue implements PushSource {
  pushes = new Deque<WaitingPush>();
  private bytes = 0;

  constructor(
    private readonly log: Pick<ReplicatedLog, 'canPropose' | 'foresee'>,
    private readonly limits: LogLimits,
  ) {}

  add(push: WaitingPush): void {
    const bytes = this.bytes + push.payload.length;
    if (this.pushes.length >= this.limits.FORWARDS_WAITING_MAX || bytes > FORWARD_BYTES_WAITING_MAX) return;
    this.bytes = bytes;
    this.pushes.push(push);
    this.log.foresee(push);
  }

  nextProposal(): WaitingPush | null {
    const push = this.pushes.at(0);
    if (push === undefined || !this.log.canPropose(push)) return null;
    this.pushes.shift();
    this.bytes -= push.payload.length;
    return push;
  }

  clear(): void {
    this.pushes = new Deque();
    this.bytes = 0;
  }
}
