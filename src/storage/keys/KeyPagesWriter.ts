import { invariant } from '../../shared/errors';
import { HASH_BYTES } from '../../entry/LogPoint';
import { KEY_HASH_BITS } from './KeyHash';
import {
  keyPagesBytes,
  ORDINAL_BITS,
  ORDINALS,
  PAGE_BYTES,
  PAGE_PAIRS,
  pageHash,
  PAIR_BYTES,
  pairAt,
  type KeyPagesInfo,
} from './KeyPages';
import { NO_KEY } from './RecentKeys';

/** The number of bits in the lower half of a hash, by which the index is sorted first. */
const LOWER_BITS = Math.ceil(KEY_HASH_BITS / 2);
const LOWER_MASK = 2 ** LOWER_BITS - 1;

/** One walk over all entries, or all slots, from 0 to `length`. */
interface Pass {
  readonly length: number;
  readonly walk: (from: number, to: number) => void;
}

/**
 * Makes a segment's index by key incrementally, so that nothing has to wait for the whole work. The (hash,
 * ordinal) pairs get a radix sort: by the lower half of the hash, then by the upper half. Pairs with the same
 * hash stay in the order of their ordinals. This takes a tenth of the time of sorting by comparison. Each
 * entry of the log passes these loops once.
 */
export class KeyPagesWriter {
  /** For each value of a hash's lower half: the slot of the next pair with that value. */
  private readonly lower = new Int32Array(LOWER_MASK + 2);
  /** For each value of a hash's upper half: the slot of the next pair with that value. */
  private readonly upper = new Int32Array(LOWER_MASK + 2);
  /** The ordinals, sorted by the lower half of their hashes. */
  private readonly halfSorted: Int32Array;
  /** The hashes in the order of {@link halfSorted}. */
  private readonly itsHashes: Int32Array;
  private pages = Buffer.alloc(0);
  private keyCount = 0;
  private readonly keyFirsts: number[] = [];
  private readonly passes: readonly Pass[];
  /** The number of the current pass. */
  private pass = 0;
  /** The position reached in the current pass. */
  private at = 0;

  /** @param hashes of a segment's entries, in order; NO_KEY for an entry without a key */
  constructor(
    private readonly hashes: Int32Array,
    private readonly keySeed: string,
  ) {
    invariant(hashes.length <= ORDINALS, () => `${hashes.length} entries in a segment`);
    const { length } = hashes;
    this.halfSorted = new Int32Array(length);
    this.itsHashes = new Int32Array(length);
    this.passes = [
      { length, walk: (from, to) => this.count(from, to) },
      { length: 1, walk: () => this.computeSlots() },
      { length, walk: (from, to) => this.sortByLower(from, to) },
      { length, walk: (from, to) => this.sortByUpper(from, Math.min(to, this.keyCount)) },
      { length, walk: (from, to) => this.endPages(from, Math.min(to, this.keyCount)) },
    ];
  }

  /** Does this fraction of the whole work, from 0 to 1 (all). Returns whether the work is done. */
  step(part: number): boolean {
    let left = Math.ceil(part * this.passes.reduce((sum, { length }) => sum + length, 0));
    for (;;) {
      const pass = this.passes[this.pass];
      if (pass === undefined) return true;
      if (this.at === pass.length) {
        this.pass++;
        this.at = 0;
        continue;
      }
      if (left === 0) return false;
      const to = Math.min(pass.length, this.at + left);
      pass.walk(this.at, to);
      left -= to - this.at;
      this.at = to;
    }
  }

  /** Does the rest of the work. Returns the index and its description for the footer. */
  end(): { readonly bytes: Buffer; readonly info: KeyPagesInfo } {
    this.step(1);
    const { pages: bytes, keySeed, keyCount, keyFirsts } = this;
    return { bytes, info: { keySeed, keyCount, keyFirsts } };
  }

  private count(from: number, to: number): void {
    const { hashes, lower, upper } = this;
    for (let ordinal = from; ordinal < to; ordinal++) {
      const hash = hashes[ordinal] ?? NO_KEY;
      if (hash === NO_KEY) continue;
      this.keyCount++;
      const low = (hash & LOWER_MASK) + 1;
      const high = (hash >>> LOWER_BITS) + 1;
      lower[low] = (lower[low] ?? 0) + 1;
      upper[high] = (upper[high] ?? 0) + 1;
    }
  }

  private computeSlots(): void {
    const { lower, upper } = this;
    this.pages = Buffer.allocUnsafeSlow(keyPagesBytes(this.keyCount));
    for (let half = 1; half < lower.length; half++) {
      lower[half] = (lower[half] ?? 0) + (lower[half - 1] ?? 0);
      upper[half] = (upper[half] ?? 0) + (upper[half - 1] ?? 0);
    }
  }

  private sortByLower(from: number, to: number): void {
    const { hashes, lower, halfSorted, itsHashes } = this;
    for (let ordinal = from; ordinal < to; ordinal++) {
      const hash = hashes[ordinal] ?? NO_KEY;
      if (hash === NO_KEY) continue;
      const low = hash & LOWER_MASK;
      const slot = lower[low] ?? 0;
      lower[low] = slot + 1;
      halfSorted[slot] = ordinal;
      itsHashes[slot] = hash;
    }
  }

  private sortByUpper(from: number, to: number): void {
    const { upper, halfSorted, itsHashes, pages } = this;
    for (let half = from; half < to; half++) {
      const hash = itsHashes[half] ?? 0;
      const high = hash >>> LOWER_BITS;
      const slot = upper[high] ?? 0;
      upper[high] = slot + 1;
      const at = slot * PAIR_BYTES + Math.floor(slot / PAGE_PAIRS) * HASH_BYTES;
      const lowerBytes = (hash << ORDINAL_BITS) | (halfSorted[half] ?? 0);
      pages[at] = hash >>> (32 - ORDINAL_BITS);
      pages[at + 1] = lowerBytes >>> 24;
      pages[at + 2] = lowerBytes >>> 16;
      pages[at + 3] = lowerBytes >>> 8;
      pages[at + 4] = lowerBytes;
    }
  }

  /** Completes the pages whose first pair is in this range. */
  private endPages(from: number, to: number): void {
    for (let page = Math.ceil(from / PAGE_PAIRS); page * PAGE_PAIRS < to; page++) {
      const content = this.pages.subarray(page * PAGE_BYTES, (page + 1) * PAGE_BYTES);
      const pairs = content.subarray(0, content.length - HASH_BYTES);
      content.set(pageHash(this.keySeed, page, pairs), pairs.length);
      this.keyFirsts.push(pairAt(content, 0));
    }
  }
}
