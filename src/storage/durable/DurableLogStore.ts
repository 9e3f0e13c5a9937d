import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';
import type { ClusterOfFile } from '../../config/members/clusterFingerprint';
import { invariant, type StartError } from '../../shared/errors';
import { EntryKind, type Entry } from '../../entry/Entry';
import type { EntryExtent } from '../../entry/EntryExtent';
import type { LogPoint } from '../../entry/LogPoint';
import type { Receipts } from '../../entry/Receipts';
import type { RestoredEnd } from '../../entry/RestoredEnd';
import type { Membership } from '../../api';
import { errorOf } from '../../system/systemErrors';
import { DirectoryDisk } from '../directory/DirectoryDisk';
import { DirectoryLock } from '../directory/DirectoryLock';
import { SpareDescriptors } from '../directory/SpareDescriptors';
import { makeDirectory } from '../directory/durableFile';
import type { Marked, StoreOwner } from '../directory/MarkerFile';
import { convertEarlier, type ConversionListener } from '../earlier/convertEarlier';
import { entryRoomOf, type JournalState } from '../journal/Journal';
import { recordPieces } from '../journal/recordPieces';
import { UnsyncedAppends, type AppendingStore } from '../journal/UnsyncedAppends';
import type {
  HardState,
  LogPart,
  LogStore,
  OnDurable,
  PairSupport,
  Room,
  Space,
  StoredErasure,
  StoreSearch,
} from '../LogStore';
import type { MemberRegister } from '../MemberRegister';
import { KeptReceipts } from '../receipts/KeptReceipts';
import { ReceiptFiles } from '../receipts/ReceiptFiles';
import { NameFiles } from '../search/NameFiles';
import type { SegmentArchive } from '../segments/TrimmedSegments';
import { releaseReserveIfFull, DiskSpaceMonitor } from '../room/DiskSpaceMonitor';
import { StoreRoom } from '../room/StoreRoom';
import { NAMES_FOLDER, SEARCH_FOLDER, SearchFolder } from '../search/SearchFolder';
import { SearchIndexes } from '../search/SearchIndexes';
import { SEGMENTS_FOLDER } from '../segments/Segments';
import type { StoreDisk } from '../StoreDisk';
import { SPARE_DESCRIPTORS, STORE_LIMITS, type StoreLimits } from '../StoreLimits';
import {
  checkAppend,
  checkBegin,
  checkHardState,
  checkIdentity,
  checkLevel,
  checkMemberRegister,
  checkMembership,
  checkRestored,
  checkTrim,
  commitIndexAfter,
  lastIndex,
} from '../storeRules';
import { asStoreFailed, writeFailed } from '../storeErrors';
import { CheckedEntries } from './CheckedEntries';
import { CheckpointFile } from './CheckpointFile';
import { KeySearch } from './KeySearch';
import { type Loaded, openParts, type Parts } from './openParts';
import { FileErasure, type ErasedStore } from '../erasure/FileErasure';
import { type DiskSpace, diskSpaceNow } from '../room/diskSpace';

/** The directory of a node's data, and its owner. */
export interface DurableLogStoreOptions extends StoreOwner {
  /**
   * The data directory. If it is missing, it is created with access for its owner only. Nothing else may use
   * it.
   */
  readonly directory: string;
  /** The archive for trimmed segments. If left out, they are removed. The store closes the archive. */
  readonly archive?: SegmentArchive | null;
  /**
   * Makes the store reserve disk space and file descriptors, as the store of a node should. `bytesMax` limits
   * the space for logs; null allows the whole disk. If left out, the store has room until a write fails.
   */
  readonly room?: { readonly bytesMax: number | null };
  /** Gets the progress when the directory has an earlier format and is converted. */
  readonly conversion?: ConversionListener | undefined;
}

/** A lock that does nothing, for a directory that is locked already. */
const NO_LOCK = { release: (): void => undefined };

