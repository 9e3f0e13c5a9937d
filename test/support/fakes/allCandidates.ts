import { CANDIDATES_MAX } from '../../../src/limits/reads';
import type { Candidates } from '../../../src/storage/LogStore';

/** The `candidates` of a node whose store has no search index: any log may have the prefix. */
export function allCandidates(_prefix: Buffer, logNumber: number): Candidates {
  return { first: logNumber, count: CANDIDATES_MAX };
}
