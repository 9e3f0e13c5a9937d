import { entryBounds, LENGTH_BYTES } from '../../entry/entryFrames';
import { MalformedEntryError } from '../../entry/MalformedEntryError';

/** Consecutive entries of a segment that were read together. The next block reuses the memory. */
export class EntryBlock {
  private first = 0;
  /** Grows to the size of the largest block. `bytes` is the part with the current block. */
  private memory = Buffer.alloc(0);
  private bytes = Buffer.alloc(0);
  /** See {@link entryBounds}. */
  private bounds: number[] = [];

  /** The index of the first entry; 0 when nothing is loaded. */
  get firstIndex(): number {
    return this.first;
  }

  /** The index of the last entry; negative when nothing is loaded. */
  get lastIndex(): number {
    return this.first + this.bounds.length - 2;
  }

  /**
   * Reads a block of `length` bytes whose first entry has the index `first`. @throws MalformedEntryError; then
   * nothing is loaded.
   */
  load(first: number, length: number, read: (into: Buffer) => number): void {
    this.first = 0;
    this.bounds = [];
    if (this.memory.length < length) this.memory = Buffer.allocUnsafeSlow(length);
    this.bytes = this.memory.subarray(0, length);
    if (read(this.bytes) < length) throw new MalformedEntryError('the file ends before');
    this.bounds = entryBounds(this.bytes);
    this.first = first;
  }

  /** A copy of an entry's bytes; undefined when the entry is after the block. */
  bytesAt(index: number): Buffer | undefined {
    const start = this.bounds[index - this.first];
    const end = this.bounds[index - this.first + 1];
    if (start === undefined || end === undefined) return undefined;
    return Buffer.from(this.bytes.subarray(start + LENGTH_BYTES, end));
  }
}
