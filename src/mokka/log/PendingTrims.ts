import { EntryKind, entryHash, entryTrim, type Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import type { Trim } from '../../entry/trim';

/** A trim and the index of its entry. It is carried out after that index is committed. */
export interface PendingTrim extends Trim {
  readonly index: number;
}

/** A node's Raft log, whose entries can be looked up by index. */
interface PointedLog {
  readonly floor: LogPoint;
  pointAt(index: number): LogPoint | null;
}

/**
 * The trims in a node's Raft log that are not carried out yet. A trim is carried out after it is committed
 * (see LocalLog.trim).
 */
export class PendingTrims {
  /** The pending trims. A trim that is read back twice is here twice, which does no harm. */
  private list: PendingTrim[] = [];

  /** The highest index that a pending trim removes; 0 if none is pending. */
  get highest(): number {
    // Not `Math.max(...list)`: a leader may have sent more trims than a call can have arguments.
    return this.list.reduce((highest, { floor }) => Math.max(highest, floor.index), 0);
  }

  /** The highest log number that a pending trim removes; 0 if none is pending. */
  get highestLogNumber(): number {
    return this.list.reduce((highest, { floor }) => Math.max(highest, floor.logNumber), 0);
  }

  /** Adds the log's next entry, if it is a trim. */
  add(entry: Entry): void {
    if (entry.kind === EntryKind.Trim) this.list.push({ index: entry.index, ...entryTrim(entry) });
  }

  /**
   * Like {@link add}, for the entry before all others. After a start, the Raft log is read from its end
   * backwards.
   */
  addOlder(entry: Entry): void {
    if (entry.kind === EntryKind.Trim) this.list.unshift({ index: entry.index, ...entryTrim(entry) });
  }

  /** Adds a trim that other nodes have carried out, and whose entry is not in this log yet. */
  addDone(trim: PendingTrim): void {
    this.list.unshift(trim);
  }

  /** The log's entries from an index on were removed. */
  truncateFrom(from: number): void {
    this.list = this.list.filter(({ index }) => index < from);
  }

  /**
   * Whether the floors of the trims among a leader's next entries are right: each must be an entry of this
   * log, or one of the new entries. Floors below this log's own floor are not checked.
   */
  fit(entries: readonly Entry[], log: PointedLog): boolean {
    const first = entries[0];
    return entries.every((entry) => {
      if (entry.kind !== EntryKind.Trim || first === undefined) return true;
      const { floor } = entryTrim(entry);
      if (floor.index >= entry.index) return false;
      if (floor.index < log.floor.index) return true;
      const point = entries[floor.index - first.index] ?? log.pointAt(floor.index);
      return (
        point !== null &&
        point.term === floor.term &&
        point.logNumber === floor.logNumber &&
        entryHash(point).equals(floor.bytes)
      );
    });
  }

  /**
   * Returns the cluster's identity from a trim up to an index; null if there is none.
   *
   * @param ending a suffix that the identity must have. It excludes the trims of other clusters, from before
   * a restore.
   */
  identityTo(index: number, ending = ''): string | null {
    const isOfCluster = (trim: PendingTrim): boolean => trim.index <= index && trim.identity.endsWith(ending);
    return this.list.find(isOfCluster)?.identity ?? null;
  }

  /** Returns the highest floor of the trims up to an index; null if there is none. */
  committedTo(index: number): LogPoint | null {
    let highest: LogPoint | null = null;
    for (const trim of this.list)
      if (trim.index <= index && trim.floor.index > (highest?.index ?? 0)) highest = trim.floor;
    return highest;
  }

  /** The trims up to this floor are carried out. */
  done(floor: LogPoint): void {
    this.list = this.list.filter((trim) => trim.floor.index > floor.index);
  }
}
