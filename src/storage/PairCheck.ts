import { entryHashHex, EntryKind, entryTrim, isPairEntry, type Entry } from '../entry/Entry';
import { restoredEnd, restoredIdentity } from '../entry/RestoredEnd';

export interface CheckedPairs {
  /**
   * Set if a trimmed Raft log has pairs, and ends before the trim entry that set its floor. The copies of
   * trimmed pairs come before that entry, so some of them may be missing too.
   */
  readonly pairsMayBeMissing?: true;
}

/**
 * Finds out whether a Raft log has pairs, and whether some may be missing after a trim.
 *
 * A cluster that was restored to a point before a trim has that trim's floor, but never gets its entry. It
 * began with all its pairs. So a confirmed log without the trim entry lacks none from its cluster's first
 * entry on. Only this class sets its fields.
 */
export class PairCheck {
  /** Whether the trim entry that set the floor was added, or nothing is trimmed. */
  hasTrim: boolean;
  /** Whether the first entry of a restored cluster was added. */
  isRestored = false;
  private previous: Entry | null = null;

  /**
   * @param hasPairs whether the log's cluster is known to have reached PAIRS_LEVEL
   * @param identity that of the log's cluster; null unless its leader has confirmed the log
   */
  constructor(
    private readonly floorIndex: number,
    public hasPairs = false,
    private readonly identity: string | null = null,
  ) {
    this.hasTrim = floorIndex === 0;
  }

  add(entry: Entry): void {
    const { previous } = this;
    this.hasTrim ||= entry.kind === EntryKind.Trim && entryTrim(entry).floor.index >= this.floorIndex;
    this.isRestored ||=
      previous !== null &&
      previous.term < entry.term &&
      restoredIdentity(restoredEnd(previous.index, entryHashHex(previous)), entry) === this.identity;
    this.hasPairs ||= isPairEntry(entry);
    this.previous = entry;
  }

  /** The result, once all entries are added. */
  get result(): CheckedPairs {
    return this.hasPairs && !this.hasTrim && !this.isRestored ? { pairsMayBeMissing: true } : {};
  }
}
