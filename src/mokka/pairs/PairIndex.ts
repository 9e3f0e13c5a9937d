import BTree from 'sorted-btree';
import { RENEWABLE_MS_MAX } from '../../shared/limits';
import { withLength } from '../../collections/withLength';
import { PAIR_HEADER_BYTES, TTL_BYTES } from '../../entry/copy';
import { ENTRY_BYTES_MIN } from '../../entry/Entry';
import { LENGTH_BYTES } from '../../entry/entryFrames';
import { PairEntries } from './PairEntries';
import { isReserved } from '../../shared/consumers/records';

/** Where a pair is in the log. The value is read from there, and is not kept in memory. */
export interface PairLocation {
  /** The index of the entry with the pair's last put or copy. */
  readonly entryIndex: number;
  /** The log number of the pair's put, which users call the pair's index. */
  readonly logNumber: number;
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

export type SnapshotPair = readonly [keyText: string, location: PairLocation, ttl: PairTtl | null];

/** The content of a {@link PairIndex} at one moment. */
export interface PairSnapshot {
  readonly entries: PairEntries;
  readonly pairs: Iterable<SnapshotPair>;
}

/** The array elements of one slot: entryIndex, logNumber, bytes, createdAt, and ttlMs or 0. */
const SLOT_LENGTH = 5;
const TTL_MS_AT = 4;

/**
 * The locations and TTLs of pairs, by the texts of their keys and by their entries. Only this class sets its
 * fields.
 *
 * A key keeps its slot in an array of numbers until it is deleted. So a put or a copy of a known key leaves
 * no garbage, and does not search the tree.
 */
export class PairIndex {
  /** The bytes of all keys and values, and those of the keys alone. */
  bytes = 0;
  keyBytes = 0;
  /** The part of all pairs that is under `_mokka/`. */
  readonly records = { count: 0, bytes: 0 };
  /** {@link heldBytes} of the entries up to the end of the log's first file. */
  heldInFirstFile = 0;
  /** The last index of the log's first file; Infinity while that file grows. */
  firstFileEnd = Infinity;
  /** Whether this index has ever had a pair whose TTL is not renewable, and so expires by the wall clock. */
  usesDates = false;
  ttlCount = 0;

  private numbers: Float64Array = new Float64Array(SLOT_LENGTH);
  /** The key of each slot; empty for a free one. */
  private readonly keyTexts: string[] = [];
  private readonly slots = new Map<string, number>();
  private readonly sortedSlots = new BTree<string, number>([], byKeyText);
  private readonly freeSlots: number[] = [];
  readonly entries = new PairEntries();

  get count(): number {
    return this.slots.size;
  }

  /** The pairs that are no {@link records}. */
  get ofUsers(): { count: number; bytes: number } {
    return { count: this.count - this.records.count, bytes: this.bytes - this.records.bytes };
  }

  /** The index of the oldest entry that holds a present pair; Infinity if there are no pairs. */
  get firstEntryIndex(): number {
    return this.entries.first;
  }

  get(keyText: string): PairLocation | undefined {
    const slot = this.slots.get(keyText);
    return slot === undefined ? undefined : locationAt(this.numbers, slot);
  }

  /** The number of slots, with the free ones. Slots count from 0. */
  get slotCount(): number {
    return this.keyTexts.length;
  }

  slotOf(keyText: string): number | undefined {
    return this.slots.get(keyText);
  }

  keyTextAt(slot: number): string {
    return this.keyTexts[slot] ?? '';
  }

  /** The TTL of the pair in a slot; null if it has none, or the slot is free. */
  ttlAt(slot: number): PairTtl | null {
    return ttlAt(this.numbers, slot);
  }

  /** The pairs from a key on, in order. The index must not change during the loop. */
  *from(first: string): Iterable<[string, PairLocation]> {
    for (const [keyText, slot] of this.sortedSlots.entries(first))
      yield [keyText, locationAt(this.numbers, slot)];
  }

  /** As {@link from}, with only the number of each put, until `take` returns false. It makes no garbage. */
  each(first: string, take: (keyText: string, logNumber: number) => boolean): void {
    const { sortedSlots, numbers } = this;
    sortedSlots.forRange(first, '\u{100}', false, (keyText, slot) =>
      take(keyText, numbers[SLOT_LENGTH * slot + 1] ?? 0) ? undefined : { break: 0 },
    );
  }

