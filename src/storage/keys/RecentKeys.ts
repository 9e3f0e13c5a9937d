import { invariant } from '../../shared/errors';
import { EntryKind, KEY_AT, keyEnd, type Entry } from '../../entry/Entry';
import { KEY_HASH_BITS, type KeyHash } from './KeyHash';
import { KeyList } from './KeyList';

/** Used instead of a hash for an entry without a key. */
export const NO_KEY = 2 ** KEY_HASH_BITS;

/** The initial capacity, in entries. */
const INITIAL_CAPACITY = 1024;

/**
 * Finds entries by key at the end of the Raft log, in the part that no closed segment has: a few ten thousand
 * entries. A search for a key reads the hashes of all their keys, and a search for a prefix reads the keys.
 * Both are quicker than a read from disk.
 */
export class RecentKeys {
  private hashes = new Int32Array(INITIAL_CAPACITY);
  private list = new KeyList();
  /** A bit for each hash that was added. So a search for a new key mostly reads no hash. */
  private readonly added = new Uint8Array(NO_KEY / 8);

  /** @param from the index that the first entry will have */
  constructor(
    private from: number,
    readonly hash: KeyHash,
  ) {}

  /** The index of the first entry. */
  get first(): number {
    return this.from;
  }

  /** One more than the index of the last entry. */
  get end(): number {
    return this.from + this.count;
  }

  /** The keys, from that of the entry {@link first} on. */
  get keys(): KeyList {
    return this.list;
  }

  private get count(): number {
    return this.list.count;
  }

  /** Adds the entry after the last one. */
  add(entry: Entry): void {
    const { kind, index, bytes } = entry;
    const slot = this.count;
    invariant(index === this.from + slot, () => `key of entry ${index} after ${this.end - 1}`);
    this.list.add(entry);
    if (slot === this.hashes.length) this.grow();
    const hash = kind === EntryKind.Log ? this.hash.of(bytes, KEY_AT, keyEnd(bytes)) : NO_KEY;
    this.hashes[slot] = hash;
    this.mark(hash);
  }

  /** Removes the entries from an index on. */
  cutFrom(index: number): void {
    this.list.cutTo(Math.max(0, index - this.from));
  }

  /** Removes all entries. The next entry is the one after this index. */
  beginAt(index: number): void {
    this.from = index + 1;
    this.list.cutTo(0);
  }

  /** The hashes of the entries up to an index. */
  hashesTo(index: number): Int32Array {
    return this.hashes.slice(0, index + 1 - this.from);
  }

  /** Removes the entries up to an index, which must be that of an entry kept here. Returns their keys. */
  trimTo(index: number): KeyList {
    const { list } = this;
    const trimmed = index + 1 - this.from;
    this.hashes.copyWithin(0, trimmed, this.count);
    this.from += trimmed;
    this.list = list.splitAt(trimmed);
    this.added.fill(0);
    for (const hash of this.hashes.subarray(0, this.count)) this.mark(hash);
    return list;
  }

  /** The last entry below `below` whose key has the same hash as this key, as an index; 0: there is none. */
  lastBelow(key: Buffer, below: number): number {
    const hash = this.hash.of(key, 0, key.length);
    const last = Math.min(below, this.end) - this.from - 1;
    const slot = last < 0 || !this.isMarked(hash) ? -1 : this.hashes.lastIndexOf(hash, last);
    return slot === -1 ? 0 : this.from + slot;
  }

  /** The first entry from an index on whose key has the same hash as this key; 0: there is none. */
  firstFrom(key: Buffer, from: number): number {
    const hash = this.hash.of(key, 0, key.length);
    const slot = this.isMarked(hash)
      ? this.hashes.subarray(0, this.count).indexOf(hash, from - this.from)
      : -1;
    return slot === -1 ? 0 : this.from + slot;
  }

  private mark(hash: number): void {
    if (hash !== NO_KEY) this.added[hash >>> 3] = (this.added[hash >>> 3] ?? 0) | (1 << (hash & 7));
  }

  private isMarked(hash: number): boolean {
    return ((this.added[hash >>> 3] ?? 0) & (1 << (hash & 7))) !== 0;
  }

  private grow(): void {
    const { hashes } = this;
    this.hashes = new Int32Array(2 * hashes.length);
    this.hashes.set(hashes);
  }
}
