import { toError } from '../../shared/errors';
import { ConditionFailedError, type RequestError, TrimmedError } from '../../shared/requestErrors';
import { PUSH_CHECK_MS } from '../../limits/pushes';
import { entryHasPayload, entryPushId, type Entry, type LogEntry, isErased } from '../../entry/Entry';
import type { PushedEntry } from '../../entry/LogPoint';
import type {
  PushApi,
  PushMarks,
  PushOptions,
  Transaction,
  TransactionApi,
  TransactionOptions,
} from '../../api';
import type { LogLimits, NodeContext } from '../context';
import type { ReadableLog } from '../log/LocalLog';
import type { PushEntries } from '../log/PushEntries';
import type { StoredFeature } from '../members/ClusterLevel';
import type { FeatureLevels } from '../members/FeatureLevels';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { AnswersMessage } from '../messages/shapes';
import type { AddCounts } from './AddCounts';
import type { AnsweredLogs } from './AnsweredLogs';
import { formatSince } from './checkPush';
import { ContinuingSequence } from './ContinuingSequence';
import { OutgoingPushes } from './OutgoingPushes';
import {
  PendingPush,
  type PushAnswers,
  type PushContent,
  PendingPushes,
  UnansweredPushes,
} from './PendingPushes';
import { PushDeadlines } from './PushDeadlines';
import { PushSequence } from './PushSequence';
import {
  earlierFailed,
  foreignSince,
  forgottenPush,
  neverAnswered,
  neverConnected,
  neverSent,
  otherConditionFailed,
  refusalError,
  staleSince,
  stillSearched,
  stoppedBefore,
} from './pushErrors';
import type { PushSource } from './PushIntake';
import { logsOf } from './logsOf';
import { NewPushes, type NewPushesParts } from './NewPushes';
import { OldPushes, type SearchedLog } from './OldPushes';
import { ReceivedAnswers } from './ReceivedAnswers';
import { WaitingCallers } from './WaitingCallers';

/**
 * A push that the leader could not take yet is sent again this long after its last try, ms. A leader that has
 * just started needs about a second, and should not spend it on refusals.
 */
export const PUSH_DEFERRED_RETRY_MS = 200;

/** Pushes that one check of deadlines may time out or send again. The others follow at the next tick. */
const PUSH_CHECK_STEP = 1024;

/** The part of the replicated log that LogApi uses. */
export type PushLog = Pick<
  ReplicatedLog,
  'leads' | 'agreedLeader' | 'agreesWithLeader' | 'takesPushes' | 'clusterCommitIndex' | 'prepareProposal'
> & {
  readonly localLog: SearchedLog &
    Pick<ReadableLog, 'identity'> & {
      readonly pushEntries: Pick<PushEntries, 'answerTo' | 'rememberedEntry'>;
    };
};

/** The parts of a node that LogApi works with. */
export interface LogApiParts extends NodeContext, NewPushesParts {
  readonly log: PushLog;
  /** Is called with the number of each log that a push is answered with. */
  readonly answered: Pick<AnsweredLogs, 'answered'>;
  readonly counts: AddCounts;
  readonly features: Pick<FeatureLevels, 'obstacleTo'>;
}

/**
 * `logApi` of the tutorial. A push made on any node goes to the leader, is appended once, and is answered
 * when it is committed. It is identified by (session, nonce), so that it can be sent again after any loss
 * (Raft dissertation, 6.3).
 *
 * This class works on the node whose user pushes, which may be the leader itself. PushIntake and
 * LeaderAnswers work on the leader, for the pushes of all nodes.
 *
 * Pushes wait here until they are answered. Each flush sends those that came since the last one, up to a
 * limit. Leader and followers find most answers in the same way: they search the committed entries of their
 * own log for the entry of the push.
 */
