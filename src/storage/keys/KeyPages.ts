import { createHash } from 'node:crypto';
import { HASH_BYTES } from '../../entry/LogPoint';
import { countLeading } from '../countLeading';
import { KEY_HASH_BITS } from './KeyHash';

/**
 * The index of a segment by key, which is stored after the entries. It has a (hash, ordinal) pair for each
 * log: the hash of its key, and its ordinal, which counts the segment's entries from 0. The pairs are sorted,
 * and stored in pages with a SHA-256 each. So a start reads no page, and a search reads one. A pair is a
 * whole number of five bytes: the hash in the upper bits, the ordinal in the lower ones.
 */

/**
 * The bits of an ordinal, which is an entry's position in its segment. They suffice for any segment: it has
 * 16 MiB, and the smallest entry takes 61 bytes.
 */
export const ORDINAL_BITS = 19;
export const ORDINALS = 2 ** ORDINAL_BITS;

export const PAIR_BYTES = (KEY_HASH_BITS + ORDINAL_BITS) / 8;

/** The number of (hash, ordinal) pairs in a page of 4 KiB, which a disk reads at once. */
export const PAGE_PAIRS = Math.floor((4096 - HASH_BYTES) / PAIR_BYTES);
export const PAGE_BYTES = PAGE_PAIRS * PAIR_BYTES + HASH_BYTES;

/** The part of a segment's footer that describes its index by key. */
export interface KeyPagesInfo {
  /**
   * The seed of the keys' hashes, see KeyHash. It is also part of each page's SHA-256, so that a page of
   * another index is not accepted.
   */
  readonly keySeed: string;
  /** The number of logs. */
  readonly keyCount: number;
  /** The first (hash, ordinal) pair of each page. */
  readonly keyFirsts: readonly number[];
}

/** The size in bytes of an index by key with this many logs. */
export function keyPagesBytes(count: number): number {
  return count * PAIR_BYTES + Math.ceil(count / PAGE_PAIRS) * HASH_BYTES;
}

/** The position of a page in the index, and its length. */
export function keyPageRange({ keyCount }: KeyPagesInfo, page: number): { start: number; length: number } {
  const pairs = Math.min(PAGE_PAIRS, keyCount - page * PAGE_PAIRS);
  return { start: page * PAGE_BYTES, length: pairs * PAIR_BYTES + HASH_BYTES };
}

/** Whether a page is undamaged: its SHA-256 is correct, and it begins as the footer says. */
export function isKeyPageWhole({ keySeed, keyFirsts }: KeyPagesInfo, page: number, bytes: Buffer): boolean {
  const pairs = bytes.subarray(0, bytes.length - HASH_BYTES);
  return (
    pageHash(keySeed, page, pairs).equals(bytes.subarray(pairs.length)) &&
    pairAt(bytes, 0) === keyFirsts[page]
  );
}

/**
 * Packs a key's hash and an entry's ordinal into one number. An ordinal after the last one gives an upper
 * bound for all pairs with that hash.
 */
export function pairOf(hash: number, ordinal: number): number {
  return hash * ORDINALS + Math.min(ordinal, ORDINALS);
}

/** The ordinal of a (hash, ordinal) pair; -1 if there is no pair, or it has another hash. */
export function ordinalOf(pair: number | undefined, hash: number): number {
  return pair !== undefined && Math.floor(pair / ORDINALS) === hash ? pair % ORDINALS : -1;
}

/** The page with the last (hash, ordinal) pair below a bound; -1: there is no such pair. */
export function keyPageOf({ keyFirsts }: KeyPagesInfo, bound: number): number {
  return countLeading(keyFirsts, (first) => first < bound) - 1;
}

/** A page's last (hash, ordinal) pair below a bound, and its first one from the bound on. */
export function pairsAround(
  bytes: Buffer,
  bound: number,
): [before?: number | undefined, after?: number | undefined] {
  const count = (bytes.length - HASH_BYTES) / PAIR_BYTES;
  let low = 0;
  let high = count;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (pairAt(bytes, middle * PAIR_BYTES) < bound) low = middle + 1;
    else high = middle;
  }
  return [
    low === 0 ? undefined : pairAt(bytes, (low - 1) * PAIR_BYTES),
    low === count ? undefined : pairAt(bytes, low * PAIR_BYTES),
  ];
}

/** The (hash, ordinal) pair at an offset, as a number. */
export function pairAt(bytes: Buffer, at: number): number {
  return bytes.readUIntBE(at, PAIR_BYTES);
}

/** The hash at the end of a page. */
export function pageHash(seed: string, page: number, pairs: Buffer): Buffer {
  return createHash('sha256').update(`${seed} ${page} `).update(pairs).digest();
}
