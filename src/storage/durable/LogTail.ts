import { invariant } from '../../shared/errors';
import type { Entry } from '../../entry/Entry';

/**
 * The entries that are not yet in segments, in memory: the last committed ones, and all
 * uncommitted ones. They have no gaps, and were checked before they were added.
 */
export class LogTail {
  private list: Entry[] = [];
  private sum = 0;
  /** The number of committed entries. */
  private committed = 0;
  /** The bytes of the committed entries. */
  private committedSum = 0;

  /** @param from the index that the first entry will have */
  constructor(private from: number) {}

  get last(): Entry | null {
    return this.list.at(-1) ?? null;
  }

  /** The bytes of all entries. */
  get bytes(): number {
    return this.sum;
  }

  /** The bytes of the committed entries. */
  get committedBytes(): number {
    return this.committedSum;
  }

  get entries(): readonly Entry[] {
    return this.list;
  }

  at(index: number): Entry | undefined {
    // This check is needed: JavaScript looks up a negative index of an array by name, which takes many times
    // as long.
    return index < this.from ? undefined : this.list[index - this.from];
  }

  /** Adds entries. They replace all entries from the first one's index on. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    const kept = first.index - this.from;
    invariant(
      kept >= this.committed && kept <= this.list.length,
      () => `entry ${first.index} in a tail from ${this.from}, of which ${this.committed} are committed`,
    );
    while (this.list.length > kept) this.sum -= this.list.pop()?.bytes.length ?? 0;
    for (const entry of entries) {
      this.list.push(entry);
      this.sum += entry.bytes.length;
    }
  }

  /** Marks the entries up to an index as committed. The journal must have that commitIndex on disk. */
  commitTo(index: number): void {
    const count = Math.min(index - this.from + 1, this.list.length);
    for (; this.committed < count; this.committed++)
      this.committedSum += this.list[this.committed]?.bytes.length ?? 0;
  }

  /** Removes the committed entries and returns them. */
  takeCommitted(): readonly Entry[] {
    const taken = this.list.slice(0, this.committed);
    this.list = this.list.slice(this.committed);
    this.from += this.committed;
    this.sum -= this.committedSum;
    this.committed = 0;
    this.committedSum = 0;
    return taken;
  }

  /** Removes all entries. The next entry is the one after this index. */
  beginAt(index: number): void {
    this.list = [];
    this.sum = 0;
    this.committed = 0;
    this.committedSum = 0;
    this.from = index + 1;
  }
}
