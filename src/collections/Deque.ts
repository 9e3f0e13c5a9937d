/** The places of a new ring. Their number is always a power of two. */
const PLACES_MIN = 4;

/**
 * Values in order. Most are added at the end and removed at the start, so they are in a ring. Places count from 0.
 *
 * It is not a Map, which is slow when thousands of entries a second come and go. Now and then a Map makes a larger or
 * cleaner table, and V8 keeps a link from the old table to the new one. If the garbage collector has moved an old table
 * to the old space, that link keeps all later tables and their contents alive until the next full collection. With a
 * Map, half of the data that the collector copied was dead.
 *
 * An array that is replaced by a shorter copy has the same fault. So the ring grows, and never shrinks.
 */
export class Deque<Value> {
  private ring = new Array<Value | undefined>(PLACES_MIN);
  private start = 0;
  private count = 0;

  constructor(values: readonly Value[] = []) {
    for (const value of values) this.push(value);
  }

  get length(): number {
    return this.count;
  }

  at(place: number): Value | undefined {
    return place < 0 || place >= this.count ? undefined : this.ring[this.slotOf(place)];
  }

  push(value: Value): void {
    if (this.count === this.ring.length) this.grow();
    this.ring[this.slotOf(this.count++)] = value;
  }

  /** Inserts a value before the one at a place, or at the end. */
  insert(place: number, value: Value): void {
    this.push(value);
    for (let to = this.count - 1; to > place; to--) this.ring[this.slotOf(to)] = this.at(to - 1);
    this.ring[this.slotOf(place)] = value;
  }

  /** Removes the value at a place, which must have one. */
  remove(place: number): void {
    for (let to = place; to > 0; to--) this.ring[this.slotOf(to)] = this.at(to - 1);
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
    // Every place below the count has a value.
    for (let place = 0; place < this.count; place++) values.push(this.at(place) as Value);
    return values;
  }

  /** Removes and returns the values from a place on. */
  cut(place: number): Deque<Value> {
    const rest = new Deque(this.list().slice(place));
    while (this.count > place) this.pop();
    return rest;
  }

  private take(place: number): Value | undefined {
    const slot = this.slotOf(place);
    const value = this.ring[slot];
    this.ring[slot] = undefined;
    this.count--;
    return value;
  }

  private slotOf(place: number): number {
    return (this.start + place) & (this.ring.length - 1);
  }

  private grow(): void {
    const ring = new Array<Value | undefined>(2 * this.ring.length);
    for (let place = 0; place < this.count; place++) ring[place] = this.at(place);
    this.ring = ring;
    this.start = 0;
  }
}
