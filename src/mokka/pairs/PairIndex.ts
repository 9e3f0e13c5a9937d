import BTree from 'sorted-btree';
import { RENEWABLE_MS_MAX } from '../../client/sharedLimits';
import { PAIR_HEADER_BYTES, TTL_BYTES } from '../../entry/copy';
import { ENTRY_BYTES_MIN } from '../../entry/Entry';
import { LENGTH_BYTES } from '../../entry/entryFrames';
import { PairEntries } from './PairEntries';

/** Where a pair is in the log. The value is read from there, and is not kept in memory. */
export interface PairLocation {
  /** The index of the entry with the pair's last put or copy. */
  readonly entryIndex: number;
  /** The log number of the pair's put, which users call the pair's index. */
  readonly logNumber: number;
  /** The bytes of the pair's key and value. */
  readonly bytes: number;
}

/** The TTL of a pair, with the log number and timestamp of its put. */
export interface PairTtl {
  readonly logNumber: number;
  readonly createdAt: number;
  readonly ttlMs: number;
}

/**
 * Whether a pair's TTL begins again with each renewal, and with each new leader. A TTL above RENEWABLE_MS_MAX
 * instead counts from the date of its put.
 */
export function isRenewable({ ttlMs }: PairTtl): boolean {
  return ttlMs <= RENEWABLE_MS_MAX;
}

/** Bytes of an entry in a file, apart from its pairs. */
const ENTRY_OVERHEAD_BYTES = LENGTH_BYTES + ENTRY_BYTES_MIN;

/** The content of a {@link PairIndex} at one moment. */
export interface PairSnapshot {
  readonly entries: PairEntries;
  readonly pairs: Iterable<[string, PairLocation]>;
  readonly ttls: Pick<ReadonlyMap<string, PairTtl>, 'get'>;
}

/** The array elements that one {@link PairLocation} takes. */
const SLOT_LENGTH = 3;

/**
 * The locations of pairs, by the texts of their keys and by their entries. Only this class sets its fields.
 *
 * A key keeps its slot in an array of numbers until it is deleted. So a put or a copy of a known key leaves
 * no garbage, and does not search the tree.
 */
export class PairIndex {
  /** The bytes of all keys and values, and those of the keys alone. */
  bytes = 0;
  keyBytes = 0;
  /** {@link heldBytes} of the entries up to the end of the log's first file. */
  heldInFirstFile = 0;
  /** The last index of the log's first file; Infinity while that file grows. */
  firstFileEnd = Infinity;
  /** Whether this index has ever had a pair whose TTL is not renewable, and so expires by the wall clock. */
  usesDates = false;

  private locations = new Float64Array(SLOT_LENGTH);
  private readonly slots = new Map<string, number>();
  private readonly sortedSlots = new BTree<string, number>([], byKeyText);
  private readonly freeSlots: number[] = [];
  readonly entries = new PairEntries();
  /** The pairs that expire. */
  readonly ttls = new BTree<string, PairTtl>([], byKeyText);

  get count(): number {
    return this.slots.size;
  }

  /** The index of the oldest entry that holds a present pair; Infinity if there are no pairs. */
  get firstEntryIndex(): number {
    return this.entries.first;
  }

  get(keyText: string): PairLocation | undefined {
    const slot = this.slots.get(keyText);
    return slot === undefined ? undefined : locationAt(this.locations, slot);
  }

  /** The pairs from a key on, in order. The index must not change during the loop. */
  from(keyText: string): Iterable<[string, PairLocation]> {
    return located(this.sortedSlots.entries(keyText), this.locations);
  }

  /** Returns a copy of the index's content, which later changes do not affect. */
  snapshot(): PairSnapshot {
    return {
      entries: this.entries.clone(),
      pairs: located(this.sortedSlots.clone().entries(), this.locations.slice()),
      ttls: this.ttls.clone(),
    };
  }

