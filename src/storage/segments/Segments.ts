import { basename, join } from 'node:path';
import { invariant, StartError, MalformedEntryError } from '../../shared/errors';
import { parseEntry, type Entry } from '../../entry/Entry';
import type { EntryExtent } from '../../entry/EntryExtent';
import type { LogPoint } from '../../entry/LogPoint';
import { countLeading } from '../countLeading';
import { KeyHash } from '../keys/KeyHash';
import type { KeyList } from '../keys/KeyList';
import { RecentKeys } from '../keys/RecentKeys';
import { damagedSegment } from '../storeErrors';
import {
  EntryBlock,
  Segment,
  segmentName,
  SegmentClosing,
  type BlockLocation,
  type StoredExtent,
} from './Segment';
import { TrimmedSegments, type SegmentArchive } from './TrimmedSegments';
import type { LogPart } from '../LogStore';
import type { StoreDisk, StoreFile } from '../StoreDisk';
import { RECEIPTS_MAX, SEGMENT_FILES_OPEN_MAX, type StoreLimits } from '../StoreLimits';
import { SegmentKeys } from './SegmentKeys';
import type { NameList } from '../NameList';
import type { SegmentFooter } from './SegmentFooter';

export const SEGMENTS_FOLDER = 'log';

/** The part of an index by key that is made in one step without appends: a ms of work at most. */
const CLOSING_STEP_PART = 1 / 32;

/**
 * The committed entries of the Raft log, in files. Data are only written at the end of the last file. They
 * can be read at once, but count as stored only after a sync: see {@link StoredExtent}. Only this class
 * sets its fields, except `onClosed`.
 */
export class Segments {
  /** All segments that are not trimmed, the oldest first. */
  readonly all: Segment[] = [];
  /** The disk space of all segments in bytes, not counting their footers. */
  bytes = 0;
  /** Bytes of entries written since the last sync was requested. */
  unsyncedBytes = 0;
  /**
   * The keys of all entries that no closed segment has. The store adds those of entries that are not in
   * segments yet.
   */
  readonly recentKeys: RecentKeys;
  /** Gets each segment when it is closed, with the keys of its entries. */
  onClosed: (segment: Segment, keys: KeyList) => void = () => undefined;
  private readonly closedKeys = new SegmentKeys();
  private readonly block = new EntryBlock();
  /** The open files. The last used one is at the end. */
  private readonly files = new Map<string, StoreFile>();
  /** Segments with data that are not synced yet. */
  private readonly unsynced = new Set<Segment>();
  private namesChanged = false;
  /**
   * The unfinished work on the index and footer of a full segment. That segment is the last one or the one
   * before it; null when none is being closed.
   */
  private closing: SegmentClosing | null = null;

  private constructor(
    private readonly disk: StoreDisk,
    private readonly limits: StoreLimits,
    /** The part of the segments that is known to be on disk. */
    public stored: StoredExtent,
    readonly trimmed: TrimmedSegments,
  ) {
    this.recentKeys = new RecentKeys(stored.first, KeyHash.draw());
  }

  /**
   * Opens the synced part (`extent`) of the Raft log after the floor. Files after that part are removed.
   * Files before the floor are trimmed.
   *
   * @param archive for trimmed files; null: they are removed
   * @throws StartError DATA_DAMAGED when a segment is missing, or its footer or length is wrong.
   */
  static open(
    disk: StoreDisk,
    extent: StoredExtent,
    floor: LogPoint,
    limits: StoreLimits,
    archive: SegmentArchive | null,
  ): Segments {
    const segments = new Segments(disk, limits, extent, new TrimmedSegments(disk, archive));
    try {
      segments.readAll(floor);
      for (const { bytes } of segments.all) segments.bytes += bytes;
      return segments;
    } catch (error) {
      segments.close();
      throw error;
    }
  }

  /** The index of the first entry. If there is none, the index that it will have. */
  get firstIndex(): number {
    return this.all[0]?.first ?? this.stored.first;
  }

  /** The index of the last written entry. */
  get lastIndex(): number {
    return this.all.at(-1)?.last ?? this.stored.index;
  }

  /** The segments that have their footers. */
  get closed(): readonly Segment[] {
    return this.all.filter(({ first }) => first < this.recentKeys.first);
  }

  empties(): number[] {
    return this.all.flatMap(({ empties }) => empties);
  }

