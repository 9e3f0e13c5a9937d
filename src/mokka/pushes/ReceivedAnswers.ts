import type { RequestError } from '../../shared/requestErrors';
import type { PushedEntry } from '../../entry/LogPoint';
import type { AnswersMessage, PushAnswer, RefusedAnswer } from '../messages/shapes';
import type { OutgoingPushes } from './OutgoingPushes';
import type { PendingPush, PendingPushes, UnansweredPushes } from './PendingPushes';
import { conditionError, forgottenPush, refusalError, storeFull } from './pushErrors';

/** The actions that a leader's answer can cause for a push. */
interface PushOutcomes {
  answer(push: PendingPush, entry: PushedEntry, now: number): void;
  reject(push: PendingPush, error: RequestError): void;
  /** Holds the push back, and searches this node's own log for it. */
  search(push: PendingPush): void;
}

/**
 * Decides what a leader's answer means for a push of this node. An answer may be late, and so be for an
 * earlier call. A refusal is final only if no other try of the push can still be stored.
 */
export class ReceivedAnswers {
  constructor(
    private readonly log: { readonly commitIndex: number },
    private readonly pending: PendingPushes,
    private readonly unsent: OutgoingPushes,
    private readonly unanswered: UnansweredPushes,
    private readonly outcomes: PushOutcomes,
  ) {}

  receive(message: AnswersMessage, now: number): void {
    for (const answer of message.committed) {
      const push = this.pushOf(answer);
      if (push === undefined) continue;
      // Only the logs of a transaction need Raft's index.
      const { committed, runIndex = 0 } = answer;
      this.outcomes.answer(push, { ...committed, index: runIndex, bytes: committed.hash }, now);
    }
    for (const answer of message.refused) {
      const push = this.pushOf(answer);
      if (push?.since !== answer.since) continue;
      if (answer.lastLogNumber !== null) this.rejectByCondition(push, answer);
      else this.refuse(push, answer, message.commitIndex);
    }
  }

  private refuse(
    push: PendingPush,
    { refused: refusal, atPairLimit }: RefusedAnswer,
    leaderCommitIndex: number,
  ): void {
    // The push stays in flight, and is sent again when its answer is overdue.
    if (refusal === 'CONDITION_FAILED' || refusal === 'TRIMMED') return;
    if (refusal === 'NO_LEADER') push.isDeferred = push.inFlight;
    else if (refusal === 'STORE_FULL')
      this.outcomes.reject(push, storeFull(this.hasOtherTry(push), atPairLimit));
    else if (refusal === 'NONCE_REUSED') this.outcomes.reject(push, refusalError(refusal));
    else if (push.since !== null) this.tooOld(push, push.since, leaderCommitIndex);
    else this.outcomes.reject(push, push.attempts > 1 ? forgottenPush() : refusalError(refusal));
  }

  /**
   * The leader no longer remembers enough pushes to know whether this one is in the log: `since` is too low.
   */
  private tooOld(push: PendingPush, since: number, leaderCommitIndex: number): void {
    if (push.heldFor === 'search') return;
    const isFirstTry = push.attempts === 1 && !this.hasOtherTry(push);
    if (isFirstTry) push.attempts = 0;
    // A push whose caller gave its id may be the retry of one that was made on another node. Any other first
    // try is not among the leader's committed entries, so `since` may rise to the leader's commitIndex. It
    // must not rise higher: entries above that may still be replaced, and another leader may append the push
    // at their indexes.
    const isNew = isFirstTry && !push.named;
    const knownTo = isNew ? leaderCommitIndex : this.log.commitIndex;
    if (knownTo <= since) return; // Sent again when overdue, after more commits.
    if (isNew) {
      push.since = knownTo;
      this.unsent.sendAgain(push);
    } else this.outcomes.search(push);
    // The leader drops the later pushes of the sequence. Those whose `since` is at least as old are searched
    // for together with this push.
    for (const later of push.sequence?.after(push.position) ?? [])
      if (!isNew && later.since !== null && later.since <= since) this.outcomes.search(later);
      else this.unsent.sendAgain(later);
  }

  private rejectByCondition(push: PendingPush, answer: RefusedAnswer): void {
    const error = conditionError(push, answer, this.hasOtherTry(push));
    if (error !== null) this.outcomes.reject(push, error);
  }

  /**
   * The waiting push that an answer is for. A late answer may be for an earlier call with the same id, and
   * another value.
   */
  private pushOf(answer: PushAnswer): PendingPush | undefined {
    const push = this.pending.find(answer);
    return push?.serial === answer.serial ? push : undefined;
  }

  /**
   * Whether a try other than the refused one may be in flight, of this call or an earlier one. Links never
   * repeat a packet.
   */
  private hasOtherTry({ id, attempts }: PendingPush): boolean {
    return attempts > 1 || this.unanswered.has(id);
  }
}
