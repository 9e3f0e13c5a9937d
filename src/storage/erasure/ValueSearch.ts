import { LENGTH_BYTES } from '../../entry/entryFrames';
import type { ErasureOrder } from '../../entry/order';
import { OrderSet } from '../../entry/OrderSet';
import { KiB } from '../../limits/bytes';
import type { SearchIndexes } from '../search/SearchIndexes';
import type { Steps } from '../search/steps';
import type { Segment } from '../segments/Segment';
import type { Segments } from '../segments/Segments';

/** Bytes of entries that one step searches or rewrites: about a ms of work if all of them are erased. */
export const ERASURE_STEP_BYTES = 64 * KiB;

/** With more orders than this, a scan of a segment is quicker than a look at its indexes for each. */
const LOOKUPS_MAX = 256;

/** Finds the segments that have values of some orders. The indexes let it pass most without a scan. */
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
   * Whether a segment has such a value, even in a trimmed entry. It must not be trimmed between the steps.
   *
   * @throws StartError DATA_DAMAGED, MalformedEntryError
   */
  *hasValues(segment: Segment): Steps<boolean> {
    const orders = this.orders.filter(({ after }) => after < segment.logNumber);
    if (yield* this.mayHaveLogs(segment, orders)) return yield* this.scan(segment);
    if (orders.every(({ keepsPuts }) => keepsPuts)) return false;
    // No index has the keys of copies.
    for (const index of segment.empties) {
      const bytes = this.segments.bytesAt(index);
      if (bytes !== undefined && this.set.covers(bytes)) return true;
      yield;
    }
    return false;
  }

  private *mayHaveLogs(segment: Segment, all: readonly ErasureOrder[]): Steps<boolean> {
    const logsBefore = segment.logNumber - (segment.last + 1 - segment.first - segment.empties.length);
    const orders = all.filter(({ to }) => to > logsBefore);
    if (orders.length === 0) return false;
    if (orders.length > LOOKUPS_MAX || segment.first >= this.segments.recentKeys.first) return true;
    for (const { key, isPrefix } of orders) {
      const bytes = Buffer.from(key);
      if (isPrefix ? this.mayHavePrefix(segment, bytes) : this.mayHaveKey(segment, bytes)) return true;
      yield;
    }
    return false;
  }

  private mayHaveKey({ last }: Segment, key: Buffer): boolean {
    return this.segments.lastOfKey(key, last + 1).index > 0;
  }

  private mayHavePrefix({ first }: Segment, prefix: Buffer): boolean {
    const slot = this.indexes.slots[this.indexes.positionOf(first)];
    const index = slot?.index;
    // A search index lacks the entries that were trimmed before it was built.
    if (slot === undefined || index?.first !== first || prefix.length === 0 || index.isCommon(prefix))
      return true;
    const found = this.indexes.matches(slot, index, prefix);
    return found === null || found.certain.length + found.possible.length > 0;
  }

  private *scan(segment: Segment): Steps<boolean> {
    // Later entries are after all orders.
    const { last } = segment;
    for (let next = segment.first; next <= last; yield) {
      const { bytes, bounds, lastIndex } = this.segments.readBlocks(segment, next, ERASURE_STEP_BYTES);
      for (let at = 1; at < bounds.length; at++)
        if (this.set.covers(bytes, (bounds[at - 1] ?? 0) + LENGTH_BYTES, bounds[at])) return true;
      next = lastIndex + 1;
    }
    return false;
  }
}
