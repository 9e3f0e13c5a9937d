import type { MemberChange, RenewalResult } from '../../api';
import { type Entry, ENTRY_NUMBER_MAX, entryHash } from '../../entry/Entry';
import type { PushId } from '../../entry/payload';
import type { Receipts } from '../../entry/Receipts';
import type { Room, Space } from '../../storage/LogStore';
import type { PushedEntry } from '../../entry/LogPoint';
import type { ErasureOrder } from '../../entry/order';

/**
 * Messages of the log: their meaning. The files `*Codecs.ts` have their encodings. Decoding
 * checks the limits of every field, so the code after it trusts them.
 */
export type LogMessage =
  ReplicationMessage | ForwardMessage | ForwardInOrderMessage | AnswersMessage | RequestMessage;

/** Messages of replication between the election's leader and its followers. */
export type ReplicationMessage = LeaderMessage | AppendedMessage | AskReceiptsMessage | ReadersMessage;

/** Messages of replication that a leader sends. */
export type LeaderMessage = AppendMessage | ReadmitMessage | CommitMessage | ReceiptsMessage | NeededMessage;

/** Requests and responses between a follower and its leader, apart from replication and pushes. */
type RequestMessage =
  | ConfirmMessage
  | ConfirmedMessage
  | AskTermMessage
  | InTermMessage
  | FiltersMessage
  | RenewMessage
  | RenewedMessage
  | EraseMessage
  | CallMessage
  | CalledMessage
  | AskLagsMessage
  | LagsMessage
  | TrimMessage
  | TrimRefusedMessage
  | TrimFailedMessage
  | ChangeMembersMessage
  | MembersChangedMessage;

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
  /** The follower's commitIndex. */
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

/** Makes a process of a rejoining member a voter again, if its log reaches `index`. */
export interface ReadmitMessage {
  readonly type: 'readmit';
  readonly term: number;
  readonly incarnation: string;
  readonly index: number;
  /** The cluster's identity. */
  readonly identity: string;
}

/** Sends commitIndex to a voter whose user waits for an entry up to it. */
export interface CommitMessage {
  readonly type: 'commit';
  readonly term: number;
  readonly commitIndex: number;
}

/**
 * A follower whose log will begin at the leader's floor asks for receipts of trimmed entries.
 */
export interface AskReceiptsMessage {
  readonly type: 'askReceipts';
  readonly term: number;
  /** Index of the first receipt. */
  readonly from: number;
}

/** The response to `askReceipts`: as many receipts as fit into a message. */
export interface ReceiptsMessage {
  readonly type: 'receipts';
  readonly term: number;
  /** The requested receipts; null if the leader has none from the requested index on. */
  readonly receipts: Receipts | null;
}

/**
 * Allows a follower without room on its disk to store the entries up to `index`. Without them the cluster has
 * no quorum, or the follower cannot trim its log.
 */
export interface NeededMessage {
  readonly type: 'needed';
  readonly term: number;
  readonly index: number;
}

/**
 * A follower reports that it has live readers, so it wants entries and commitIndex at once.
 */
export interface ReadersMessage {
  readonly type: 'readers';
  readonly term: number;
}

/**
 * All readers of this follower have a key or a prefix. It wants matching entries at once.
 */
