/** How each attempt of a transaction reads. That follows from what the attempts before it have done. */
import { CLIENT_READ_CONFLICTS } from '../clientLimits';

export interface ReadPlan {
  /** Whether the attempt waits for its turn on a busy key. Otherwise it takes only a free turn. */
  readonly waitsForTurn: boolean;
  /**
   * The keys that the function will probably get. They are read ahead in one request, so that they show one
   * state however busy they are.
   */
  readonly expectedKeys: readonly string[];
  /** The keys that the function will probably change. Only these are worth a turn. null before a conflict. */
  readonly changedKeys: readonly string[] | null;
  /** Whether an earlier attempt had writes to commit. */
  readonly hasWritten: boolean;
  /** The conflicts in a row of attempts without a commit. */
  readonly readConflicts: number;
}

/** An attempt that had a conflict. */
interface Conflicted {
  readonly wantsCommit: boolean;
  readonly hasThrown: boolean;
  readonly pairKeys: readonly string[];
  readonly changedKeys: readonly string[];
}

/** For the first run of a function. It may only read, and must then not wait behind the writers of a key. */
export const FIRST_PLAN: ReadPlan = {
  waitsForTurn: false,
  expectedKeys: [],
  changedKeys: null,
  hasWritten: false,
  readConflicts: 0,
};

/** For a function that is known to write, and has had no conflict. */
export const WRITER_PLAN: ReadPlan = { ...FIRST_PLAN, waitsForTurn: true, hasWritten: true };

/**
 * Whether an attempt without a commit checks the pairs that were read ahead. Its function may have waited for
 * another service to change one, and has then thrown or returned early because of the old pair.
 */
export function checksReadAhead({ hasWritten, readConflicts }: ReadPlan, hasThrown: boolean): boolean {
  return (hasWritten || hasThrown) && readConflicts < CLIENT_READ_CONFLICTS;
}

export function planAfterConflict(plan: ReadPlan, attempt: Conflicted): ReadPlan {
  const { wantsCommit, hasThrown } = attempt;
  const next = {
    waitsForTurn: true,
    expectedKeys: attempt.pairKeys,
    changedKeys: wantsCommit ? attempt.changedKeys : [],
    hasWritten: plan.hasWritten || wantsCommit,
    readConflicts: wantsCommit ? 0 : plan.readConflicts + 1,
  };
  // A function may succeed only because it reads a key late: a busy one, or one that it has others change.
  // So while the pairs that are read ahead must stay current, every second attempt does without them.
  const readsLate = plan.expectedKeys.length > 0 && checksReadAhead(next, hasThrown);
  return readsLate ? { ...next, expectedKeys: [] } : next;
}
