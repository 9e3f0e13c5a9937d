import { invariant } from '../../shared/errors';
import { FLUSH_BYTES_MAX } from '../../limits/log';
import { CANDIDATES_MAX } from '../../limits/reads';
import { AMPLE_SPACE_BYTES } from '../../limits/trims';
import { encodeCopy, type StoredPair } from '../../entry/copy';
import {
  buildEntry,
  buildFirstEntry,
  entryHash,
  entryIdentity,
  entryPushId,
  EntryKind,
  isOfErasure,
  isPairEntry,
  isPlainLog,
  isRunOrTtl,
  type Entry,
} from '../../entry/Entry';
import type { PushId } from '../../entry/payload';
import type { EntryExtent } from '../../entry/EntryExtent';
import { decodePoint, encodePoint, type LogPoint } from '../../entry/LogPoint';
import type { Receipts } from '../../entry/Receipts';
import { restoredIdentity } from '../../entry/RestoredEnd';
import { continuesRun, endsRun, runEnd, wholeLength } from '../../entry/run';
import { encodeTrim } from '../../entry/trim';
import { firstOfKey } from '../../storage/firstOfKey';
import type { Candidates, LogStore, OnDurable, Room, Space } from '../../storage/LogStore';
import { chainFault } from '../../storage/storeRules';
import type { LogLimits } from '../context';
import { ERASURE, PAIRS, saveLevel, TRANSACTIONS } from '../members/ClusterLevel';
import { KnownNames } from './KnownNames';
import { PendingTrims } from './PendingTrims';
import { firstRemembered, PushEntries } from './PushEntries';
import { ReadBack } from './ReadBack';
import { RecentEntries } from './RecentEntries';
import { RememberedPushes } from './RememberedPushes';
import { UncommittedBytes } from './UncommittedBytes';
import { KnownOrders } from './KnownOrders';

const NO_SPACE: Space = { freeBytes: 0, keptBytes: 0, isFreeing: false };
const AMPLE_SPACE: Space = { ...NO_SPACE, freeBytes: AMPLE_SPACE_BYTES };

/** The part of a node's log that everything except replication may use, for reading. */
export type ReadableLog = Readonly<
  Pick<
    LocalLog,
    | 'floor'
    | 'identity'
    | 'last'
    | 'lastIndex'
    | 'commitIndex'
    | 'committedLogNumber'
    | 'entryAt'
    | 'logNumberAt'
    | 'committedLog'
    | 'lastOfKey'
    | 'pushEntries'
    | 'names'
  >
>;

/**
 * The Raft log of this node: the entries in its store and, on a leader, the staged entries that are not in
 * the store yet. Methods cover both. An entry is first staged, then written (given to the store), then saved
 * (certainly on disk). So `writtenIndex` is the index of the store's last entry, and `savedIndex` may be
 * lower.
 */
export class LocalLog {
  /** Index up to which entries are known to be committed. Only this class sets it. */
  commitIndex: number;
  /** The number of the last committed log. Only this class sets it. */
  committedLogNumber: number;
  /** Index up to which the store has reported entries to be on disk. Only this class sets it. */
  savedIndex: number;
  /** For metrics: see `NodeVitals`. */
  readonly counts = { trims: 0, expiries: 0 };
  /** The pushes that made the last entries. Names need not be among them. */
  readonly pushes: RememberedPushes;
  readonly names: KnownNames;
  readonly pushEntries: PushEntries;
  readonly readBack: ReadBack;
  readonly orders = new KnownOrders();
  private readonly recent: RecentEntries;
  private staged: Entry[] = [];
  private stagedBytes = 0;
  private readonly uncommitted = new UncommittedBytes();
  private readonly trims = new PendingTrims();
  /**
   * Counts how often a leader's entries have replaced entries of this log. A save callback from before a
   * replacement must not mark the new entries as saved.
   */
  private replacements = 0;
  /** The number of appends that the store has not yet reported as on disk. */
  private unreported = 0;

