import { hasKey, type Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import type { Segments } from '../segments/Segments';
import type { CheckedEntries } from './CheckedEntries';

/**
 * Finds logs by key, in steps. A step searches one closed segment, or all entries that no closed segment has.
 * The index by key has only hashes, so the entry that it names may have another key.
 */
export class KeySearch {
  constructor(
    private readonly segments: Segments,
    private readonly entries: CheckedEntries,
    /** Has the log's current floor. */
    private readonly start: { readonly floor: LogPoint },
  ) {}

  /** One step of a backward search for a key, with the result of {@link LogStore.lastOfKey}. */
  last(key: Buffer, below: number): Entry | number {
    const { index, searchedTo } = this.segments.lastOfKey(key, below);
    const first = this.start.floor.index + 1;
    if (index < first) return Math.max(searchedTo, first);
    const entry = this.entries.entryAt(index);
    return hasKey(entry, key) ? entry : index;
  }

  /** One step of a forward search for a key, with the result of {@link LogStore.firstOfKey}. */
  first(key: Buffer, from: number): Entry | number {
    const { index, searchedTo } = this.segments.firstOfKey(key, from);
    if (index === 0) return searchedTo;
    const entry = this.entries.entryAt(index);
    return hasKey(entry, key) ? entry : index + 1;
  }
}
