/** The pushes of this node's users from their call to their answer: by id, in the order of sending, and by deadline. */
import { isDeepStrictEqual } from 'node:util';
import { Deque } from '../../collections/Deque';
import { RecentMap } from '../../collections/RecentMap';
import type { LogEntry } from '../../entry/Entry';
import { encodePayload, type PairWrite, type PushId } from '../../entry/payload';
import { SortedList } from '../../collections/SortedList';
import {
  FORWARD_BYTES_MAX,
  PUSH_CHECK_MS,
  PUSH_DEADLINE_MS,
  UNANSWERED_PUSHES_MAX,
} from '../../limits/pushes';
import { UNCOMMITTED_BYTES_MAX } from '../../limits/log';
import type { StoredFeature } from '../members/ClusterLevel';
import type { PushOrder, ForwardInOrderMessage, ForwardMessage, ForwardedPush } from '../messages/LogMessage';
import { featureFor, type Proposal } from '../replication/Proposal';
import type { LogLimits } from '../context';
import type { OwnTransaction } from './transactions';

/** Settles the promise of one call. */
export interface PushAnswers {
  /** Gets the log of a push, or all logs of a transaction. */
  readonly resolve: (logs: [LogEntry, ...LogEntry[]]) => void;
  readonly reject: (error: Error) => void;
  /** The sequence that the call belongs to, if any, and the call's position there. */
  readonly sequence: PushSequence | null;
  readonly position: number;
}

/** The arguments of a push, after they were checked. */
export interface PushContent {
  readonly id: PushId;
  readonly key: string;
  readonly value: string;
  readonly kv: PairWrite | null;
  readonly ttlMs: number | null;
  /** Set for a transaction. It has no value, `kv` or conditions beside this. */
  readonly transaction?: OwnTransaction | undefined;
  /** See `pushBytes`. */
  readonly bytes: number;
  /** Whether the caller gave both session and nonce. Then the push may be a retry of an earlier call. */
  readonly named: boolean;
  /** The index in the `since` of a named push. */
  readonly since: number | null;
  /** Whether the caller's `since` is of another cluster. Then the push is searched for, and never sent. */
  readonly isForeign: boolean;
  /** See ForwardedPush. */
  readonly ifLast: number | null;
  /** See ForwardedPush. */
  readonly ifKeyLast: number | null;
  /** See PushOptions, ms; null if the caller gave none. */
  readonly deadline: number | null;
}

/**
 * A push of this node's users that is not answered yet. On the leader it is also a proposal to the log.
 *
 * It is a single object with all fields, since a program may push hundreds of thousands at once.
 */
export class PendingPush implements Proposal {
  readonly id: PushId;
  readonly key: string;
  readonly value: string;
  readonly kv: PairWrite | null;
  readonly ttlMs: number | null;
  readonly transaction: OwnTransaction | undefined;
  readonly bytes: number;
  readonly named: boolean;
  readonly isForeign: boolean;
  readonly ifLast: number | null;
  readonly ifKeyLast: number | null;
  readonly deadline: number | null;
  /** When its deadline is checked, monotonic ms. It must not change while the push is in a list. */
  dueAt: number;
  /** See ForwardedPush. If the push is not `named`, this is null until the first try. */
  since: number | null;
  readonly answers: PushAnswers[];
  /** Those of its first call. */
  readonly sequence: PushSequence | null;
  readonly position: number;
  /** Its position among the pushes of its sequence that are sent, which is the one that a leader gets. null until it is sent. */
  rank: number | null = null;
  /** How often the push was sent without a definite answer. */
  attempts = 0;
  /** Monotonic ms of the last try. */
  sentAt = 0;
  /** Whether an answer to the last try may still come. */
  inFlight = false;
  /** Why it is not sent now: an earlier push of its sequence must go first, or the log is searched for it. */
  heldFor: 'sequence' | 'search' | null = null;
  /** Whether its callers have their answer. */
  ended = false;
  isCommitted = false;
  private encoded: Buffer | null;
  private wasSentInTime = false;

