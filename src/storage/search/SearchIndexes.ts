import { StartError, toError } from '../../shared/errors';
import type { Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import { countLeading } from '../countLeading';
import { KeyList } from '../keys/KeyList';
import type { IndexingWork, IndexingProblem } from '../LogStore';
import type { Segments } from '../segments/Segments';
import { FilterHash } from './BloomFilter';
import type { SearchFolder } from './SearchFolder';
import { notOfSegment, SearchIndex, type IndexedSegment } from './SearchIndex';
import type { PrefixMatches } from './sortedPages';
import type { Steps } from './steps';

/** The entries that one step of a build reads, and their bytes: about a quarter of a ms of work. */
const STEP_ENTRIES = 64;
const STEP_BYTES = 64 * 1024;

/**
 * The keys of this many last closed segments stay in memory until their indexes are built. A search
 * for a prefix uses them meanwhile, and a build from the entries on disk takes several times as long.
 */
const KEPT_KEY_LISTS = 4;

/**
 * Indexes are removed when the disk is less than this many segments from making the store full. One append
 * and the copies of one segment's pairs fit into that.
 */
const SPARE_SEGMENTS_MIN = 2;

/** A build needs this much spare disk space, in segments. So its own file never causes a removal. */
export const SPARE_SEGMENTS_TO_BUILD = 2 * SPARE_SEGMENTS_MIN;

/** The store whose segments get the indexes. */
export interface IndexedStore {
  readonly segments: Pick<Segments, 'closed' | 'onClosed' | 'recentKeys'>;
  readonly entries: {
    /** Reads entries with checked hashes: see `CheckedEntries.read`. @throws StartError DATA_DAMAGED */
    read(from: number, to: number, maxBytes: number, maxCount: number, after?: LogPoint | null): Entry[];
  };
  readonly floorIndex: () => number;
  /** The disk space that is left before the store is full, in the size of segments. */
  readonly spareSegments: () => number;
}

/** A closed segment. */
export interface Slot {
  readonly segment: IndexedSegment;
  /** null until its file is read or built. Until then the segment is searched without it. */
  index: SearchIndex | null;
  /** The keys of its entries, while they are in memory. */
  keys: KeyList | null;
  hasFile: boolean;
}

/**
 * Keeps a {@link SearchIndex} for each closed segment that is not trimmed. The indexes are derived from the
 * entries, so a file that cannot be used is built again, and no error reaches the store. Nothing is read or
 * built, except by calls of {@link step}.
 */
export class SearchIndexes implements IndexingWork {
  /** In the order of the log, without gaps. */
  readonly slots: Slot[] = [];
  onProblem: (problem: IndexingProblem) => void = () => undefined;
  /** Segments that are gone, and whose files are still there. */
  private readonly orphans: number[];
  /** Both lists are worked from their ends. New logs are searched most, and trimmed last. */
  private unread: Slot[];
  private unbuilt: Slot[];
  private building: { readonly slot: Slot; readonly steps: Steps<void> } | null = null;
  private readonly hashes = new Map<string, FilterHash>();
  private fileCount: number;

  constructor(
    private readonly folder: SearchFolder,
    private readonly store: IndexedStore,
  ) {
    const files = new Set(folder.list());
    this.fileCount = files.size;
    for (const segment of store.segments.closed)
      if (segment.last > store.floorIndex())
        this.slots.push({ segment, index: null, keys: null, hasFile: files.delete(segment.first) });
    this.orphans = [...files];
    this.unread = this.slots.filter(({ hasFile }) => hasFile);
    this.unbuilt = this.slots.filter(({ hasFile }) => !hasFile);
    store.segments.onClosed = (segment, keys) => this.add(segment, keys);
  }

  get lacking(): number {
    return this.slots.reduce((count, { index }) => count + Number(index === null), 0);
  }

  get work(): IndexingWork['work'] {
    if (this.orphans.length + this.unread.length > 0) return 'files';
    if (this.building !== null) return 'build';
    return this.unbuilt.length > 0 && this.hasSpare(SPARE_SEGMENTS_TO_BUILD) ? 'build' : null;
  }

  step(): void {
    // Orphans come first: a segment that was open at the start may get a new file of the same name.
    if (this.orphans.length > 0) this.removeOrphan();
    else if (this.unread.length > 0) this.readNext();
    else if (this.work === 'build') this.buildNext();
  }

  /** Drops the indexes of the segments that the floor has passed. Later steps remove their files. */
  trim(): void {
    const floorIndex = this.store.floorIndex();
    const isKept = ({ segment }: Slot): boolean => segment.last > floorIndex;
    if (this.building !== null && !isKept(this.building.slot)) this.cancelBuild();
    const count = countLeading(this.slots, (slot) => !isKept(slot));
    for (const { segment, hasFile } of this.slots.splice(0, count))
      if (hasFile) this.orphans.push(segment.first);
    this.unread = this.unread.filter(isKept);
    this.unbuilt = this.unbuilt.filter(isKept);
  }

  /** Removes files, the oldest first, while the disk is so short that they could make the store full. */
  giveWay(): void {
    if ((this.fileCount === 0 && this.building === null) || this.hasSpare(SPARE_SEGMENTS_MIN)) return;
    this.cancelBuild();
    while (this.orphans.length > 0 && !this.hasSpare(SPARE_SEGMENTS_MIN)) this.removeOrphan();
    if (this.hasSpare(SPARE_SEGMENTS_MIN)) return;
    this.onProblem({ kind: 'failed', error: new Error('the disk is nearly full') });
    for (const slot of this.slots) {
      if (this.hasSpare(SPARE_SEGMENTS_MIN)) return;
      if (slot.hasFile) this.discard(slot);
    }
  }

  /** The position in {@link slots} of the segment with an entry; -1 if there is none. */
  positionOf(index: number): number {
    const position = countLeading(this.slots, ({ segment }) => segment.first <= index) - 1;
    return index <= (this.slots[position]?.segment.last ?? 0) ? position : -1;
  }

  hashOf(seed: string): FilterHash {
    const hash = this.hashes.get(seed) ?? new FilterHash(seed);
    this.hashes.set(seed, hash);
    return hash;
  }

  /** Reads the ordinals of the keys with a prefix. Returns null if the file cannot be used any more. */
  matches(slot: Slot, index: SearchIndex, prefix: Buffer): PrefixMatches | null {
    return this.orDiscard(slot, () =>
      this.folder.reading(slot.segment.first, (file) => index.matches(prefix, file)),
    );
  }

  *verify(): Generator<string | null, void, void> {
    for (const { segment } of this.slots.filter(({ hasFile }) => hasFile))
      try {
        const index = this.readHead(segment);
        if (index === null) continue;
        const steps = this.built(segment, index.first, this.hashOf(index.seed));
        let step = steps.next();
        while (step.done !== true) step = steps.next();
        const { content } = step.value;
        this.folder.reading(segment.first, (file) => {
          const found = Buffer.alloc(content.length);
          file.read(found, 0);
          if (!found.equals(content)) throw notOfSegment(file);
        });
        yield null;
      } catch (thrown) {
        // The check of the log covers all entries above the floor. Damage below it only prevents this one.
        yield isDamage(thrown) ? null : toError(thrown).message;
      }
  }

  close(): void {
    this.cancelBuild();
    this.orphans.length = 0;
    this.unread = [];
    this.unbuilt = [];
  }

  /** Takes a segment that was closed just now, with the keys of all its entries. */
  private add(segment: IndexedSegment, keys: KeyList): void {
    if (segment.last <= this.store.floorIndex()) return;
    const slot = { segment, index: null, keys, hasFile: false };
    this.slots.push(slot);
    this.unbuilt.push(slot);
    const older = this.slots.at(-1 - KEPT_KEY_LISTS);
    if (older !== undefined) older.keys = null;
  }

  private hasSpare(segments: number): boolean {
    return this.store.spareSegments() >= segments;
  }

  private removeOrphan(): void {
    const first = this.orphans.pop();
    if (first === undefined) return;
    this.folder.remove(first);
    this.fileCount--;
  }

  private readNext(): void {
    const slot = this.unread.pop();
    if (slot?.hasFile !== true) return;
    slot.index = this.orDiscard(slot, () => this.readHead(slot.segment));
    if (slot.index !== null) this.hashOf(slot.index.seed);
  }

  private readHead(segment: IndexedSegment): SearchIndex | null {
    const floorIndex = this.store.floorIndex();
    return this.folder.reading(segment.first, (file) => SearchIndex.read(segment, file, floorIndex));
  }

  /** Runs a read of a file. If the file is missing or the read fails, the index is discarded. */
  private orDiscard<Result>(slot: Slot, read: () => Result | null): Result | null {
    try {
      const result = read();
      if (result !== null) return result;
    } catch (thrown) {
      this.onProblem({ kind: 'unusable', error: toError(thrown) });
    }
    this.discard(slot);
    return null;
  }

  /** Removes a segment's index, to be built again. */
  private discard(slot: Slot): void {
    this.folder.remove(slot.segment.first);
    this.fileCount--;
    slot.index = null;
    slot.hasFile = false;
    this.unbuilt.push(slot);
  }

  private buildNext(): void {
    const slot = this.building?.slot ?? this.unbuilt.pop();
    if (slot === undefined) return;
    this.building ??= { slot, steps: this.build(slot) };
    try {
      if (this.building.steps.next().done === true) this.building = null;
    } catch (thrown) {
      this.building = null;
      const isDamaged = isDamage(thrown);
      // The other segments come first, in case only this one fails.
      if (!isDamaged) this.unbuilt.unshift(slot);
      this.onProblem({ kind: isDamaged ? 'damaged' : 'failed', error: toError(thrown) });
    }
  }

  private cancelBuild(): void {
    const { building } = this;
    if (building === null) return;
    this.building = null;
    building.steps.return();
    this.unbuilt.push(building.slot);
  }

  private *build(slot: Slot): Steps<void> {
    const { segment, keys } = slot;
    // With one seed for all filters, a search hashes its key once.
    const [seed = this.store.segments.recentKeys.hash.seed] = this.hashes.keys();
    const hash = this.hashOf(seed);
    const first = Math.max(segment.first, this.store.floorIndex() + 1);
    const { index, content } = yield* keys === null
      ? this.built(segment, first, hash)
      : SearchIndex.build(segment, keys, hash);
    yield* this.folder.write(segment.first, content);
    this.fileCount++;
    slot.index = index;
    slot.keys = null;
    slot.hasFile = true;
  }

  /** Builds an index from the entries on disk, from the index `first` on. */
  private *built(
    segment: IndexedSegment,
    first: number,
    hash: FilterHash,
  ): ReturnType<typeof SearchIndex.build> {
    const keys = new KeyList();
    // Only `verify` begins below the floor. The entry before may then be gone.
    let previous: Entry | null | undefined = first <= this.store.floorIndex() ? null : undefined;
    for (; first + keys.count <= segment.last; yield) {
      const entries = this.store.entries.read(
        first + keys.count,
        segment.last,
        STEP_BYTES,
        STEP_ENTRIES,
        previous,
      );
      for (const entry of entries) keys.add(entry);
      previous = entries.at(-1);
    }
    return yield* SearchIndex.build(segment, keys, hash);
  }
}

function isDamage(thrown: unknown): boolean {
  return thrown instanceof StartError && thrown.code === 'DATA_DAMAGED';
}
