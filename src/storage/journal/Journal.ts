import { join } from 'node:path';
import { invariant, StartError, MalformedEntryError } from '../../shared/errors';
import type { Entry } from '../../entry/Entry';
import { decodePoint, encodePoint, POINT_BYTES, type LogPoint } from '../../entry/LogPoint';
import { decodeEntries, encodeEntries, LENGTH_BYTES } from '../../entry/entryFrames';
import { damaged } from '../storeErrors';
import { laterVersion } from '../laterVersion';
import type { HardState } from '../LogStore';
import type { StoredExtent } from '../segments/Segment';
import type { RunningSync, StoreDisk, StoreFile } from '../StoreDisk';
import type { StoreLimits } from '../StoreLimits';
import { JournalFile, type FoundGeneration, type NeededGeneration } from './JournalFile';
import type { FoundRecord } from './JournalRecord';

/**
 * The state that a journal saves beside entries. Each record has `commitIndex` and `stored`, and the first
 * record in a file has all fields.
 */
export interface JournalState {
  readonly hardState: HardState;
  readonly commitIndex: number;
  readonly floor: LogPoint;
  readonly stored: StoredExtent;
}

/** The content of a journal: its latest state, and the appends whose entries may not be in segments yet. */
export interface JournalContent extends JournalState {
  /**
   * The entries of each append, in order. An append follows the one before it, replaces the end of it, or
   * follows missing entries that a later append replaces.
   */
  readonly appends: readonly (readonly Entry[])[];
  /** The path of the newest file. */
  readonly path: string;
}

/** An older generation (one use of a journal file) with entries that are not in synced segments yet. */
interface OlderGeneration {
  readonly file: JournalFile;
  /** The highest index of an entry in this generation that no later record has replaced. */
  highest: number;
}

/** A journal file whose records are no longer needed, so that it can be reused. */
interface SpareFile {
  readonly file: JournalFile;
  /**
   * The number of records that the current file had when this file became spare. A later record says on disk
   * that this file is spare.
   */
  readonly knownAt: number;
}

/** The names of a journal's files. */
export const JOURNAL_NAME = /^journal-\d+$/;

/**
 * The least number of files. Two are used alternately, and a third while a sync of segments is slow. They are
 * kept, because making a file takes as long as writing a hundred records.
 */
const FILES_MIN = 3;

/**
 * The latest changes of a store, until its segments have the entries: term and vote, commitIndex, and
 * appends, in order. Each change is one write and one sync.
 *
 * The journal has files of a fixed length, which are used in rotation. Each use of a file is a generation.
 * When a file is full, the next generation begins. It starts with the current state, and a list of the older
 * generations that are still needed because some of their entries are not in segments. Nothing is copied from
 * one generation to the next. A file is reused when its generation is no longer needed, and a record on disk
 * says so.
 *
 * Only the last record of the last generation may be incomplete after a crash: it was never reported as
 * durable. Any other damage is reported. Even a missing file is noticed, since each generation names the next
 * one.
 */
export class Journal {
  /** `stored.first` in the last record that this process has synced. Only this class sets it. */
  recordedFirst = 0;
  private current: JournalFile | null = null;
  /** The highest index of an entry in the current file. */
  private highest = 0;
  private older: OlderGeneration[] = [];
  private spare: SpareFile[] = [];
  /** The previous file. It gets its `closing` record only after a record of the current file is synced. */
  private unclosed: JournalFile | null = null;
  /** Whether the last record still lacks the end marker that {@link seal} writes. */
  private isOpenEnded = false;
  /** The state in the last record, while another thread syncs it. Nothing may be written meanwhile. */
  private syncing: JournalState | null = null;
  /** The files that {@link wipe} has yet to zero. */
  private unwiped = new Set<JournalFile>();
  private readonly scratch: Buffer;

