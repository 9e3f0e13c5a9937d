import BTree from 'sorted-btree';
import type { BehindKey } from './BehindKey';

/** The indexes of one range. A tree of ranges is small, and so several times quicker than one of indexes. */
const RANGE_INDEXES = 256;

/** Keys by the indexes of their first events. */
export class KeysByIndex {
  private readonly ranges = new BTree<number, BehindKey[]>([], (a, b) => a - b);

  /** The lowest index; Infinity if there is none. */
  get first(): number {
    const keys = this.ranges.get(this.ranges.minKey() ?? 0) ?? [];
    return keys.reduce((lowest, { first }) => Math.min(lowest, first), Infinity);
  }

  at(index: number): BehindKey | undefined {
    return this.ranges.get(rangeOf(index))?.find(({ first }) => first === index);
  }

  upTo(index: number): BehindKey[] {
    return this.ranges
      .getRange(0, rangeOf(index), true)
      .flatMap(([, keys]) => keys.filter(({ first }) => first <= index));
  }

  add(key: BehindKey): void {
    const keys = this.ranges.get(rangeOf(key.first));
    if (keys === undefined) this.ranges.set(rangeOf(key.first), [key]);
    else keys.push(key);
  }

  /** @param index that of its first event when it was added */
  delete(key: BehindKey, index: number): void {
    const keys = this.ranges.get(rangeOf(index)) ?? [];
    const at = keys.indexOf(key);
    if (at >= 0) keys.splice(at, 1);
    if (keys.length === 0) this.ranges.delete(rangeOf(index));
  }
}

function rangeOf(index: number): number {
  return Math.floor(index / RANGE_INDEXES);
}