  /**
   * @param onSaved called when entries are on disk, or cannot be written, if the store reports that after the
   * call that appends them has returned. The built-in store does that on a slow disk.
   */
  constructor(
    private readonly store: LogStore,
    /** Generates a random identity for a new cluster, 32 hex digits. */
    private readonly drawIdentity: () => string,
    readonly limits: LogLimits,
    private readonly onSaved: OnDurable,
  ) {
    this.savedIndex = this.writtenIndex;
    this.pushes = new RememberedPushes(limits.REMEMBERED_PUSHES_MAX);
    this.names = new KnownNames(this, store, entryHash(this.store.last ?? this.floor).readInt32BE());
    this.names.load(this.writtenIndex);
    this.pushEntries = new PushEntries(this, store, this.pushes, this.names);
    this.readBack = new ReadBack(this, store, this.pushes, this.trims);
    this.recent = new RecentEntries(limits);
    this.commitIndex = this.runEndAt(store.commitIndex);
    invariant(
      this.commitIndex <= this.lastIndex,
      () => `commitIndex ${this.commitIndex}, last position ${this.lastIndex}`,
    );
    this.committedLogNumber = this.logNumberAt(this.commitIndex);
    this.pushes.restart(this.lastIndex + 1, firstRemembered(this.store));
    const { orders = [], doneTo = 0 } = store.erasure ?? {};
    for (const entry of orders.flatMap((index) => (index > doneTo ? (store.entryAt(index) ?? []) : [])))
      this.orders.add(entry);
    this.orders.commitTo(this.commitIndex);
  }

  /** The cluster's identity, 32 hex digits; null until the node knows it. */
  get identity(): string | null {
    return this.store.identity;
  }

  /** The cluster's level, as this node has saved it. */
  get level(): number {
    return this.store.level ?? 0;
  }

  /** The last trimmed entry. The log begins after it. */
  get floor(): LogPoint {
    return this.store.floor;
  }

  /**
   * The floor's log number once all trims in this log are carried out. It depends only on the entries, so it
   * is the same on every node that has them. It may be too low until {@link ReadBack.findOlderTrims} has
   * returned true.
   */
  get comingFloor(): number {
    return Math.max(this.floor.logNumber, this.trims.highestLogNumber);
  }

  get last(): Entry | null {
    return this.staged.at(-1) ?? this.store.last;
  }

  get lastIndex(): number {
    return this.last?.index ?? 0;
  }

  /** The number of the last log, 0 when there is none. */
  get lastLogNumber(): number {
    return this.last?.logNumber ?? 0;
  }

  /** Index of the last entry that was given to the store. */
  get writtenIndex(): number {
    return this.store.last?.index ?? 0;
  }

  /** Whether the store has yet to report an append as on disk. */
  get isSaving(): boolean {
    return this.unreported > 0;
  }

  /** Which entries this node's disk has room for. */
  get room(): Room {
    return this.store.room;
  }

  /**
   * The space on this node's disk; null while at least AMPLE_SPACE_BYTES are free, and the store's room is
   * not `none`.
   */
  get space(): Space | null {
    const { store } = this;
    const space = store.spaceOnDisk ?? (store.isExhausted === true ? NO_SPACE : AMPLE_SPACE);
    if (space.freeBytes < AMPLE_SPACE_BYTES) return space;
    return store.room === 'none' ? AMPLE_SPACE : null;
  }

  /** Bytes of the entries that this leader has made, and that are not committed yet. */
  get uncommittedBytes(): number {
    return this.uncommitted.bytes;
  }

  /** Whether {@link save} has something to do. */
  get hasStaged(): boolean {
    return this.staged.length > 0;
  }

