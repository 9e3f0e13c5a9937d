/**
 * The keys of a segment in sorted order, in pages. So the keys with a prefix are neighbours. Each different
 * key has one record, whose numbers are varints (LEB128):
 *
 * 1. the number of bytes that it shares with the key before it in the page;
 * 2. the number of further bytes, and those bytes;
 * 3. twice the number of its entries, plus 1 if the key is shortened;
 * 4. the ordinals of those entries, each as the difference from the one before.
 *
 * A key needs its bytes only up to the first one that both its neighbours lack. Example: `bill/7`, `order/12`
 * and `order/34` need `b`, `order/1` and `order/3`.
 */
import { KEY_BYTES_MAX } from '../../shared/limits';
import type { KeyList } from '../keys/KeyList';

/** A page ends with the first record that reaches this size. A disk reads so much at once. */
const PAGE_BYTES = 4096;

/**
 * A page is at least this many times as long as the first key of the next one. Those keys are held in memory,
 * and long ones would otherwise take a good part of the log's size.
 */
const PAGE_KEY_FACTOR = 64;

/**
 * The keys of a segment keep this many bytes that they do not need, in proportion to their numbers of
 * entries. So a frequent key stays whole, and so do the few keys of large values. Their entries are slow to
 * check.
 */
const SPARE_KEY_BYTES = 64 * 1024;

/** The most bytes of a number in a record. No number reaches 2 ** 21: see ORDINAL_BITS. */
const NUMBER_BYTES_MAX = 3;

export interface SortedPage {
  /** The first key as it is stored, in latin1. So keys compare as their bytes do. */
  readonly firstKey: string;
  /** The number of ordinals in the page. */
  readonly count: number;
  readonly records: Buffer;
}

/** Encodes keys that are added in sorted order. */
export class SortedPagesWriter {
  private readonly pages: SortedPage[] = [];
  private readonly bytes: Buffer;
  private pageStart = 0;
  private at = 0;
  private firstKey = '';
  private count = 0;

  /** @param order the ordinals, sorted by their keys */
  constructor(
    private readonly keys: KeyList,
    private readonly order: Int32Array,
  ) {
    // The system provides only the part that is written.
    this.bytes = Buffer.allocUnsafeSlow(keys.startOf(keys.count) + 4 * NUMBER_BYTES_MAX * keys.count);
  }

  /**
   * Adds the key that the order has from `from` to before `to`.
   *
   * @param sharedBefore the number of bytes that it shares with the key before it
   * @param sharedAfter the number of bytes that it shares with the next key
   */
  add(from: number, to: number, sharedBefore: number, sharedAfter: number): void {
    const { keys, order, bytes } = this;
    const start = keys.startOf(order[from] ?? 0);
    const wholeEnd = keys.endOf(order[from] ?? 0);
    const spare = Math.floor((SPARE_KEY_BYTES * (to - from)) / keys.count);
    const end = Math.min(wholeEnd, start + Math.max(sharedBefore, sharedAfter) + 1 + spare);
    if (this.at - this.pageStart >= Math.max(PAGE_BYTES, PAGE_KEY_FACTOR * (end - start))) this.endPage();
    const isFirst = this.count === 0;
    if (isFirst) this.firstKey = keys.bytes.toString('latin1', start, end);
    const shared = isFirst ? 0 : sharedBefore;
    this.write(shared);
    this.write(end - start - shared);
    for (let each = start + shared; each < end; each++) bytes[this.at++] = keys.bytes[each] ?? 0;
    this.write(2 * (to - from) + Number(end < wholeEnd));
    for (let slot = from; slot < to; slot++)
      this.write((order[slot] ?? 0) - (slot === from ? 0 : (order[slot - 1] ?? 0)));
    this.count += to - from;
  }

  end(): readonly SortedPage[] {
    this.endPage();
    return this.pages;
  }

  private endPage(): void {
    const { firstKey, count } = this;
    this.pages.push({ firstKey, count, records: this.bytes.subarray(this.pageStart, this.at) });
    this.pageStart = this.at;
    this.count = 0;
  }

  private write(number: number): void {
    let rest = number;
    for (; rest >= 0x80; rest >>>= 7) this.bytes[this.at++] = 0x80 | (rest & 0x7f);
    this.bytes[this.at++] = rest;
  }
}

/** The key of the record that is being read. */
const key = Buffer.alloc(KEY_BYTES_MAX);

/** Collects the ordinals of the keys with one prefix, from checked pages in their order. */
export class PrefixMatches {
  /** The ordinals whose keys certainly have the prefix. */
  readonly certain: number[] = [];
  /**
   * The ordinals of the last key before the prefix, if it is shortened and the prefix begins with its stored
   * bytes. Only its entry shows whether it has the prefix. If it has, no other key does.
   */
  possible: number[] = [];
  /** The bytes of the pages that were read. */
  bytes = 0;
  private at = 0;

  constructor(private readonly prefix: Buffer) {}

  read(records: Buffer): void {
    const { prefix } = this;
    this.bytes += records.length;
    for (this.at = 0; this.at < records.length;) {
      let length = this.number(records);
      for (let left = this.number(records); left > 0; left--) key[length++] = records[this.at++] ?? 0;
      const compared = Math.min(length, prefix.length);
      let same = 0;
      while (same < compared && key[same] === prefix[same]) same++;
      if (same < compared && (key[same] ?? 0) > (prefix[same] ?? 0)) return;
      if (this.possible.length > 0) this.possible = [];
      const counted = this.number(records);
      const isPossible = same === length && counted % 2 === 1;
      const into = same === prefix.length ? this.certain : isPossible ? this.possible : null;
      for (let left = counted >>> 1, ordinal = 0; left > 0; left--) {
        ordinal += this.number(records);
        into?.push(ordinal);
      }
    }
  }

  private number(records: Buffer): number {
    for (let number = 0, shift = 0; ; shift += 7) {
      const byte = records[this.at++] ?? 0;
      number |= (byte & 0x7f) << shift;
      if (byte < 0x80) return number;
    }
  }
}
