import { createHash, randomBytes } from 'node:crypto';
import { KEY_BYTES_MAX } from '../../shared/limits';

/** Bits of a key's hash. Two keys have the same hash once in 2 million. */
export const KEY_HASH_BITS = 21;

const UNUSED_BITS = 32 - KEY_HASH_BITS;

/**
 * Hashes keys by multiplying each byte with a factor for its offset. The factors come from a random seed, so
 * nobody can choose keys with equal hashes: for any two keys, few factors lead to a collision
 * (Dietzfelbinger: the upper 24 bits of such a sum are universal). Each entry's key is hashed, and a
 * cryptographic hash would take too long.
 */
export class KeyHash {
  /** A factor for each byte of the longest key, and the initial value of the sum. */
  private readonly factors: Int32Array;

  constructor(readonly seed: string) {
    const count = KEY_BYTES_MAX + 1;
    const stream = createHash('shake256', { outputLength: 4 * count })
      .update(seed)
      .digest();
    this.factors = new Int32Array(count);
    for (let at = 0; at < count; at++) this.factors[at] = stream.readInt32LE(4 * at);
  }

  static draw(): KeyHash {
    return new KeyHash(randomBytes(16).toString('hex'));
  }

  /** Hashes the key in this range of bytes: a whole number of KEY_HASH_BITS bits. */
  of(bytes: Buffer, from: number, to: number): number {
    return this.sumOf(bytes, from, to) >>> UNUSED_BITS;
  }

  /** All 32 bits of the sum. */
  sumOf(bytes: Buffer, from: number, to: number): number {
    const { factors } = this;
    let sum = factors[KEY_BYTES_MAX] ?? 0;
    // One is added to each byte. Otherwise zeros at the end of a key would not change its hash.
    for (let at = from; at < to; at++)
      sum = (sum + Math.imul(factors[at - from] ?? 0, (bytes[at] ?? 0) + 1)) | 0;
    return sum;
  }
}

/** An odd number near 2 ** 32 divided by the golden ratio. A product with it has well mixed upper bits. */
const MIXER = 0x9e3779b1;

/** Spreads the bits of a hash, above all into its upper ones. */
export function mix(state: number): number {
  return Math.imul(state ^ (state >>> 15), MIXER);
}
