import { invariant } from '../../shared/errors';
import type { PushId } from '../../entry/payload';

/** A session that has pushes in the window: the range of recent indexes whose pushes are remembered. */
interface Session {
  readonly name: string;
  /** Mixed into the hash of each nonce, so that equal nonces of different sessions do not collide. */
  readonly salt: number;
  /** The number of the session's pushes in the window. */
  count: number;
  /** A lower bound of the indexes of the session's pushes. */
  notBelow: number;
  /**
   * No push of the session has a nonce above `highest` or below `lowest`. So most unknown pushes are
   * recognised without a search.
   */
  highest: number;
  lowest: number;
}

/** A hash table for the pushes in one range of indexes, an eighth of a window. */
interface Generation {
  /** The number of the range; NONE while the table is out of date. */
  number: number;
  /**
   * The table uses open addressing. A bucket holds FREE, or a slot of the ring plus one. The slot may hold
   * another push by now.
   */
  readonly table: Int32Array;
  /** The table lacks the pushes from this index on. */
  next: number;
}

/**
 * The multiplier for hashing: 2^32 times the fractional part of the golden ratio. Its multiples lie far
 * apart.
 */
const SPREAD = 0x9e3779b1;
const TWO_TO_32 = 2 ** 32;

const FREE = 0;
const NONE = -1;

/**
 * The number of generations in a window: ranges of indexes with one hash table each. There is one more table
 * than this, since a window may begin and end within a generation.
 */
const GENERATIONS = 8;

/**
 * Remembers which pushes made the last entries of the log. So a push that is sent again is found, and not
 * appended twice (Raft dissertation, 6.3). These entries are the window. It has a fixed number of indexes:
 * memory does not grow with the log.
 *
 * Every entry passes here, on every node, so it must be cheap. The window is a ring of plain numbers, by
 * index. A Map with as many nonces, which come and go, took a fifth of a follower's time. Hash tables lead
 * from a push to its slot in the ring. The slot decides: if it holds another push by now, the table's bucket
 * is out of date. So no push is ever removed from a table, which would take a tenth of the time. Instead the
 * window is divided into ranges of indexes, called generations, with a table each. A table is cleared as a
 * whole when its generation has left the window.
 *
 * A table is filled only when a search reaches it. Followers do not search, and a leader does not search for
 * a nonce above all others of its session.
 *
 * Example: a window of 800 indexes, and generations of 100. When index 805 is added, its push replaces that
 * of index 5 in slot 5. The table of the indexes 0 to 99 still leads to slot 5, where it finds the push of
 * index 805. This table is cleared when a search needs it for index 900.
 */
export class RememberedPushes {
  private readonly sessions = new Map<string, Session>();
  /**
   * By index modulo the window: the session and the nonce of the push that made the entry. The session is
   * undefined if no push made it.
   */
  private readonly ringSessions: (Session | undefined)[] = [];
  private readonly ringNonces: Float64Array;
  /** The number of indexes in a generation. */
  private readonly span: number;
  private readonly buckets: number;
  /** Each generation is at its number modulo the length of this list. */
  private readonly generations: Generation[];
  private sessionsMet = 0;
  /** The lowest index whose push can be remembered. There are no receipts of older entries. */
  private oldest = 1;
  private first = 1;
  private next = 1;

  /** @param window the number of indexes that it remembers */
  constructor(private readonly window: number) {
    this.ringNonces = new Float64Array(window);
    this.span = Math.ceil(window / GENERATIONS);
    this.buckets = 2 ** Math.ceil(Math.log2(2 * this.span));
    this.generations = Array.from({ length: GENERATIONS + 1 }, () => ({
      number: NONE,
      table: new Int32Array(this.buckets),
      next: 0,
    }));
  }

  /**
   * Removes all pushes, and continues with the entry at an index.
   *
   * @param oldest the lowest index that {@link addOlder} may ever reach
   */
  restart(index: number, oldest: number): void {
    while (this.first < this.next) this.forget(this.first++);
    this.moveTo(index);
    this.oldest = oldest;
  }

  /**
   * Adds the push that made the entry after the last one, or null if no push made it. If the window is full,
   * its oldest push is evicted.
   */
  add(index: number, id: PushId | null): void {
    if (this.next - this.first === this.window) this.forget(this.first++);
    this.next = index + 1;
    if (id !== null) this.keep(index, this.sessionOf(id.session, index), id.nonce);
  }

  /** The lowest index of the window. */
  get firstIndex(): number {
    return this.first;
  }

  /** Whether the window reaches as far back as it ever will. */
  get isComplete(): boolean {
    return this.first <= this.oldest || this.next - this.first >= this.window;
  }

  /** Adds the push that made the entry before the first one, or null. The window must not be complete. */
  addOlder(index: number, id: PushId | null): void {
    this.first = index;
    if (id === null) return;
    const session = this.sessionOf(id.session, index);
    session.notBelow = index;
    this.keep(index, session, id.nonce);
    this.generationOf(this.numberAt(index)).number = NONE;
  }

