import { Deque } from '../../collections/Deque';

/** Counts the bytes of the entries that a leader has made and that are not committed yet. */
export class UncommittedBytes {
  /** The size of each uncommitted entry, in order. */
  private readonly sizes = new Deque<number>();
  /** The index of the first uncommitted entry. */
  private first = 1;
  private sum = 0;

  get bytes(): number {
    return this.sum;
  }

  /** Adds the leader's next entry. */
  add(index: number, bytes: number): void {
    if (this.sizes.length === 0) this.first = index;
    this.sizes.push(bytes);
    this.sum += bytes;
  }

  /** Entries up to this index are committed. */
  commitTo(index: number): void {
    for (; this.sizes.length > 0 && this.first <= index; this.first++) this.sum -= this.sizes.shift() ?? 0;
  }

  /** The leader that made the entries no longer leads. */
  clear(): void {
    this.commitTo(Infinity);
  }
}
