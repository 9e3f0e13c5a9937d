import { invariant } from '../shared/errors';
import type { LogPoint } from '../entry/LogPoint';
import { countLeading } from './countLeading';

/**
 * The indexes of the Raft entries that are not users' logs, ascending. There is one per change of leader or
 * trim, so the list is short. It converts a log number, which counts only logs, to an index, which counts all
 * entries (docs/architecture.md, Words).
 */
export class EmptyEntries {
  private readonly indexes: number[] = [];
  /** The number of trimmed entries that were not logs. */
  private before = 0;

  constructor(indexes: Iterable<number> = []) {
    for (const index of indexes) this.append(index);
  }

  get count(): number {
    return this.before + this.indexes.length;
  }

  /** Adds an index, which must be higher than all before it. */
  append(index: number): void {
    const last = this.indexes.at(-1) ?? 0;
    invariant(index > last, () => `empty position ${index} after ${last}`);
    this.indexes.push(index);
  }

  /** Removes this index and all after it. */
  cutFrom(index: number): void {
    this.indexes.length = countLeading(this.indexes, (at) => at < index);
  }

  /** Drops the indexes up to a new floor, and keeps only their count. */
  trimTo({ index, logNumber }: LogPoint): void {
    this.indexes.splice(
      0,
      countLeading(this.indexes, (at) => at <= index),
    );
    this.before = index - logNumber;
  }

  /** The number of the first log from an index on, which must be above the floor. */
  logNumberFrom(index: number): number {
    return index - this.before - countLeading(this.indexes, (at) => at < index);
  }

  /** The Raft index of the user's log with this number. That entry must exist, and must not be trimmed. */
  indexOfLog(logNumber: number): number {
    const { before, indexes } = this;
    return (
      logNumber +
      before +
      countLeading(indexes, (at, emptiesBefore) => at - before - emptiesBefore <= logNumber)
    );
  }
}