  /** Removes the pushes below an index of the log. {@link addOlder} will not reach them either. */
  removeBelow(index: number): void {
    while (this.first < index) this.forget(this.first++);
    this.oldest = index;
  }

  /** Removes the pushes from an index on. */
  truncateFrom(from: number): void {
    while (this.next > from && this.next > this.first) this.forget(--this.next);
    if (this.next > from) this.moveTo(from);
    for (const generation of this.generations) if (generation.next > from) generation.number = NONE;
  }

  /**
   * Returns the index of the entry that a push made, if it is in the window. If there are several, returns
   * the last one.
   */
  find(id: PushId): number | undefined {
    const session = this.sessions.get(id.session);
    if (session === undefined || id.nonce > session.highest || id.nonce < session.lowest) return undefined;
    for (let number = this.numberAt(this.next - 1); number >= this.numberAt(this.first); number--) {
      const table = this.filledTable(number);
      const held = table[this.bucketOf(table, session, id.nonce)] ?? FREE;
      if (held !== FREE) return this.indexAt(held - 1);
    }
    return undefined;
  }

  /**
   * Whether a push that {@link find} does not find is certainly not in the log.
   *
   * @param since an index that was in the log before the push was first made. If it is null, only the order
   * of nonces can show this: a nonce below all remembered ones of its session may belong to an entry before
   * the window.
   */
  wouldKnow(id: PushId, since: number | null): boolean {
    if (this.first === 1) return true;
    if (since !== null) return since + 1 >= this.first;
    if (!this.isComplete) return false;
    const session = this.sessions.get(id.session);
    return session === undefined || this.remembersLower(session, id.nonce);
  }

  /** Moves an empty window. */
  private moveTo(index: number): void {
    invariant(this.next === this.first, () => `pushes from ${this.first} to ${this.next - 1} are remembered`);
    this.first = index;
    this.next = index;
    for (const generation of this.generations) generation.number = NONE;
  }

  private remembersLower(session: Session, nonce: number): boolean {
    session.notBelow = Math.max(session.notBelow, this.first);
    let left = session.count;
    for (let index = session.notBelow; left > 0; index++) {
      const slot = index % this.window;
      if (this.ringSessions[slot] !== session) continue;
      if (left === session.count) session.notBelow = index;
      if ((this.ringNonces[slot] ?? 0) < nonce) return true;
      left--;
    }
    return false;
  }

  private sessionOf(name: string, index: number): Session {
    let session = this.sessions.get(name);
    if (session === undefined) {
      const salt = Math.imul(++this.sessionsMet, SPREAD);
      session = { name, salt, count: 0, notBelow: index, highest: -Infinity, lowest: Infinity };
      this.sessions.set(name, session);
    }
    return session;
  }

  private keep(index: number, session: Session, nonce: number): void {
    const slot = index % this.window;
    this.ringSessions[slot] = session;
    this.ringNonces[slot] = nonce;
    session.count++;
    session.highest = Math.max(session.highest, nonce);
    session.lowest = Math.min(session.lowest, nonce);
  }

  /** Adds the pushes that a generation's table lacks, and returns the table. */
  private filledTable(number: number): Int32Array {
    const generation = this.generationOf(number);
    const { table } = generation;
    if (generation.number !== number) {
      generation.number = number;
      generation.next = number * this.span;
      table.fill(FREE);
    }
    const end = Math.min(this.next, (number + 1) * this.span);
    for (let index = Math.max(this.first, generation.next); index < end; index++) {
      const slot = index % this.window;
      const session = this.ringSessions[slot];
      if (session !== undefined) table[this.bucketOf(table, session, this.ringNonces[slot] ?? 0)] = slot + 1;
    }
    generation.next = end;
    return table;
  }

  private generationOf(number: number): Generation {
    const generation = this.generations[number % this.generations.length];
    invariant(generation !== undefined, () => `no generation ${number}`);
    return generation;
  }

  private forget(index: number): void {
    const slot = index % this.window;
    const session = this.ringSessions[slot];
    if (session === undefined) return;
    this.ringSessions[slot] = undefined;
    session.count--;
    if (session.count === 0) this.sessions.delete(session.name);
  }

  /** Returns the bucket of a table that leads to a push, or the free bucket where it belongs. */
  private bucketOf(table: Int32Array, session: Session, nonce: number): number {
    let hash = Math.imul((nonce | 0) ^ session.salt, SPREAD) ^ Math.floor(nonce / TWO_TO_32);
    hash = Math.imul(hash ^ (hash >>> 15), SPREAD);
    let bucket = (hash ^ (hash >>> 16)) & (this.buckets - 1);
    for (;;) {
      const held = table[bucket] ?? FREE;
      if (held === FREE) return bucket;
      if (this.ringNonces[held - 1] === nonce && this.ringSessions[held - 1] === session) return bucket;
      bucket = (bucket + 1) & (this.buckets - 1);
    }
  }

  /** The number of the generation that an index belongs to. */
  private numberAt(index: number): number {
    return Math.floor(index / this.span);
  }

  private indexAt(slot: number): number {
    const offset = (slot - this.first) % this.window;
    return this.first + (offset < 0 ? offset + this.window : offset);
  }
}