/**
 * The LogStore that users run. Changes are written to the journal, and are on disk when the call returns. On
 * a slow disk, an append with `onDurable` returns earlier ({@link UnsyncedAppends}). Committed entries are
 * later written to segments, some at a time, which are synced on another thread. When the segments have all
 * entries of a journal file, that file can be reused.
 *
 * The directory contains the marker ({@link MarkerFile}), the journal files, the folder of segments, and the
 * socket of the {@link DirectoryLock}.
 */
export class DurableLogStore implements LogStore {
  private readonly unsynced: UnsyncedAppends;
  /** The commitIndex in the journal's last synced record. Only entries up to it may reach segments. */
  private syncedCommitIndex: number;
  private readonly entries: CheckedEntries;
  private readonly keys: KeySearch;
  private readonly searchIndexes: SearchIndexes;
  /** @internal */
  readonly prefixSearch: StoreSearch;
  /** @internal */
  readonly names: NameFiles;
  private readonly checkpoint: CheckpointFile;
  readonly receipts: KeptReceipts;
  readonly pairs: PairSupport;
  readonly keepsRuns = true;
  readonly erasure: StoredErasure;
  private readonly erasing: FileErasure;
  /** @internal */
  clusterFile: ClusterOfFile | null = null;
  /** @internal Only this class sets it. */
  failedWrite: StartError | null = null;
  private closed = false;
  private syncing = false;
  private willWriteCommitted = false;
  /** Whether a journal file can only be reused after the next sync of segments. */
  private awaitsSync = false;
  /** The segments are synced after this many written bytes: a random value near SEGMENT_SYNC_BYTES. */
  private readonly syncBytes: number;

  private constructor(
    private readonly disk: StoreDisk,
    private readonly parts: Parts,
    private readonly loaded: Loaded,
    private readonly limits: StoreLimits,
    private readonly lock: Pick<DirectoryLock, 'release'>,
    private readonly storeRoom: StoreRoom,
  ) {
    this.syncBytes = limits.SEGMENT_SYNC_BYTES * (0.75 + randomBytes(1).readUInt8() / 512);
    this.syncedCommitIndex = loaded.commitIndex;
    const appending: AppendingStore = {
      makeRoom: (entries) => this.makeRoom(entries),
      synced: (commitIndex) => this.synced(commitIndex),
      inBackground: (error, work) => this.inBackground(error, work),
    };
    this.unsynced = new UnsyncedAppends(parts.journal, appending, limits);
    this.entries = new CheckedEntries(parts.segments, loaded.tail, loaded);
    const { segments } = parts;
    const indexed = {
      segments,
      entries: this.entries,
      floorIndex: () => loaded.floor.index,
      spareSegments: () => storeRoom.spareOf(this.takenBytes) / limits.SEGMENT_BYTES,
    };
    const folder = (name: string): SearchFolder =>
      new SearchFolder(disk, name, (bytes) => storeRoom.freed(bytes));
    const indexing = (this.searchIndexes = new SearchIndexes(folder(SEARCH_FOLDER), indexed));
    this.names = new NameFiles(folder(NAMES_FOLDER), segments, indexed);
    this.keys = new KeySearch(parts.segments, this.entries, indexing, loaded);
    this.prefixSearch = {
      indexing,
      candidates: (prefix, logNumber) => {
        this.checkUsable();
        return this.keys.candidates(prefix, logNumber);
      },
    };
    this.checkpoint = new CheckpointFile(disk, (bytes) => storeRoom.of(this.takenBytes + bytes) === 'some');
    this.pairs = { checkpoint: this.checkpoint, keepRoom: (bytes) => storeRoom.keep(bytes) };
    this.receipts = new KeptReceipts(
      new ReceiptFiles(disk),
      parts.segments,
      this.entries,
      this,
      (bytes) => storeRoom.takesReceipts(this.takenBytes, bytes),
      limits,
    );
    this.erasing = this.newErasure();
    this.erasure = this.erasing;
  }

