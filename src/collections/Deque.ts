/** The number of slots of a new ring buffer. Its size is always a power of two. */
const SLOTS_MIN = 4;

/**
 * A double-ended queue. Most values are added at the end and removed at the start, so they are in a ring
 * buffer. Indexes count from 0.
 *
 * It is not a Map, which is slow when thousands of entries a second come and go. Now and then a Map makes a
 * larger or cleaner table, and V8 keeps a link from the old table to the new one. If the garbage collector
 * has moved an old table to the old space, that link keeps all later tables and their contents alive until
 * the next full collection. With a Map, half of the data that the collector copied was dead.
 *
 * An array that is replaced by a shorter copy has the same fault. So the ring grows, and never shrinks.
 */
export class Deque<Value> {
  private ring = new Array<Value | undefined>(SLOTS_MIN);
  private start = 0;
  private count = 0;

  constructor(values: readonly Value[] = []) {
    for (const value of values) this.push(value);
  }

  get length(): number {
    return this.count;
  }

  at(index: number): Value | undefined {
    return index < 0 || index >= this.count ? undefined : this.ring[this.slotOf(index)];
  }

  push(value: Value): void {
    if (this.count === this.ring.length) this.grow();
    this.ring[this.slotOf(this.count++)] = value;
  }

  /** Inserts a value before the one at an index, or at the end. */
  insert(index: number, value: Value): void {
    this.push(value);
    for (let to = this.count - 1; to > index; to--) this.ring[this.slotOf(to)] = this.at(to - 1);
    this.ring[this.slotOf(index)] = value;
  }

  /** Removes the value at an index, which must have one. */
  remove(index: number): void {
    for (let to = index; to > 0; to--) this.ring[this.slotOf(to)] = this.at(to - 1);
    this.shift();
  }

  /** Removes and returns the first value; undefined if there is none. */
  shift(): Value | undefined {
    if (this.count === 0) return undefined;
    const value = this.take(0);
    this.start = this.slotOf(1);
    return value;
  }

  /** Removes and returns the last value; undefined if there is none. */
  pop(): Value | undefined {
    return this.count === 0 ? undefined : this.take(this.count - 1);
  }

  /** Returns all values in a new array. */
  list(): Value[] {
    const values: Value[] = [];
    // Every index below the count has a value.
    for (let index = 0; index < this.count; index++) values.push(this.at(index) as Value);
    return values;
  }

  /** Removes and returns the values from an index on. */
  cut(index: number): Deque<Value> {
    const rest = new Deque(this.list().slice(index));
    while (this.count > index) this.pop();
    return rest;
  }

  private take(index: number): Value | undefined {
    const slot = this.slotOf(index);
    const value = this.ring[slot];
    this.ring[slot] = undefined;
    this.count--;
    return value;
  }

  private slotOf(index: number): number {
    return (this.start + index) & (this.ring.length - 1);
  }

  private grow(): void {
    const ring = new Array<Value | undefined>(2 * this.ring.length);
    for (let index = 0; index < this.count; index++) ring[index] = this.at(index);
    this.ring = ring;
    this.start = 0;
  }
}