  /** Returns a copy of the index's content, which later changes do not affect. */
  snapshot(): PairSnapshot {
    return {
      entries: this.entries.clone(),
      pairs: snapshotPairs(
        this.sortedSlots.clone().entries(),
        this.numbers.slice(0, SLOT_LENGTH * this.slotCount),
      ),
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

  /** Records a put or a copy of a pair, and returns its slot. Calls must come in the order of the log. */
  set(keyText: string, location: PairLocation, ttl: PairTtl | null = null): number {
    let slot = this.slots.get(keyText);
    if (slot === undefined) slot = this.newSlot(keyText);
    else this.release(slot);
    this.fill(slot, location, ttl);
    this.changeHeld(location.entryIndex, PAIR_HEADER_BYTES + location.bytes + (ttl === null ? 0 : TTL_BYTES));
    return slot;
  }

  delete(keyText: string): number | undefined {
    const slot = this.slots.get(keyText);
    if (slot === undefined) return undefined;
    this.release(slot);
    this.slots.delete(keyText);
    this.sortedSlots.delete(keyText);
    this.keyTexts[slot] = '';
    this.freeSlots.push(slot);
    this.keyBytes -= keyText.length;
    return slot;
  }

  /** Adds the next entry of a snapshot. */
  loadEntry(entryIndex: number, bytes: number): void {
    this.changeHeld(entryIndex, bytes - ENTRY_OVERHEAD_BYTES);
  }

  /** Adds a pair of a snapshot. */
  loadPair(keyText: string, location: PairLocation, ttl: PairTtl | null): void {
    this.fill(this.newSlot(keyText), location, ttl);
  }

  private newSlot(keyText: string): number {
    const slot = this.freeSlots.pop() ?? this.slotCount;
    this.numbers = withLength(this.numbers, SLOT_LENGTH * (slot + 1));
    this.keyTexts[slot] = keyText;
    this.slots.set(keyText, slot);
    this.sortedSlots.set(keyText, slot);
    this.keyBytes += keyText.length;
    return slot;
  }

  private fill(slot: number, { entryIndex, logNumber, bytes }: PairLocation, ttl: PairTtl | null): void {
    const { numbers } = this;
    const at = SLOT_LENGTH * slot;
    numbers[at] = entryIndex;
    numbers[at + 1] = logNumber;
    numbers[at + 2] = bytes;
    this.changeSize(slot, 1, bytes);
    if (ttl === null) return;
    numbers[at + 3] = ttl.createdAt;
    numbers[at + TTL_MS_AT] = ttl.ttlMs;
    this.ttlCount++;
    this.usesDates ||= !isRenewable(ttl);
  }

  private release(slot: number): void {
    const { entryIndex, bytes } = locationAt(this.numbers, slot);
    const hadTtl = this.ttlAt(slot) !== null;
    this.numbers[SLOT_LENGTH * slot + TTL_MS_AT] = 0;
    this.ttlCount -= Number(hadTtl);
    this.changeSize(slot, -1, -bytes);
    this.changeHeld(entryIndex, -PAIR_HEADER_BYTES - bytes - (hadTtl ? TTL_BYTES : 0));
  }

  private changeSize(slot: number, count: number, bytes: number): void {
    this.bytes += bytes;
    if (!isReserved(this.keyTextAt(slot))) return;
    this.records.count += count;
    this.records.bytes += bytes;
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

function locationAt(numbers: Float64Array, slot: number): PairLocation {
  const at = SLOT_LENGTH * slot;
  return { entryIndex: numbers[at] ?? 0, logNumber: numbers[at + 1] ?? 0, bytes: numbers[at + 2] ?? 0 };
}

function ttlAt(numbers: Float64Array, slot: number): PairTtl | null {
  const at = SLOT_LENGTH * slot;
  const ttlMs = numbers[at + TTL_MS_AT] ?? 0;
  return ttlMs === 0 ? null : { logNumber: numbers[at + 1] ?? 0, createdAt: numbers[at + 3] ?? 0, ttlMs };
}

function* snapshotPairs(slots: Iterable<[string, number]>, numbers: Float64Array): Generator<SnapshotPair> {
  for (const [keyText, slot] of slots) yield [keyText, locationAt(numbers, slot), ttlAt(numbers, slot)];
}