  /**
   * Writes committed entries after the last one. Their keys must be in `recentKeys` already. They count as
   * stored after a sync.
   */
  append(entries: readonly Entry[]): void {
    const { SEGMENT_BYTES, CLOSING_PACE } = this.limits;
    let rest = entries;
    while (rest.length > 0) {
      const segment = this.openSegment();
      let bytes = segment.bytes;
      let taken = 0;
      while (taken < rest.length && bytes < SEGMENT_BYTES) bytes += rest[taken++]?.bytes.length ?? 0;
      const before = segment.bytes;
      segment.append(rest.slice(0, taken), this.fileOf(segment.name));
      const written = segment.bytes - before;
      this.bytes += written;
      this.unsyncedBytes += written;
      this.unsynced.add(segment);
      rest = rest.slice(taken);
      if (this.closing?.step((CLOSING_PACE * written) / SEGMENT_BYTES) === true) this.endClosing();
      if (segment.bytes >= SEGMENT_BYTES) this.beginClosing(segment);
    }
  }

  /**
   * If the log has only one segment, closes it early. A short disk needs that before copies of the segment's
   * pairs, so that their trim can remove it. Entries must be appended next.
   */
  closeOnlySegment(): void {
    const [only] = this.all;
    if (only === undefined || this.all.length > 1) return;
    if (only.last < only.first || only.bytes >= this.limits.SEGMENT_BYTES) return;
    this.beginClosing(only);
    this.endClosing();
    this.beginSegment();
  }

  /** Lets a segment take no more entries. {@link stepClosing} then gives it its footer. */
  closeEarly(segment: Segment): void {
    if (segment !== this.all.at(-1)) return;
    if (segment.bytes < this.limits.SEGMENT_BYTES) this.beginClosing(segment);
    this.beginSegment();
  }

  /** Goes on with the closing of a segment, as appends do. Returns whether there was one. */
  stepClosing(): boolean {
    const { closing } = this;
    if (closing?.step(CLOSING_STEP_PART) === true) this.endClosing();
    return closing !== null;
  }

  /**
   * Renames a synced file into the place of a segment. The journal must have recorded an extent that has
   * passed the segment: a start would otherwise expect its old length.
   *
   * @throws the system's errors; the segment is then unchanged
   */
  replace(segment: Segment, name: string, footer: SegmentFooter): void {
    // Windows replaces no open file.
    this.closeFile(segment.name);
    this.disk.rename(name, pathOf(segment.name));
    this.bytes += footer.bytes - segment.bytes;
    segment.replaced(footer);
    this.block.clear();
  }

  /**
   * Trims the log to this index. A segment is trimmed if all its entries are, and if all of it is synced.
   * Entries that are only safe in the journal may have to be read from the segment again.
   */
  trimTo(floorIndex: number): void {
    this.markTrimmed(this.takeBelow(floorIndex));
  }

  /**
   * Trims the log to this index at a start. Without an archive, the trimmed files are removed before this
   * returns.
   */
  removeFound(floorIndex: number): void {
    for (const { name, bytes } of this.takeBelow(floorIndex)) {
      this.bytes -= bytes;
      this.closeFile(name);
      this.trimmed.found(pathOf(name));
    }
  }

  private takeBelow(floorIndex: number): Segment[] {
    const count = countLeading(
      this.all,
      ({ first, last }) => first < this.stored.first && last <= floorIndex,
    );
    return this.all.splice(0, count);
  }

  /** The last index of the segments that {@link trimTo} would trim; 0 when there are none. */
  lastBelow(floorIndex: number): number {
    return this.trimmable().findLast(({ last }) => last <= floorIndex)?.last ?? 0;
  }

  /** The segments that {@link trimTo} may trim. */
  trimmable(): readonly LogPart[] {
    return this.all.slice(
      0,
      countLeading(this.all, ({ first }) => first < this.stored.first),
    );
  }

  /**
   * Trims all segments, because the Raft log is replaced by one that begins after this index. Call this
   * before that is recorded on disk: segments for an archive are closed and synced first.
   */
  beginAt(floorIndex: number): void {
    if (this.trimmed.isArchived) this.closeAll();
    this.closing = null;
    this.markTrimmed(this.all.splice(0));
    this.unsynced.clear();
    this.stored = { index: floorIndex, first: floorIndex + 1, bytes: 0 };
    this.recentKeys.beginAt(floorIndex);
  }

  /**
   * Removes or archives the first trimmed file on another thread, and then calls `done`. Call this only when
   * the trim is recorded on disk, and again for the next file.
   *
   * @param identity the cluster's identity; null: not known yet
   */
  removeTrimmed(identity: string | null, done: (error: Error | null) => void): void {
    const leaving = (path: string): void => this.closeFile(basename(path));
    this.trimmed.removeLater(identity, leaving, done);
  }

