import { isDeepStrictEqual } from 'node:util';
import { RecentMap } from '../../collections/RecentMap';
import type { LogEntry } from '../../entry/Entry';
import { encodePayload, halvesOf, type PairWrite, type PushId, isName } from '../../entry/payload';
import { SortedList } from '../../collections/SortedList';
import { PUSH_CHECK_MS, PUSH_DEADLINE_MS, UNANSWERED_PUSHES_MAX } from '../../limits/pushes';
import type { StoredFeature } from '../members/ClusterLevel';
import type { PushOrder } from '../messages/shapes';
import type { PushCondition } from '../messages/pushCondition';
import { featureFor, type Proposal } from '../replication/Proposal';
import type { PushSequence } from './PushSequence';
import type { OwnTransaction } from './transactions';
import { NamedPushes } from './NamedPushes';

/** Settles the promise of one call. */
export interface PushAnswers {
  /** Gets the log of a push, or all logs of a transaction. */
  readonly resolve: (logs: [LogEntry, ...LogEntry[]]) => void;
  readonly reject: (error: Error) => void;
  /** The sequence that the call belongs to, if any, and the call's position there. */
  readonly sequence: PushSequence<PendingPush> | null;
  readonly position: number;
}

/** The arguments of a push, after they were checked. */
export interface PushContent {
  readonly id: PushId;
  readonly key: string;
  readonly value: string;
  readonly kv: PairWrite | null;
  readonly ttlMs: number | null;
  /** The logs and conditions, if the push is a transaction. `value`, `kv` and `condition` are unused then. */
  readonly transaction?: OwnTransaction | undefined;
  /** The size of the push, for the limits of waiting pushes and of messages: see `pushBytes`. */
  readonly bytes: number;
  /** Whether the caller gave both session and nonce. Then the push may be a retry of an earlier call. */
  readonly named: boolean;
  /** The index in the caller's `since`; null if there is none, or the push is not `named`. */
  readonly since: number | null;
  /** Whether the caller's `since` is of another cluster. Then the push is searched for, and never sent. */
  readonly isForeign: boolean;
  readonly condition: PushCondition | null;
  /** How long the caller waits for the result, ms; null if it gave no deadline. See PushOptions. */
  readonly deadline: number | null;
}

/**
 * A push of this node's users that is not answered yet. On the leader it is also a proposal to the log.
 *
 * It is a single object with all fields, since a program may push hundreds of thousands at once.
 */
export class PendingPush implements Proposal {
  readonly id: PushId;
  nextNamed: PendingPush | null = null;
  readonly key: string;
  readonly value: string;
  readonly kv: PairWrite | null;
  readonly ttlMs: number | null;
  readonly transaction: OwnTransaction | undefined;
  readonly bytes: number;
  readonly named: boolean;
  readonly isForeign: boolean;
  readonly condition: PushCondition | null;
  readonly deadline: number | null;
  /**
   * When the push's deadline is checked, monotonic ms. It must not change while the push is in a sorted list
   * of PushDeadlines.
   */
  dueAt: number;
  /**
   * A commitIndex from before the push's first try, so that no entry up to it has the push. If the push is
   * not `named`, this is null until the first try.
   */
  since: number | null;
  readonly answers: PushAnswers[];
  /** The sequence of the push's first call, if any. `position` is that call's position in it. */
  readonly sequence: PushSequence<PendingPush> | null;
  readonly position: number;
  /**
   * The position that the leader gets for this push. It counts only those pushes of the sequence that were
   * sent. null until this one is sent.
   */
  rank: number | null = null;
  /** How often the push was sent without a definite answer. */
  attempts = 0;
  /** Monotonic ms of the last try. */
  sentAt = 0;
  /** Whether an answer to the last try may still come. */
  inFlight = false;
  /** Whether the leader has answered the last try with NO_LEADER: it cannot take the push yet. */
  isDeferred = false;
  /**
   * Why the push is held back: an earlier push of its sequence must go first, or the log is searched for it.
   * null if it is not held back.
   */
  heldFor: 'sequence' | 'search' | null = null;
  /** Whether the push's callers have their result or error. */
  ended = false;
  isCommitted = false;
  private encoded: Buffer | null;
  private wasSentInTime = false;

