import { invariant } from '../../shared/errors';

/** The capacity of an empty table, in rows. */
const ROWS_MIN = 16;

/**
 * The entries that hold present pairs, each with the bytes that these pairs take there. New entries come in
 * the order of the log. So this is a sorted array, which is faster than a tree. An entry without bytes keeps
 * its row until the array is full.
 */
export class PairEntries {
  /** The number of entries. Only this class sets it. */
  count = 0;
  private indexes = new Float64Array(ROWS_MIN);
  private bytes = new Int32Array(ROWS_MIN);
  /** The rows from `start` to before `end` are in use. The row at `start` has more than 0 bytes. */
  private start = 0;
  private end = 0;

  /** The lowest index; Infinity if there is none. */
  get first(): number {
    return this.start < this.end ? (this.indexes[this.start] ?? 0) : Infinity;
  }

  /** The index and the bytes of each entry, in order. */
  *[Symbol.iterator](): Generator<[number, number]> {
    for (let row = this.start; row < this.end; row++) {
      const bytes = this.bytes[row] ?? 0;
      if (bytes > 0) yield [this.indexes[row] ?? 0, bytes];
    }
  }

  /** The bytes that present pairs take in the entry at an index; 0 if it has none. */
  get(index: number): number {
    const row = this.rowOf(index);
    return row < this.end && this.indexes[row] === index ? (this.bytes[row] ?? 0) : 0;
  }

  /** Changes the bytes of an entry, or adds one after all others. 0 removes it. */
  set(index: number, bytes: number): void {
    if (this.end === this.indexes.length) this.compact();
    const row = this.rowOf(index);
    if (row === this.end) this.indexes[this.end++] = index;
    invariant(this.indexes[row] === index, () => `the entry ${index} comes after a later one`);
    this.count += Math.sign(bytes) - Math.sign(this.bytes[row] ?? 0);
    this.bytes[row] = bytes;
    while (this.start < this.end && this.bytes[this.start] === 0) this.start++;
  }

  /** The bytes of the entries in a range of indexes. */
  sum(from: number, to: number): number {
    let sum = 0;
    for (let row = this.rowOf(from), end = this.rowOf(to + 1); row < end; row++) sum += this.bytes[row] ?? 0;
    return sum;
  }

  clone(): PairEntries {
    const clone = Object.assign(new PairEntries(), this);
    clone.compact();
    return clone;
  }

  /** The first row whose index is at least this one. */
  private rowOf(index: number): number {
    const { indexes } = this;
    let low = this.start;
    let high = this.end;
    if (high > low && (indexes[high - 1] ?? 0) < index) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((indexes[middle] ?? 0) < index) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Moves the entries to new arrays, of about twice the needed size. */
  private compact(): void {
    const { indexes, bytes, start, end } = this;
    this.indexes = new Float64Array(ROWS_MIN + 2 * this.count);
    this.bytes = new Int32Array(this.indexes.length);
    this.start = this.end = 0;
    for (let row = start; row < end; row++) {
      if (bytes[row] === 0) continue;
      this.indexes[this.end] = indexes[row] ?? 0;
      this.bytes[this.end++] = bytes[row] ?? 0;
    }
  }
}
