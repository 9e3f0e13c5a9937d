import { invariant } from '../../shared/errors';
import type { Entry } from '../../entry/Entry';

/**
 * The entries that are not yet in segments, in memory: the last committed ones, and all
 * uncommitted ones. They have no gaps, and were checked before they were added. Only this class sets its
 * fields.
 */
export class LogTail {
  entries: Entry[] = [];
  /** The bytes of all entries. */
  bytes = 0;
  /** The bytes of the committed entries. */
  committedBytes = 0;
  private committed = 0;

  /** @param from the index that the first entry will have */
  constructor(private from: number) {}

  get last(): Entry | null {
    return this.entries.at(-1) ?? null;
  }

  at(index: number): Entry | undefined {
    // This check is needed: JavaScript looks up a negative index of an array by name, which takes many times
    // as long.
    return index < this.from ? undefined : this.entries[index - this.from];
  }

  /** Adds entries. They replace all entries from the first one's index on. */
  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    const kept = first.index - this.from;
    invariant(
      kept >= this.committed && kept <= this.entries.length,
      () => `entry ${first.index} in a tail from ${this.from}, of which ${this.committed} are committed`,
    );
    while (this.entries.length > kept) this.bytes -= this.entries.pop()?.bytes.length ?? 0;
    for (const entry of entries) {
      this.entries.push(entry);
      this.bytes += entry.bytes.length;
    }
  }

  /** Marks the entries up to an index as committed. The journal must have that commitIndex on disk. */
  commitTo(index: number): void {
    const count = Math.min(index - this.from + 1, this.entries.length);
    for (; this.committed < count; this.committed++)
      this.committedBytes += this.entries[this.committed]?.bytes.length ?? 0;
  }

  /** Removes the committed entries and returns them. */
  takeCommitted(): readonly Entry[] {
    const taken = this.entries.slice(0, this.committed);
    this.entries = this.entries.slice(this.committed);
    this.from += this.committed;
    this.bytes -= this.committedBytes;
    this.committed = 0;
    this.committedBytes = 0;
    return taken;
  }

  /** Removes all entries. The next entry is the one after this index. */
  beginAt(index: number): void {
    this.entries = [];
    this.bytes = 0;
    this.committed = 0;
    this.committedBytes = 0;
    this.from = index + 1;
  }
}
