import { RequestError, toError } from '../../errors';
import { PUSH_BYTES_OWN, PUSH_CHECK_MS, PUSH_CHECK_STEP, WATCHED_KEYS_MAX } from '../../limits/pushes';
import type { LogLimits } from '../log/LogLimits';
import {
  encodePayload,
  entryHasPayload,
  entryHashHex,
  entryPushId,
  payloadBytes,
  type Entry,
  type LogEntry,
  type PushId,
} from '../../entry/Entry';
import type { PushApi, PushMarks, PushOptions } from '../../api';
import type { AnswersMessage } from '../messages/LogMessage';
import type { CommittedPush, Refusal } from '../messages/pushes';
import { checkPush } from './checkPush';
import type { LogApiParts } from './LogApiParts';
import { PendingPush, type PushAnswers } from './PendingPush';
import { PendingPushes } from './PendingPushes';
import {
  clusterUnknown,
  conditionFailed,
  foreignSince,
  forgottenPush,
  keyForgotten,
  neverAnswered,
  neverConnected,
  neverSent,
  perhapsUnderWay,
  refusalError,
  storeFull,
  staleSince,
  stoppedBefore,
  tooManyWait,
} from './pushErrors';
import { PushDeadlines } from './PushDeadlines';
import type { PushSource } from './PushIntake';
import { formatSince, parseSince, type Since } from './since';
import { OutgoingPushes } from './OutgoingPushes';
import { UnansweredPushes } from './UnansweredPushes';

/** The part of a committed entry that an answer has. The pusher knows the rest. */
interface CommittedFields extends Omit<CommittedPush, 'hash'> {
  /** Hex digits. */
  readonly hash: string;
}

/**
 * `logApi` of the tutorial. A push made on any node goes to the leader, is appended once, and is answered when it is
 * committed. It is identified by (session, nonce), so that it can be sent again after any loss (Raft dissertation,
 * 6.3).
 *
 * This class works on the node whose user pushes, which may be the leader itself. PushIntake and LeaderAnswers work on the
 * leader, for the pushes of all nodes.
 *
 * Pushes wait here until they are answered. Each flush sends those that came since the last one, up to a limit. Leader and
 * followers find most answers in the same way: they search the committed entries of their own log for the entry of the push.
 */
export class LogApi implements PushApi, PushMarks, PushSource {
  private readonly limits: LogLimits;
  private readonly pending: PendingPushes;
  private readonly unsent: OutgoingPushes;
  private readonly deadlines: PushDeadlines;
  private readonly unanswered = new UnansweredPushes();
  /** Calls of {@link push} without an answer. Several may wait for the same push. */
  private waitingCallers = 0;
  /** Estimated memory of the pushes that wait, bytes. */
  private waitingBytes = 0;
  private lastPlace = 0;
  private lastNonce = 0;
  /** When {@link tick} next looks at the pushes, monotonic ms. */
  private checkAt = 0;
  /** Whether a push was answered since {@link tick} last looked. */
  private wasAnswered = false;
  /** When {@link tick} last found that a push had been answered, monotonic ms. */
  private answeredAt = -Infinity;
  /** Of all answered pushes, the latest time at which one was sent, monotonic ms. */
  private lastAnsweredSentAt = -Infinity;
  /**
   * One error for all pushes that are refused until a waiting push ends. Thousands of stack traces would take seconds.
   */
  private busy: { readonly error: RequestError; readonly answer: Promise<never> } | null = null;

  /** Index up to which the node's own log was searched for its pushes. Only this class sets it. */
  searchedTo: number;

  /** @param session the node's own session: 16 hex digits, random at each start */
  constructor(
    private readonly session: string,
    private readonly parts: LogApiParts,
  ) {
    this.limits = parts.limits;
    this.deadlines = new PushDeadlines(parts.limits.PUSH_RETRY_MS);
    this.pending = new PendingPushes(session);
    this.unsent = new OutgoingPushes(parts.limits);
    this.searchedTo = parts.log.localLog.commitIndex;
  }

  push(key: string, value: { value: string; nonce?: number }, options: PushOptions = {}): Promise<LogEntry> {
    // This check comes first, so that it costs next to nothing to refuse a program that pushes without end. `then()`
    // returns a promise that is rejected a little later, when the caller has added a handler. For a promise that is
    // rejected before that, Node keeps a record, which costs more than the promise itself.
    if (this.waitingBytes + PUSH_BYTES_OWN > this.limits.PUSHES_WAITING_BYTES_MAX) {
      const { error, answer } = this.refuseMore();
      this.parts.counts.refused(error);
      return answer.then();
    }
    return new Promise((resolve, reject) => {
      try {
        checkPush(key, value, options);
        this.accept(key, value, options, { resolve, reject });
      } catch (thrown) {
        const error = toError(thrown);
        this.parts.counts.refused(error);
        reject(error);
      }
    });
  }

