import { createHash } from 'node:crypto';
import { z } from 'zod';
import { HASH_BYTES } from '../../entry/LogPoint';
import type { HardState } from '../LogStore';
import type { EarlierMarker } from './EarlierMarker';
import { parse } from '../../shared/shapes';

const count = z.number().int().nonnegative();
const generation = z.string().regex(/^[0-9a-f]{32}$/);
const hardState = { term: count, votedFor: z.string().nullable() };
const state3 = z.strictObject({
  format: z.literal(3),
  ...hardState,
  commitIndex: count,
  journal: generation,
  blocks: count,
});
const state4 = z.strictObject({
  format: z.literal(4),
  hardState: z.strictObject(hardState),
  commitIndex: count,
  journal: z.strictObject({ current: generation, previous: generation.nullable() }),
  blocks: count,
});

/** The state that an earlier store kept beside its entries. */
export interface EarlierState {
  readonly hardState: HardState;
  readonly commitIndex: number;
  /**
   * The id (generation) in the journal records that were written after this state. Each reuse of the journal
   * file has a new id.
   */
  readonly generation: string;
  /**
   * The id that the journal's records had before {@link generation}. Null: there was none. Undefined: the
   * format does not name it.
   */
  readonly previousGeneration: string | null | undefined;
  readonly blocks: number;
}

/**
 * Reads a state; null when it does not have the form that the format requires. In format 4, a SHA-256 comes
 * before the JSON.
 */
export function decodeEarlierState(format: EarlierMarker['format'], bytes: Buffer): EarlierState | null {
  if (format === 3) {
    const parsed = state3.safeParse(parse(bytes.toString()));
    if (!parsed.success) return null;
    const { term, votedFor, commitIndex, journal, blocks } = parsed.data;
    return {
      hardState: { term, votedFor },
      commitIndex,
      generation: journal,
      previousGeneration: undefined,
      blocks,
    };
  }
  const json = bytes.subarray(HASH_BYTES);
  if (!createHash('sha256').update(json).digest().equals(bytes.subarray(0, HASH_BYTES))) return null;
  const parsed = state4.safeParse(parse(json.toString()));
  if (!parsed.success) return null;
  const { journal, ...rest } = parsed.data;
  return { ...rest, generation: journal.current, previousGeneration: journal.previous };
}
