/** A push as a leader takes it, and what may come of it. */
import { isPlainAt, payloadPairWrite, payloadTtlMs, type PairWrite, type PushId } from '../../entry/payload';
import type { PushedEntry } from '../../entry/LogPoint';
import { EXPIRY, PAIRS, TRANSACTIONS, type StoredFeature } from '../members/ClusterLevel';
import type { PushedTransaction, Refusal, Unmet } from '../messages/shapes';
import type { PushCondition } from '../messages/pushCondition';

/** A push that is to become an entry. */
export interface Proposal {
  readonly id: PushId;
  /**
   * A commitIndex from before the push was first made. null if the caller gave the push's id, and no such
   * index.
   */
  readonly since: number | null;
  readonly condition: PushCondition | null;
  readonly payload: Buffer;
  /** For a transaction: its logs after the first, and its conditions. */
  readonly transaction?: PushedTransaction | undefined;
}

/**
 * The last log, either overall or of the push's key, is not the one that the push requires. This result is
 * final, and may be answered, once the entry at `checkedAtIndex` is committed. With `needsQuorum`, a quorum
 * must also have confirmed after that commit that the leader still leads.
 */
export interface FailedCondition {
  /**
   * The number of the last log, either overall or of the push's key, depending on the condition. 0 if there
   * is none; the floor's log number if that log is trimmed.
   */
  readonly lastLogNumber: number;
  /** The key has no log after the floor, and it is not known which was its last one before. */
  readonly isTrimmed?: true;
  /**
   * For a transaction: which condition failed, and why. `lastLogNumber` is then as in
   * TransactionRefusedError.
   */
  readonly unmet?: Unmet;
  /**
   * The index of the last entry when the condition was checked. Until it is committed, the next leader may
   * have another entry at this index.
   */
  readonly checkedAtIndex: number;
  /**
   * Set if a quorum must confirm the leader before the refusal is sent. A leader that was replaced without
   * knowing it lacks the entries that the next one committed. The required log may be among them.
   */
  readonly needsQuorum?: true;
}

/**
 * The result of a proposal: the push's entry, which may be trimmed already, or the reason why it has none.
 */
export type ProposalResult = PushedEntry | Refusal | 'PAIRS_FULL' | FailedCondition;

export function isFailedCondition(result: PushedEntry | FailedCondition): result is FailedCondition {
  return 'checkedAtIndex' in result;
}

/** The feature that a push uses; null for a plain append. */
export function featureOf({ payload, transaction }: Proposal): StoredFeature | null {
  if (isPlainAt(payload, 0)) return null;
  return featureFor(transaction !== undefined, payloadPairWrite(payload), payloadTtlMs(payload));
}

/**
 * The feature that a push with these fields uses; null for a plain append. Unlike {@link featureOf}, it needs
 * no encoded payload.
 */
export function featureFor(
  isTransaction: boolean,
  kv: PairWrite | null,
  ttlMs: number | null,
): StoredFeature | null {
  if (isTransaction) return TRANSACTIONS;
  if (kv === null) return null;
  return ttlMs === null ? PAIRS : EXPIRY;
}
