import {
  ConditionFailedError,
  TransactionRefusedError,
  TrimmedError,
  type RequestError,
} from './requestErrors';

/**
 * Whether a refusal shows that the last log, the pair or the floor is past the index that the append
 * requires. Then no earlier try was stored, or the retry would have returned its entry. And no try will be
 * stored, since these indexes never go back under any leader. After any other refusal, an earlier try that is
 * still in flight may yet be stored.
 *
 * The simulator checks the nodes against this function.
 */
export function isPassed(refusal: RequestError, wanted: number | undefined): boolean {
  if (wanted === undefined) return false;
  if (refusal instanceof ConditionFailedError) return refusal.lastIndex > wanted;
  return refusal instanceof TrimmedError && refusal.floor > wanted;
}

type Conditions = Readonly<Partial<Record<'ifLast' | 'ifKeyLast' | 'ifIndex', number | undefined>>>;

/**
 * The index that a write's condition requires, if the condition stays false once the log is past it.
 * Undefined for `ifIndex: 0`, which holds again after a delete.
 */
export function passableIndex({ ifLast, ifKeyLast, ifIndex }: Conditions): number | undefined {
  return ifLast ?? ifKeyLast ?? (ifIndex === 0 ? undefined : ifIndex);
}

/**
 * Whether a push failed because a committed log has a higher index than the push's condition requires. No try
 * of the push is ever stored then.
 */
export function isConflict(failure: unknown, wanted: number | undefined): boolean {
  if (failure instanceof TransactionRefusedError) return failure.final;
  return wanted !== undefined && failure instanceof ConditionFailedError && failure.lastIndex > wanted;
}
