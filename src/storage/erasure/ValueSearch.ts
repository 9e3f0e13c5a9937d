import { LENGTH_BYTES } from '../../entry/entryFrames';
import type { ErasureOrder } from '../../entry/order';
import { OrderSet } from '../../entry/OrderSet';
import { KiB } from '../../limits/bytes';
import { countLeading } from '../countLeading';
import type { SearchIndexes } from '../search/SearchIndexes';
import type { Steps } from '../search/steps';
import type { Segment } from '../segments/Segment';
import type { Segments } from '../segments/Segments';

/** Bytes of entries that one step searches or rewrites: about a ms of work if all of them are erased. */
export const ERASURE_STEP_BYTES = 64 * KiB;

/** Beyond this many orders or matches, a scan of a segment is quicker than its indexes. */
const LOOKUPS_MAX = 256;

/** Returns the first entry of a segment, from an index on, that may have a value to erase; or Infinity. */
export type NextCandidate = (from: number) => number;

/** Finds the values of some orders in segments. The indexes let it pass most entries without a read. */
export class ValueSearch {
  readonly set: OrderSet;

  constructor(
    private readonly orders: readonly ErasureOrder[],
    private readonly segments: Segments,
    private readonly indexes: SearchIndexes,
  ) {
    this.set = new OrderSet(orders);
  }

  /**
   * Returns null unless a segment has such a value, even in a trimmed entry. The segment must not be trimmed
   * between the steps.
   *
   * @throws StartError DATA_DAMAGED, MalformedEntryError
   */
  *find(segment: Segment): Steps<NextCandidate | null> {
    const candidates = yield* this.candidates(segment);
    const next: NextCandidate =
      candidates === null
        ? (from) => from
        : (from) => candidates[countLeading(candidates, (index) => index < from)] ?? Infinity;
    // Later entries are after all orders.
    const { last } = segment;
    for (let from = next(segment.first); from <= last; yield) {
      const { bytes, bounds, lastIndex } = this.segments.readBlocks(segment, from, ERASURE_STEP_BYTES);
      for (let at = 1; at < bounds.length; at++)
        if (this.set.covers(bytes, (bounds[at - 1] ?? 0) + LENGTH_BYTES, bounds[at])) return next;
      from = next(lastIndex + 1);
    }
    return null;
  }

  /** The indexes of the entries that may have such a value, ascending; null if all may. */
  private *candidates(segment: Segment): Steps<number[] | null> {
    const logsBefore = segment.logNumber - (segment.last + 1 - segment.first - segment.empties.length);
    const orders = this.orders.filter(({ after, to }) => after < segment.logNumber && to > logsBefore);
    if (orders.length > (segment.first < this.segments.recentKeys.first ? LOOKUPS_MAX : 0)) return null;
    const found = this.copiesIn(segment);
    for (const { key, isPrefix } of orders) {
      const bytes = Buffer.from(key);
      const more = isPrefix ? this.withPrefix(segment, bytes) : this.withKey(segment, bytes);
      if (more === null || more.length > LOOKUPS_MAX) return null;
      found.push(...more);
      yield;
    }
    return found.sort((one, other) => one - other);
  }

  /** No index has the keys of copies. They are among the entries that are no logs. */
  private copiesIn({ empties }: Segment): number[] {
    return this.orders.every(({ keepsPuts }) => keepsPuts) ? [] : [...empties];
  }

  private withKey({ first, last }: Segment, key: Buffer): number[] {
    const found: number[] = [];
    for (let below = last + 1; below > first && found.length <= LOOKUPS_MAX;) {
      below = this.segments.lastOfKey(key, below).index;
      if (below > 0) found.push(below);
    }
    return found;
  }

  private withPrefix({ first }: Segment, prefix: Buffer): number[] | null {
    const slot = this.indexes.slots[this.indexes.positionOf(first)];
    const index = slot?.index;
    // A search index lacks the entries that were trimmed before it was built.
    if (slot === undefined || index?.first !== first || prefix.length === 0 || index.isCommon(prefix))
      return null;
    const found = this.indexes.matches(slot, index, prefix);
    return found && [...found.certain, ...found.possible].map((ordinal) => first + ordinal);
  }
}
