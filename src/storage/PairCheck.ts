import { EntryKind, entryTrim, isPairEntry, type Entry } from '../entry/Entry';

/** The result of a {@link PairCheck}. */
export interface CheckedPairs {
  /**
   * Set if a trimmed Raft log has pairs, and ends before the trim entry that set its floor. The copies of
   * trimmed pairs come before that entry, so some of them may be missing too.
   */
  readonly pairsMayBeMissing?: true;
}

/** Finds out whether a Raft log has pairs, and whether some may be missing after a trim. */
export class PairCheck {
  private trimmedTo = 0;

  /**
   * @param hasPairs whether the log's cluster is known to have reached PAIRS_LEVEL. Only this class changes
   * it
   */
  constructor(
    private readonly floorIndex: number,
    public hasPairs = false,
  ) {}

  add(entry: Entry): void {
    if (entry.kind === EntryKind.Trim)
      this.trimmedTo = Math.max(this.trimmedTo, entryTrim(entry).floor.index);
    this.hasPairs ||= isPairEntry(entry);
  }

  /** The result, once all entries are added. */
  get result(): CheckedPairs {
    return this.hasPairs && this.trimmedTo < this.floorIndex ? { pairsMayBeMissing: true } : {};
  }
}