export interface FiltersMessage {
  readonly type: 'filters';
  /** One hash for each key or prefix, as `requests/filterHashes` encodes them. */
  readonly hashes: Buffer;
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

/**
 * A follower asks for the leader's commitIndex, before it reports that an entry does not exist (Raft
 * dissertation, 6.4).
 */
export interface ConfirmMessage {
  readonly type: 'confirm';
  readonly id: number;
  /** The follower's term, unless it has lost its disk. */
  readonly votesInTerm?: number | undefined;
}

export interface ConfirmedMessage {
  readonly type: 'confirmed';
  readonly id: number;
  /**
   * The leader's commitIndex at the time of the request, if a quorum has confirmed since then that it leads;
   * else null.
   */
  readonly commitIndex: number | null;
}

/** A leader asks whether a follower is still in its term, for reads. */
export interface AskTermMessage {
  readonly type: 'askTerm';
  readonly term: number;
  /** The number of the round. Rounds of `askTerm` and of heartbeats share one counter. */
  readonly round: number;
}

/**
 * The response to `askTerm`: the follower is still in the leader's term. A follower in another term sends no
 * response.
 */
export interface InTermMessage extends Omit<AskTermMessage, 'type'> {
  readonly type: 'inTerm';
  /** The random id of the follower's process. */
  readonly incarnation: string;
  /** Whether the follower may vote. False from the loss of its disk until its readmission. */
  readonly voter: boolean;
}

/** A user of a follower renews pairs. */
export interface RenewMessage {
  readonly type: 'renew';
  readonly id: number;
  /**
   * The follower's term, unless it has lost its disk. With it, the request counts towards the quorum that
   * confirms the leader.
   */
  readonly votesInTerm: number | undefined;
  readonly pairs: readonly RenewedPair[];
}

/** A key, and the log number of a put. The key's pair is renewed only if it is still from that put. */
export interface RenewedPair {
  readonly key: Buffer;
  readonly logNumber: number;
}

export interface RenewedMessage {
  readonly type: 'renewed';
  readonly id: number;
  /**
   * One result for each pair, sent after a quorum has confirmed the leader. null if the node does not lead,
   * or does not know the pairs yet.
   */
  readonly results: RenewalResult[] | null;
}

/** A user of a follower asks to erase values. There is no response: the order is an entry in the log. */
export interface EraseMessage {
  readonly type: 'erase';
  readonly order: ErasureOrder;
  /** The follower's commitIndex. It will see any later equal order, so the leader appends no second one. */
  readonly after: number;
}

/** A follower passes a request on to its leader's consumers. */
export interface CallMessage {
  readonly type: 'call';
  readonly id: number;
  /** null: nobody waits for the call with this id any more. */
  readonly request: object | null;
}

export interface CalledMessage {
  readonly type: 'called';
  readonly id: number;
  /** null if the node does not lead, or its consumer has begun anew. The follower then calls again. */
  readonly content: object | null;
  readonly entries: readonly Entry[];
}

/** A follower asks how many entries each member lacks, for `status`. */
export interface AskLagsMessage {
  readonly type: 'askLags';
  readonly id: number;
}

/**
 * The response to `askLags`: how many entries of the leader's log each member lacks, in the order of the
 * members' public keys.
 */
export interface LagsMessage {
  readonly type: 'lags';
  readonly id: number;
  readonly lags: readonly number[];
}

/**
 * A user of a follower asks to trim the logs up to this one. On success there is no message: the trim is an
 * entry in the log.
 */
export interface TrimMessage {
  readonly type: 'trim';
  readonly logNumber: number;
}

/** The response to `trim` if the leader has no log with that number. */
export interface TrimRefusedMessage {
  readonly type: 'trimRefused';
  readonly logNumber: number;
}

/**
 * The copies of pairs that a trim needs do not fit on the disks, so the leader has cancelled the rest of the
 * trim.
 */
export interface TrimFailedMessage {
  readonly type: 'trimFailed';
  readonly logNumber: number;
  /** The number of the last trimmed log. */
  readonly floor: number;
  /** The bytes of copies that the disks of a quorum have no space for. */
  readonly missingBytes: number;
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

/** The response to `changeMembers`: a majority has saved the change, or it is refused. */
export interface MembersChangedMessage {
  readonly type: 'membersChanged';
  readonly id: number;
  /** The version of the register that has the change. */
  readonly version: number;
  readonly refusal: ChangeRefusal | null;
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
  /** The id of the sequence. */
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
export type Refusal =
  'STALE_NONCE' | 'NONCE_REUSED' | 'NO_LEADER' | 'CONDITION_FAILED' | 'TRIMMED' | 'STORE_FULL';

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

/** Returns the leader's answer for a committed entry. */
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

/** Whether a value is a number that an entry can hold. */
export function isEntryNumber(value: unknown): value is number {
  return isWholeNumber(value) && value <= ENTRY_NUMBER_MAX;
}