export class LogApi implements PushApi, PushMarks, PushSource {
  private readonly limits: LogLimits;
  private readonly newPushes: NewPushes;
  private readonly pending: PendingPushes;
  private readonly unsent: OutgoingPushes;
  private readonly deadlines: PushDeadlines;
  private readonly searches: OldPushes;
  private readonly unanswered = new UnansweredPushes();
  private readonly answers: ReceivedAnswers;
  private readonly callers: WaitingCallers;
  private lastSerial: number;
  private lastSequence: number;
  /** When {@link tick} next checks the pushes, monotonic ms. */
  private checkAt = 0;
  /** Whether a push was answered since {@link tick} last checked. */
  private wasAnswered = false;
  /** When {@link tick} last found that a push had been answered, monotonic ms. */
  private answeredAt = -Infinity;
  /** Of all answered pushes, the latest time at which one was sent, monotonic ms. */
  private lastAnsweredSentAt = -Infinity;

  /** Index up to which the node's own log was searched for its pushes. Only this class sets it. */
  searchedTo: number;

  /** @param session the node's own session: 16 hex digits, random at each start */
  constructor(
    session: string,
    private readonly parts: LogApiParts,
  ) {
    this.limits = parts.limits;
    this.deadlines = new PushDeadlines(parts.limits.PUSH_RETRY_MS);
    this.newPushes = new NewPushes(session, parts);
    this.pending = new PendingPushes(session);
    this.unsent = new OutgoingPushes(parts.limits);
    const seed = Number.parseInt(session.slice(0, 8), 16);
    this.searches = new OldPushes(parts.log.localLog, parts.limits.REMEMBERED_PUSHES_MAX, seed, {
      found: (push, entry) => this.committedAs(push, entry, parts.clock.now()),
      missing: (push, searchedTo) => this.notInLog(push, searchedTo),
    });
    this.callers = new WaitingCallers(parts.limits.PUSHES_WAITING_BYTES_MAX);
    this.answers = new ReceivedAnswers(parts.log.localLog, this.pending, this.unsent, this.unanswered, {
      answer: (push, entry, now) => this.answer(push, entry, now),
      reject: (push, error) => this.reject(push, error),
      search: (push) => this.beginSearch(push),
    });
    // Serials and the ids of sequences begin at a random number, taken from the session. So they differ from
    // those of other processes.
    this.lastSerial = this.lastSequence = Number.parseInt(session.slice(-12), 16);
    this.searchedTo = parts.log.localLog.commitIndex;
  }

  push(key: string, value: { value: string; nonce?: number }, options: PushOptions = {}): Promise<LogEntry> {
    return this.call(null, () => this.newPushes.ofPush(key, value, options), firstLog);
  }

  /** @internal */
  transact(transaction: Transaction, options: TransactionOptions = {}): Promise<LogEntry[]> {
    return this.call(null, () => this.newPushes.ofTransaction(transaction, options), allLogs);
  }

  /**
   * @internal Returns an API whose pushes are stored in the order of their calls: see
   * {@link OrderedPushes.sequence}.
   */
  sequence(skipsConflicts = false): PushApi & TransactionApi {
    if (skipsConflicts) return new ContinuingSequence(this);
    const { newPushes } = this;
    const sequence = new PushSequence<PendingPush>(++this.lastSequence);
    return {
      push: (key, value, options = {}) =>
        this.call(sequence, () => newPushes.ofPush(key, value, options), firstLog),
      transact: (given, options = {}) =>
        this.call(sequence, () => newPushes.ofTransaction(given, options), allLogs),
    };
  }

  private call<Result>(
    sequence: PushSequence<PendingPush> | null,
    contentOf: () => PushContent,
    resolving: (resolve: (result: Result) => void) => PushAnswers['resolve'],
  ): Promise<Result> {
    const position = sequence?.end ?? 0;
    // This check comes first, so that it costs next to nothing to refuse a program that pushes without end.
    // `then()` returns a promise that is rejected a little later, when the caller has added a handler. For a
    // promise that is rejected before that, Node keeps a record, which costs more than the promise itself.
    if (this.callers.isFull) {
      const { error, answer } = this.callers.refusal;
      this.parts.counts.refused(error);
      sequence?.fail(position);
      return answer.then();
    }
    return new Promise((resolve, reject) => {
      try {
        if (sequence?.hasFailed === true) throw earlierFailed(false);
        this.accept(contentOf(), { resolve: resolving(resolve), reject, sequence, position });
      } catch (thrown) {
        sequence?.fail(position);
        const error = toError(thrown);
        this.parts.counts.refused(error);
        reject(error);
      }
    });
  }