  /**
   * Whether the limits of staged and uncommitted entries allow another push. If not, pushes wait for the next
   * flush or for commits. This does not depend on the disk's {@link room}.
   */
  get hasCapacity(): boolean {
    return (
      this.staged.length < this.limits.FLUSH_ENTRIES_MAX &&
      this.stagedBytes < FLUSH_BYTES_MAX &&
      this.lastIndex - this.commitIndex < this.limits.UNCOMMITTED_ENTRIES_MAX &&
      this.uncommitted.bytes < this.limits.UNCOMMITTED_BYTES_MAX
    );
  }

  /** Whether the entry at an index has this hash. If so, all entries before it are the same too. */
  isSameAt(index: number, hash: Buffer): boolean {
    const point = this.pointAt(index);
    return point !== null && entryHash(point).equals(hash);
  }

  /**
   * Returns the entry or the floor at an index; null if the log does not reach that index, or is trimmed
   * there.
   */
  pointAt(index: number): LogPoint | null {
    const { floor } = this;
    return index === floor.index ? floor : this.entryAt(index);
  }

  /** The number of logs up to an index. If that index is trimmed, the number of logs up to the floor. */
  logNumberAt(index: number): number {
    const { floor } = this;
    return index <= floor.index ? floor.logNumber : (this.entryAt(index)?.logNumber ?? 0);
  }

  /** This and all other reads hide the values of committed orders. */
  entryAt(index: number): Entry | null {
    const entry = this.storedAt(index);
    return entry === null || !this.orders.isHiding ? entry : this.hidden(entry);
  }

  private storedAt(index: number): Entry | null {
    if (index <= this.floor.index) return null;
    return this.recent.get(index) ?? this.store.entryAt(index);
  }

  private hidden(entry: Entry, previous?: Entry): Entry {
    return this.orders.hide(entry, () => previous ?? this.storedAt(entry.index - 1) ?? this.floor);
  }

  /** The committed log with this number; null if there is none, or it is trimmed. */
  committedLog(logNumber: number): Entry | null {
    if (logNumber > this.committedLogNumber) return null;
    const index = this.store.indexOfLog(logNumber);
    return index === null ? null : this.entryAt(index);
  }

  /**
   * One step of a search for the last committed log of a key below an index: see {@link LogStore.lastOfKey}.
   */
  lastOfKey(key: Buffer, below: number): Entry | number {
    const found = this.store.lastOfKey(key, Math.min(below, this.commitIndex + 1));
    return typeof found === 'number' ? found : this.hidden(found);
  }

  /** Like {@link lastOfKey}, but the log that it finds may be uncommitted, or have an erased value. */
  lastStoredOfKey(key: Buffer, below: number): Entry | number {
    return this.store.lastOfKey(key, below);
  }

  /**
   * One step of a search for the first log of a key from an index in the store on. The log that it finds may
   * be uncommitted.
   */
  firstOfKey(key: Buffer, from: number): Entry | number {
    const found = firstOfKey(this.store, key, from);
    return typeof found === 'number' ? found : this.hidden(found);
  }

  /**
   * One step of a search for a prefix among the committed logs: see {@link StoreSearch.candidates}. The log
   * number must be above the floor.
   */
  candidates(prefix: Buffer, logNumber: number): Candidates {
    const end = this.committedLogNumber + 1;
    if (logNumber >= end) return { first: logNumber, count: 0 };
    // A leader's followers may have committed entries that it has only staged.
    const isStored = logNumber <= (this.store.last?.logNumber ?? 0);
    const found = isStored ? this.store.prefixSearch?.candidates(prefix, logNumber) : undefined;
    if (found === undefined) return { first: logNumber, count: CANDIDATES_MAX };
    return found.first < end ? found : { ...found, first: end, count: 0 };
  }

  /**
   * Returns the index of the committed log with this number. If there is none, returns the index after the
   * last committed entry. If the requested log is trimmed, returns the index after the floor.
   */
  indexOfCommitted(logNumber: number): number {
    if (logNumber <= this.floor.logNumber) return this.floor.index + 1;
    const index = logNumber > this.committedLogNumber ? null : this.store.indexOfLog(logNumber);
    return index ?? this.commitIndex + 1;
  }