  constructor(
    content: PushContent,
    /** See OfCall. It rises by one with each push of this process, and pushes are sent in this order. */
    readonly serial: number,
    /** Monotonic ms. */
    readonly acceptedAt: number,
    answer: PushAnswers,
  ) {
    this.id = content.id;
    this.key = content.key;
    this.value = content.value;
    this.kv = content.kv;
    this.ttlMs = content.ttlMs;
    this.transaction = content.transaction;
    this.encoded = content.transaction?.payload ?? null;
    this.bytes = content.bytes;
    this.named = content.named;
    this.isForeign = content.isForeign;
    this.ifLast = content.ifLast;
    this.ifKeyLast = content.ifKeyLast;
    this.deadline = content.deadline;
    this.dueAt = PushDeadlines.dueAt(acceptedAt, content.deadline);
    this.since = content.since;
    this.answers = [answer];
    this.sequence = answer.sequence;
    this.position = answer.position;
  }

  get feature(): StoredFeature | null {
    return featureFor(this.transaction !== undefined, this.kv, this.ttlMs);
  }

  /** Whether a call with the same id would store the same. */
  hasLogsOf({ key, value, kv, ttlMs, transaction }: PushContent): boolean {
    const own = this.transaction;
    if (!isDeepStrictEqual([own?.payload, own?.later], [transaction?.payload, transaction?.later]))
      return false;
    return this.key === key && this.value === value && this.kv === kv && this.ttlMs === ttlMs;
  }

  hasConditionsOf({ ifLast, ifKeyLast, transaction }: PushContent): boolean {
    if (!isDeepStrictEqual(this.transaction?.conditions, transaction?.conditions)) return false;
    return this.ifLast === ifLast && this.ifKeyLast === ifKeyLast;
  }

  /** Its position in its sequence; null if it has none. */
  get order(): PushOrder | null {
    return this.sequence?.orderOf(this) ?? null;
  }

  /** A try is sent whose `since` is recent enough for a leader to store it. */
  sentInTime(): void {
    this.wasSentInTime = true;
    const { sequence, position } = this;
    if (sequence !== null) sequence.lastSentInTime = Math.max(sequence.lastSentInTime, position);
  }

  /**
   * Whether a try may store this push, or a later one of its sequence. A leader that finds a too old push in its log goes on
   * with the sequence.
   */
  get mayStore(): boolean {
    return this.wasSentInTime || (this.sequence?.lastSentInTime ?? -1) > this.position;
  }

  /** Encoded when the push is first sent, since a program may push thousands in one step. */
  get payload(): Buffer {
    return (this.encoded ??= encodePayload(
      this.id,
      this.key,
      this.value,
      this.bytes,
      this.kv,
      null,
      this.ttlMs,
    ));
  }
}

/**
 * Pushes of one caller that are stored in their order. A push is appended only if all earlier ones are in the log before
 * it. So the first failure ends the sequence.
 *
 * The leader keeps this rule for pushes that are in flight together: see SequencePositions. This class says which pushes
 * may be sent to it.
 *
 * A repeat of a push that still waits on this node joins that push, which belongs to another sequence, or to none. The
 * leader cannot know its position in this one. So the pushes after it wait until it is committed.
 *
 * A push that is found in the log before it is sent is left out for the leader. So new pushes between found ones travel together.
 */
export class PushSequence {
  /** The number of pushes from the first one on that are committed. Only this class sets it, and the next field. */
  committed = 0;
  /** Whether a push has failed. No later one is accepted then. */
  hasFailed = false;
  /** The highest position of a push that was {@link PendingPush.sentInTime}; -1 if there is none. */
  lastSentInTime = -1;
  /** The pushes from position `committed` on. */
  private readonly pushes = new Deque<PendingPush>();
  private nextRank = 0;

  /** @param id differs from that of every other sequence in the cluster */
  constructor(readonly id: number) {}

  /** The position of the next push: 0, 1, 2, … */
  get end(): number {
    return this.committed + this.pushes.length;
  }

  /** Adds a push at the {@link end}. */
  add(push: PendingPush): void {
    this.pushes.push(push);
  }

  /** The push at a position, if it belongs to this sequence and waits. */
  at(position: number): PendingPush | undefined {
    const push = this.pushes.at(position - this.committed);
    return push?.sequence === this && push.position === position && !push.ended ? push : undefined;
  }

