import { ConditionFailedError, TrimmedError, type RequestError } from './clientErrors';

/**
 * Whether a refusal shows that the last log, or the floor, is past the index that the append requires. Then no earlier try was
 * stored: the retry would have been answered as done. And none will be, since neither goes back under any leader. After any other
 * refusal, an earlier try that is still in flight may yet be stored.
 *
 * The simulator checks the nodes against this function.
 */
export function isPassed(refusal: RequestError, wanted: number | undefined): boolean {
  if (wanted === undefined) return false;
  if (refusal instanceof ConditionFailedError) return refusal.lastIndex > wanted;
  return refusal instanceof TrimmedError && refusal.floor > wanted;
}