  private newErasure(): FileErasure {
    const { disk, parts, loaded, entries, searchIndexes: indexes, storeRoom: room } = this;
    const store: ErasedStore = {
      ...parts,
      ...{ disk, entries, indexes, room, state: loaded },
      write: (work) => this.writing(work),
      record: (work) => {
        this.finishAppends();
        return this.writing(() => work(this.state));
      },
      checkUsable: () => this.checkUsable(),
      spareBytes: () => room.spareOf(this.takenBytes),
      writeCommitted: () => {
        if (!this.hasSpaceToWrite) throw new Error('its disk is full');
        this.awaitsSync = true;
        this.writing(() => this.writeCommitted());
      },
      saveDone: (erasedTo) => {
        parts.marker.write({ ...loaded, erasedTo });
        loaded.erasedTo = erasedTo;
      },
    };
    return new FileErasure(store, loaded.tail.entries);
  }

  /**
   * Opens a node's store. It is created if the directory is empty or missing. A directory of format 3 or 4 is
   * converted first.
   *
   * @throws StartError DATA_LOCKED (another process uses it), DATA_FOREIGN (it belongs to another node or
   * cluster), DATA_DAMAGED, or STORE_FAILED when the directory cannot be used.
   */
  static async open(options: DurableLogStoreOptions): Promise<DurableLogStore> {
    const { directory: given, archive = null, room, conversion, ...owner } = options;
    const directory = resolve(given);
    try {
      makeDirectory(directory);
      const lock = await DirectoryLock.acquire(directory);
      try {
        const spares = new SpareDescriptors();
        const disk = new DirectoryDisk(directory, spares);
        await convertEarlier(disk, {
          owner,
          openStore: (built) => DurableLogStore.openOn(built, owner, NO_LOCK),
          freeBytes: () => diskSpaceNow(directory).freeBytes,
          listener: conversion,
        });
        let monitor: DiskSpaceMonitor | null = null;
        const release = (): void => {
          monitor?.stop();
          disk.close();
          spares.release();
          lock.release();
        };
        if (room === undefined)
          return DurableLogStore.openOn(disk, owner, { release }, STORE_LIMITS, archive);
        releaseReserveIfFull(directory);
        const storeRoom = new StoreRoom(room.bytesMax);
        const store = DurableLogStore.openOn(disk, owner, { release }, STORE_LIMITS, archive, storeRoom);
        spares.setAside(SPARE_DESCRIPTORS);
        monitor = DiskSpaceMonitor.start(directory, store);
        return store;
      } catch (error) {
        lock.release();
        throw error;
      }
    } catch (error) {
      throw asStoreFailed(error, `cannot open the store in ${directory}`);
    }
  }

  /** Opens a store on any disk. Nothing else may use the disk until the store releases the lock. */
  static openOn(
    disk: StoreDisk,
    owner: StoreOwner,
    lock: Pick<DirectoryLock, 'release'>,
    limits = STORE_LIMITS as StoreLimits,
    archive: SegmentArchive | null = null,
    room = new StoreRoom(null),
  ): DurableLogStore {
    const { parts, loaded } = openParts(disk, owner, limits, archive);
    try {
      const store = new DurableLogStore(disk, parts, loaded, limits, lock, room);
      store.finishTrim(loaded.floor);
      return store;
    } catch (error) {
      parts.journal.close();
      parts.segments.close();
      throw error;
    }
  }

  get place(): string {
    return this.disk.place;
  }

  get hardState(): HardState {
    return this.loaded.hardState;
  }

  get membership(): Membership {
    return this.loaded.membership;
  }

  get identity(): string | null {
    return this.loaded.identity;
  }

  get restored(): RestoredEnd | null {
    return this.loaded.restored;
  }

  get level(): number {
    return this.loaded.level;
  }

  get memberRegister(): MemberRegister | null {
    return this.loaded.memberRegister;
  }

  get commitIndex(): number {
    return this.loaded.commitIndex;
  }

  get floor(): LogPoint {
    return this.loaded.floor;
  }

  get last(): Entry | null {
    return this.loaded.tail.last ?? this.loaded.lastWritten;
  }