  /** Sends waiting pushes to the leader if this node follows one, up to the limits of pushes under way. */
  forward(): void {
    const { log, outbox, clock } = this.parts;
    const { agreedLeader } = log;
    if (agreedLeader === null) return;
    const now = clock.now();
    if (!this.endDue(now)) return;
    for (;;) {
      const pushes = this.unsent.nextForwarded(now, log.clusterCommitIndex);
      if (pushes.length === 0) return;
      outbox.send(agreedLeader, { type: 'forward', pushes });
    }
  }

  /** On the leader: the next push for its log, which counts as sent now. See {@link PushSource}. */
  nextProposal(now: number): PendingPush | null {
    if (!this.endDue(now)) return null;
    const push = this.unsent.nextProposal;
    const { log } = this.parts;
    if (push === undefined || !log.canPropose(push)) return null;
    this.unsent.sent(push, now, log.clusterCommitIndex);
    return push;
  }

  /**
   * The leader, its term or the link to it has changed. The pushes under way may be lost, so all are sent again, in
   * their order.
   */
  leaderChanged(): void {
    this.unsent.sendAllAgain();
  }

  /** The leader answered pushes of this node. LeaderAnswers says when it does that. */
  answered(message: AnswersMessage): void {
    const now = this.parts.clock.now();
    for (const answer of message.committed) {
      const push = this.pending.find(answer);
      if (push === undefined) continue;
      const { hash, ...committed } = answer.committed;
      this.answer(push, { ...committed, hash: hash.toString('hex') }, now);
    }
    for (const answer of message.refused) {
      const push = this.pending.find(answer);
      if (push?.since !== answer.since) continue;
      const { refused, lastLogNumber } = answer;
      if (lastLogNumber !== null) this.rejectByCondition(push, lastLogNumber, refused === 'TRIMMED');
      else this.refuse(push, refused, message.commitIndex);
    }
  }

  /**
   * Answers this node's pushes: searches the newly committed entries for theirs, in steps. Called when commitIndex rises,
   * and at each flush.
   */
  findCommitted(): void {
    const { log, clock } = this.parts;
    if (!log.agreesWithLeader) return;
    const { commitIndex } = log.localLog;
    // If no push waits, there is nothing to search for. Trimmed entries are skipped too. Some were never searched if this
    // log was far behind and now begins at a leader's floor.
    this.searchedTo =
      this.pending.count === 0 ? commitIndex : Math.max(this.searchedTo, log.localLog.floor.index);
    // A leader's newly committed entries are in memory. Once it has led for a while, there are never more of them than
    // this.
    const stepMax = log.leads ? this.limits.UNCOMMITTED_ENTRIES_MAX : this.limits.ANSWER_STEP_ENTRIES;
    const to = Math.min(commitIndex, this.searchedTo + stepMax);
    const now = clock.now();
    while (this.searchedTo < to) {
      const entry = log.localLog.entryAt(++this.searchedTo);
      const id = entry && entryPushId(entry);
      const push = id === null ? undefined : this.pending.find(id);
      if (entry !== null && push !== undefined) this.committedAs(push, entry, now);
    }
  }

  /** Called every few ms: ends pushes whose deadline has passed, and sends pushes again whose answer is overdue. */
  tick(now: number): void {
    if (now < this.checkAt) return;
    if (this.wasAnswered) this.answeredAt = now;
    this.deadlines.look(now, this.wasAnswered);
    this.wasAnswered = false;
    const allEnded = this.endDue(now);
    // All of them in one step. Otherwise later pushes could be sent before some of these.
    for (const push of this.unsent.underWay) if (this.isOverdue(push, now)) this.unsent.sendAgain(push);
    if (allEnded) this.checkAt = now + PUSH_CHECK_MS;
  }

  get since(): string | null {
    const { clusterCommitIndex: index, localLog } = this.parts.log;
    return localLog.identity === null ? null : formatSince({ identity: localLog.identity, index });
  }

  /** Whether every push is answered. */
  get idle(): boolean {
    return this.pending.count === 0;
  }

  /** How many callers wait for their answers. */
  get waitingCount(): number {
    return this.waitingCallers;
  }

  /** Ends all pushes, because the node stops. */
  close(): void {
    const sent = once(() => stoppedBefore(true));
    const unsent = once(() => stoppedBefore(false));
    for (const push of this.pending.list()) this.reject(push, push.attempts === 0 ? unsent() : sent());
  }

  /** Whether {@link findCommitted} or {@link forward} has something to do. */
  get hasWork(): boolean {
    const { log } = this.parts;
    if (log.agreesWithLeader && this.searchedTo < log.localLog.commitIndex) return true;
    return log.agreedLeader !== null && this.unsent.hasForwardable;
  }

