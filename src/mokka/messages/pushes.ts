import { ENTRY_NUMBER_MAX, entryHash, type PushId } from '../../entry/Entry';
import type { PushedEntry } from '../../entry/LogPoint';

/**
 * A push that a follower forwards to the leader. A busy follower forwards many at a time. So a message holds them as
 * plain records, with fields at fixed offsets, and not as msgpack. The same is true of answers to committed pushes.
 */
export interface ForwardedPush {
  /** A commitIndex from before the push was first made. null if the caller named the session and gave no such index. */
  readonly since: number | null;
  /** The push is appended only if the last log has this number, 0: only if there is no log. null: always. */
  readonly ifLast: number | null;
  /**
   * The push is appended only if the last log of its key has this number, 0: only if the key has no log. null: always.
   */
  readonly ifKeyLast: number | null;
  readonly payload: Buffer;
}

/** The place of a push in a PushSequence. */
export interface PushOrder {
  /** The id of the sequence. */
  readonly sequence: number;
  /** 0, 1, 2, … */
  readonly position: number;
  /** How many pushes of the sequence, from the first one on, its node knows to be committed. */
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
export interface CommittedAnswer extends PushId {
  readonly committed: CommittedPush;
}

/** The leader did not take the push. */
export interface RefusedAnswer extends PushId {
  readonly refused: Refusal;
  /**
   * The `since` of the refused push. If the push has another `since` by now, it was sent again, and this answer no
   * longer counts.
   */
  readonly since: number | null;
  /**
   * With CONDITION_FAILED: the number of the last log, or of the key's last log if the condition is `ifKeyLast`. With
   * TRIMMED: the floor's log number, after which the key has no log. Else null.
   */
  readonly lastLogNumber: number | null;
}

export type PushAnswer = CommittedAnswer | RefusedAnswer;

/** Returns the leader's answer for a committed entry. */
export function committedPush(entry: PushedEntry): CommittedPush {
  const { logNumber, term, createdAt } = entry;
  return { logNumber, term, createdAt, hash: entryHash(entry) };
}

/** Whether a value is a whole number of at least 0. This is enough for numbers that the receiver only compares. */
export function isWholeNumber(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

/** Whether a value is a number that an entry can hold. */
export function isEntryNumber(value: unknown): value is number {
  return isWholeNumber(value) && value <= ENTRY_NUMBER_MAX;
}