  /** The bytes that present pairs take in a range of entries. Copying these pairs needs at most as many. */
  heldBytes(from: number, to: number): number {
    return this.entries.sum(from, to);
  }

  /** Sets the last index of the log's first file; Infinity while that file grows. */
  setFirstFileEnd(index: number): void {
    if (index === this.firstFileEnd) return;
    this.firstFileEnd = index;
    this.heldInFirstFile = this.heldBytes(0, index);
  }

  /** Records a put or a copy of a pair. Calls must come in the order of the log. */
  set(keyText: string, location: PairLocation, ttl: PairTtl | null = null): void {
    const slot = this.slots.get(keyText);
    if (slot !== undefined) this.release(keyText, slot);
    this.fill(slot ?? this.newSlot(keyText), location);
    if (ttl !== null) this.setTtl(keyText, ttl);
    this.changeHeld(location.entryIndex, PAIR_HEADER_BYTES + location.bytes + (ttl === null ? 0 : TTL_BYTES));
  }

  delete(keyText: string): void {
    const slot = this.slots.get(keyText);
    if (slot === undefined) return;
    this.release(keyText, slot);
    this.slots.delete(keyText);
    this.sortedSlots.delete(keyText);
    this.freeSlots.push(slot);
    this.keyBytes -= keyText.length;
  }

  /** Adds the next entry of a snapshot. */
  loadEntry(entryIndex: number, bytes: number): void {
    this.changeHeld(entryIndex, bytes - ENTRY_OVERHEAD_BYTES);
  }

  /** Adds a pair of a snapshot. */
  loadPair(keyText: string, location: PairLocation, ttl: PairTtl | null): void {
    if (ttl !== null) this.setTtl(keyText, ttl);
    this.fill(this.newSlot(keyText), location);
  }

  private setTtl(keyText: string, ttl: PairTtl): void {
    this.ttls.set(keyText, ttl);
    this.usesDates ||= !isRenewable(ttl);
  }

  private newSlot(keyText: string): number {
    const { locations } = this;
    const slot = this.freeSlots.pop() ?? SLOT_LENGTH * this.slots.size;
    if (slot === locations.length) {
      this.locations = new Float64Array(2 * locations.length);
      this.locations.set(locations);
    }
    this.slots.set(keyText, slot);
    this.sortedSlots.set(keyText, slot);
    this.keyBytes += keyText.length;
    return slot;
  }

  private fill(slot: number, { entryIndex, logNumber, bytes }: PairLocation): void {
    this.locations[slot] = entryIndex;
    this.locations[slot + 1] = logNumber;
    this.locations[slot + 2] = bytes;
    this.bytes += bytes;
  }

  private release(keyText: string, slot: number): void {
    const { entryIndex, bytes } = locationAt(this.locations, slot);
    this.bytes -= bytes;
    const hadTtl = this.ttls.size > 0 && this.ttls.delete(keyText);
    this.changeHeld(entryIndex, -PAIR_HEADER_BYTES - bytes - (hadTtl ? TTL_BYTES : 0));
  }

  private changeHeld(entryIndex: number, change: number): void {
    const before = this.entries.get(entryIndex);
    const sum = Math.max(before, ENTRY_OVERHEAD_BYTES) + change;
    const after = sum > ENTRY_OVERHEAD_BYTES ? sum : 0;
    this.entries.set(entryIndex, after);
    if (entryIndex <= this.firstFileEnd) this.heldInFirstFile += after - before;
  }
}

function byKeyText(a: string, b: string): number {
  return a < b ? -1 : a === b ? 0 : 1;
}

function locationAt(locations: Float64Array, slot: number): PairLocation {
  return {
    entryIndex: locations[slot] ?? 0,
    logNumber: locations[slot + 1] ?? 0,
    bytes: locations[slot + 2] ?? 0,
  };
}

function* located(
  slots: Iterable<[string, number]>,
  locations: Float64Array,
): Generator<[string, PairLocation]> {
  for (const [keyText, slot] of slots) yield [keyText, locationAt(locations, slot)];
}