  constructor(
    private readonly disk: StoreDisk,
    private readonly limits: StoreLimits,
  ) {
    this.scratch = Buffer.alloc(limits.JOURNAL_BYTES);
    const names = disk.names('').filter((name) => JOURNAL_NAME.test(name));
    try {
      for (const name of names.sort()) this.addFile(name, openListed(disk, name));
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** Whether the journal has its first record, so that it can take further ones. */
  get hasBegun(): boolean {
    return this.current !== null;
  }

  /**
   * Reads the content; null when the journal has never begun. Call this once, before all other methods.
   *
   * @throws StartError DATA_DAMAGED
   */
  read(): JournalContent | null {
    const begun = this.spare.map(({ file }) => file).filter((file) => file.readOpening());
    let newest: JournalFile | null = null;
    for (const file of begun) if (newest === null || file.sequence > newest.sequence) newest = file;
    return newest === null ? null : this.recover(newest, begun);
  }

  /** Makes the first files. So a disk without space for them is reported at the start. */
  makeFiles(): void {
    for (const { file } of this.spare) if (file.records === 0) file.clear();
    while (this.files().length < FILES_MIN) this.makeFile();
  }

  /** Writes and syncs the first record of a new journal. */
  begin(state: JournalState): void {
    invariant(this.current === null, () => 'a journal begins twice');
    this.rotate(state);
    this.sync(state);
  }

  /** The disk space of all files, bytes. */
  get bytes(): number {
    const files = this.older.length + this.spare.length + (this.current === null ? 0 : 1);
    return files * this.limits.JOURNAL_BYTES;
  }

  /**
   * Whether the journal has too many files. Then the caller must sync the segments before the next
   * {@link rotate}.
   */
  get isLong(): boolean {
    return this.files().length >= this.limits.JOURNAL_FILES_MAX;
  }

  /**
   * Whether the journal has more files than an idle store needs. {@link rotate} removes those whose entries
   * are in synced segments.
   */
  get hasGrown(): boolean {
    return this.files().length > FILES_MIN;
  }

  /** Whether a record of these entries fits into the current file. If not, call {@link rotate} first. */
  hasRoomFor(entries: readonly Entry[]): boolean {
    return this.currentFile().hasRoomFor(entries);
  }

  /**
   * Whether these entries need a {@link rotate} that would first write and sync a record that says which
   * files may be reused. The caller can avoid that blocking sync with an empty append, which records the same
   * fact.
   */
  needsRecordBefore(entries: readonly Entry[]): boolean {
    return this.hasUnrecordedSpares && !this.hasRoomFor(entries) && this.hasRoomFor([]);
  }

  /** Writes entries and commitIndex to disk. */
  append(entries: readonly Entry[], state: JournalState): void {
    this.currentFile().write('append', entries, state);
    this.noteEntries(entries);
    this.sync(state);
  }

  /**
   * Writes entries and commitIndex, and begins their sync ({@link StoreFile.beginSync}). Returns null if they
   * are on disk already. Otherwise call {@link endAppend} after the sync, before any other write.
   */
  beginAppend(
    entries: readonly Entry[],
    state: JournalState,
    done: (error: Error | null) => void,
  ): RunningSync | null {
    const current = this.currentFile();
    current.write('append', entries, state);
    this.noteEntries(entries);
    const running = current.beginSync(done);
    if (running === null) this.synced(state);
    else this.syncing = state;
    return running;
  }

  /** Completes a {@link beginAppend} whose sync has succeeded on another thread. */
  endAppend(): void {
    const state = this.syncing;
    invariant(state !== null, () => 'the end of an append that has not begun');
    this.syncing = null;
    this.synced(state);
  }

  /**
   * Records on disk that the log begins after the state's floor, with these entries, which replace all
   * others.
   */
  beginAt(entries: readonly Entry[], state: JournalState): void {
    const body = Buffer.concat([encodePoint(state.floor), encodeEntries(entries)]);
    this.currentFile().write('begin', body, state);
    this.noteEntries(entries);
    this.sync(state);
  }

  /** Writes the state's term and vote to disk. */
  saveHardState(state: JournalState): void {
    this.save(state, (file) => file.writeHardState(state.hardState, state));
  }

  /** Writes the state's floor to disk. */
  saveFloor(state: JournalState): void {
    this.save(state, (file) => file.writeFloor(state.floor, state));
  }

  /**
   * Writes an end marker (a `seal` record) after the last record, unless there is one. From then on, damage
   * to that record is reported, and not mistaken for a torn write.
   */
  seal(state: JournalState): void {
    if (!this.isOpenEnded) return;
    this.currentFile().seal(state);
    this.isOpenEnded = false;
  }

  /**
   * Switches to the next journal file, and writes this state as its first record. That is synced with the
   * next record.
   */
  rotate(state: JournalState): void {
    const { current } = this;
    this.retire(state.stored.index);
    if (current !== null) this.recordSpares(current, state);
    const next = this.firstSpare();
    // The current generation is always listed as needed. Recovery decides by `stored` whether it still is.
    if (current !== null) this.older.push({ file: current, highest: this.highest });
    next.begin(
      {
        sequence: (current?.sequence ?? 0) + 1,
        previous: current?.generation ?? null,
        needed: this.older.map(neededOf),
        hardState: state.hardState,
        floor: encodePoint(state.floor).toString('hex'),
      },
      state,
    );
    this.current = next;
    this.highest = 0;
    this.unclosed = current;
    // The file stays among the spares until here, so that `close` finds it after a failed write.
    this.spare = this.spare.slice(1).map(({ file }) => ({ file, knownAt: 0 }));
  }

  /**
   * Marks as reusable the older files that have no entries after `storedIndex`. The segments must be synced
   * up to that index.
   */
  retire(storedIndex: number): void {
    const isNeeded = ({ highest }: OlderGeneration): boolean => highest > storedIndex;
    for (const { file } of this.older.filter((generation) => !isNeeded(generation)))
      this.spare.push({ file, knownAt: this.current?.records ?? 0 });
    this.older = this.older.filter(isNeeded);
  }

  /** Makes {@link wipe} zero all present records, and the old ones at the ends of reused files. */
  beginWipe(): void {
    this.unwiped = new Set(this.files());
  }

  get isWiped(): boolean {
    return !this.files().some((file) => this.unwiped.has(file));
  }

  /**
   * Writes and syncs one record or one file of zeros. Returns false instead if the rest must wait until its
   * entries are in synced segments.
   */
  wipe(state: JournalState): boolean {
    this.retire(state.stored.index);
    const file = this.spare.find((spare) => this.unwiped.has(spare.file))?.file;
    if (file === undefined) {
      // With a wiped file as its successor, the current one can become spare too.
      if (this.spare.length === 0 || !this.unwiped.has(this.currentFile())) return false;
      this.rotate(state);
      this.sync(state);
    } else if (this.hasUnrecordedSpares || this.unclosed !== null) this.saveHardState(state);
    else {
      file.wipe();
      this.unwiped.delete(file);
    }
    return true;
  }

  close(): void {
    for (const file of this.files()) file.release();
  }

  private recover(newest: JournalFile, files: readonly JournalFile[]): JournalContent {
    const { opening, records, next, damagedAt } = newest.read();
    if (damagedAt !== null) throw damaged(newest.path, `is damaged at byte ${damagedAt}`);
    if (next !== null)
      throw damaged(newest.path, `refers to generation ${next}, which is in no other journal`);
    newest.rewriteLast();
    const { commitIndex, stored } = records.at(-1) ?? records[0];
    const hardState = records.reduce<HardState>(
      (last, record) => (record.kind === 'hardState' ? newest.hardStateOf(record) : last),
      opening.hardState,
    );
    const floor = records.reduce<LogPoint>(
      (last, record) => floorIn(newest, record) ?? last,
      decoding(newest, () => decodePoint(Buffer.from(opening.floor, 'hex'))),
    );
    const own = records.map((record) => entriesIn(newest, record)).filter(({ length }) => length > 0);
    const firstIndex = Math.min(...own.map(([first]) => first?.index ?? Infinity));
    const appends: (readonly Entry[])[] = [];
    const found = new Map<JournalFile, FoundGeneration>();
    for (const needed of opening.needed) {
      const highest = Math.min(needed.highest, firstIndex - 1);
      if (highest <= stored.index) continue;
      const file = this.neededFile(needed, files);
      this.older.push({ file, highest });
      const generation = readNeeded(file, needed);
      found.set(file, generation);
      for (const record of generation.records) appends.push(entriesIn(file, record));
    }
    this.current = newest;
    this.isOpenEnded = true;
    this.highest = Math.max(0, ...own.map((entries) => entries.at(-1)?.index ?? 0));
    this.spare = this.spare.filter(
      ({ file }) => file !== newest && !this.older.some((generation) => generation.file === file),
    );
    const state = { hardState, commitIndex, floor, stored };
    // A crash may have come after the first record of the newest file, and before the `closing` record of the
    // previous file. Then that record is written now.
    const previous = files.find(({ generation }) => generation === opening.previous);
    if (previous !== undefined && (found.get(previous) ?? previous.read()).next === null)
      previous.close(newest.generation, state);
    return { ...state, appends: [...appends, ...own].filter(({ length }) => length > 0), path: newest.path };
  }

  /**
   * Notes that the current file has these entries. They replace all entries from the first one's index on.
   */
  private noteEntries(entries: readonly Entry[]): void {
    const first = entries[0];
    const last = entries.at(-1);
    if (first === undefined || last === undefined) return;
    for (const generation of this.older) generation.highest = Math.min(generation.highest, first.index - 1);
    this.highest = last.index;
  }

  private neededFile({ name, generation }: NeededGeneration, files: readonly JournalFile[]): JournalFile {
    const file = files.find((candidate) => candidate.generation === generation);
    if (file !== undefined) return file;
    throw damaged(
      join(this.disk.place, name),
      `is damaged at byte 0, or missing: generation ${generation} began there`,
    );
  }

  /**
   * Writes a short record to disk. If it does not fit, the journal switches to the next file, whose first
   * record has the whole state.
   */
  private save(state: JournalState, write: (file: JournalFile) => void): void {
    if (!this.currentFile().hasRoomFor([])) this.rotate(state);
    else write(this.currentFile());
    this.sync(state);
  }

  private sync(state: JournalState): void {
    this.currentFile().sync();
    this.synced(state);
  }

  private synced(state: JournalState): void {
    this.recordedFirst = state.stored.first;
    this.isOpenEnded = true;
    this.unclosed?.close(this.currentFile().generation, state);
    this.unclosed = null;
  }

  /**
   * Records on disk that the content of the spare files is no longer needed. This must happen before such a
   * file is reused or removed.
   */
  private recordSpares(current: JournalFile, state: JournalState): void {
    if (this.hasUnrecordedSpares) {
      current.writeHardState(state.hardState, state);
      current.sync();
    }
    while (this.spare.length > 1 && this.files().length > FILES_MIN) {
      const removed = this.spare.pop();
      removed?.file.release();
      if (removed !== undefined) this.disk.remove(removed.file.name);
    }
  }

  private get hasUnrecordedSpares(): boolean {
    const { records } = this.currentFile();
    return this.spare.some(({ knownAt }) => records <= knownAt);
  }

  private firstSpare(): JournalFile {
    if (this.spare.length === 0) this.makeFile();
    const [first] = this.spare;
    invariant(first !== undefined, () => 'a file was made and is not there');
    return first.file;
  }

  private makeFile(): void {
    const taken = new Set(this.files().map(({ name }) => name));
    let number = 0;
    while (taken.has(`journal-${number}`)) number++;
    const name = `journal-${number}`;
    this.addFile(name, this.disk.create(name)).allocate();
    this.disk.syncNames('');
  }

  private addFile(name: string, file: StoreFile): JournalFile {
    const added = new JournalFile(name, file, this.limits.JOURNAL_BYTES, this.scratch);
    this.spare.push({ file: added, knownAt: 0 });
    return added;
  }

  /** All files, each once. If reading has failed, a file in use may still be listed as spare, too. */
  private files(): JournalFile[] {
    const files = new Set([...this.older, ...this.spare].map(({ file }) => file));
    if (this.current !== null) files.add(this.current);
    return [...files];
  }

  private currentFile(): JournalFile {
    invariant(this.current !== null, () => 'a record before the journal has begun');
    invariant(this.syncing === null, () => 'a record before the last one is synced');
    return this.current;
  }
}

/**
 * Bytes of entries that fit into one record, in a journal file of this length. The rest is for the file's
 * first record, a floor, and the records that end the file.
 */
export function entryRoomOf(journalBytes: number): number {
  return Math.floor(journalBytes / 2) - LENGTH_BYTES;
}

/** @throws StartError STORE_FAILED */
function openListed(disk: StoreDisk, name: string): StoreFile {
  const file = disk.open(name);
  if (file !== null) return file;
  throw new StartError(
    'STORE_FAILED',
    `${join(disk.place, name)} is a broken link: remove it, then start again`,
  );
}

function neededOf({ file, highest }: OlderGeneration): NeededGeneration {
  return { name: file.name, generation: file.generation, hash: file.hash, highest };
}

function readNeeded(file: JournalFile, { hash }: NeededGeneration): FoundGeneration {
  const generation = file.read();
  const { damagedAt } = generation;
  if (file.hash === hash) return generation;
  throw damaged(
    file.path,
    damagedAt === null ? 'ends before its last record' : `is damaged at byte ${damagedAt}`,
  );
}

function entriesIn(file: JournalFile, { kind, body }: FoundRecord): Entry[] {
  if (kind === 'append') return decoding(file, () => decodeEntries(body));
  return kind === 'begin' ? decoding(file, () => decodeEntries(body.subarray(POINT_BYTES))) : [];
}

function floorIn(file: JournalFile, { kind, body }: FoundRecord): LogPoint | null {
  return kind === 'floor' || kind === 'begin' ? decoding(file, () => decodePoint(body)) : null;
}

function decoding<Content>({ path }: JournalFile, decode: () => Content): Content {
  try {
    return decode();
  } catch (error) {
    if (!(error instanceof MalformedEntryError)) throw error;
    // The record's hash is correct, so it is not damaged. A later version wrote it, in a form unknown here.
    throw laterVersion(path, null, error);
  }
}
