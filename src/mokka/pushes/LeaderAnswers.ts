import type { PushId } from '../../entry/payload';
import type { PushedEntry } from '../../entry/LogPoint';
import { Deque } from '../../collections/Deque';
import type { NodeContext } from '../context';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { LeaderSends } from '../replication/LeaderSends';
import { isFailedCondition, type Proposal, type ProposalResult } from '../replication/Proposal';
import {
  type OfCall,
  committedPush,
  type CommittedAnswer,
  type PushAnswer,
  type RefusedAnswer,
  type AnswersMessage,
} from '../messages/shapes';
import type { ReadableLog } from '../log/LocalLog';

/** Says whether this node leads. */
export interface LeadershipProof {
  /**
   * Calls `done(true)` once a quorum has confirmed, after this call, that this node leads. Calls
   * `done(false)` if it does not lead, or ceases to lead before that.
   */
  confirmLeadership(done: (leads: boolean) => void): void;
}

/** The node whose user made a push: a peer, or null for this node. */
type Pusher = string | null;

/**
 * A push whose answer waits until an entry is committed. That is the push's own entry. If the push's
 * condition failed, it is the last entry at the time of the check (see FailedCondition).
 */
interface Uncommitted {
  /** The index of the entry that must be committed before the answer is sent. */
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
  /** Whether a quorum must first confirm that this node still leads: see FailedCondition. */
  readonly needsQuorum: boolean;
}

/**
 * The leader's answers to pushes, of its own users and of other nodes. Most pushes need none, because their
 * node finds the committed entry in its own log. The leader answers in three cases:
 * - It refuses the push.
 * - The entry was committed before the push came. The push is then a retry, and its node's search of new
 *   entries may already have passed that entry.
 * - The entry is committed before it was sent to the follower. The follower lags, and would find the entry
 *   late.
 */
export class LeaderAnswers {
  /** The pushes whose answers wait for a commit, in the order of their indexes. */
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
   * Answers a push whose condition failed, once the entry at `checkedAtIndex` is committed. With
   * `needsQuorum` it answers only if a quorum confirms that this node still leads. Otherwise the next leader
   * checks the condition.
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
