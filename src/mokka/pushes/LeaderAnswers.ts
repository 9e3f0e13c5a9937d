import type { LogLimits } from '../log/LogLimits';
import type { PushId } from '../../entry/Entry';
import { Deque } from '../../collections/Deque';
import type { ReadableLog } from '../log/LocalLog';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import { isFailedCondition, type Proposal, type ProposalResult } from '../replication/Replication';
import { committedPush, type CommittedAnswer, type PushAnswer, type RefusedAnswer } from '../messages/pushes';
import type { AnswersMessage } from '../messages/LogMessage';
import type { Outbox } from '../messages/Outbox';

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
  readonly id: PushId;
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
    private readonly log: Pick<ReplicatedLog, 'term' | 'wasSent'> & {
      readonly localLog: Pick<ReadableLog, 'commitIndex' | 'entryAt'>;
    },
    private readonly outbox: Outbox,
    private readonly limits: LogLimits,
    private readonly leadership: LeadershipProof,
    private readonly ownPushes: { answered(message: AnswersMessage): void },
  ) {}

  /** A push was proposed to the log, with this result. */
  proposed(pusher: Pusher, { id, since }: Proposal, result: ProposalResult): void {
    if (typeof result === 'string')
      this.answer(pusher, { ...id, refused: result, since, lastLogNumber: null });
    else if (isFailedCondition(result)) {
      const { lastLogNumber, isForgotten, judgedAt, needsQuorum = false } = result;
      const refused = isForgotten === true ? 'TRIMMED' : 'CONDITION_FAILED';
      const refusal = { answer: { ...id, refused, since, lastLogNumber }, needsQuorum } as const;
      if (judgedAt <= this.log.localLog.commitIndex) this.refuse(pusher, refusal);
      else this.answerLater({ index: judgedAt, pusher, id, refusal });
    } else if (result.index <= this.log.localLog.commitIndex)
      // The push is a retry.
      this.answer(pusher, { ...id, committed: committedPush(result) });
    // The leader's own LogApi always finds the entry in the log.
    else if (pusher !== null) this.answerLater({ index: result.index, pusher, id, refusal: null });
  }

  /** commitIndex rose. */
  committed(): void {
    const { localLog } = this.log;
    for (;;) {
      const first = this.uncommitted.at(0);
      if (first === undefined || first.index > localLog.commitIndex) return;
      this.uncommitted.shift();
      const { index, pusher, id, refusal } = first;
      if (refusal !== null) {
        this.refuse(pusher, refusal);
        continue;
      }
      const entry = pusher === null || this.log.wasSent(pusher, index) ? null : localLog.entryAt(index);
      if (entry !== null) this.answer(pusher, { ...id, committed: committedPush(entry) });
    }
  }

  /** Whether {@link send} has something to do. */
  get hasAnswers(): boolean {
    return this.answers.size > 0;
  }

  /** Sends the answers that were collected since the last call. */
  send(): void {
    if (this.answers.size === 0) return;
    const { term, localLog } = this.log;
    const { commitIndex } = localLog;
    for (const [pusher, answers] of this.answers)
      for (let at = 0; at < answers.length; at += this.limits.FORWARD_PUSHES_MAX) {
        const { committed, refused } = byOutcome(answers.slice(at, at + this.limits.FORWARD_PUSHES_MAX));
        const message = { type: 'answers', term, commitIndex, committed, refused } as const;
        if (pusher === null) this.ownPushes.answered(message);
        else this.outbox.send(pusher, message);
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
    let place = this.uncommitted.length;
    while ((this.uncommitted.at(place - 1)?.index ?? 0) > push.index) place--;
    this.uncommitted.insert(place, push);
  }

  /**
   * Answers a push whose condition failed, once the entry at `judgedAt` is committed. With `needsQuorum` it answers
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