  /** On the leader: whether a push waits to be proposed, and the limits of pushes under way allow it. */
  get hasUnsent(): boolean {
    return this.unsent.nextProposal !== undefined;
  }

  private accept(
    key: string,
    { value, nonce }: { value: string; nonce?: number },
    { session, deadline: given, since, ifLast, ifKeyLast }: PushOptions,
    answer: PushAnswers,
  ): void {
    // The caller's session is used only together with the caller's nonce. Nodes choose nonces independently. So in a
    // session that is used on several nodes, two pushes could get the same id.
    const named = session !== undefined && nonce !== undefined;
    const id: PushId = {
      session: named ? session : this.session,
      nonce: nonce ?? this.nextNonce(),
    };
    const bytes = payloadBytes(id, key, value);
    if (nonce !== undefined && !named) this.lastNonce = Math.max(this.lastNonce, nonce);
    const { gate } = this.parts;
    // A push that is made before `connect` waits for it.
    const refusal = gate.isNotYetOpen ? null : gate.refusal();
    if (refusal !== null) throw refusal;
    const sinceIndex = since === undefined ? null : this.indexOfSince(parseSince(since));
    const same = this.pending.find(id);
    if (same !== undefined && (same.key !== key || same.value !== value)) throw refusalError('NONCE_REUSED');
    const memory = PUSH_BYTES_OWN + (same === undefined ? bytes : 0);
    if (this.waitingBytes + memory > this.limits.PUSHES_WAITING_BYTES_MAX) throw this.refuseMore().error;
    this.waitingCallers++;
    this.waitingBytes += memory;
    if (same !== undefined) {
      same.answers.push(answer);
      return;
    }
    const acceptedAt = this.parts.clock.now();
    const deadline = given ?? null;
    const [last, keyLast] = [ifLast ?? null, ifKeyLast ?? null];
    const push = new PendingPush(
      { id, key, value, bytes, named, ifLast: last, ifKeyLast: keyLast, deadline, acceptedAt },
      ++this.lastPlace,
      PushDeadlines.dueAt(acceptedAt, deadline),
      named ? sinceIndex : null,
      answer,
    );
    this.pending.add(push);
    this.deadlines.add(push);
    this.unsent.add(push);
    this.foresee(push);
    this.parts.flushes.want();
  }

  /**
   * Starts the search for the last log of the push's key, if the push has a condition on it. Meanwhile earlier pushes
   * are sent. If there are too many of them, it is too early for the search.
   */
  private foresee({ id, key, ifKeyLast }: PendingPush): void {
    if (ifKeyLast === null || this.unsent.length > WATCHED_KEYS_MAX) return;
    // Only the key matters here. The value may be long, and is encoded when the push is sent.
    this.parts.log.foresee({ ifKeyLast, payload: encodePayload(id, key, '') });
  }

  private indexOfSince({ identity, index }: Since): number {
    const known = this.parts.log.localLog.identity;
    if (known === null) throw clusterUnknown();
    if (identity !== known) throw foreignSince();
    return index;
  }

  private refuseMore(): NonNullable<typeof this.busy> {
    if (this.busy !== null) return this.busy;
    const error = tooManyWait();
    const answer = Promise.reject(error);
    answer.catch(() => undefined);
    return (this.busy = { error, answer });
  }

  /**
   * Answers come in about the order in which the pushes were sent. So a push counts as lost when a later one was
   * answered, or when no push was answered for PUSH_RETRY_MS. While the leader still works on earlier pushes, sending
   * this one again would only add to its work.
   */
  private isOverdue({ sentAt }: PendingPush, now: number): boolean {
    const { PUSH_RETRY_MS } = this.limits;
    if (now - sentAt < PUSH_RETRY_MS) return false;
    return sentAt < this.lastAnsweredSentAt || now - this.answeredAt >= PUSH_RETRY_MS;
  }

  private nextNonce(): number {
    this.lastNonce = Math.max(this.parts.wallClock.now(), this.lastNonce + 1);
    return this.lastNonce;
  }

  /** Ends pushes whose deadline has passed, at most PUSH_CHECK_STEP of them. Returns whether these were all. */
  private endDue(now: number): boolean {
    if (this.deadlines.next(now) === undefined) return true;
    const sent = once(neverAnswered);
    const unsent = once(() => this.unsentError());
    for (let count = 0; count < PUSH_CHECK_STEP; count++) {
      const push = this.deadlines.next(now);
      if (push === undefined) return true;
      if (push.attempts > 0) this.unanswered.add(push.id);
      this.reject(push, push.attempts === 0 ? unsent() : sent());
    }
    return false;
  }

