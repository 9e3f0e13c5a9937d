/** The messages whose types no codec derives, and the parts of messages. */
import type { MemberChange } from '../../api';
import { type Entry, ENTRY_NUMBER_MAX, entryHash } from '../../entry/Entry';
import type { PushId } from '../../entry/payload';
import type { Room, Space } from '../../storage/LogStore';
import type { PushedEntry } from '../../entry/LogPoint';

/** AppendEntries (Raft, figure 2). */
export interface AppendMessage {
  readonly type: 'append';
  readonly term: number;
  /** Counts how often the leader has restarted its sending to this follower. The answer repeats it. */
  readonly epoch: number;
  readonly previousIndex: number;
  readonly previousTerm: number;
  /** The previous entry's hash. It covers the leader's whole log up to that entry. */
  readonly previousHash: Buffer;
  /** The previous entry's log number, if that entry is the floor of the leader's log; else null. */
  readonly floorLogNumber: number | null;
  readonly commitIndex: number;
  readonly entries: readonly Entry[];
}

/** Answer to an append. */
export interface AppendedMessage {
  readonly type: 'appended';
  readonly term: number;
  /**
   * The id of the follower's process that answers. The other fields hold only for that process, and not after
   * a restart.
   */
  readonly incarnation: string;
  readonly epoch: number;
  /** Whether the previous entry matched. */
  readonly success: boolean;
  /**
   * On success: the index up to which the follower has the leader's log on disk. Otherwise: the index to try
   * next, which is the follower's commitIndex unless the logs differ below it.
   */
  readonly matchIndex: number;
  /**
   * The first index at which the leader's log differs from the follower's committed entries, if known; see
   * Divergence.
   */
  readonly divergedAt: number | null;
  readonly commitIndex: number;
  /** Whether the follower may count towards a commit (see Membership). */
  readonly voter: boolean;
  /** Which entries the follower's disk has room for. */
  readonly room: Room;
  /**
   * The space on the follower's disk. Left out while the disk has ample space and some room.
   */
  readonly space?: Space | undefined;
}

export const FILTER_HASH_BYTES = 4;

/** Pushes by a follower's users, forwarded to the leader. */
export interface ForwardMessage {
  readonly type: 'forward';
  readonly pushes: readonly ForwardedPush[];
}

/**
 * Consecutive pushes of one PushSequence, forwarded to the leader, which keeps their order.
 */
export interface ForwardInOrderMessage {
  readonly type: 'forwardInOrder';
  /** The position of the first push. */
  readonly first: PushOrder;
  readonly pushes: readonly ForwardedPush[];
}

/**
 * The leader's commitIndex and its answers to forwarded pushes. Most pushes need no answer, see
 * LeaderAnswers.
 */
export interface AnswersMessage {
  readonly type: 'answers';
  readonly term: number;
  readonly commitIndex: number;
  readonly committed: readonly CommittedAnswer[];
  readonly refused: readonly RefusedAnswer[];
}

/** A key, and the log number of a put. The key's pair is renewed only if it is still from that put. */
export interface RenewedPair {
  readonly key: Buffer;
  readonly logNumber: number;
}

/**
 * A user of a follower asks to change the members, or to see them as the leader knows them.
 */
export interface ChangeMembersMessage {
  readonly type: 'changeMembers';
  readonly id: number;
  /** The requested change; null to request only the version of the leader's register. */
  readonly change: MemberChange | null;
}

/** Why the members are not changed, for people. */
export interface ChangeRefusal {
  readonly code: 'CHANGE_REFUSED' | 'NOT_FOUND';
  readonly message: string;
}

/** A try of a push, or the answer to that try. */
export interface OfCall {
  /**
   * A number that distinguishes the call from all others at its node, including calls with the same push id
   * and calls of earlier processes.
   */
  readonly serial: number;
}

/**
 * A push that a follower forwards to the leader. A busy follower forwards many at a time. So a message holds
 * them as plain records, with fields at fixed offsets, and not as msgpack. The same is true of answers to
 * committed pushes.
 */
