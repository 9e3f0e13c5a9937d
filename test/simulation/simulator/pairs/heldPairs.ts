import type { Pair } from '../../../../src/api';
import {
  entryPairs,
  entryPairWrite,
  erasedPairKeys,
  logParts,
  type Entry,
} from '../../../../src/entry/Entry';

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
export function withEntry(pairs: HeldPairs, entry: Entry): HeldPairs {
  const erased = erasedPairKeys(entry).map(String);
  const before = erased.length === 0 ? pairs : new Map([...pairs].filter(([key]) => !erased.includes(key)));
  if (entryPairWrite(entry) === 'delete')
    return new Map([...before].filter(([key]) => key !== logParts(entry).key));
  const held = heldBy(entry);
  return held.length === 0 ? before : new Map([...before, ...held.map((pair) => [pair.key, pair] as const)]);
}
