import { FLUSH_CONDITIONS_MAX, FORWARD_BYTES_WAITING_MAX, SEQUENCES_MAX } from '../../limits/pushes';
import { payloadId, payloadRun } from '../../entry/payload';
import { checkRun } from '../../entry/run';
import { Deque } from '../../collections/Deque';
import { RecentMap } from '../../collections/RecentMap';
import type { LogLimits } from '../context';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import { isFailedCondition, type Proposal } from '../replication/Proposal';
import type { ForwardedPush, OfCall, PushOrder } from '../messages/shapes';
import { decodeCondition } from '../messages/pushCondition';
import { payloadsOf } from '../log/PushEntries';
import type { LeaderAnswers } from './LeaderAnswers';
import { pushBytes } from './transactions';

/** A push that waits to be proposed to the leader's Raft log. */
interface WaitingPush extends Proposal, OfCall {
  /** The push's position in its sequence; null if it belongs to no sequence. */
  readonly order: PushOrder | null;
}

/** Pushes that wait to be proposed to the leader's Raft log, either of its own users or of one peer. */
export interface PushSource {
  /**
   * Removes and returns the next push for the log. Returns null if none waits, or the next one is not ready.
   *
   * @param now monotonic ms
   */
  nextProposal(now: number, prepare: (push: WaitingPush) => boolean): WaitingPush | null;
}

/**
 * The pushes that wait to be proposed to the leader's Raft log, of its own users and of other nodes. Each
 * flush proposes as many as the log's limits allow, round-robin among the nodes. So a burst at one node
 * delays neither heartbeats nor the pushes of other nodes.
 */
export class PushIntake {
  private readonly forwarded = new Map<string, ForwardedQueue>();
  /** The node's own pushes first, then those of each peer. `pusher` is the peer, and null for this node. */
  private readonly sources: { readonly pusher: string | null; readonly pushes: PushSource }[];
  private readonly positions = new SequencePositions();
  private turn = 0;

  constructor(
    private readonly log: Pick<ReplicatedLog, 'hasCapacity' | 'prepareProposal' | 'propose'>,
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
   * Takes a push of a peer. The next flush calls {@link step}, which proposes it. If too many wait already,
   * the push is dropped, and the peer sends it again.
   *
   * @throws MalformedEntryError when a payload is malformed; ProtocolError when the condition is.
   */
  take(peer: string, push: ForwardedPush, order: PushOrder | null = null): void {
    const { serial, since, payload, transaction } = push;
    const id = payloadId(payload);
    if (transaction !== undefined || payloadRun(payload) !== null) checkRun(payloadsOf(push));
    let queue = this.forwarded.get(peer);
    if (queue === undefined) {
      queue = new ForwardedQueue(this.limits);
      this.forwarded.set(peer, queue);
      this.sources.push({ pusher: peer, pushes: queue });
    }
    queue.add({ id, serial, since, condition: decodeCondition(push), payload, transaction, order });
  }

  /** Proposes as many pushes as the log's limits allow. Each flush calls this. */
  step(now: number): void {
    const { sources, log } = this;
    let conditionsLeft = FLUSH_CONDITIONS_MAX;
    for (let empty = 0; empty < sources.length && conditionsLeft > 0 && log.hasCapacity; this.turn++) {
      const source = sources[this.turn % sources.length];
      const push = source?.pushes.nextProposal(now, this.prepare) ?? null;
      if (source === undefined || push === null) empty++;
      else {
        empty = 0;
        conditionsLeft -= push.transaction?.conditions.length ?? 0;
        this.propose(push, source.pusher);
      }
    }
  }

  /** Drops the pushes of other nodes: this node no longer leads, or leads in another term. */
  clear(): void {
    for (const queue of this.forwarded.values()) queue.clear();
    this.positions.clear();
  }

  /**
   * Prepares a push, and returns whether it can leave its queue now. A push that will be dropped is ready
   * without `prepareProposal`, which would raise the cluster's level for a first put.
   */
  private readonly prepare = (push: WaitingPush): boolean =>
    this.isDropped(push) || this.log.prepareProposal(push);

  private isDropped({ order }: WaitingPush): boolean {
    return order !== null && !this.positions.allows(order);
  }

  private propose(push: WaitingPush, pusher: string | null): void {
    const { order } = push;
    if (this.isDropped(push)) return;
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

  constructor(private readonly limits: LogLimits) {}

  add(push: WaitingPush): void {
    const bytes = this.bytes + pushBytes(push);
    if (this.pushes.length >= this.limits.FORWARDS_WAITING_MAX || bytes > FORWARD_BYTES_WAITING_MAX) return;
    this.bytes = bytes;
    this.pushes.push(push);
  }

  nextProposal(_now: number, prepare: (push: WaitingPush) => boolean): WaitingPush | null {
    const push = this.pushes.at(0);
    if (push === undefined || !prepare(push)) return null;
    this.pushes.shift();
    this.bytes -= pushBytes(push);
    return push;
  }

  clear(): void {
    this.pushes = new Deque();
    this.bytes = 0;
  }
}

/**
 * On a leader, for one term: how many pushes of each PushSequence are in its log. A leader's log only grows
 * in its term. So a push whose predecessors are counted here is appended after them. Any other push is
 * dropped, and its node sends it again.
 *
 * The count of a sequence that was not used for long is evicted. That sequence goes on when its node knows
 * the earlier pushes to be committed.
 */
export class SequencePositions {
  private readonly counts = new RecentMap<number, number>(SEQUENCES_MAX);

  /** Whether all earlier pushes of a push's sequence are in the log. */
  allows({ sequence, position, committed }: PushOrder): boolean {
    return position <= committed || position <= this.countOf(sequence);
  }

  /** A push that {@link allows} accepted is in the log. */
  appended({ sequence, position }: PushOrder): void {
    if (position < this.countOf(sequence)) return;
    this.counts.set(sequence, position + 1);
  }

  /** This node no longer leads, or leads in another term. */
  clear(): void {
    this.counts.clear();
  }

  private countOf(sequence: number): number {
    return this.counts.get(sequence) ?? 0;
  }
}
