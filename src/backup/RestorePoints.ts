import { EntryKind, type Entry } from '../entry/Entry';
import { endsRun } from '../entry/run';
import { PairCheck } from '../storage/PairCheck';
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
 *
 * A restored cluster may lack that entry ({@link PairCheck}), so its points begin with its own first entry.
 * If the trim entry follows after all, they begin again there.
 */
export class RestorePoints {
  /** The earliest point; null until there is one. Only this class sets it. */
  first: RestorePoint | null = null;
  /** The index of the trim entry that follows the copies, once it is added. No earlier point is valid. */
  copiesEnd = 0;
  private lastLog: Entry | null = null;
  private end: Entry | null = null;
  private readonly pairs: PairCheck;

  constructor(private readonly head: BackupHead) {
    this.pairs = new PairCheck(head.floor.index, head.hasPairs, head.identity);
  }

  /** The point of the latest log; null if that log has none, or none yet. */
  get last(): RestorePoint | null {
    return this.end === null ? null : this.at(this.end);
  }

  /** Whether the entries so far have all pairs. */
  get hasAllPairs(): boolean {
    return this.pairs.hasTrim || this.pairs.isRestored || this.head.hasPairs !== true;
  }

  add(entry: Entry): void {
    const { pairs, head } = this;
    const { hasTrim, isRestored } = pairs;
    // The trims of increments are later ones.
    if (entry.index <= lastIndexOf(head)) pairs.add(entry);
    if (pairs.hasTrim !== hasTrim && head.hasPairs === true) {
      this.copiesEnd = entry.index;
      this.first = this.end = null;
    }
    if (pairs.hasTrim !== hasTrim || pairs.isRestored !== isRestored) this.end ??= entry;
    if (entry.kind === EntryKind.Log && endsRun(entry)) {
      this.lastLog = entry;
      if (this.hasAllPairs) this.end = entry;
    }
    this.first ??= this.last;
  }

  /** Describes the entry that was added last. */
  at({ index, logNumber, createdAt }: Entry): RestorePoint {
    const { floor, receipts } = this.head;
    const dated = this.lastLog ?? receipts?.at(floor.index);
    return { index, logNumber, createdAt: dated?.createdAt ?? createdAt };
  }
}