export interface ForwardedPush extends OfCall {
  /**
   * A commitIndex from before the push was first made. null if the caller named the session and gave no such
   * index.
   */
  readonly since: number | null;
  /** The encoded condition on the last log; null if there is none. See `pushCondition.ts`. */
  readonly ifLast: number | null;
  /** The encoded condition on the push's key or pair; null if there is none. See `pushCondition.ts`. */
  readonly ifKeyLast: number | null;
  /** The encoded push. For a transaction, the payload of its first log. */
  readonly payload: Buffer;
  /**
   * For a transaction: its further logs and its conditions. `ifLast` and `ifKeyLast` are null then.
   */
  readonly transaction?: PushedTransaction | undefined;
}

/** The parts of a transaction beside its first log. */
export interface PushedTransaction {
  /** The payloads of the transaction's logs after the first. */
  readonly later: readonly Buffer[];
  readonly conditions: readonly KeyCondition[];
}

/**
 * A condition of a transaction. With `ofPair`, the key's pair must have `logNumber`. Otherwise the key must
 * have no log after `logNumber`.
 */
export interface KeyCondition {
  readonly key: Buffer;
  readonly ofPair: boolean;
  readonly logNumber: number;
}

/**
 * Why a condition of a transaction does not hold:
 * - `changed`: the key has another pair, or a later log.
 * - `trimmed`: the floor has passed the condition's log number.
 * - `unreached`: the log has not reached the condition's log number. Only in this case may the condition hold
 *   later.
 */
export const UNMET_REASONS = ['changed', 'trimmed', 'unreached'] as const;

/** The failed condition of a transaction: its position among the conditions, and why it failed. */
export interface Unmet {
  readonly position: number;
  readonly reason: (typeof UNMET_REASONS)[number];
}

/** The position of a push in a PushSequence. */
export interface PushOrder {
  readonly sequence: number;
  /** The push's position in the sequence, from 0. */
  readonly position: number;
  /** How many pushes of the sequence, from the first one on, the forwarding node knows to be committed. */
  readonly committed: number;
}

/** The fields of a push's entry that the pusher does not know yet. */
export interface CommittedPush {
  readonly logNumber: number;
  readonly term: number;
  readonly createdAt: number;
  readonly hash: Buffer;
}

/** Why a leader did not append a push. */
export const REFUSALS = [
  'STALE_NONCE',
  'NONCE_REUSED',
  'NO_LEADER',
  'CONDITION_FAILED',
  'TRIMMED',
  'STORE_FULL',
] as const;

export type Refusal = (typeof REFUSALS)[number];

/** The push is committed as this entry. */
export interface CommittedAnswer extends PushId, OfCall {
  readonly committed: CommittedPush;
  /** Only for a transaction: the index of its first entry. The pusher derives the other entries from it. */
  readonly runIndex?: number | undefined;
}

/** The leader did not take the push. */
export interface RefusedAnswer extends PushId, OfCall {
  readonly refused: Refusal;
  /**
   * The `since` of the refused push. If the push has another `since` by now, it was sent again, and this
   * answer no longer counts.
   */
  readonly since: number | null;
  /**
   * With CONDITION_FAILED: the number of the last log, or of the key's last log if the condition is
   * `ifKeyLast`. With TRIMMED: the floor's log number, after which the key has no log. Else null.
   */
  readonly lastLogNumber: number | null;
  /** With STORE_FULL: the cause is a limit of pairs, and not a full disk. */
  readonly atPairLimit?: true;
  /**
   * With CONDITION_FAILED of a transaction: which condition failed, and why. `lastLogNumber` is then as in
   * TransactionRefusedError.
   */
  readonly unmet?: Unmet | undefined;
}

export type PushAnswer = CommittedAnswer | RefusedAnswer;

export function committedPush(entry: PushedEntry): CommittedPush {
  const { logNumber, term, createdAt } = entry;
  return { logNumber, term, createdAt, hash: entryHash(entry) };
}

/**
 * Whether a value is a whole number of at least 0. This is enough for numbers that the receiver only
 * compares.
 */
export function isWholeNumber(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

export function isEntryNumber(value: unknown): value is number {
  return isWholeNumber(value) && value <= ENTRY_NUMBER_MAX;
}
