/** The leader's work for the pushes of all nodes: PushIntake proposes them to the log, and LeaderAnswers answers them. */
import { FORWARD_BYTES_WAITING_MAX, SEQUENCES_MAX } from '../../limits/pushes';
import { FLUSH_CONDITIONS_MAX } from '../../limits/transactions';
import { payloadId, payloadRun, type PushId } from '../../entry/payload';
import type { PushedEntry } from '../../entry/LogPoint';
import { checkRun } from '../../entry/run';
import { Deque } from '../../collections/Deque';
import { RecentMap } from '../../collections/RecentMap';
import type { LogLimits, NodeContext } from '../context';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { LeaderSends } from '../replication/LeaderSends';
import { isFailedCondition, type Proposal, type ProposalResult } from '../replication/Proposal';
import {
  type ForwardedPush,
  type OfCall,
  type PushOrder,
  committedPush,
  type CommittedAnswer,
  type PushAnswer,
  type RefusedAnswer,
  type AnswersMessage,
} from '../messages/LogMessage';
import type { ReadableLog } from '../log/LocalLog';
import { payloadsOf } from '../log/PushEntries';
import { pushBytes } from './transactions';

/** A push that waits for the leader's log. */
interface WaitingPush extends Proposal, OfCall {
  /** null: it belongs to no sequence. */
  readonly order: PushOrder | null;
}

/** Pushes that wait for the leader's log, either of its own users or of one peer. */
export interface PushSource {
  /**
   * Removes and returns the next push for the log. Returns null if none waits, or the next one is not ready.
   *
   * @param now monotonic ms
   */
  nextProposal(now: number, isReady: (push: WaitingPush) => boolean): WaitingPush | null;
}

/**
 * The pushes that wait for the leader's log, of its own users and of other nodes. They are proposed in steps, as many
 * as the log's limits allow, and one from each node in turn. So a burst at one node delays neither heartbeats nor the
 * pushes of other nodes.
 */
export class PushIntake {
  private readonly forwarded = new Map<string, ForwardedQueue>();
  /** The node's own pushes first, then those of each peer. `pusher` is the peer, and null for this node. */
  private readonly sources: { readonly pusher: string | null; readonly pushes: PushSource }[];
  private readonly positions = new SequencePositions();
  private turn = 0;