  /** Whether something was written since the last {@link syncLater}. */
  get hasUnsynced(): boolean {
    return this.unsynced.size > 0 || this.namesChanged;
  }

  /**
   * Syncs all earlier writes on another thread; there must be some. Then they count as stored, and `done` is
   * called.
   */
  syncLater(done: (error: Error | null) => void): void {
    const extent = this.writtenExtent();
    const segments = [...this.unsynced];
    const { namesChanged } = this;
    this.unsynced.clear();
    this.unsyncedBytes = 0;
    this.namesChanged = false;
    let left = segments.length + (namesChanged ? 1 : 0);
    const ended = (error: Error | null): void => {
      left--;
      if (left < 0) return;
      if (error !== null) {
        left = 0;
        done(error);
      } else if (left === 0) {
        if (extent.index > this.stored.index || extent.first > this.stored.first) this.stored = extent;
        done(null);
      }
    };
    // Each sync begins before the next file is opened, since that may close an earlier file.
    for (const { name } of segments) this.fileOf(name).syncLater(ended);
    if (namesChanged) this.disk.syncNamesLater(SEGMENTS_FOLDER, ended);
  }

  /** Syncs all writes, and blocks until they are on disk. */
  sync(): void {
    this.endClosing();
    const extent = this.writtenExtent();
    // Earlier segments, with their footers, were synced before the extent moved past them.
    for (const { first, name } of this.all) if (first >= this.stored.first) this.fileOf(name).sync();
    this.disk.syncNames(SEGMENTS_FOLDER);
    this.unsynced.clear();
    this.unsyncedBytes = 0;
    this.namesChanged = false;
    this.stored = extent;
  }

  /** The bytes of the entry at an index; undefined when it is not here. @throws StartError DATA_DAMAGED */
  bytesAt(index: number): Buffer | undefined {
    const { block } = this;
    if (index < block.firstIndex || index > block.lastIndex) {
      const segment = this.segmentOf(index);
      if (segment === undefined || index > segment.last) return undefined;
      this.load(segment, segment.blocksFrom(index, 0));
    }
    return block.bytesAt(index);
  }

  /**
   * Reads the names of about `maxBytes` of entries, from the first one of a block on. No hash is checked,
   * which would take ten times as long. Returns the index after those entries.
   *
   * @throws StartError DATA_DAMAGED
   */
  readNames(segment: Segment, from: number, maxBytes: number, names: NameList): number {
    const block = this.readBlocks(segment, from, maxBytes);
    block.addNamesTo(names);
    return block.lastIndex + 1;
  }

  /**
   * Reads about `maxBytes` of entries, from the block with an index on, and checks only their lengths. The
   * next read of the store reuses the result.
   *
   * @throws StartError DATA_DAMAGED
   */
  readBlocks(segment: Segment, from: number, maxBytes: number): EntryBlock {
    const blocks = segment.blocksFrom(from, maxBytes);
    this.load(segment, blocks);
    if (this.block.lastIndex !== blocks.next - 1)
      throw damagedSegment(this.pathOf(from), `is damaged between bytes ${blocks.start} and ${blocks.end}`);
    return this.block;
  }

  /** Fills a buffer from an offset of a segment's file, unchecked. @throws StartError DATA_DAMAGED */
  readBytes({ name }: Segment, at: number, into: Buffer): void {
    const file = this.fileOf(name);
    if (file.read(into, at) < into.length) throw damagedSegment(file.path, 'is truncated');
  }

  /** See {@link Segment.blocksFrom}. Returns null if no segment has the entry. */
  locate(from: number, maxBytes: number): EntryExtent | null {
    const segment = this.segmentOf(from);
    if (segment === undefined || from > segment.last) return null;
    const { first, start, end } = segment.blocksFrom(from, maxBytes);
    const { name, rewrites } = segment;
    const isReplaced = (): boolean => segment.rewrites > rewrites;
    return { directory: this.disk.place, name: pathOf(name), start, end, skipped: from - first, isReplaced };
  }

  /**
   * Searches the closed segment with the entry before `below` for a key. Returns the index of the last entry
   * there, below `below`, whose key may be this one (0: none), and the index at which the segment begins.
   *
   * @throws StartError DATA_DAMAGED
   */
  lastOfKey(key: Buffer, below: number): { readonly index: number; readonly searchedTo: number } {
    const segment = this.segmentOf(below - 1);
    if (segment === undefined) return { index: 0, searchedTo: 1 };
    const index = this.closedKeys.around(segment, this.fileOf(segment.name), key, below)[0];
    return { index, searchedTo: segment.first };
  }

