/** Checks each conditional append against the logs of its key. */
import { repeated, type Offenders } from './compare';
import type { Answer, Claim } from './programs/model';

export interface StoredClaim extends Claim {
  readonly key: string;
  readonly index: number;
}

export interface ClaimedLog {
  readonly claims: readonly StoredClaim[];
  /** The indexes of the logs of each key that a claim may have, the lowest first. */
  readonly indexesOfKeys: ReadonlyMap<string, readonly number[]>;
}

export function conditionOffenders(log: ClaimedLog, answers: readonly Answer[]): Offenders {
  const { claims, indexesOfKeys } = log;
  const indexesOf = (key: string): readonly number[] => indexesOfKeys.get(key) ?? [];
  const stored = new Map(claims.map(({ id, index }) => [id, index]));
  return {
    'appends that are stored although their condition was false': claims
      .filter((claim) => !wasTrue(claim, indexesOf(claim.key)))
      .map(({ index }) => `log ${index}`),
    'conditions with a second winner': repeated(
      claims.map(({ key, ifKeyLast }) => `${key} after ${ifKeyLast}`),
    ),
    'conditional appends whose answer contradicts the log': answers
      .filter((answer) => !fitsLog(answer, stored.get(answer.id)))
      .map(({ id }) => id),
    'conditions that were refused for a false reason': answers
      .filter((answer) => !hasTrueReason(answer, indexesOf(answer.key)))
      .map(({ id }) => id),
  };
}

function wasTrue({ index, ifKeyLast, isFloor }: StoredClaim, indexes: readonly number[]): boolean {
  const previous = lastUpTo(indexes, index - 1);
  return isFloor ? previous <= ifKeyLast : previous === ifKeyLast;
}

function fitsLog({ decision }: Answer, storedAt: number | undefined): boolean {
  if (decision.kind === 'unknown') return true;
  return storedAt === (decision.kind === 'stored' ? decision.index : undefined);
}

function hasTrueReason({ decision, ifKeyLast, committed }: Answer, indexes: readonly number[]): boolean {
  if (decision.kind === 'stored' || decision.kind === 'unknown') return true;
  const { kind, index } = decision;
  if (index === ifKeyLast) return false;
  const isCurrent = index >= lastUpTo(indexes, committed);
  if (kind === 'trimmed') return isCurrent;
  // Any later log of the key makes the condition false for ever. So a deposed leader may name an outdated one.
  return (index === 0 || indexes.includes(index)) && (isCurrent || index > ifKeyLast);
}

function lastUpTo(indexes: readonly number[], end: number): number {
  return indexes.findLast((index) => index <= end) ?? 0;
}