  constructor(
    private readonly log: Pick<ReplicatedLog, 'hasCapacity' | 'canPropose' | 'prefetchKey' | 'propose'>,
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
   * @throws MalformedEntryError when a payload is malformed.
   */
  take(peer: string, push: ForwardedPush, order: PushOrder | null = null): void {
    const { serial, since, ifLast, ifKeyLast, payload, transaction } = push;
    const id = payloadId(payload);
    if (transaction !== undefined || payloadRun(payload) !== null) checkRun(payloadsOf(push));
    let queue = this.forwarded.get(peer);
    if (queue === undefined) {
      queue = new ForwardedQueue(this.log, this.limits);
      this.forwarded.set(peer, queue);
      this.sources.push({ pusher: peer, pushes: queue });
    }
    queue.add({ id, serial, since, ifLast, ifKeyLast, payload, transaction, order });
  }

  /** Proposes as many pushes as the log's limits allow. Each flush calls this. */
  step(now: number): void {
    const { sources, log } = this;
    let conditionsLeft = FLUSH_CONDITIONS_MAX;
    for (let empty = 0; empty < sources.length && conditionsLeft > 0 && log.hasCapacity; this.turn++) {
      const source = sources[this.turn % sources.length];
      const push = source?.pushes.nextProposal(now, this.isReady) ?? null;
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

  /** The log prepares nothing for a push that will be dropped. For a first put, that would raise the cluster's level. */
  private readonly isReady = (push: WaitingPush): boolean =>
    this.isDropped(push) || this.log.canPropose(push);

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

  constructor(
    private readonly log: Pick<ReplicatedLog, 'prefetchKey'>,
    private readonly limits: LogLimits,
  ) {}

  add(push: WaitingPush): void {
    const bytes = this.bytes + pushBytes(push);
    if (this.pushes.length >= this.limits.FORWARDS_WAITING_MAX || bytes > FORWARD_BYTES_WAITING_MAX) return;
    this.bytes = bytes;
    this.pushes.push(push);
    this.log.prefetchKey(push);
  }

  nextProposal(_now: number, isReady: (push: WaitingPush) => boolean): WaitingPush | null {
    const push = this.pushes.at(0);
    if (push === undefined || !isReady(push)) return null;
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
 * On a leader, for one term: how many pushes of each PushSequence are in its log. A leader's log only grows in its term. So
 * a push whose predecessors are counted here is appended after them. Any other push is dropped, and its node sends it again.
 *
 * A sequence that was not used for long is forgotten. It goes on when its node knows the earlier pushes to be committed.
 */
export class SequencePositions {
  private readonly counts = new RecentMap<number, number>(SEQUENCES_MAX);

  /** Whether all earlier pushes of its sequence are in the log. */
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

/** Says whether this node leads. */
export interface LeadershipProof {
  /**
   * Calls `done(true)` once a quorum has confirmed, after this call, that this node leads. Calls `done(false)` if it
   * does not lead, or ceases to lead before that.
   */
  confirmLeadership(done: (leads: boolean) => void): void;
}

/** The node whose user made a push: a peer, or null for this node. */
type Pusher = string | null;

/**
 * A push whose answer waits until an entry is committed. That is the push's own entry. If the push's condition failed, it is
 * the last entry at the time of the check (see FailedCondition).
 */
interface Uncommitted {
  /** The index of that entry. */
  readonly index: number;
  readonly pusher: Pusher;
  readonly call: PushId & OfCall;
  readonly isRun: boolean;
  /** The answer to send if the push's condition failed; null if the entry is the push's own. */
  readonly refusal: FinalRefusal | null;
}

/** The answer to a push whose condition failed. */
interface FinalRefusal {
  readonly answer: RefusedAnswer;
  /** See FailedCondition. */
  readonly needsQuorum: boolean;
}

/**
 * The leader's answers to pushes, of its own users and of other nodes. Most pushes need none, because their node finds the
 * committed entry in its own log. The leader answers in three cases:
 * - It refuses the push.
 * - The entry was committed before the push came. The node may have searched past it.
 * - The entry is committed before it was sent to the follower. The follower lags, and would find the entry late.
 */
export class LeaderAnswers {
  /** In the order of their indexes. */
  private readonly uncommitted = new Deque<Uncommitted>();
  private readonly answers = new Map<Pusher, PushAnswer[]>();

  constructor(
    private readonly context: NodeContext,
    private readonly log: Pick<ReplicatedLog, 'term'> & {
      readonly leading: { readonly sends: Pick<LeaderSends, 'wasSent'> } | null;
      readonly localLog: Pick<ReadableLog, 'commitIndex' | 'entryAt'>;
    },
    private readonly leadership: LeadershipProof,
    private readonly ownPushes: { answered(message: AnswersMessage): void },
  ) {}

  /** A push was proposed to the log, with this result. */
  proposed(
    pusher: Pusher,
    { id, serial, since, transaction }: Proposal & OfCall,
    result: ProposalResult,
  ): void {
    const call = { session: id.session, nonce: id.nonce, serial };
    const isRun = transaction !== undefined;
    if (result === 'PAIRS_FULL')
      this.answer(pusher, { ...call, refused: 'STORE_FULL', since, lastLogNumber: null, atPairLimit: true });
    else if (typeof result === 'string')
      this.answer(pusher, { ...call, refused: result, since, lastLogNumber: null });
    else if (isFailedCondition(result)) {
      const { lastLogNumber, isTrimmed, unmet, checkedAtIndex, needsQuorum = false } = result;
      const refused = isTrimmed === true ? 'TRIMMED' : 'CONDITION_FAILED';
      const refusal = { answer: { ...call, refused, since, lastLogNumber, unmet }, needsQuorum } as const;
      if (checkedAtIndex <= this.log.localLog.commitIndex) this.refuse(pusher, refusal);
      else this.answerLater({ index: checkedAtIndex, pusher, call, isRun, refusal });
    } else if (result.index <= this.log.localLog.commitIndex)
      // The push is a retry.
      this.answer(pusher, storedAs(result, call, isRun));
    // The leader's own LogApi always finds the entry in the log.
    else if (pusher !== null) this.answerLater({ index: result.index, pusher, call, isRun, refusal: null });
  }

  /** commitIndex rose. */
  committed(): void {
    const { localLog } = this.log;
    for (;;) {
      const first = this.uncommitted.at(0);
      if (first === undefined || first.index > localLog.commitIndex) return;
      this.uncommitted.shift();
      const { index, pusher, call, isRun, refusal } = first;
      if (refusal !== null) {
        this.refuse(pusher, refusal);
        continue;
      }
      const findsEntry = pusher === null || this.log.leading?.sends.wasSent(pusher, index) === true;
      const entry = findsEntry ? null : localLog.entryAt(index);
      if (entry !== null) this.answer(pusher, storedAs(entry, call, isRun));
    }
  }

  /** Whether {@link send} has something to do. */
  get hasAnswers(): boolean {
    return this.answers.size > 0;
  }

  /** Sends the answers that were collected since the last call. */
  send(): void {
    if (this.answers.size === 0) return;
    const { outbox, limits } = this.context;
    const { term, localLog } = this.log;
    const { commitIndex } = localLog;
    for (const [pusher, answers] of this.answers)
      for (let at = 0; at < answers.length; at += limits.FORWARD_PUSHES_MAX) {
        const { committed, refused } = byOutcome(answers.slice(at, at + limits.FORWARD_PUSHES_MAX));
        const message = { type: 'answers', term, commitIndex, committed, refused } as const;
        if (pusher === null) this.ownPushes.answered(message);
        else outbox.send(pusher, message);
      }
    this.answers.clear();
  }

  /** Drops the answers: this node no longer leads, or leads in another term. */
  clear(): void {
    this.answers.clear();
    while (this.uncommitted.shift() !== undefined);
  }

  private answerLater(push: Uncommitted): void {
    // If the push is a retry, its entry may be older than others in the list.
    let slot = this.uncommitted.length;
    while ((this.uncommitted.at(slot - 1)?.index ?? 0) > push.index) slot--;
    this.uncommitted.insert(slot, push);
  }

  /**
   * Answers a push whose condition failed, once the entry at `checkedAtIndex` is committed. With `needsQuorum` it answers
   * only if a quorum confirms that this node still leads. Otherwise the next leader checks the condition.
   */
  private refuse(pusher: Pusher, { answer, needsQuorum }: FinalRefusal): void {
    if (!needsQuorum) this.answer(pusher, answer);
    else
      this.leadership.confirmLeadership((leads) => {
        if (leads) this.answer(pusher, answer);
      });
  }

  private answer(pusher: Pusher, answer: PushAnswer): void {
    const answers = this.answers.get(pusher);
    if (answers === undefined) this.answers.set(pusher, [answer]);
    else answers.push(answer);
  }
}

function storedAs(entry: PushedEntry, call: PushId & OfCall, isRun: boolean): CommittedAnswer {
  return { ...call, committed: committedPush(entry), runIndex: isRun ? entry.index : undefined };
}

function byOutcome(answers: readonly PushAnswer[]): {
  readonly committed: readonly CommittedAnswer[];
  readonly refused: readonly RefusedAnswer[];
} {
  const committed: CommittedAnswer[] = [];
  const refused: RefusedAnswer[] = [];
  for (const answer of answers)
    if ('refused' in answer) refused.push(answer);
    else committed.push(answer);
  return { committed, refused };
}
