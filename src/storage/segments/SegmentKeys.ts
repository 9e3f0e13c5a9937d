import { EntryKind, KEY_AT, keyEnd, kindAt } from '../../entry/Entry';
import {
  isKeyPageWhole,
  keyPageOf,
  keyPageRange,
  keyPagesBytes,
  ordinalOf,
  pairOf,
  pairsAround,
} from '../keys/KeyPages';
import { KeyHash } from '../keys/KeyHash';
import { KeyPagesWriter } from '../keys/KeyPagesWriter';
import { NO_KEY } from '../keys/RecentKeys';
import type { ReadableFile } from '../StoreDisk';
import { damagedSegment, type DamagedAs } from '../storeErrors';
import type { Segment } from './Segment';

/**
 * How many instances of {@link KeyHash} are cached, one for each seed. Each takes 4 KiB. A process uses one
 * seed for all segments that it closes.
 */
const HASHES_KEPT_MAX = 16;

/** Searches the indexes by key of closed segments, one page at a time. It caches the last page. */
export class SegmentKeys {
  private readonly hashes = new Map<string, KeyHash>();
  private kept: { readonly segment: Segment; readonly page: number; readonly bytes: Buffer } | null = null;

  constructor(private readonly damagedAs: DamagedAs = damagedSegment) {}

  /**
   * Checks that an index by key matches the segment's entries.
   *
   * @param bytesAt returns the bytes of an entry whose hash was checked
   * @throws StartError DATA_DAMAGED
   */
  check(segment: Segment, file: ReadableFile, bytesAt: (index: number) => Buffer | undefined): void {
    const { first, last, footer: keys } = segment;
    const hash = this.hashOf(keys.keySeed);
    const hashes = Int32Array.from({ length: last - first + 1 }, (_, ordinal) => {
      const bytes = bytesAt(first + ordinal);
      const isLog = bytes !== undefined && kindAt(bytes, 0) === EntryKind.Log;
      return isLog ? hash.of(bytes, KEY_AT, keyEnd(bytes)) : NO_KEY;
    });
    const made = new KeyPagesWriter(hashes, keys.keySeed).end().bytes;
    const matches = (page: number): boolean => {
      const { start, length } = keyPageRange(keys, page);
      return this.read(segment, file, page).equals(made.subarray(start, start + length));
    };
    if (!keys.keyFirsts.keys().every(matches) || made.length !== keyPagesBytes(keys.keyCount))
      throw this.damagedAs(file.path, 'is damaged: its index by key does not match its entries');
  }

  /**
   * Of a segment's entries whose keys have the same hash as this key: the last one below an index, and the
   * first one from it on. Each is 0 when there is none. Both come from the same page.
   *
   * @throws StartError DATA_DAMAGED
   */
  around(segment: Segment, file: ReadableFile, key: Buffer, index: number): [number, number] {
    const { first, footer: keys } = segment;
    const hash = this.hashOf(keys.keySeed).of(key, 0, key.length);
    const bound = pairOf(hash, index - first);
    const page = keyPageOf(keys, bound);
    // After a page's last (hash, ordinal) pair comes the first one of the next page, which the footer has.
    const [before, after = keys.keyFirsts[page + 1]] =
      page === -1 ? [] : pairsAround(this.read(segment, file, page), bound);
    const indexOf = (ordinal: number): number => (ordinal === -1 ? 0 : first + ordinal);
    return [indexOf(ordinalOf(before, hash)), indexOf(ordinalOf(after, hash))];
  }

  private hashOf(seed: string): KeyHash {
    const hash = this.hashes.get(seed) ?? new KeyHash(seed);
    this.hashes.set(seed, hash);
    const [oldest] = this.hashes.keys();
    if (this.hashes.size > HASHES_KEPT_MAX && oldest !== undefined) this.hashes.delete(oldest);
    return hash;
  }

  private read(segment: Segment, file: ReadableFile, page: number): Buffer {
    if (this.kept?.segment === segment && this.kept.page === page) return this.kept.bytes;
    const { start, length } = keyPageRange(segment.footer, page);
    const bytes = Buffer.allocUnsafeSlow(length);
    const at = segment.bytes + start;
    if (file.read(bytes, at) < length || !isKeyPageWhole(segment.footer, page, bytes))
      throw this.damagedAs(file.path, `is damaged at byte ${at}: a page of its index by key is altered`);
    this.kept = { segment, page, bytes };
    return bytes;
  }
}