  /**
   * Searches one part of the log forwards for a key: the part with the entry at `from`. Returns the index of
   * the first entry there, from `from` on, whose key may be this one (0: none), and the index after the
   * searched part.
   *
   * @throws StartError DATA_DAMAGED
   */
  firstOfKey(key: Buffer, from: number): { readonly index: number; readonly searchedTo: number } {
    const { recentKeys } = this;
    const { first, end } = recentKeys;
    const segment = from < first ? this.segmentOf(from) : undefined;
    if (segment === undefined) return { index: recentKeys.firstFrom(key, from), searchedTo: end };
    const index = this.closedKeys.around(segment, this.fileOf(segment.name), key, from)[1];
    return { index, searchedTo: segment.last + 1 };
  }

  /**
   * Checks the index by key of the closed segment with this entry. All its entries must have been checked.
   * Returns the index after the segment's last entry; null when the entry is in no closed segment.
   *
   * @throws StartError DATA_DAMAGED
   */
  checkKeys(index: number): number | null {
    const segment = this.segmentOf(index);
    if (segment === undefined || index >= this.recentKeys.first) return null;
    this.closedKeys.check(segment, this.fileOf(segment.name), (each) => this.bytesAt(each));
    return segment.last + 1;
  }

  /** The path of the segment with this index, for error messages. */
  pathOf(index: number): string {
    return this.path(this.segmentOf(index)?.name ?? segmentName(index));
  }

  close(): void {
    this.trimmed.close();
    for (const file of this.files.values()) file.close();
    this.files.clear();
  }

  private readAll(floor: LogPoint): void {
    const { disk, stored: extent, limits } = this;
    // Ignores files with other names, such as a copy that a person made.
    const names = disk
      .names(SEGMENTS_FOLDER)
      .filter((name) => name === segmentName(Number.parseInt(name, 10)));
    const last = segmentName(extent.first);
    for (const name of names) if (name > last) disk.remove(pathOf(name));
    const closed = names.filter((name) => name < last).sort();
    // If the next segment begins at the log's first entry or before it, this one is entirely trimmed.
    const begin = segmentName(floor.index + 1);
    const trimmed: string[] = [];
    while (closed[0] !== undefined && (closed[1] ?? last) <= begin) trimmed.push(closed.shift() ?? '');
    let next = Math.min(extent.first, floor.index + 1);
    for (const name of closed) {
      const segment = Segment.readClosed(name, this.fileOf(name), limits.BLOCK_BYTES);
      if (this.all.length === 0) next = Math.min(next, segment.first);
      if (segment.first !== next) break;
      this.all.push(segment);
      next = segment.last + 1;
    }
    if (next !== extent.first) {
      if (this.all.length > 0 || next === 1) throw damagedSegment(this.path(segmentName(next)), 'is missing');
      // The first segment of a trimmed log may begin before the floor, so the first missing entry is not
      // known.
      const there = closed[0] ?? last;
      const positions = `positions ${next} to ${Number.parseInt(there, 10) - 1}`;
      throw damagedSegment(
        this.path(there),
        `follows ${positions}, which are missing: no file before it holds them`,
      );
    }
    this.readTrimmed(trimmed);
    if (extent.index >= extent.first || names.includes(last)) this.openLast(names.includes(last), floor);
    // The last segment was closed early, and its empty successor is gone.
    else if (this.all.length > 0) this.beginSegment();
  }

  /**
   * Reopens the last trimmed segments that still exist, because an earlier process may have ended before it
   * wrote the receipts of their entries. {@link trimTo} trims them again.
   */
  private readTrimmed(names: readonly string[]): void {
    const oldest = this.stored.index - (this.limits.RECEIPTS_MAX ?? RECEIPTS_MAX);
    let next = this.firstIndex;
    for (const name of names.toReversed()) {
      const segment = next > oldest ? this.readIfWhole(name) : null;
      if (segment?.last === next - 1) {
        this.all.unshift(segment);
        next = segment.first;
      } else {
        next = 0;
        this.closeFile(name);
        this.trimmed.found(pathOf(name));
      }
    }
  }

  private readIfWhole(name: string): Segment | null {
    try {
      return Segment.readClosed(name, this.fileOf(name), this.limits.BLOCK_BYTES);
    } catch (error) {
      if (error instanceof StartError) return null;
      throw error;
    }
  }

  /** The segment with this index, or the last one before it. */
  segmentOf(index: number): Segment | undefined {
    return this.all[countLeading(this.all, ({ first }) => first <= index) - 1];
  }

