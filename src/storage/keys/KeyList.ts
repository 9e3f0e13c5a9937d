import { EntryKind, KEY_AT, keyEnd, type Entry } from '../../entry/Entry';

/** The initial capacity for keys, bytes. */
const INITIAL_BYTES = 4096;

/** The initial capacity, in keys. */
const INITIAL_COUNT = 256;

/**
 * The keys of consecutive entries, in one buffer. A key's ordinal counts the entries from 0. An entry that is
 * no log has the empty key.
 */
export class KeyList {
  /** The keys, one after the other. Only this class changes the fields. */
  bytes: Buffer;
  /** The offset of each key, and the end of the last one. */
  offsets: Int32Array;
  count = 0;

  constructor(capacityBytes = INITIAL_BYTES, capacity = INITIAL_COUNT) {
    this.bytes = Buffer.allocUnsafeSlow(capacityBytes);
    this.offsets = new Int32Array(capacity + 1);
  }

  startOf(ordinal: number): number {
    return this.offsets[ordinal] ?? 0;
  }

  endOf(ordinal: number): number {
    return this.offsets[ordinal + 1] ?? 0;
  }

  add({ kind, bytes }: Entry): void {
    this.addBytes(bytes, KEY_AT, kind === EntryKind.Log ? keyEnd(bytes) : KEY_AT);
  }

  /** Keeps only the first keys. */
  cutTo(count: number): void {
    this.count = Math.min(this.count, count);
  }

  /** Keeps only the first keys, and returns the others. Their list has the capacity to grow as long again. */
  splitAt(count: number): KeyList {
    const rest = new KeyList(this.startOf(this.count), this.count);
    for (let ordinal = count; ordinal < this.count; ordinal++)
      rest.addBytes(this.bytes, this.startOf(ordinal), this.endOf(ordinal));
    this.cutTo(count);
    return rest;
  }

  /** Whether a key begins with these bytes. */
  hasPrefix(ordinal: number, prefix: Buffer): boolean {
    const { bytes } = this;
    const start = this.startOf(ordinal);
    if (start + prefix.length > this.endOf(ordinal)) return false;
    // Backwards, because the keys of one log mostly begin alike.
    for (let at = prefix.length - 1; at >= 0; at--) if (bytes[start + at] !== prefix[at]) return false;
    return true;
  }

  /** The number of equal bytes at the beginning of two keys. The first `known` of them are not compared. */
  sharedBytes(one: number, other: number, known = 0): number {
    const { bytes } = this;
    const oneAt = this.startOf(one);
    const otherAt = this.startOf(other);
    const length = Math.min(this.endOf(one) - oneAt, this.endOf(other) - otherAt);
    let shared = known;
    while (shared < length && bytes[oneAt + shared] === bytes[otherAt + shared]) shared++;
    return shared;
  }

  /** A key's byte at a position; -1 after its end. */
  byteAt(ordinal: number, position: number): number {
    const at = this.startOf(ordinal) + position;
    return at < this.endOf(ordinal) ? (this.bytes[at] ?? 0) : -1;
  }

  private addBytes(source: Buffer, from: number, to: number): void {
    let at = this.startOf(this.count);
    if (at + to - from > this.bytes.length) this.growBytes(at + to - from);
    if (this.count + 1 === this.offsets.length) this.growOffsets();
    const { bytes } = this;
    // A loop, because Buffer's `copy` would first allocate a view. This runs for every entry.
    for (let each = from; each < to; each++) bytes[at++] = source[each] ?? 0;
    this.offsets[++this.count] = at;
  }

  private growBytes(needed: number): void {
    const { bytes } = this;
    this.bytes = Buffer.allocUnsafeSlow(2 * needed);
    this.bytes.set(bytes);
  }

  private growOffsets(): void {
    const { offsets } = this;
    this.offsets = new Int32Array(2 * offsets.length);
    this.offsets.set(offsets);
  }
}