  /** As {@link at}, for the nearest push before or after a position that is not left out. */
  beside(position: number, direction: 1 | -1): PendingPush | undefined {
    for (let at = position + direction; at >= this.committed; at += direction) {
      const push = this.pushes.at(at - this.committed);
      if (push?.isCommitted !== true || push.rank !== null) return this.at(at);
    }
    return undefined;
  }

  /** A push is sent. All earlier ones were sent before, or are committed. */
  sent(push: PendingPush): void {
    push.rank ??= this.nextRank++;
  }

  /** The order of a push that was sent, or is the next one to be sent. */
  orderOf({ rank }: PendingPush): PushOrder {
    const { id, nextRank } = this;
    return { sequence: id, position: rank ?? nextRank, committed: this.pushes.at(0)?.rank ?? nextRank };
  }

  /** The pushes of this sequence that wait after a position. */
  after(position: number): PendingPush[] {
    const later: PendingPush[] = [];
    for (let at = position + 1; at < this.end; at++) {
      const push = this.at(at);
      if (push !== undefined) later.push(push);
    }
    return later;
  }

  /**
   * Whether the push at a position may be sent now.
   *
   * @param leaderKeepsOrder for earlier releases: a leader of 0.3.0 or before does not, and gets one push at a time
   */
  maySend(position: number, leaderKeepsOrder: boolean): boolean {
    return position === this.committed || (leaderKeepsOrder && this.beside(position, -1)?.inFlight === true);
  }

  /** One of the pushes is committed. Returns the first push that is not. */
  advance(): PendingPush | undefined {
    while (this.pushes.at(0)?.isCommitted === true) {
      this.pushes.shift();
      this.committed++;
    }
    return this.at(this.committed);
  }

  /** The push at a position has failed. Returns the later ones, which must fail too. */
  fail(position: number): PendingPush[] {
    const later = this.after(position);
    this.hasFailed = true;
    while (this.end > position) this.pushes.pop();
    return later;
  }
}

/** The pushes of this node that are not answered yet, by id. */
export class PendingPushes {
  /**
   * The pushes of each session, by nonce. The node's own session is always there, others only while they have a push.
   */
  private readonly sessions: Map<string, SortedList<PendingPush>>;
  /** The number of pushes in all sessions. */
  count = 0;
  /** The features that they use, each with the number of its pushes. */
  readonly features = new Map<StoredFeature, number>();

  constructor(private readonly ownSession: string) {
    this.sessions = new Map([[ownSession, byNonce()]]);
  }

  find({ session, nonce }: PushId): PendingPush | undefined {
    return this.sessions.get(session)?.find(nonce);
  }

  /** Adds a push. No other push here may have its id. */
  add(push: PendingPush): void {
    const { session } = push.id;
    let pushes = this.sessions.get(session);
    if (pushes === undefined) this.sessions.set(session, (pushes = byNonce()));
    pushes.add(push);
    this.count++;
    this.countFeature(push, 1);
  }

  /** Removes a push. */
  delete(push: PendingPush): void {
    const { session } = push.id;
    const pushes = this.sessions.get(session);
    if (pushes?.delete(push) !== true) return;
    this.count--;
    this.countFeature(push, -1);
    if (session !== this.ownSession && pushes.length === 0) this.sessions.delete(session);
  }

  /** Returns all pushes. Those of one session are in the order of their nonces. */
  list(): PendingPush[] {
    return [...this.sessions.values()].flatMap((pushes) => pushes.list());
  }

  private countFeature({ feature }: PendingPush, change: 1 | -1): void {
    if (feature === null) return;
    const count = (this.features.get(feature) ?? 0) + change;
    if (count === 0) this.features.delete(feature);
    else this.features.set(feature, count);
  }
}

function byNonce(): SortedList<PendingPush> {
  return new SortedList(({ id }) => id.nonce);
}

/**
 * The pushes of this node's users on their way to the leader. Until it ends, each push waits to be sent, is held back, or
 * is in flight: sent, and not answered yet. On the leader, a push counts as sent when it is proposed to the log. Pushes are
 * sent in the order in which they were made, even if they are sent again.
 */
export class OutgoingPushes {
  private readonly unsent = new SortedList<PendingPush>(serialOf);
  private readonly unanswered = new SortedList<PendingPush>(serialOf);
  private bytesInFlight = 0;

  constructor(private readonly limits: LogLimits) {}