  /** Whether the entry at an index is in memory, so that it can be read without the disk. */
  isRecent(index: number): boolean {
    return this.recent.get(index) !== undefined;
  }

  /** Whether the entries of a range are in memory and have at most `maxBytes` together. */
  areRecent(from: number, to: number, maxBytes: number): boolean {
    return this.recent.hasWithin(from, to, maxBytes);
  }

  read(from: number, maxBytes: number, maxCount: number): Entry[] {
    const entries = this.recent.read(from, maxBytes, maxCount) ?? this.store.read(from, maxBytes, maxCount);
    return this.orders.isHiding ? entries.map((entry, at) => this.hidden(entry, entries[at - 1])) : entries;
  }

  /** Where a file has committed entries; null if they are trimmed or hidden, or the store names no file. */
  locate(from: number, maxBytes: number): EntryExtent | null {
    if (from <= this.floor.index || this.orders.isHiding) return null;
    return this.store.locateEntries?.(from, maxBytes) ?? null;
  }

  /**
   * As {@link read}, but the entries do not end inside a run. A first run is returned whole, even beyond the
   * limits.
   */
  readRuns(from: number, maxBytes: number, maxCount: number): Entry[] {
    const entries = this.read(from, maxBytes, maxCount);
    const first = entries[0];
    const length = wholeLength(entries);
    if (first === undefined || length === entries.length) return entries;
    if (length > 0) return entries.slice(0, length);
    const count = runEnd(first) - from + 1;
    while (entries.length < count) {
      const more = this.read(from + entries.length, Infinity, count - entries.length);
      invariant(more.length > 0, () => `the run at ${from} has no end`);
      entries.push(...more);
    }
    return entries;
  }

  /**
   * If an index is inside a run, returns the run's last index; otherwise the index itself. The index must not
   * be below the floor.
   */
  runEndAt(index: number): number {
    const next = this.level < TRANSACTIONS.level || index >= this.lastIndex ? null : this.entryAt(index + 1);
    return next !== null && continuesRun(next) ? runEnd(next) : index;
  }

  /**
   * Makes a leader's next entry, which is empty if there is no push. An expiry has no id. The entry is in the
   * store after {@link save}.
   */
  stage(term: number, createdAt: number, push: { id: PushId | null; payload: Buffer } | null): Entry {
    const { last, recent } = this;
    const index = (last?.index ?? 0) + 1;
    const logNumber = (last?.logNumber ?? 0) + (push === null ? 0 : 1);
    const entry =
      last === null && push === null
        ? buildFirstEntry({ term, createdAt }, this.drawIdentity(), recent)
        : buildEntry({ index, term, logNumber, createdAt }, push?.payload ?? null, last, recent);
    this.addStaged(entry, push === null || continuesRun(entry) ? null : push.id);
    return entry;
  }

  /**
   * Makes a leader's next entry: a trim of all entries up to a committed index. Returns null if they are
   * trimmed already, if this node does not know its cluster's identity yet, or if another trim is pending. So
   * trims are made one after the other, however many are requested.
   */
  stageTrim(term: number, createdAt: number, floorIndex: number): Entry | null {
    const { identity } = this;
    invariant(floorIndex <= this.commitIndex, () => `trim to ${floorIndex}, committed ${this.commitIndex}`);
    if (floorIndex <= this.floor.index || this.trims.highest > 0) return null;
    const floor = this.entryAt(floorIndex);
    invariant(floor !== null, () => `no entry at ${floorIndex}`);
    if (identity === null) return null;
    return this.stageWithoutPush(term, createdAt, EntryKind.Trim, encodeTrim({ floor, identity }));
  }