  get room(): Room {
    return this.storeRoom.of(this.takenBytes);
  }

  get fill(): number {
    return this.storeRoom.fillOf(this.takenBytes);
  }

  /**
   * Whether the disk is too full even for logs that cannot be committed unless this node stores them. A
   * program's own store that wraps this one may forward it.
   */
  get isExhausted(): boolean {
    return this.spaceOnDisk.freeBytes <= 2 * this.limits.JOURNAL_BYTES;
  }

  /** @internal */
  get spaceOnDisk(): Space {
    return this.storeRoom.spaceOf(this.takenBytes);
  }

  get excess(): number {
    return this.storeRoom.excessOf(this.takenBytes);
  }

  /**
   * Updates the store's room from a measurement of its disk. Returns how many bytes of disk space should be
   * reserved.
   */
  lookedAt(disk: DiskSpace): number {
    // The measurement does not include the space that the journal's entries will take in segments.
    const takenBytes = this.takenBytes - this.loaded.tail.bytes;
    const reserve = this.storeRoom.update(disk, takenBytes, this.parts.segments.trimmed.isRemoving);
    this.searchIndexes.giveWay();
    return reserve;
  }

  setMembership(membership: Membership): void {
    this.finishAppends();
    checkMembership(this, membership);
    this.writing(() => {
      if (this.membership === 'none') this.beginData();
    });
    this.mark({ membership });
  }

  setIdentity(identity: string): void {
    this.finishAppends();
    checkIdentity(this, identity);
    if (identity === this.identity) return;
    this.mark({ identity, restored: null });
    this.removeTrimmed();
  }

  /** Records that the log was restored from a backup. The cluster's identity must not be known yet. */
  setRestored(restored: RestoredEnd): void {
    this.finishAppends();
    checkRestored(this);
    this.mark({ restored });
  }

  setLevel(level: number): void {
    this.finishAppends();
    checkLevel(this, level);
    this.mark({ level });
  }

  setMemberRegister(memberRegister: MemberRegister): void {
    this.finishAppends();
    checkMemberRegister(this, memberRegister);
    this.mark({ memberRegister });
  }

  saveHardState(hardState: HardState): void {
    this.finishAppends();
    checkHardState(this, hardState);
    this.writing(() => this.parts.journal.saveHardState({ ...this.state, hardState }));
    this.loaded.hardState = hardState;
  }

  append(entries: readonly Entry[], commitIndex: number, onDurable?: OnDurable): void {
    this.checkUsable();
    checkAppend(this, entries, commitIndex);
    const pieces = entries.length === 0 && commitIndex === this.commitIndex ? [] : this.piecesOf(entries);
    for (const piece of pieces) {
      // A crash between two pieces leaves the first entries, and the old commitIndex.
      const committed = piece === pieces.at(-1) ? commitIndex : this.commitIndex;
      this.remember(piece, committed);
      this.unsynced.add(piece, committed);
    }
    this.searchIndexes.giveWay();
    this.writing(() => (onDurable === undefined ? this.unsynced.finish() : this.unsynced.begin()));
    this.writeCommittedSoon();
    if (onDurable !== undefined) this.unsynced.reportWhenSynced(onDurable);
  }

  seal(): void {
    this.finishAppends();
    if (this.room !== 'some') this.freeSpace();
    this.writing(() => this.parts.journal.seal(this.state));
    this.writeReceiptsAgain();
  }

  trimTo(floor: LogPoint): void {
    this.finishAppends();
    checkTrim(this, floor);
    this.writing(() => this.parts.journal.saveFloor({ ...this.state, floor }));
    this.loaded.floor = floor;
    this.loaded.empties.trimTo(floor);
    this.searchIndexes.trim();
    this.names.trim();
    this.trimSegments(floor);
    if (this.room !== 'some') this.freeSpace();
  }