  /** The number of pushes that wait to be sent. */
  get length(): number {
    return this.unsent.length;
  }

  /** On the leader: whether a push waits to be proposed, and the limits of pushes in flight allow it. */
  get hasProposable(): boolean {
    return (
      this.unsent.length > 0 &&
      this.unanswered.length < this.limits.FORWARDS_IN_FLIGHT_MAX &&
      this.bytesInFlight < UNCOMMITTED_BYTES_MAX
    );
  }

  /** On the leader: the next push for its log, if there is one. */
  nextProposal(): PendingPush | undefined {
    return this.hasProposable ? this.next(true) : undefined;
  }

  add(push: PendingPush): void {
    this.unsent.add(push);
  }

  /**
   * Marks a push as sent to the leader. Before its first try a push is in no log, however long it has waited. So it
   * gets its `since` only now: `commitIndex`, the cluster's commitIndex as far as this node knows.
   */
  sent(push: PendingPush, now: number, commitIndex: number): void {
    if (!push.named) push.since ??= commitIndex;
    // A leader appends a push at most REMEMBERED_PUSHES_MAX + 1 entries after its `since`. If all of those are committed
    // already, this try never is.
    if (push.since === null || commitIndex <= push.since + this.limits.REMEMBERED_PUSHES_MAX)
      push.sentInTime();
    this.unsent.delete(push);
    push.attempts++;
    push.sentAt = now;
    push.inFlight = true;
    this.unanswered.add(push);
    this.bytesInFlight += push.bytes;
    push.sequence?.sent(push);
    this.release(push.sequence?.beside(push.position, 1), 'sequence');
  }

  /** A push is not sent until it is released. A try that is in flight counts as lost. */
  hold(push: PendingPush, reason: 'sequence' | 'search'): void {
    this.end(push);
    push.heldFor = reason;
  }

  /** If a push is held back for this reason, it waits to be sent again. */
  release(push: PendingPush | undefined, reason: 'sequence' | 'search'): void {
    if (push?.heldFor !== reason) return;
    push.heldFor = null;
    this.unsent.add(push);
  }

  /** If a push is in flight, it is to be sent again. */
  sendAgain(push: PendingPush): void {
    if (!push.inFlight) return;
    this.endTry(push);
    this.unsent.add(push);
  }

  /** All pushes in flight are to be sent again. */
  sendAllAgain(): void {
    for (const push of this.inFlight) this.sendAgain(push);
  }

  /** A push was answered or rejected. */
  end(push: PendingPush): void {
    if (push.inFlight) this.endTry(push);
    else if (push.heldFor === null) this.unsent.delete(push);
  }

  /** Returns the pushes in flight, in a new array. */
  get inFlight(): PendingPush[] {
    return this.unanswered.list();
  }

  /** Whether {@link nextForwarded} has something to send. */
  get hasForwardable(): boolean {
    return (
      this.unsent.length > 0 &&
      this.bytesInFlight < this.limits.FORWARD_BYTES_IN_FLIGHT_MAX &&
      this.unanswered.length < this.limits.FORWARDS_IN_FLIGHT_MAX
    );
  }

  /**
   * Returns the next message to the leader, and marks its pushes as sent. Returns null if none waits or the limits of pushes
   * in flight are reached.
   */
  nextForwarded(
    now: number,
    commitIndex: number,
    leaderKeepsOrder: boolean,
  ): ForwardMessage | ForwardInOrderMessage | null {
    const head = this.hasForwardable ? this.next(leaderKeepsOrder) : undefined;
    if (head === undefined) return null;
    const first = leaderKeepsOrder ? head.order : null;
    const pushes: ForwardedPush[] = [];
    let bytes = 0;
    const capacity = this.limits.FORWARDS_IN_FLIGHT_MAX - this.unanswered.length;
    const countMax = Math.min(this.limits.FORWARD_PUSHES_MAX, capacity);
    while (pushes.length < countMax) {
      const push = this.next(leaderKeepsOrder);
      if (push === undefined || (leaderKeepsOrder && push.sequence !== head.sequence)) break;
      if (first !== null && push.order?.position !== first.position + pushes.length) break;
      bytes += push.bytes;
      if (bytes > FORWARD_BYTES_MAX && pushes.length > 0) break;
      this.sent(push, now, commitIndex);
      pushes.push({
        serial: push.serial,
        since: push.since,
        ifLast: push.ifLast,
        ifKeyLast: push.ifKeyLast,
        payload: push.payload,
        transaction: push.transaction,
      });
    }
    return first === null ? { type: 'forward', pushes } : { type: 'forwardInOrder', first, pushes };
  }