  /** Makes a leader's next entry: a copy of pairs. */
  stageCopy(term: number, createdAt: number, pairs: readonly StoredPair[]): Entry {
    return this.stageWithoutPush(term, createdAt, EntryKind.Copy, encodeCopy(pairs));
  }

  /** Makes a leader's next entry: an order to erase. */
  stageOrder(term: number, createdAt: number, content: Buffer): Entry {
    return this.stageWithoutPush(term, createdAt, EntryKind.Order, content);
  }

  private stageWithoutPush(term: number, createdAt: number, kind: EntryKind, content: Buffer): Entry {
    const header = { index: this.lastIndex + 1, term, logNumber: this.lastLogNumber, createdAt };
    const entry = buildEntry(header, content, this.last, this.recent, kind);
    this.addStaged(entry, null);
    return entry;
  }

  /**
   * Returns the index up to which the first staged entries have at most `maxBytes` together. It is not inside
   * a run. It includes at least one entry, if any is staged.
   */
  stagedWithin(maxBytes: number): number {
    if (this.stagedBytes <= maxBytes) return this.lastIndex;
    let bytes = 0;
    const { writtenIndex } = this;
    let to = writtenIndex;
    for (const entry of this.staged) {
      bytes += entry.bytes.length;
      if (bytes > maxBytes && to > writtenIndex) break;
      if (endsRun(entry)) to = entry.index;
    }
    return to;
  }

  /**
   * Gives the staged entries up to an index to the store. {@link savedIndex} shows which of them are on disk.
   */
  save(to: number): void {
    const count = to - this.writtenIndex;
    if (count <= 0) return;
    const written = this.staged.slice(0, count);
    this.write(written, this.commitIndex);
    this.staged = this.staged.slice(count);
    for (const { bytes } of written) this.stagedBytes -= bytes.length;
    this.recent.shrink(this.writtenIndex);
  }

  /**
   * Saves commitIndex if the store has a lower one, so that a restarted node can read the entries that it
   * knew to be committed. If entries are staged, commitIndex is saved later, with them. Also marks the last
   * write as complete (`LogStore.seal`), unless that would wait for the disk.
   */
  saveCommitIndex(): void {
    if (this.staged.length === 0 && this.store.commitIndex < this.commitIndex)
      this.write([], this.commitIndex);
    if (!this.isSaving) this.store.seal();
  }

  /**
   * Puts the staged entries and commitIndex on disk, and marks that write as complete (`LogStore.seal`). It
   * waits for the disk.
   */
  saveAll(): void {
    this.save(this.lastIndex);
    if (this.store.commitIndex < this.commitIndex) this.store.append([], this.commitIndex);
    this.store.seal();
  }

  /** Drops the staged entries, because this node no longer leads in their term. */
  dropStaged(): void {
    this.uncommitted.clear();
    if (this.staged.length === 0) return;
    this.staged = [];
    this.stagedBytes = 0;
    this.truncateFrom(this.writtenIndex + 1);
  }

  /**
   * Replaces the entries from the first one's index on by a leader's entries, and gives these to the store as
   * {@link save} does. `commitIndex` is saved with them.
   *
   * @returns false, with nothing changed, if their hashes do not continue this log, or a trim among them
   * names an entry that this log does not have.
   */
  replaceFrom(entries: readonly Entry[], commitIndex: number): boolean {
    const first = entries[0];
    invariant(this.staged.length === 0, () => 'a follower has staged entries');
    invariant(
      first === undefined || (first.index > this.commitIndex && first.index <= this.lastIndex + 1),
      () => `entries from ${String(first?.index)}, commitIndex ${this.commitIndex}, last ${this.lastIndex}`,
    );
    if (first === undefined) return true;
    if (!follow(entries, this.pointAt(first.index - 1)) || !this.trims.fit(entries, this)) return false;
    if (first.index <= this.lastIndex) {
      this.truncateFrom(first.index);
      this.savedIndex = Math.min(this.savedIndex, first.index - 1);
      this.replacements++;
    }
    const kept = this.keep(entries);
    const { index } = kept.at(-1) ?? first;
    this.write(kept, Math.max(this.commitIndex, Math.min(commitIndex, index)));
    this.recent.shrink(index);
    return true;
  }