  beginAt(floor: LogPoint, entries: readonly Entry[], receipts: Receipts | null = null): void {
    this.finishAppends();
    checkBegin(this, floor, entries);
    const [first = [], ...rest] = this.piecesOf(entries);
    const commitIndex = commitIndexAfter(floor, first);
    const { journal, segments } = this.parts;
    this.erasing.beginAt(floor);
    this.writing(() => {
      if (segments.trimmed.isArchived) this.writeCommitted();
      this.receipts.replace(receipts);
      // The longest `begin` records only fit into an empty journal file.
      journal.rotate(this.state);
      this.storeRoom.trimmed(segments.bytes);
      segments.beginAt(floor.index);
      journal.beginAt(first, { ...this.state, floor, commitIndex });
      this.removeTrimmed();
    });
    const { empties, tail } = this.loaded;
    this.loaded.floor = floor;
    this.loaded.lastWritten = null;
    empties.cutFrom(1);
    empties.trimTo(floor);
    tail.beginAt(floor.index);
    this.searchIndexes.trim();
    this.names.trim();
    this.remember(first, commitIndex);
    this.synced(commitIndex);
    for (const piece of rest) this.append(piece, commitIndex);
  }

  trimmable(): readonly LogPart[] {
    this.checkUsable();
    return this.parts.segments.trimmable();
  }

  get archiveProblem(): string | null {
    return this.parts.segments.trimmed.problem;
  }

  entryAt(index: number): Entry | null {
    this.checkUsable();
    if (index <= this.floor.index || index > lastIndex(this)) return null;
    return this.entries.entryAt(index);
  }

  read(from: number, maxBytes: number, maxCount: number): Entry[] {
    this.checkUsable();
    invariant(from > this.floor.index, () => `read from position ${from}, floor ${this.floor.index}`);
    if (from > lastIndex(this)) return [];
    return this.entries.read(from, lastIndex(this), maxBytes, maxCount);
  }

  /** @internal */
  locateEntries(from: number, maxBytes: number): EntryExtent | null {
    this.checkUsable();
    return this.parts.segments.locate(from, maxBytes);
  }

  indexOfLog(logNumber: number): number | null {
    this.checkUsable();
    if (logNumber <= this.floor.logNumber || logNumber > (this.last?.logNumber ?? 0)) return null;
    return this.loaded.empties.indexOfLog(logNumber);
  }

  lastOfKey(key: Buffer, below: number): Entry | number {
    this.checkUsable();
    return this.keys.last(key, below);
  }

  firstOfKey(key: Buffer, from: number): Entry | number {
    this.checkUsable();
    invariant(from > this.floor.index, () => `search from position ${from}, floor ${this.floor.index}`);
    return this.keys.first(key, from);
  }

  /**
   * Reads all entries that the store still has, from {@link firstHeld} on, even trimmed ones. It is meant for
   * verifying the store.
   */
  get held(): Pick<CheckedEntries, 'read'> {
    this.checkUsable();
    return this.entries;
  }

  get firstHeld(): number {
    return this.parts.segments.firstIndex;
  }

  /**
   * Verifies the index by key of the closed segment that has the entry at `index`. Returns the index after
   * that segment; null if the entry is in no closed segment. See {@link Segments.checkKeys}.
   */
  checkKeys(index: number): number | null {
    this.checkUsable();
    return this.parts.segments.checkKeys(index);
  }

  close(): void {
    if (this.closed) return;
    try {
      if (this.failedWrite !== null) return;
      this.seal();
      this.closeParts();
    } finally {
      this.closed = true;
      this.unsynced.close();
      this.lock.release();
    }
  }

  /**
   * Blocks until all earlier appends are on disk. Every write but an append calls this first, so that writes
   * reach the disk in the order of their calls.
   */
  private finishAppends(): void {
    this.checkUsable();
    this.writing(() => this.unsynced.finish());
  }

  /** Changes the marker on disk. */
  private mark(change: Partial<Marked>): void {
    this.writing(() => this.parts.marker.write({ ...this.loaded, ...change }));
    Object.assign(this.loaded, change);
  }