  /** Sends waiting pushes to the leader if this node follows one, up to the limits of pushes in flight. */
  forward(): void {
    const { log, outbox, clock } = this.parts;
    const { agreedLeader } = log;
    if (agreedLeader === null) return;
    const now = clock.now();
    if (!this.endDue(now)) return;
    for (;;) {
      const message = this.unsent.nextForwarded(now, log.clusterCommitIndex);
      if (message === null) return;
      outbox.send(agreedLeader, message);
    }
  }

  /** On the leader: the next push for its log, which counts as sent now. See {@link PushSource}. */
  nextProposal(now: number, isReady: (push: PendingPush) => boolean): PendingPush | null {
    if (!this.endDue(now)) return null;
    const push = this.unsent.nextProposal();
    if (push === undefined || !isReady(push)) return null;
    this.unsent.sent(push, now, this.parts.log.clusterCommitIndex);
    return push;
  }

  /**
   * The leader, its term or the link to it has changed. The pushes in flight may be lost, so all are sent
   * again, in their order.
   */
  leaderChanged(): void {
    this.unsent.sendAllAgain();
  }

  /** The leader answered pushes of this node. LeaderAnswers says when it does that. */
  answered(message: AnswersMessage): void {
    this.answers.receive(message, this.parts.clock.now());
  }