  /**
   * Replaces the whole log by a leader's entries after the leader's floor, and puts them on disk. The floor
   * must be above all entries that are known to be committed here. From then on all entries up to the floor
   * count as committed. If the floor is inside a run, so does the rest of that run.
   *
   * @returns false, with nothing changed, if their hashes do not continue from the floor, or a trim among
   * them names an entry that this log will not have. Such a trim could not be carried out.
   */
  beginAt(floor: LogPoint, entries: readonly Entry[], receipts: Receipts | null = null): boolean {
    invariant(this.staged.length === 0, () => 'a follower has staged entries');
    invariant(
      floor.index > this.commitIndex && entries.length > 0,
      () => `begin at ${floor.index} with ${entries.length} entries, commitIndex ${this.commitIndex}`,
    );
    const begun = { floor, pointAt: (index: number) => (index === floor.index ? floor : null) };
    if (!follow(entries, floor) || !this.trims.fit(entries, begun)) return false;
    this.truncateFrom(this.floor.index + 1);
    this.pushes.restart(floor.index + 1, receipts?.first ?? floor.index + 1);
    const kept = this.keep(entries);
    this.store.beginAt(floor, kept, receipts);
    this.names.trim();
    this.names.load(floor.index);
    this.replacements++;
    this.savedIndex = this.writtenIndex;
    this.recent.shrink(this.writtenIndex);
    this.commitIndex = floor.index;
    this.committedLogNumber = floor.logNumber;
    this.commitTo(this.runEndAt(floor.index));
    return true;
  }

  /**
   * The cluster has trimmed all entries up to an index. {@link trim} will do the same here, if the entry at
   * that index is committed here and is not the last one.
   */
  scheduleTrimTo(index: number): void {
    const { identity } = this;
    if (identity === null || index <= Math.max(this.floor.index, this.trims.highest)) return;
    if (index > this.commitIndex || index >= this.writtenIndex) return;
    const entry = this.entryAt(index);
    invariant(entry !== null, () => `no entry at ${index}, committed ${this.commitIndex}`);
    // This copy has the fields that a trim's entry has. It does not keep the entry's own bytes in memory.
    this.trims.addDone({ index, floor: decodePoint(encodePoint(entry)), identity });
  }

  /** Whether {@link trim} has something to do. */
  hasTrim(searchedTo: number): boolean {
    return this.trims.committedTo(Math.min(searchedTo, this.commitIndex)) !== null;
  }

  /**
   * Carries out the committed trims up to `searchedTo`. Later entries are still searched for this node's own
   * pushes.
   */
  trim(searchedTo: number): void {
    const floor = this.trims.committedTo(Math.min(searchedTo, this.commitIndex));
    if (floor === null) return;
    // Preparing the receipts takes several steps. The next tick continues it.
    if (floor.index > this.floor.index && this.store.receipts?.prepare(floor) === false) return;
    this.learnIdentity();
    this.trims.done(floor);
    if (floor.index <= this.floor.index) return;
    if (this.store.commitIndex < floor.index) this.store.append([], this.commitIndex);
    this.store.trimTo(floor);
    this.counts.trims++;
    this.recent.trimTo(floor.index);
    this.names.trim();
    // A push can be recognised only by its entry or its receipt.
    this.pushes.removeBelow(firstRemembered(this.store));
  }

  /**
   * Raises commitIndex to an index, or to the end of the run that the index is in. Returns whether it rose.
   */
  commitTo(index: number): boolean {
    if (index <= this.commitIndex) return false;
    const entry = this.entryAt(index);
    invariant(entry !== null, () => `commit of position ${index}, last is ${this.lastIndex}`);
    this.commitIndex = runEnd(entry);
    this.uncommitted.commitTo(this.commitIndex);
    this.committedLogNumber = entry.logNumber + this.commitIndex - index;
    if (this.store.identity === null) this.learnIdentity();
    this.orders.commitTo(this.commitIndex);
    return true;
  }

