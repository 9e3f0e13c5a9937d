import type { KeyList } from '../keys/KeyList';
import { stepKeysOf, type Steps } from './steps';

/** Up to this many keys are sorted by insertion. For so few, the 257 counters of a radix sort take longer. */
const INSERTION_KEYS_MAX = 24;

/** A part of the order that is not sorted yet. Its keys have their first `depth` bytes in common. */
interface Unsorted {
  readonly from: number;
  readonly to: number;
  readonly depth: number;
}

/**
 * Returns the ordinals in the order of their keys' bytes. Those of equal keys ascend. It is a radix sort from
 * the first byte on. Unlike the built-in sort, it can pause, and makes no string of a key.
 */
export function* sortKeys(keys: KeyList): Steps<Int32Array> {
  const sorter = new Sorter(keys);
  while (sorter.step()) yield;
  return sorter.order;
}

class Sorter {
  readonly order: Int32Array;
  private readonly spare: Int32Array;
  /** For the end of a key, and for each value of a byte: the next slot for a key that has it. */
  private readonly slots = new Int32Array(257);
  private readonly unsorted: Unsorted[];

  constructor(private readonly keys: KeyList) {
    this.order = new Int32Array(keys.count);
    for (let ordinal = 0; ordinal < keys.count; ordinal++) this.order[ordinal] = ordinal;
    this.spare = new Int32Array(keys.count);
    this.unsorted = [{ from: 0, to: keys.count, depth: 0 }];
  }

  /** Returns whether more work may be left. */
  step(): boolean {
    for (let left = stepKeysOf(this.keys); left > 0;) {
      const part = this.unsorted.pop();
      if (part === undefined) return false;
      if (part.to - part.from <= INSERTION_KEYS_MAX) this.insert(part);
      else this.split(part);
      left -= part.to - part.from;
    }
    return true;
  }

  /** Sorts a part by its next byte. */
  private split({ from, to, depth }: Unsorted): void {
    const { keys, order, spare, slots } = this;
    slots.fill(0);
    for (let at = from; at < to; at++) {
      const bucket = keys.byteAt(order[at] ?? 0, depth) + 1;
      slots[bucket] = (slots[bucket] ?? 0) + 1;
    }
    for (let bucket = 0, start = from; start < to; bucket++) {
      const count = slots[bucket] ?? 0;
      // The keys in bucket 0 have ended, so they are equal.
      if (bucket > 0 && count > 1) this.unsorted.push({ from: start, to: start + count, depth: depth + 1 });
      if (count === to - from) return;
      slots[bucket] = start;
      start += count;
    }
    for (let at = from; at < to; at++) {
      const ordinal = order[at] ?? 0;
      const bucket = keys.byteAt(ordinal, depth) + 1;
      const slot = slots[bucket] ?? 0;
      spare[slot] = ordinal;
      slots[bucket] = slot + 1;
    }
    order.set(spare.subarray(from, to), from);
  }

  private insert({ from, to, depth }: Unsorted): void {
    const { keys, order } = this;
    for (let next = from + 1; next < to; next++) {
      const ordinal = order[next] ?? 0;
      let at = next;
      for (; at > from; at--) {
        const before = order[at - 1] ?? 0;
        const shared = keys.sharedBytes(before, ordinal, depth);
        if (keys.byteAt(before, shared) <= keys.byteAt(ordinal, shared)) break;
        order[at] = before;
      }
      order[at] = ordinal;
    }
  }
}
