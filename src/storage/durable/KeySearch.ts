import { RecentMap } from '../../collections/RecentMap';
import { hasKey, hasKeyPrefix, type Entry } from '../../entry/Entry';
import { CANDIDATES_MAX } from '../../limits/reads';
import type { KeyList } from '../keys/KeyList';
import type { Candidates } from '../LogStore';
import type { Fingerprint } from '../search/BloomFilter';
import type { IndexedSegment, SearchIndex } from '../search/SearchIndex';
import type { SearchIndexes, Slot } from '../search/SearchIndexes';
import type { Segments } from '../segments/Segments';
import { FILTERS_A_STEP, KEPT_MATCHES_BYTES, RECENT_KEYS_STEP_BYTES } from '../StoreLimits';
import type { CheckedEntries } from './CheckedEntries';
import type { Loaded } from './openParts';

/** The entries of a segment that have a prefix. */
interface SegmentMatches {
  /** A 1 at each one's ordinal. */
  readonly marks: Uint8Array;
  /** The bytes that were read to find them. */
  readonly bytes: number;
}

const NO_MARKS = new Uint8Array(0);

/**
 * Finds logs by key or by prefix, in steps. A step searches one closed segment, or the entries that no closed
 * segment has. For a key, it first passes the segments whose filters exclude that key. The index by key has
 * only hashes, so the entry that it names may have another key.
 */
export class KeySearch {
  /** The marks of a segment and a prefix. A reader needs them for many steps. */
  private readonly kept = new RecentMap<string, Uint8Array>(KEPT_MATCHES_BYTES);

  constructor(
    private readonly segments: Segments,
    private readonly entries: CheckedEntries,
    private readonly indexes: SearchIndexes,
    /** Has the log's current floor and empty entries. */
    private readonly start: Pick<Loaded, 'floor' | 'empties'>,
  ) {}

  /** One step of a backward search for a key, with the result of {@link LogStore.lastOfKey}. */
  last(key: Buffer, below: number): Entry | number {
    const first = this.start.floor.index + 1;
    const { index, searchedTo } = this.lastCandidate(key, below);
    if (index < first) return Math.max(searchedTo, first);
    const entry = this.entries.entryAt(index);
    return hasKey(entry, key) ? entry : index;
  }

  /** One step of a forward search for a key, with the result of {@link LogStore.firstOfKey}. */
  first(key: Buffer, from: number): Entry | number {
    const passed = this.pass(key, from, 1);
    const { index, searchedTo } = this.segments.firstOfKey(key, passed === null ? from : passed.last + 1);
    if (index === 0) return searchedTo;
    const entry = this.entries.entryAt(index);
    return hasKey(entry, key) ? entry : index + 1;
  }

  /** One step of a search for a prefix, with the result of {@link StoreSearch.candidates}. */
  candidates(prefix: Buffer, logNumber: number): Candidates {
    const { empties } = this.start;
    const from = empties.indexOfLog(logNumber);
    const { recentKeys } = this.segments;
    const found =
      from < recentKeys.first
        ? this.closedCandidates(prefix, from)
        : candidatesIn(recentKeys.keys, recentKeys.first, prefix, from);
    return { ...found, first: empties.logNumberFrom(found.first) };
  }

  /** Passes all that needs no read, the recent keys included, and then searches one segment. */
  private lastCandidate(key: Buffer, below: number): ReturnType<Segments['lastOfKey']> {
    const { segments } = this;
    let at = below;
    if (at > segments.recentKeys.first) {
      const index = segments.recentKeys.lastBelow(key, at);
      at = segments.recentKeys.first;
      if (index > 0) return { index, searchedTo: at };
    }
    at = this.pass(key, at - 1, -1)?.first ?? at;
    return at <= this.start.floor.index + 1 ? { index: 0, searchedTo: at } : segments.lastOfKey(key, at);
  }