  constructor(
    content: PushContent,
    /**
     * The number that an answer must repeat (see OfCall). It rises by one with each push of this process, and
     * pushes are sent in this order.
     */
    readonly serial: number,
    /** When the push was made, monotonic ms. */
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
    this.condition = content.condition;
    this.deadline = content.deadline;
    this.dueAt = acceptedAt + Math.max(PUSH_CHECK_MS, content.deadline ?? PUSH_DEADLINE_MS);
    this.since = content.since;
    this.answers = [answer];
    this.sequence = answer.sequence;
    this.position = answer.position;
  }

  get feature(): StoredFeature | null {
    return featureFor(this.transaction !== undefined, this.kv, this.ttlMs);
  }

  /** Whether another call with the same id would store the same logs as this push. */
  hasLogsOf({ key, value, kv, ttlMs, transaction }: PushContent): boolean {
    const own = this.transaction;
    if (!isDeepStrictEqual([own?.payload, own?.later], [transaction?.payload, transaction?.later]))
      return false;
    return this.key === key && this.value === value && this.kv === kv && this.ttlMs === ttlMs;
  }

  hasConditionsOf({ condition, transaction }: PushContent): boolean {
    if (!isDeepStrictEqual(this.transaction?.conditions, transaction?.conditions)) return false;
    return isDeepStrictEqual(this.condition, condition);
  }

  /** The push's position in its sequence, as the leader gets it; null if it belongs to no sequence. */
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
   * Whether a try may store this push, or a later one of its sequence. Even if this push's `since` is too
   * old, a leader may find its entry, and then append the later pushes of the sequence.
   */
  get mayStore(): boolean {
    return this.wasSentInTime || (this.sequence?.lastSentInTime ?? -1) > this.position;
  }

  /**
   * The encoded push. Encoding waits until the push is first sent, since a program may push thousands in one
   * turn of the event loop.
   */
  get payload(): Buffer {
    return (this.encoded ??= encodePayload(this));
  }
}

/** The pushes of this node that are not answered yet, by id. */
export class PendingPushes {
  /**
   * The pushes of each session, by nonce. The node's own session is always there, others only while they have
   * a push.
   */
  private readonly sessions: Map<string, SortedList<PendingPush>>;
  /** The pushes with a name, by session. A list for each of them would be slow. */
  private readonly named: NamedPushes<PendingPush>;
  /** The number of all pushes. */
  count = 0;
  /** The features that pending pushes use, each with the number of its pushes. */
  readonly features = new Map<StoredFeature, number>();

  constructor(private readonly ownSession: string) {
    this.sessions = new Map([[ownSession, byNonce()]]);
    this.named = new NamedPushes(halvesOf(ownSession).low);
  }

  find(id: PushId): PendingPush | undefined {
    return isName(id) ? this.named.find(id.session) : this.sessions.get(id.session)?.find(id.nonce);
  }

  /** Adds a push. No other push here may have its id. */
  add(push: PendingPush): void {
    const { session } = push.id;
    if (isName(push.id)) this.named.add(push);
    else this.sessions.getOrInsertComputed(session, byNonce).add(push);
    this.count++;
    this.countFeature(push, 1);
  }

  /** Removes a push. */
  delete(push: PendingPush): void {
    const { session } = push.id;
    const pushes = isName(push.id) ? undefined : this.sessions.get(session);
    if (!(pushes?.delete(push) ?? (isName(push.id) && this.named.delete(push)))) return;
    this.count--;
    this.countFeature(push, -1);
    if (session !== this.ownSession && pushes?.length === 0) this.sessions.delete(session);
  }

  /** Returns all pushes. Those of one session are in the order of their nonces. */
  list(): PendingPush[] {
    return [
      ...this.named.list().sort((one, other) => one.serial - other.serial),
      ...this.sessions.values().flatMap((pushes) => pushes.list()),
    ];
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
 * This node's pushes that ended while one of their tries had no answer. That try may still be stored. So if a
 * caller repeats such a push, a refusal of the repeat may not be final.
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