  /** The store has carried out the orders up to an index. The cached entries still have their values. */
  erasedTo(index: number): void {
    if (this.orders.done(index)) this.recent.trimTo(index);
  }

  /**
   * A voter takes its cluster's identity from the cluster's first entry, once that is committed: the first
   * entry of the log, or the first one after the restored ones ({@link RestoredEnd}). If that entry is
   * trimmed, a trim has the identity. A rejoining member does not do this: its log may be older than its
   * cluster, which may have begun with a backup.
   */
  learnIdentity(): void {
    const { store } = this;
    if (store.identity !== null || store.membership !== 'voter' || this.commitIndex === 0) return;
    const identity = this.committedIdentity();
    if (identity !== null) store.setIdentity(identity);
  }

  private committedIdentity(): string | null {
    const { restored = null } = this.store;
    const index = (restored?.index ?? 0) + 1;
    if (index > this.commitIndex) return null;
    const first = this.entryAt(index);
    if (first === null) return this.trims.identityTo(this.commitIndex, restored?.origin);
    return restored === null ? entryIdentity(first) : restoredIdentity(restored, first);
  }

  /** Gives entries to the store. Raises {@link savedIndex} when the store reports them to be on disk. */
  private write(entries: readonly Entry[], commitIndex: number): void {
    const { replacements } = this;
    const last = entries.at(-1);
    let hasReturned = false;
    this.unreported++;
    this.store.append(entries, commitIndex, (failure) => {
      this.unreported--;
      if (failure === null && replacements === this.replacements)
        this.savedIndex = last?.index ?? this.savedIndex;
      if (hasReturned) this.onSaved(failure);
    });
    hasReturned = true;
  }

  private addStaged(entry: Entry, id: PushId | null): void {
    this.pushes.add(entry.index, this.names.add(entry) ? null : id);
    this.trims.add(entry);
    this.orders.add(entry);
    this.recent.add(entry);
    this.staged.push(entry);
    this.stagedBytes += entry.bytes.length;
    this.uncommitted.add(entry.index, entry.bytes.length);
  }

  /** Remembers a leader's entries, and returns them as they are kept in memory. */
  private keep(entries: readonly Entry[]): readonly Entry[] {
    if (!entries.every(isPlainLog)) this.saveLevelOf(entries);
    for (const entry of entries) {
      this.pushes.add(entry.index, this.names.add(entry) ? null : entryPushId(entry));
      this.trims.add(entry);
      this.orders.add(entry);
    }
    return this.recent.addReceived(entries);
  }

  /** Entries of a new feature may arrive before the heartbeat that reports its level. */
  private saveLevelOf(entries: readonly Entry[]): void {
    if (this.level < ERASURE.level && entries.some(isOfErasure)) saveLevel(this.store, ERASURE.level);
    if (this.level < TRANSACTIONS.level && entries.some(isRunOrTtl))
      saveLevel(this.store, TRANSACTIONS.level);
    if (this.level < PAIRS.level && entries.some(isPairEntry)) saveLevel(this.store, PAIRS.level);
  }

  private truncateFrom(from: number): void {
    this.recent.truncateFrom(from);
    this.pushes.truncateFrom(from);
    this.trims.truncateFrom(from);
    this.orders.truncateFrom(from);
  }
}

/**
 * Whether entries continue the Raft log after a point. The hash, index, term and log number of each are
 * compared with the one before.
 */
function follow(entries: readonly Entry[], after: LogPoint | null): boolean {
  let previous = after;
  for (const entry of entries) {
    if (chainFault(entry, previous) !== null) return false;
    previous = entry;
  }
  return true;
}
