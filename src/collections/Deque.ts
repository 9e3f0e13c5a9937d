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
  /** Only this class sets it. */
  length = 0;
  private ring = new Array<Value | undefined>(SLOTS_MIN);
  private start = 0;
  /** The bits of a slot's number. */
  private mask = SLOTS_MIN - 1;

  constructor(values: readonly Value[] = []) {
    for (const value of values) this.push(value);
  }

  at(index: number): Value | undefined {
    return index < 0 || index >= this.length ? undefined : this.ring[(this.start + index) & this.mask];
  }

  push(value: Value): void {
    if (this.length === this.ring.length) this.grow();
    this.ring[(this.start + this.length++) & this.mask] = value;
  }

  /** Inserts a value before the one at an index, or at the end. */
  insert(index: number, value: Value): void {
    this.push(value);
    for (let to = this.length - 1; to > index; to--) this.set(to, this.at(to - 1));
    this.set(index, value);
  }

  /** Removes the value at an index, which must have one. */
  remove(index: number): void {
    for (let to = index; to > 0; to--) this.set(to, this.at(to - 1));
    this.shift();
  }

  /** Removes and returns the first value; undefined if there is none. */
  shift(): Value | undefined {
    if (this.length === 0) return undefined;
    const value = this.ring[this.start];
    this.ring[this.start] = undefined;
    this.start = (this.start + 1) & this.mask;
    this.length--;
    return value;
  }

  /** Removes and returns the last value; undefined if there is none. */
  pop(): Value | undefined {
    const value = this.at(this.length - 1);
    if (this.length > 0) this.set(--this.length, undefined);
    return value;
  }

  /** Returns all values in a new array. */
  list(): Value[] {
    const values: Value[] = [];
    // Every index below the length has a value.
    for (let index = 0; index < this.length; index++) values.push(this.at(index) as Value);
    return values;
  }

  /** Removes and returns the values from an index on. */
  cut(index: number): Deque<Value> {
    const rest = new Deque(this.list().slice(index));
    while (this.length > index) this.pop();
    return rest;
  }

  private set(index: number, value: Value | undefined): void {
    this.ring[(this.start + index) & this.mask] = value;
  }

  private grow(): void {
    const ring = new Array<Value | undefined>(2 * this.ring.length);
    for (let index = 0; index < this.length; index++) ring[index] = this.at(index);
    this.ring = ring;
    this.mask = ring.length - 1;
    this.start = 0;
  }
}
