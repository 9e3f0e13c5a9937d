import type { Pair } from '../../../../src/api';
import { entryPairs, entryPairWrite, logParts, type Entry } from '../../../../src/entry/Entry';

/** A pair, with the position of its last put or copy. */
export interface HeldPair extends Pair {
  readonly entryIndex: number;
}

export type HeldPairs = ReadonlyMap<string, HeldPair>;

/** The pairs of a put or a copy. */
export function heldBy(entry: Entry): HeldPair[] {
  return entryPairs(entry).map(({ key, value, logNumber, createdAt, ttlMs }) => ({
    key: key.toString(),
    value: value.toString(),
    index: logNumber,
    createdAt,
    ...(ttlMs !== null && { ttlMs }),
    entryIndex: entry.index,
  }));
}

/** The pairs after one more entry. */
export function withEntry(before: HeldPairs, entry: Entry): HeldPairs {
  if (entryPairWrite(entry) === 'delete')
    return new Map([...before].filter(([key]) => key !== logParts(entry).key));
  const held = heldBy(entry);
  return held.length === 0 ? before : new Map([...before, ...held.map((pair) => [pair.key, pair] as const)]);
}
