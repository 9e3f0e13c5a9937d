/** The messages about a lock whose key has a pair. */
import { ConditionFailedError } from '../../shared/requestErrors';

/** The pair that makes a `hold` wait. */
export interface BlockingPair {
  readonly index: number;
  readonly ttlMs?: number | undefined;
}

const NO_TTL = 'its pair has no TTL, so it is no lock and never expires';
const OWN_KEYS = 'give locks other keys than your data, as under "locks/", or delete that pair';

/** The error of a `hold` whose lock was taken for all of its `waitMs`. */
export function notFree(key: string, { index, ttlMs }: BlockingPair, waitMs: number): ConditionFailedError {
  const [why, advice] =
    ttlMs === undefined ? [`: ${NO_TTL}`, OWN_KEYS] : ['', 'wait longer, or try again later'];
  return new ConditionFailedError(index, {
    cause: `the lock ${JSON.stringify(key)} was not free within ${waitMs} ms${why}`,
    outcome: 'nothing was stored',
    advice,
  });
}

/** Warns that a `hold` waits for a pair without a TTL. */
export function warnOfNoTtl(key: string): void {
  console.warn(`mokka-cluster: hold waits for ${JSON.stringify(key)}, but ${NO_TTL}: ${OWN_KEYS}.`);
}
