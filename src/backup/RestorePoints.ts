import { EntryKind, entryTrim, type Entry } from '../entry/Entry';
import { endsRun } from '../entry/run';
import { lastIndexOf, type BackupHead } from './BackupHead';

/** An entry with which a restore may end. */
export interface RestorePoint {
  /** Raft's index of the entry. */
  readonly index: number;
  /** The number of the last log up to there. */
  readonly logNumber: number;
  /** The time of that log. If the log is trimmed, that of the floor's receipt, or else of the entry. */
  readonly createdAt: number;
}

/**
 * Follows the entries of a backup, and knows where a restore until its latest log would end.
 *
 * That is the log's own entry, so that a restore can undo a trim which followed. The log must end its
 * transaction. A trimmed backup with pairs has no point before the trim entry that set its floor, since the
 * copies of trimmed pairs come just before that entry. The last log before that entry has its point there.
 */
export class RestorePoints {
  /** The earliest point; null until there is one. Only this class sets it. */
  first: RestorePoint | null = null;
  private lastLog: Entry | null = null;
  private end: Entry | null = null;
  private awaitsTrim: boolean;

  /**
   * @param isConfirmed whether the leader has confirmed the backup, which then lacks no pair at its end. It
   * may still lack the trim entry, if an earlier restore ended before that.
   */
  constructor(
    private readonly head: BackupHead,
    private readonly isConfirmed: boolean,
  ) {
    this.awaitsTrim = head.floor.index > 0;
  }

  /** The point of the latest log; null if that log has none, or none yet. */
  get last(): RestorePoint | null {
    return this.end === null ? null : this.at(this.end);
  }

  /** Whether the entries so far have all pairs. */
  get hasAllPairs(): boolean {
    return !this.awaitsTrim || this.head.hasPairs !== true;
  }

  add(entry: Entry): void {
    if (entry.kind === EntryKind.Log && endsRun(entry)) {
      this.lastLog = entry;
      if (this.hasAllPairs) this.end = entry;
    }
    if (this.awaitsTrim && this.endsCopies(entry)) {
      this.awaitsTrim = false;
      this.end ??= entry;
    }
    this.first ??= this.last;
  }

  /** Describes the entry that was added last. */
  at({ index, logNumber, createdAt }: Entry): RestorePoint {
    const { floor, receipts } = this.head;
    const dated = this.lastLog ?? receipts?.at(floor.index);
    return { index, logNumber, createdAt: dated?.createdAt ?? createdAt };
  }

  private endsCopies(entry: Entry): boolean {
    if (this.isConfirmed && entry.index === lastIndexOf(this.head)) return true;
    return entry.kind === EntryKind.Trim && entryTrim(entry).floor.index >= this.head.floor.index;
  }
}
