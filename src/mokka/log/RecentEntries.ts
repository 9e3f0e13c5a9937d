import { invariant } from '../../shared/errors';
import type { LogLimits } from '../context';
import type { Entry, EntryMemory } from '../../entry/Entry';
import { Deque } from '../../collections/Deque';
import { MiB } from '../../limits/bytes';

/** Bytes of recent entries kept in memory. Followers that lag only a little are served without the disk. */
const RECENT_BYTES_MAX = 8 * MiB;

/** Small entries share blocks of this size. */
const BLOCK_BYTES = 65_536;
const SMALL_BYTES_MAX = 1024;

/**
 * An in-memory cache of the last entries of the Raft log, without a gap.
 *
 * The bytes of a received entry are a piece of a larger buffer, from Node's pool or from a read of a socket,
 * and keep that whole buffer in memory. So they are copied, unless the entries of their message fill most of
 * that buffer.
 */
export class RecentEntries implements EntryMemory {
  private readonly entries = new Deque<Entry>();
  /** Index of the first entry. */
  private first = 1;
  private block = Buffer.alloc(0);
  private blockUsed = 0;
  private bytes = 0;

  constructor(private readonly limits: LogLimits) {}

  /** Returns memory for the bytes of an entry, which must then be passed to {@link add}. */
  allocate(length: number): Buffer {
    if (length > SMALL_BYTES_MAX) return Buffer.allocUnsafeSlow(length);
    if (this.blockUsed + length > this.block.length) {
      this.block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
      this.blockUsed = 0;
    }
    const start = this.blockUsed;
    this.blockUsed += length;
    return this.block.subarray(start, this.blockUsed);
  }

  /** Adds the entry after the last one. Its bytes are not copied. */
  add(entry: Entry): void {
    const { index } = entry;
    if (this.entries.length === 0) this.first = index;
    const next = this.first + this.entries.length;
    invariant(index === next, () => `recent entry ${index}, expected ${next}`);
    this.entries.push(entry);
    this.bytes += entry.bytes.length;
  }

  /**
   * Adds received entries after the last one, and returns them, or their copies. The caller should continue
   * with the result, so that it does not keep a much larger buffer in memory.
   */
  addReceived(entries: readonly Entry[]): readonly Entry[] {
    const kept = fillTheirMemory(entries) ? entries : entries.map((entry) => this.copyOf(entry));
    for (const entry of kept) this.add(entry);
    return kept;
  }

  get(index: number): Entry | undefined {
    return this.entries.at(index - this.first);
  }

  /** Whether the entries of a range are here and have at most `maxBytes` together. */
  hasWithin(from: number, to: number, maxBytes: number): boolean {
    if (from > to) return true;
    if (this.get(from) === undefined || this.get(to) === undefined) return false;
    if (this.bytes <= maxBytes) return true;
    let bytes = 0;
    for (let index = from; index <= to; index++) bytes += this.get(index)?.bytes.length ?? 0;
    return bytes <= maxBytes;
  }

  /**
   * Returns entries from an index on, within the limits but at least one; undefined if the first is not here.
   */
  read(from: number, maxBytes: number, maxCount: number): Entry[] | undefined {
    if (this.get(from) === undefined) return undefined;
    const found: Entry[] = [];
    let bytes = 0;
    for (let index = from; found.length < maxCount; index++) {
      const entry = this.get(index);
      bytes += entry?.bytes.length ?? 0;
      if (entry === undefined || (bytes > maxBytes && found.length > 0)) break;
      found.push(entry);
    }
    return found;
  }

  /** Removes the entries from an index on. */
  truncateFrom(from: number): void {
    while (this.entries.length > 0 && this.first + this.entries.length > from)
      this.bytes -= this.entries.pop()?.bytes.length ?? 0;
  }

  /** Removes the entries up to an index. */
  trimTo(index: number): void {
    for (; this.entries.length > 0 && this.first <= index; this.first++)
      this.bytes -= this.entries.shift()?.bytes.length ?? 0;
  }

  /** Evicts the oldest entries until the rest is within the limits, but no entry after `through`. */
  shrink(through: number): void {
    while (this.bytes > RECENT_BYTES_MAX || this.entries.length > this.limits.RECENT_ENTRIES_MAX) {
      if (this.first > through) break;
      this.first++;
      this.bytes -= this.entries.shift()?.bytes.length ?? 0;
    }
  }

  private copyOf({ kind, index, term, logNumber, createdAt, bytes }: Entry): Entry {
    const own = this.allocate(bytes.length);
    own.set(bytes);
    return { kind, index, term, logNumber, createdAt, bytes: own };
  }
}

/** Whether the entries of one message take at least half of the buffer that they are views of. */
function fillTheirMemory(entries: readonly Entry[]): boolean {
  let bytes = 0;
  for (const entry of entries) bytes += entry.bytes.length;
  return bytes > SMALL_BYTES_MAX && 2 * bytes >= (entries[0]?.bytes.buffer.byteLength ?? 0);
}