  private unsentError(): RequestError {
    const { log, gate } = this.parts;
    return gate.isNotYetOpen ? neverConnected() : neverSent(log.takesPushes || log.agreedLeader !== null);
  }

  private refuse(push: PendingPush, refusal: Refusal, leaderCommitIndex: number): void {
    const { named } = push;
    // The push stays under way, and is sent again when its answer is overdue.
    if (refusal === 'NO_LEADER' || refusal === 'CONDITION_FAILED' || refusal === 'TRIMMED') return;
    // A `since` that the caller gave is never raised, because the push may be a retry of one made on another node.
    if (
      refusal === 'STALE_NONCE' &&
      push.since !== null &&
      !named &&
      push.attempts === 1 &&
      !this.hasOtherTry(push)
    ) {
      // The leader no longer remembers enough pushes to know whether this one is in the log: `since` is too low. But
      // this was the first try, and that leader did not append it. So the push is not among the leader's committed
      // entries, and `since` may rise to the leader's commitIndex for the next try. It must not rise higher: entries
      // above that may still be replaced, and another leader may append the push in their place.
      push.attempts = 0;
      if (leaderCommitIndex <= push.since) return; // Sent again when overdue, after more commits.
      push.since = leaderCommitIndex;
      this.unsent.sendAgain(push);
      return;
    }
    if (refusal === 'STORE_FULL') this.reject(push, storeFull(this.hasOtherTry(push)));
    else if (refusal !== 'STALE_NONCE') this.reject(push, refusalError(refusal));
    else if (!named || push.attempts > 1) this.reject(push, forgottenPush());
    else this.reject(push, push.since === null ? refusalError(refusal) : staleSince());
  }

  /**
   * Rejects a push because the last log, of all or of its key, is not the required one. `isForgotten`: the key has no
   * log after the floor, and earlier ones are trimmed.
   */
  private rejectByCondition(push: PendingPush, lastLogNumber: number, isForgotten: boolean): void {
    const { ifLast, ifKeyLast } = push;
    const wanted = ifLast ?? ifKeyLast;
    if (push.ended || wanted === null) return;
    // Another try may still be appended, once the log has grown to the required number. If the refusal names that very number,
    // it is the answer to an earlier call with another condition.
    const mayBeStored = lastLogNumber <= wanted && this.hasOtherTry(push);
    if (isForgotten) {
      this.reject(push, keyForgotten(lastLogNumber, mayBeStored));
      return;
    }
    const failed = { wanted, lastLogNumber, ofKey: ifKeyLast !== null };
    this.reject(push, (mayBeStored ? perhapsUnderWay : conditionFailed)(failed));
  }

  /** Whether a try other than the refused one may be under way, of this call or an earlier one. Links never repeat a packet. */
  private hasOtherTry({ id, attempts }: PendingPush): boolean {
    return attempts > 1 || this.unanswered.has(id);
  }

  private reject(push: PendingPush, error: RequestError): void {
    this.end(push);
    for (const { reject } of push.answers) {
      this.parts.counts.refused(error);
      reject(error);
    }
  }

  /** An entry with this push's id is committed. */
  private committedAs(push: PendingPush, entry: Entry, now: number): void {
    if (!entryHasPayload(entry, push.payload)) {
      this.reject(push, refusalError('NONCE_REUSED'));
      return;
    }
    const { logNumber, term, createdAt } = entry;
    this.answer(push, { logNumber, term, createdAt, hash: entryHashHex(entry) }, now);
  }

  private answer(push: PendingPush, committed: CommittedFields, now: number): void {
    if (push.underWay) this.lastAnsweredSentAt = Math.max(this.lastAnsweredSentAt, push.sentAt);
    this.wasAnswered = true;
    this.end(push);
    const { logNumber, term, hash, createdAt } = committed;
    this.parts.answered.answered(logNumber);
    const { id, key, value } = push;
    const answer = {
      index: logNumber,
      term,
      hash,
      createdAt,
      log: { key, value: { value, nonce: id.nonce } },
    };
    const tookMs = now - push.acceptedAt;
    for (const { resolve } of push.answers) {
      this.parts.counts.committed.took(tookMs);
      resolve(answer);
    }
  }

  private end(push: PendingPush): void {
    if (push.attempts > 1) this.unanswered.add(push.id);
    this.unsent.end(push);
    push.ended = true;
    this.pending.delete(push);
    this.deadlines.delete(push);
    const callers = push.answers.length;
    this.waitingCallers -= callers;
    this.waitingBytes -= callers * PUSH_BYTES_OWN + push.bytes;
    this.busy = null;
  }
}

/** Returns a function that makes a value at its first call, and returns the same value at later ones. */
function once<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => (made ??= make());
}