  private load(segment: Segment, { first, start, end }: BlockLocation): void {
    const file = this.fileOf(segment.name);
    try {
      this.block.load(first, end - start, (into) => file.read(into, start));
    } catch (error) {
      if (!(error instanceof MalformedEntryError)) throw error;
      throw damagedSegment(
        file.path,
        `is damaged between bytes ${start} and ${end}: ${error.message}`,
        error,
      );
    }
  }

  private openLast(isThere: boolean, floor: LogPoint): void {
    const { first, bytes } = this.stored;
    const name = segmentName(first);
    if (!isThere) throw damagedSegment(this.path(name), 'is missing');
    const file = this.fileOf(name);
    const previous = first === floor.index + 1 ? floor : this.lastClosed(first - 1);
    const segment = Segment.readOpen(this.stored, previous, file, this.recentKeys, this.limits.BLOCK_BYTES);
    if (segment.last !== this.stored.index)
      throw damagedSegment(
        file.path,
        `ends at position ${segment.last}, but should end at ${this.stored.index}`,
      );
    file.truncate(bytes);
    this.all.push(segment);
    this.unsynced.add(segment);
    this.namesChanged = true;
    if (bytes >= this.limits.SEGMENT_BYTES) this.beginClosing(segment);
  }

  /** The last entry of the closed segment before the open one; null when it is trimmed. */
  private lastClosed(index: number): Entry | null {
    const bytes = this.bytesAt(index);
    if (bytes === undefined) return null;
    try {
      return parseEntry(bytes);
    } catch (error) {
      if (!(error instanceof MalformedEntryError)) throw error;
      throw damagedSegment(this.pathOf(index), `is damaged at position ${index}: ${error.message}`, error);
    }
  }

  private beginClosing(segment: Segment): void {
    this.endClosing();
    this.closing = new SegmentClosing(segment, this.recentKeys);
  }

  /** Completes the closing of a segment, if one is in progress. */
  private endClosing(): void {
    const { closing } = this;
    if (closing === null) return;
    const { segment } = closing;
    const keys = closing.end(this.fileOf(segment.name));
    this.unsynced.add(segment);
    this.closing = null;
    this.onClosed(segment, keys);
  }

  /** Closes and syncs all segments. Nothing may be appended afterwards. */
  private closeAll(): void {
    const last = this.all.at(-1);
    if (last === undefined) return;
    if (last.last < last.first) {
      this.all.pop();
      this.closeFile(last.name);
      this.disk.remove(pathOf(last.name));
    } else if (last.bytes < this.limits.SEGMENT_BYTES) this.beginClosing(last);
    this.sync();
  }

  private markTrimmed(segments: readonly Segment[]): void {
    for (const { name, bytes } of segments) {
      this.bytes -= bytes;
      this.trimmed.add(pathOf(name));
    }
  }

  private closeFile(name: string): void {
    this.files.get(name)?.close();
    this.files.delete(name);
  }

  /** The last segment. If that is full, a new one. */
  private openSegment(): Segment {
    const last = this.all.at(-1);
    return last !== undefined && last.bytes < this.limits.SEGMENT_BYTES ? last : this.beginSegment();
  }

  private beginSegment(): Segment {
    const segment = Segment.begin(this.lastIndex + 1, this.limits.BLOCK_BYTES);
    this.keepOpen(segment.name, this.disk.create(pathOf(segment.name)));
    this.namesChanged = true;
    this.all.push(segment);
    return segment;
  }

  private writtenExtent(): StoredExtent {
    // A segment counts as stored only if all earlier ones have their footers. So the extent ends at a segment
    // that is still being closed.
    const last = this.closing?.segment ?? this.all.at(-1);
    return last === undefined ? this.stored : { index: last.last, first: last.first, bytes: last.bytes };
  }

  private fileOf(name: string): StoreFile {
    const file = this.files.get(name) ?? this.disk.open(pathOf(name));
    if (file === null) throw damagedSegment(this.path(name), 'is missing');
    this.keepOpen(name, file);
    return file;
  }

  private keepOpen(name: string, file: StoreFile): void {
    this.files.delete(name);
    this.files.set(name, file);
    if (this.files.size <= SEGMENT_FILES_OPEN_MAX) return;
    const [oldest] = this.files;
    invariant(oldest !== undefined, () => 'no open file');
    this.files.delete(oldest[0]);
    oldest[1].close();
  }

  private path(name: string): string {
    return join(this.disk.place, pathOf(name));
  }
}

function pathOf(name: string): string {
  return `${SEGMENTS_FOLDER}/${name}`;
}