  /** The first push that may be sent now. Those before it are held back. */
  private next(leaderKeepsOrder: boolean): PendingPush | undefined {
    for (;;) {
      const push = this.unsent.first;
      if (push?.sequence?.maySend(push.position, leaderKeepsOrder) !== false) return push;
      this.hold(push, 'sequence');
    }
  }

  /** The push was answered, or its last try counts as lost. */
  private endTry(push: PendingPush): void {
    push.inFlight = false;
    this.unanswered.delete(push);
    this.bytesInFlight -= push.bytes;
  }
}

function serialOf({ serial }: PendingPush): number {
  return serial;
}

/**
 * The time between two checks counts as this at most, ms. While a program blocks the event loop, no push can proceed.
 */
const POLL_MS_MAX = PUSH_DEADLINE_MS / 2;

/**
 * Decides when to give up a push.
 *
 * A deadline given by the caller counts from the push on, whatever happens; 0 allows one try. Without a deadline, a
 * push ends when it has waited for PUSH_DEADLINE_MS and no push of this node was answered for as long. Example: a
 * program pushes 200,000 logs at once, and the disks take 30 s for them. Each push waits for its turn, and all are
 * stored.
 */
export class PushDeadlines {
  /** Pushes with a deadline that their caller gave. */
  private readonly given = new SortedList<PendingPush>(dueAt);
  private readonly others = new SortedList<PendingPush>(dueAt);
  /** How long no push was answered while some waited, ms. */
  private quietMs = 0;
  private polledAt = 0;

  /** @param tryMs how long the answer to one try may take */
  constructor(private readonly tryMs: number) {}

  /** When the deadline of a push that is made now is checked, monotonic ms. */
  static dueAt(now: number, deadline: number | null): number {
    return now + Math.max(PUSH_CHECK_MS, deadline ?? PUSH_DEADLINE_MS);
  }

  add(push: PendingPush): void {
    if (push.deadline !== null) {
      if (push.dueAt < Infinity) this.given.add(push);
      return;
    }
    if (this.others.length === 0) {
      this.quietMs = 0;
      this.polledAt = push.acceptedAt;
    }
    this.others.add(push);
  }

  delete(push: PendingPush): void {
    if (push.deadline === null) this.others.delete(push);
    else if (push.dueAt < Infinity) this.given.delete(push);
  }

  /** Call this every few ms. `progress`: whether a push was answered since the last call. */
  poll(now: number, progress: boolean): void {
    this.quietMs = progress ? 0 : this.quietMs + Math.min(now - this.polledAt, POLL_MS_MAX);
    this.polledAt = now;
  }

  /** Returns the next push whose deadline has passed. */
  next(now: number): PendingPush | undefined {
    for (;;) {
      const { first } = this.given;
      if (first === undefined || first.dueAt > now) break;
      const tryEndsAt = first.deadline === 0 && first.inFlight ? first.sentAt + this.tryMs : 0;
      if (tryEndsAt <= now) return first;
      this.given.delete(first);
      first.dueAt = tryEndsAt;
      this.given.add(first);
    }
    if (this.quietMs < PUSH_DEADLINE_MS) return undefined;
    const { first } = this.others;
    return first === undefined || first.dueAt > now ? undefined : first;
  }
}

function dueAt(push: PendingPush): number {
  return push.dueAt;
}

/**
 * This node's pushes that ended while one of their tries had no answer. That try may still be stored. So if a caller repeats such a
 * push, a refusal of the repeat may not be final.
 */
export class UnansweredPushes {
  private readonly idTexts = new RecentMap<string, true>(UNANSWERED_PUSHES_MAX);

  add(id: PushId): void {
    this.idTexts.set(idTextOf(id), true);
  }

  has(id: PushId): boolean {
    return this.idTexts.get(idTextOf(id)) !== undefined;
  }
}

/** A push's id as the key of a map. */
export function idTextOf({ session, nonce }: PushId): string {
  return `${session} ${nonce}`;
}