  /** The positions are Raft's indexes, here and in {@link candidatesIn}. */
  private closedCandidates(prefix: Buffer, from: number): Candidates {
    const { indexes } = this;
    const slot = indexes.slots[indexes.positionOf(from)];
    if (slot?.keys) return candidatesIn(slot.keys, slot.segment.first, prefix, from);
    const all = { first: from, count: CANDIDATES_MAX };
    if (!slot?.index) return all;
    const { index } = slot;
    const found = this.matchesIn(slot, index, prefix);
    if (found === null) return all;
    const { marks, bytes } = found;
    const ordinal = marks.indexOf(1, from - index.first);
    if (ordinal === -1) return { first: slot.segment.last + 1, count: 0, bytes };
    return { first: index.first + ordinal, count: runLength((at) => marks[ordinal + at] === 1), bytes };
  }

  /**
   * Passes segments whose filters exclude a key, from the one with an entry on. Returns the last of them;
   * null if that first segment has to be searched.
   */
  private pass(key: Buffer, from: number, direction: 1 | -1): IndexedSegment | null {
    const { indexes } = this;
    const begin = indexes.positionOf(from);
    let passed: IndexedSegment | null = null;
    let seed: string | undefined;
    let fingerprint: Fingerprint | undefined;
    for (let count = 0, at = begin; at >= 0 && count < FILTERS_A_STEP; count++, at += direction) {
      const slot = indexes.slots[at];
      const index = slot?.index ?? null;
      if (slot === undefined || index === null) break;
      if (fingerprint === undefined || index.seed !== seed) {
        ({ seed } = index);
        fingerprint = indexes.hashOf(seed).of(key, 0, key.length);
      }
      if (index.filter.mayHave(fingerprint)) break;
      passed = slot.segment;
    }
    return passed;
  }

  /** Returns null if the segment is better scanned, or its index cannot be used. */
  private matchesIn(slot: Slot, index: SearchIndex, prefix: Buffer): SegmentMatches | null {
    if (index.isCommon(prefix)) return null;
    const name = `${index.first} ${prefix.toString('latin1')}`;
    const known = this.kept.get(name);
    if (known !== undefined) return { marks: known, bytes: 0 };
    const found = this.indexes.matches(slot, index, prefix);
    if (found === null) return null;
    const checked = this.untrimmedAt(index, found.possible.at(-1));
    const ordinals = checked !== null && hasKeyPrefix(checked, prefix) ? found.possible : found.certain;
    const bytes = found.bytes + (checked?.bytes.length ?? 0);
    if (ordinals.length === 0) return { marks: NO_MARKS, bytes };
    const marks = new Uint8Array(slot.segment.last + 1 - index.first);
    for (const ordinal of ordinals) marks[ordinal] = 1;
    this.kept.set(name, marks, marks.length + name.length);
    return { marks, bytes };
  }

  private untrimmedAt({ first }: SearchIndex, ordinal: number | undefined): Entry | null {
    if (ordinal === undefined || first + ordinal <= this.start.floor.index) return null;
    return this.entries.entryAt(first + ordinal);
  }
}

/** Searches keys in memory. `first` is the index of the entry with the first key. */
function candidatesIn(keys: KeyList, first: number, prefix: Buffer, from: number): Candidates {
  let ordinal = from - first;
  const end = keys.startOf(ordinal) + RECENT_KEYS_STEP_BYTES;
  for (; ordinal < keys.count && keys.startOf(ordinal) < end; ordinal++) {
    if (!keys.hasPrefix(ordinal, prefix)) continue;
    const found = ordinal;
    const count = runLength((at) => found + at < keys.count && keys.hasPrefix(found + at, prefix));
    return { first: first + found, count };
  }
  return { first: first + ordinal, count: 0 };
}

/** The number of matches in a row, up to CANDIDATES_MAX. The one at 0 is known to match. */
function runLength(matches: (at: number) => boolean): number {
  let count = 1;
  while (count < CANDIDATES_MAX && matches(count)) count++;
  return count;
}
