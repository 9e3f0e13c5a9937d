import { EntryKind, entryTrim, isPairEntry, type Entry } from '../entry/Entry';

/** The result of a {@link PairCheck}. */
export interface CheckedPairs {
  /**
   * Set if a trimmed log with pairs ends before the trim entry that set its floor. The copies of trimmed
   * pairs come before that entry, so some of them may be missing too.
   */
  readonly pairsMayBeMissing?: true;
}

/** Finds out whether a log has pairs, and whether it has all of them. */
export class PairCheck {
  private trimmedTo = 0;

  /**
   * @param hasPairs whether the log's cluster is known to have the level of pairs. Only this class changes it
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