  /**
   * Answers this node's pushes: searches the newly committed entries for their ids, a limited number of
   * entries per call. Called when commitIndex rises, and at each flush.
   */
  findCommitted(): void {
    const { log, clock } = this.parts;
    if (!log.agreesWithLeader) return;
    const { commitIndex } = log.localLog;
    // If no push waits, there is nothing to search for. Trimmed entries are skipped too. Some were never
    // searched if this log was far behind and now begins at a leader's floor.
    this.searchedTo =
      this.pending.count === 0 ? commitIndex : Math.max(this.searchedTo, log.localLog.floor.index);
    // A leader takes larger steps, because its newly committed entries are in memory. Once it has led for a
    // while, there are never more of them than UNCOMMITTED_ENTRIES_MAX.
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

  /** @internal Whether {@link search} has something to do. */
  get isSearching(): boolean {
    return this.searches.hasWork && this.parts.log.agreesWithLeader;
  }

  /**
   * @internal Searches the log for pushes whose `since` is too old for the leader, in at most this number of
   * steps.
   */
  search(steps: number): void {
    if (this.isSearching) this.searches.step(steps);
  }

  /**
   * Called every few ms: ends pushes whose deadline has passed, and sends pushes again that are deferred, or
   * whose answer is overdue.
   */
  tick(now: number): void {
    if (now < this.checkAt) return;
    this.searches.tick(now);
    if (this.wasAnswered) this.answeredAt = now;
    this.deadlines.poll(now, this.wasAnswered);
    this.wasAnswered = false;
    const allEnded = this.endDue(now);
    // Queue all overdue pushes in one step. Otherwise later pushes could be sent before some of these.
    for (const push of this.unsent.inFlight)
      if (push.isDeferred && now - push.sentAt >= PUSH_DEFERRED_RETRY_MS) this.unsent.sendAgainFrom(push);
      else if (this.isOverdue(push, now)) this.unsent.sendAgain(push);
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
    return this.callers.count;
  }

  /** Ends all pushes, because the node stops. */
  close(): void {
    const sent = once(() => stoppedBefore(true));
    const unsent = once(() => stoppedBefore(false));
    for (const push of this.pending.list())
      if (!push.ended) this.reject(push, push.attempts === 0 ? unsent() : sent());
  }

  /** Whether {@link findCommitted} or {@link forward} has something to do. */
  get hasWork(): boolean {
    const { log } = this.parts;
    if (log.agreesWithLeader && this.searchedTo < log.localLog.commitIndex) return true;
    return log.agreedLeader !== null && this.unsent.hasForwardable;
  }

  /** On the leader: whether a push waits to be proposed, and the limits of pushes in flight allow it. */
  get hasUnsent(): boolean {
    return this.unsent.hasProposable;
  }

  /** @internal */
  get unsentCount(): number {
    return this.unsent.length;
  }

  private accept(content: PushContent, answer: PushAnswers): void {
    const same = this.pending.find(content.id);
    if (same !== undefined) {
      this.join(same, content, answer);
      return;
    }
    this.callers.add(content.bytes);
    const now = this.parts.clock.now();
    this.begin(new PendingPush(content, ++this.lastSerial, now, answer));
  }

  /** A call repeats a push that still waits, and gets its answer too. */
  private join(push: PendingPush, content: PushContent, answer: PushAnswers): void {
    if (!push.hasLogsOf(content)) throw refusalError('NONCE_REUSED');
    this.callers.add(0);
    push.answers.push(push.hasConditionsOf(content) ? answer : ofOtherCondition(answer));
    answer.sequence?.add(push);
  }

  private begin(push: PendingPush): void {
    this.pending.add(push);
    this.deadlines.add(push);
    this.unsent.add(push);
    push.sequence?.add(push);
    const isIndexed =
      push.since !== null && this.searches.covers(push.id, push.since) && this.parts.log.agreesWithLeader;
    if (push.isForeign || isIndexed) this.beginSearch(push);
    this.parts.flushes.schedule();
  }

  /**
   * Whether a push in flight counts as lost. It must have waited for PUSH_RETRY_MS. In addition, a later push
   * must have been answered, or none at all for that long.
   *
   * Answers come in about the order in which the pushes were sent. While the leader still works on earlier
   * pushes, sending this one again would only add to its work.
   */
  private isOverdue({ sentAt }: PendingPush, now: number): boolean {
    const { PUSH_RETRY_MS } = this.limits;
    if (now - sentAt < PUSH_RETRY_MS) return false;
    return sentAt < this.lastAnsweredSentAt || now - this.answeredAt >= PUSH_RETRY_MS;
  }

  /**
   * Ends the pushes that use a feature which a member lacks. So a leader that lacks it never gets one.
   */
  private endUnsupported(feature: StoredFeature): void {
    const obstacle = this.parts.features.obstacleTo(feature);
    if (obstacle === null) return;
    for (const push of this.pending.list()) {
      if (push.feature !== feature || push.ended) continue;
      if (push.attempts > 0) this.unanswered.add(push.id);
      this.reject(push, this.unanswered.has(push.id) ? neverAnswered() : obstacle);
    }
  }

  /**
   * Ends the pushes that must not be sent. Of those whose deadline has passed it ends at most
   * PUSH_CHECK_STEP, and returns whether these were all.
   */
  private endDue(now: number): boolean {
    if (this.pending.features.size > 0)
      for (const feature of this.pending.features.keys()) this.endUnsupported(feature);
    if (this.deadlines.next(now) === undefined) return true;
    const sent = once(neverAnswered);
    const unsent = once(() => this.unsentError());
    for (let count = 0; count < PUSH_CHECK_STEP; count++) {
      const push = this.deadlines.next(now);
      if (push === undefined) return true;
      if (push.attempts > 0) this.unanswered.add(push.id);
      this.reject(push, push.attempts > 0 ? sent() : push.heldFor === 'search' ? stillSearched() : unsent());
    }
    return false;
  }

  private unsentError(): RequestError {
    const { log, gate } = this.parts;
    return gate.isNotYetOpen ? neverConnected() : neverSent(log.takesPushes || log.agreedLeader !== null);
  }

  private beginSearch(push: PendingPush): void {
    if (push.heldFor === 'search' || push.since === null) return;
    this.unsent.hold(push, 'search');
    this.searches.add(push, push.since);
  }

  /** The search has not found a push. See {@link SearchResults.missing}. */
  private notInLog(push: PendingPush, searchedTo: number | null): void {
    if (searchedTo !== null && !push.isForeign) {
      push.since = searchedTo;
      this.unsent.release(push, 'search');
      return;
    }
    const { log, clock } = this.parts;
    const receipt = log.localLog.pushEntries.rememberedEntry(push);
    if (receipt !== null) this.answer(push, receipt, clock.now());
    else if (push.isForeign) this.reject(push, foreignSince());
    else if (!push.named || (push.attempts > 0 && push.mayStore)) this.reject(push, forgottenPush());
    else this.reject(push, staleSince());
  }

  private reject(push: PendingPush, error: RequestError): void {
    this.end(push);
    for (const { reject } of push.answers) {
      this.parts.counts.refused(error);
      reject(error);
    }
    for (const { sequence, position } of push.answers)
      if (sequence !== null) this.rejectLater(sequence.fail(position), error.code === 'UNKNOWN_OUTCOME');
  }

  /** Rejects the pushes after a failed one of their sequence. They can only be stored if that one is. */
  private rejectLater(pushes: readonly PendingPush[], mayBeStored: boolean): void {
    const unknown = once(() => earlierFailed(true));
    const skipped = once(() => earlierFailed(false));
    for (const push of pushes) {
      if (push.ended) continue;
      const isUnknown = mayBeStored && push.attempts > 0;
      if (isUnknown) this.unanswered.add(push.id);
      this.reject(push, isUnknown ? unknown() : skipped());
    }
  }

  /** An entry with this push's id is committed. */
  private committedAs(push: PendingPush, entry: Entry, now: number): void {
    const isSame =
      push.transaction === undefined && !isErased(entry)
        ? entryHasPayload(entry, push.payload)
        : this.parts.log.localLog.pushEntries.answerTo(push, entry.index) !== null;
    if (isSame) this.answer(push, entry, now);
    else this.reject(push, refusalError('NONCE_REUSED'));
  }

  /**
   * Resolves all calls of a committed push.
   *
   * @param entry the entry of the push's first log
   */
  private answer(push: PendingPush, entry: PushedEntry, now: number): void {
    if (push.inFlight) this.lastAnsweredSentAt = Math.max(this.lastAnsweredSentAt, push.sentAt);
    this.wasAnswered = true;
    this.end(push);
    push.isCommitted = true;
    const logs = logsOf(push, entry);
    this.parts.answered.answered(entry.logNumber + logs.length - 1);
    const tookMs = now - push.acceptedAt;
    for (const { resolve, sequence, position } of push.answers) {
      this.parts.counts.committed.took(tookMs);
      resolve(logs);
      this.unsent.release(sequence?.advance(), 'sequence');
      if (push.rank === null) this.unsent.release(sequence?.beside(position, 1), 'sequence');
    }
  }

  private end(push: PendingPush): void {
    if (push.attempts > 1) this.unanswered.add(push.id);
    this.unsent.end(push);
    push.ended = true;
    this.pending.delete(push);
    this.deadlines.delete(push);
    this.callers.remove(push.answers.length, push.bytes);
  }
}

function firstLog(resolve: (log: LogEntry) => void): PushAnswers['resolve'] {
  return (logs) => resolve(logs[0]);
}

function allLogs(resolve: (logs: LogEntry[]) => void): PushAnswers['resolve'] {
  return resolve;
}

/**
 * Wraps the callbacks of a call that repeats a waiting push with a different condition. The call shares the
 * push's success. If the push's condition fails, the call gets BUSY, because its own condition was not
 * checked.
 */
function ofOtherCondition(answer: PushAnswers): PushAnswers {
  const reject = (error: Error): void =>
    answer.reject(
      error instanceof ConditionFailedError || error instanceof TrimmedError ? otherConditionFailed() : error,
    );
  return { ...answer, reject };
}

/** Returns a function that makes a value at its first call, and returns the same value at later ones. */
function once<T>(make: () => T): () => T {
  let made: T | undefined;
  return () => (made ??= make());
}