  private get state(): JournalState {
    const { hardState, floor } = this.loaded;
    return { hardState, commitIndex: this.syncedCommitIndex, floor, stored: this.parts.segments.stored };
  }

  /**
   * The used disk space, bytes. Entries that are only in the journal count too, since they will be written to
   * segments.
   */
  private get takenBytes(): number {
    const { segments, journal } = this.parts;
    return (
      segments.bytes + journal.bytes + this.loaded.tail.bytes + this.receipts.bytes + this.checkpoint.bytes
    );
  }

  /**
   * Creates the folder of segments and the journal's first record. They must be on disk before the marker,
   * because a marker without data counts as damage.
   */
  private beginData(): void {
    const { journal } = this.parts;
    this.disk.makeFolder(SEGMENTS_FOLDER);
    if (!journal.hasBegun) journal.begin(this.state);
  }

  private makeRoom(entries: readonly Entry[]): JournalState {
    const { journal, segments } = this.parts;
    if (!journal.hasRoomFor(entries)) {
      this.awaitsSync = true;
      this.writeCommitted();
      // In a full store, the space of another journal file is needed for copies and deletes of pairs.
      const mayGrow = !journal.isLong && this.room === 'some';
      if (!mayGrow && segments.lastIndex > segments.stored.index) segments.sync();
      journal.rotate(this.state);
    }
    return this.state;
  }

  private synced(commitIndex: number): void {
    this.syncedCommitIndex = commitIndex;
    this.loaded.tail.commitTo(commitIndex);
  }

  /**
   * Removes the trimmed segments that were not closed yet, and the extra files that the journal made in a
   * burst of appends. Normally later appends do that, but a full store gets none.
   */
  private freeSpace(): void {
    const { journal, segments } = this.parts;
    if (!this.hasSpaceToWrite) return;
    this.writing(() => {
      this.writeCommitted();
      if (segments.lastIndex > segments.stored.index) segments.sync();
      if (!journal.hasGrown || this.commitIndex < lastIndex(this)) return;
      journal.rotate(this.state);
      journal.saveHardState(this.state);
    });
    if (segments.lastBelow(this.floor.index) > 0) this.trimSegments(this.floor);
  }

  /** Whether the last entries and a segment's index fit on the disk. If not, their write ends the node. */
  private get hasSpaceToWrite(): boolean {
    return this.spaceOnDisk.freeBytes >= this.limits.JOURNAL_BYTES / 2;
  }

  private piecesOf(entries: readonly Entry[]): (readonly Entry[])[] {
    return recordPieces(entries, entryRoomOf(this.limits.JOURNAL_BYTES));
  }

  /**
   * Writes committed entries to a segment after this turn of the event loop. So the response to the current
   * append, for which a leader or a user waits, is sent first.
   */
  private writeCommittedSoon(): void {
    if (this.willWriteCommitted || this.loaded.tail.committedBytes < this.limits.SEGMENT_WRITE_BYTES) return;
    this.willWriteCommitted = true;
    this.disk.afterTurn(() => {
      this.willWriteCommitted = false;
      this.inBackground(null, () => {
        this.writeCommitted();
        this.writeReceiptsAgain();
      });
    });
    // A disk may run the callback of `afterTurn` at once, and that write may have failed.
    this.checkUsable();
  }

  private writeCommitted(): void {
    const { segments } = this.parts;
    const committed = this.loaded.tail.takeCommitted();
    const { bytes } = segments;
    const copyAt = committed.findIndex(({ kind }) => kind === EntryKind.Copy);
    if (copyAt < 0 || this.storeRoom.hasRoomAfterCopies(this.takenBytes)) segments.append(committed);
    else {
      segments.append(committed.slice(0, copyAt));
      // If copies of pairs shared a segment with their originals, the trim could not remove that segment.
      segments.closeOnlySegment();
      segments.append(committed.slice(copyAt));
    }
    this.loaded.lastWritten = committed.at(-1) ?? this.loaded.lastWritten;
    this.syncSegments();
    this.receipts.keepPace(segments.bytes - bytes);
  }

