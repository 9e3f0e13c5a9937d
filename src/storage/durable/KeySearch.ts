import { hasKey, type Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import type { Segments } from '../segments/Segments';
import type { CheckedEntries } from './CheckedEntries';

/** Finds logs by key, from the end of a store backwards. */
export class KeySearch {
  constructor(
    private readonly segments: Segments,
    private readonly entries: CheckedEntries,
    /** Has the log's current floor. */
    private readonly start: { readonly floor: LogPoint },
  ) {}

  /**
   * See {@link LogStore.lastOfKey}. A step searches one closed segment, or all entries that no closed segment has.
   */
  step(key: Buffer, below: number): Entry | number {
    const { index, searchedTo } = this.segments.lastOfKey(key, below);
    const first = this.start.floor.index + 1;
    if (index < first) return Math.max(searchedTo, first);
    const entry = this.entries.entryAt(index);
    // Otherwise it has another key with the same hash.
    return hasKey(entry, key) ? entry : index;
  }
}
