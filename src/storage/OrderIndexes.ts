import { EntryKind, type Entry } from '../entry/Entry';
import { countLeading } from './countLeading';
import { ERASURE_LEVEL, type LogStore } from './LogStore';

/** The indexes of the orders to erase among a store's entries, ascending. */
export class OrderIndexes {
  /**
   * @param floorIndex a floor that may have passed orders of which this process knows nothing. Their values
   * can then be only in the journal and in trimmed files.
   */
  constructor(
    private readonly indexes: number[] = [],
    private floorIndex = 0,
  ) {}

  /** The log begins anew after this floor. */
  beginAt(floorIndex: number): void {
    this.indexes.length = 0;
    this.floorIndex = floorIndex;
  }

  /** Notes entries, which replace all from the first one's index on. */
  append(entries: readonly Entry[]): void {
    const first = entries[0]?.index ?? Infinity;
    while ((this.indexes.at(-1) ?? 0) >= first) this.indexes.pop();
    for (const { kind, index } of entries) if (kind === EntryKind.Order) this.indexes.push(index);
  }

  /** The orders after one index, up to and including another. */
  between(after: number, to = Infinity): number[] {
    return this.indexes.slice(this.countTo(after), this.countTo(to));
  }

  /** The index up to which a store must carry out orders. */
  dueTo({ level = 0, commitIndex }: Pick<LogStore, 'level' | 'commitIndex'>): number {
    if (level < ERASURE_LEVEL) return 0;
    return Math.max(this.floorIndex, this.indexes[this.countTo(commitIndex) - 1] ?? 0);
  }

  /** Forgets the orders up to an index. */
  dropTo(index: number): void {
    this.indexes.splice(0, this.countTo(index));
  }

  private countTo(index: number): number {
    return countLeading(this.indexes, (each) => each <= index);
  }
}