  /**
   * Completes a trim at a start. An earlier process may have ended before it removed trimmed segments, or
   * wrote the receipts of their entries.
   */
  private finishTrim(floor: LogPoint): void {
    while (!this.receipts.prepare(floor));
    this.receipts.saveNow();
    this.parts.segments.removeFound(floor.index);
    this.removeTrimmed();
  }

  /** Removes segments whose entries are all trimmed, after their receipts are on disk. */
  private trimSegments(floor: LogPoint): void {
    while (!this.receipts.prepare(floor));
    const { segments } = this.parts;
    const { bytes } = segments;
    segments.trimTo(floor.index);
    this.storeRoom.trimmed(bytes - segments.bytes);
    this.receipts.save((error) => this.receiptsSaved(error));
  }

  private writeReceiptsAgain(): void {
    this.receipts.writeAgain((error) => this.receiptsSaved(error));
  }

  private receiptsSaved(error: Error | null): void {
    this.inBackground(error, () => this.removeTrimmed());
  }

  /**
   * Removes or archives the trimmed segments one by one. It pauses while receipts are being written, since
   * those of the next segment may not be on disk yet.
   */
  private removeTrimmed(): void {
    if (this.closed || this.failedWrite !== null || this.receipts.isWriting) return;
    this.parts.segments.removeTrimmed(this.identity, (error) =>
      this.inBackground(error, () => this.removeTrimmed()),
    );
  }

  /**
   * Syncs the segments on another thread, if enough was written, or if a journal file cannot be reused until
   * then.
   */
  private syncSegments(): void {
    const { journal, segments } = this.parts;
    if (!this.awaitsSync && segments.unsyncedBytes < this.syncBytes) return;
    if (this.syncing || !segments.hasUnsynced || this.closed || this.failedWrite !== null) return;
    this.syncing = true;
    this.awaitsSync = false;
    segments.syncLater((error) => {
      this.syncing = false;
      this.inBackground(error, () => {
        journal.retire(segments.stored.index);
        this.syncSegments();
      });
    });
  }

  /**
   * Continues background work, unless its last step ended with an `error`. Returns the store's failure, and
   * never throws.
   */
  private inBackground(error: Error | null, next: () => void): StartError | null {
    if (this.closed || this.failedWrite !== null) return this.failedWrite;
    const failure = error ?? errorOf(next);
    return failure === null ? this.failedWrite : this.fail(failure);
  }

  private remember(entries: readonly Entry[], commitIndex: number): void {
    const { empties, tail } = this.loaded;
    const first = entries[0];
    const { recentKeys } = this.parts.segments;
    if (first !== undefined && first.index <= lastIndex(this)) {
      empties.cutFrom(first.index);
      recentKeys.cutFrom(first.index);
    }
    tail.append(entries);
    this.erasing.indexes.append(entries);
    for (const entry of entries) {
      recentKeys.add(entry);
      if (entry.kind !== EntryKind.Log) empties.append(entry.index);
    }
    this.loaded.commitIndex = commitIndex;
  }

  /**
   * Runs a write, and marks the store as failed if it throws. Nothing more is written then, since nobody
   * knows which part of the write is on disk.
   */
  private writing<Result>(write: () => Result): Result {
    try {
      return write();
    } catch (thrown) {
      throw this.fail(thrown);
    }
  }

  private fail(thrown: unknown): StartError {
    this.failedWrite = writeFailed(thrown, this.place);
    // An error of the close is ignored, so that the write's error is reported.
    errorOf(() => this.closeParts());
    return this.failedWrite;
  }

  private closeParts(): void {
    this.erasing.close();
    this.parts.journal.close();
    this.parts.segments.close();
    this.receipts.close();
    this.checkpoint.close();
    this.searchIndexes.close();
  }

  private checkUsable(): void {
    if (this.failedWrite !== null) throw this.failedWrite;
    invariant(!this.closed, () => 'call to a closed store');
  }
}
