/**
 * The keys and prefixes of a follower's readers, as its leader gets them. The hash is FNV-1a with 32 bits,
 * and is part of the protocol. A false match only makes the leader send entries sooner than needed.
 */
import { KEY_AT, keyEnd, type Entry } from '../../entry/Entry';
import { FILTER_HASH_BYTES } from '../messages/shapes';
import type { KeyFilter } from './keyFilter';

const FNV_OFFSET = 0x811c9dc5 | 0;
const FNV_PRIME = 0x01000193;

/** Only this many bytes of a key are hashed, which bounds the leader's work for a long key. */
const HASHED_BYTES_MAX = 128;

/**
 * A marker that is hashed after a whole key, so that a key and an equal prefix have different hashes. No byte
 * has this value.
 */
const END_OF_KEY = 256;

export function encodeFilters(filters: readonly KeyFilter[]): Buffer {
  const hashes = Buffer.allocUnsafe(FILTER_HASH_BYTES * filters.length);
  for (const [position, { bytes, isPrefix }] of filters.entries()) {
    let hash = FNV_OFFSET;
    for (let at = 0; at < Math.min(bytes.length, HASHED_BYTES_MAX); at++) hash = add(hash, bytes[at]);
    hashes.writeInt32BE(isPrefix ? hash : add(hash, END_OF_KEY), FILTER_HASH_BYTES * position);
  }
  return hashes;
}

export function decodeFilters(bytes: Buffer): Set<number> {
  const hashes = new Set<number>();
  for (let at = 0; at < bytes.length; at += FILTER_HASH_BYTES) hashes.add(bytes.readInt32BE(at));
  return hashes;
}

/** Whether one of the filters may select a log. */
export function maySelect(hashes: ReadonlySet<number>, { bytes }: Entry): boolean {
  const end = Math.min(keyEnd(bytes), KEY_AT + HASHED_BYTES_MAX);
  let hash = FNV_OFFSET;
  for (let at = KEY_AT; at < end; at++) {
    hash = add(hash, bytes[at]);
    if (hashes.has(hash)) return true;
  }
  return hashes.has(add(hash, END_OF_KEY));
}

function add(hash: number, byte = 0): number {
  return Math.imul(hash ^ byte, FNV_PRIME);
}
