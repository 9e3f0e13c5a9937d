import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { invariant } from '../../shared/errors';
import type { Entry } from '../../entry/Entry';
import { encodePoint, POINT_BYTES, type LogPoint } from '../../entry/LogPoint';
import { damaged } from '../storeErrors';
import { readProven, refuseStamped } from '../laterVersion';
import type { HardState } from '../LogStore';
import { SECTOR_BYTES, type RunningSync, type StoreFile } from '../StoreDisk';
import {
  decodeRecord,
  encodeRecord,
  GENERATION_BYTES,
  NO_HASH,
  recordBytes,
  type RecordKind,
  type FoundRecord,
  type JournalRecord,
  type RecordPosition,
} from './JournalRecord';

const hex = (bytes: number): z.ZodString => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));
const count = z.number().int().nonnegative();
const generationName = hex(GENERATION_BYTES);
const hardStateSchema = z.strictObject({ term: count, votedFor: z.string().nullable() });
const neededSchema = z.strictObject({
  /** The name of the generation's file. */
  name: z.string(),
  generation: generationName,
  /** The hash of the generation's last record. */
  hash: hex(32),
  /** The highest index of an entry in the generation that no later record has replaced. */
  highest: count,
});
const openingSchema = z.strictObject({
  /** The generation's number: 1, 2, 3, … The one with the highest number is the current one. */
  sequence: count,
  /** The id of the previous generation; null for the first one. */
  previous: generationName.nullable(),
  /** Older generations whose entries are not all in segments yet, in order. */
  needed: z.array(neededSchema),
  hardState: hardStateSchema,
  /** The log's floor, as {@link encodePoint} encodes it. */
  floor: hex(POINT_BYTES),
});
const closingSchema = z.strictObject({ next: generationName });

/**
 * An older generation (one use of a journal file) that recovery needs, because the segments lack some of its
 * entries.
 */
export type NeededGeneration = z.infer<typeof neededSchema>;

/** The content of the first record in a journal file, which is the file's header. */
export type Opening = z.infer<typeof openingSchema>;

/** The part of the store's state that is in every record. */
type RecordedState = Pick<JournalRecord, 'commitIndex' | 'stored'>;

/** A generation as read from disk: the records that were written since the journal file was last reused. */
export interface FoundGeneration {
  readonly opening: Opening;
  /** The header record and the records after it, in order. */
  readonly records: readonly [FoundRecord, ...FoundRecord[]];
  /** The id of the next generation, from this one's `closing` record; null if it has no such record. */
  readonly next: string | null;
  /**
   * The offset of a damaged record that has later records of the generation after it; null: there is none.
   */
  readonly damagedAt: number | null;
}

/**
 * One file of a journal. It is preallocated, so a record costs one write and one sync.
 *
 * The file is reused. Each use is called a generation, and has a random id that is in all its records. Its
 * first record is a header, called the opening. Records of earlier generations may remain after the current
 * ones, and are never read.
 */
export class JournalFile {
  private position: RecordPosition | null = null;
  private end = 0;
  /** The offset of the last record. */
  private lastAt = 0;
  private sequenceNumber = 0;

  /** @param scratch a buffer of the file's length, used while a record is written */
  constructor(
    readonly name: string,
    private readonly file: StoreFile,
    private readonly bytes: number,
    private readonly scratch: Buffer,
  ) {}

  get path(): string {
    return this.file.path;
  }

  /** The random id of this use of the file, in hex. The header record must have been read or written. */
  get generation(): string {
    return this.nextPosition().generation.toString('hex');
  }

  get sequence(): number {
    return this.sequenceNumber;
  }

  /** The hash of the last record, in hex. */
  get hash(): string {
    return Buffer.from(this.nextPosition().hash, 'latin1').toString('hex');
  }

  /** The number of records since the file was last reused. */
  get records(): number {
    return this.position?.number ?? 0;
  }

  /** Preallocates the file: fills it with zeros to its full length, and syncs it. */
  allocate(): void {
    const zeros = Buffer.alloc(ALLOCATE_STEP_BYTES);
    for (let at = 0; at < this.bytes; at += zeros.length)
      this.file.write(zeros, at, Math.min(zeros.length, this.bytes - at));
    this.file.sync();
  }

  /** Zeroes all records, of all generations. The file must not be needed any more. */
  wipe(): void {
    this.position = null;
    this.allocate();
  }

  /**
   * Zeroes the first sector of a file that has no valid header record. That prevents this failure:
   *
   * A crash tears a header of two sectors, and only the first sector reaches the disk. After the restart a
   * new header is written there. A second crash tears that too, and only its second sector reaches the disk.
   * If the two headers have equal second sectors, the old header is now complete. Recovery would accept it
   * and the record after it, although that write was never reported as durable, and the node has gone on
   * without it.
   */
  clear(): void {
    const begin = this.readBytes(SECTOR_BYTES);
    if (begin === null || begin.every((byte) => byte === 0)) return;
    this.file.write(Buffer.alloc(SECTOR_BYTES), 0, SECTOR_BYTES);
    this.file.sync();
  }

  /** Reads the header record; false when the file has none. @throws StartError DATA_FOREIGN */
  readOpening(): boolean {
    refuseStamped(this.file, 0);
    return this.openingIn(this.readBytes(Math.min(OPENING_BYTES_MAX, this.bytes))) !== null;
  }

  /**
   * Reads the records of the file's current use. The file must have a header record. New records are then
   * written after the last complete record.
   */
  read(): FoundGeneration {
    const content = this.readBytes(this.bytes);
    const begun = this.openingIn(content);
    if (content === null || begun === null) throw damaged(this.path, 'is damaged at byte 0');
    const { first, opening } = begun;
    const { generation } = this.nextPosition();
    let position = this.nextPosition();
    let at = this.end;
    this.lastAt = 0;
    const records: [FoundRecord, ...FoundRecord[]] = [first];
    let next: string | null = null;
    for (;;) {
      const found = decodeRecord(content, at, position, this.path);
      if (found?.kind === 'closing') next = readProven(this.path, closingSchema, found.body.toString()).next;
      if (found === null || found.kind === 'closing' || found.kind === 'seal') break;
      records.push(found);
      this.lastAt = at;
      position = { generation, number: position.number + 1, hash: found.hash };
      at += found.bytes;
    }
    let damagedAt: number | null = null;
    for (let later = at + SECTOR_BYTES; later < this.bytes; later += SECTOR_BYTES)
      if (generation.equals(content.subarray(later, later + GENERATION_BYTES))) damagedAt = at;
    this.position = position;
    this.end = at;
    return { opening, records, next, damagedAt };
  }

  /** The term and vote in a record of this file. @throws StartError DATA_FOREIGN */
  hardStateOf({ body }: FoundRecord): HardState {
    return readProven(this.path, hardStateSchema, body.toString());
  }

  /**
   * Writes and syncs the last record found by {@link read} again. A killed process may not have synced it.
   * And after a failed sync, the system may treat unwritten data as written, so a sync alone would skip them.
   */
  rewriteLast(): void {
    const last = Buffer.allocUnsafe(this.end - this.lastAt);
    this.file.read(last, this.lastAt);
    this.file.write(last, this.lastAt, last.length);
    this.file.sync();
  }

  /**
   * Begins a new use (generation) of the file: writes a header record with a new random id at offset 0. It is
   * on disk after a {@link sync}.
   */
  begin(opening: Opening, state: RecordedState): void {
    // The file was truncated, or the process that created it was killed before it set the length.
    if (this.file.size !== this.bytes) this.allocate();
    this.position = { generation: randomBytes(GENERATION_BYTES), number: 0, hash: NO_HASH };
    this.end = 0;
    this.sequenceNumber = opening.sequence;
    const body = asJson(opening);
    invariant(
      recordBytes(body) <= OPENING_BYTES_MAX,
      () => `${opening.needed.length} generations are needed`,
    );
    this.write('opening', body, state);
  }

  /**
   * Whether a record with this body fits, together with the records for which {@link KEPT_BYTES} is reserved.
   */
  hasRoomFor(body: Buffer | readonly Entry[]): boolean {
    return this.end + recordBytes(body) + KEPT_BYTES <= this.bytes;
  }

  /**
   * Writes a record, which is on disk after a {@link sync}. The sync must come before the next record, except
   * after the header record.
   */
  write(kind: RecordKind, body: Buffer | readonly Entry[], state: RecordedState): void {
    const position = this.nextPosition();
    const hash = this.put(kind, body, state);
    this.end += recordBytes(body);
    this.position = { generation: position.generation, number: position.number + 1, hash };
  }

  writeHardState(hardState: HardState, state: RecordedState): void {
    this.write('hardState', asJson(hardState), state);
  }

  writeFloor(floor: LogPoint, state: RecordedState): void {
    this.write('floor', encodePoint(floor), state);
  }

  /**
   * Writes an end marker (a `seal` record) after the last record. Without it, recovery would mistake damage
   * to the last record for a torn write, and drop that record. The next record overwrites the end marker.
   */
  seal(state: RecordedState): void {
    this.put('seal', NO_BODY, state);
  }

  /**
   * Ends this use of the file with a `closing` record, which overwrites the end marker. `next` is the
   * generation id of the journal's next file.
   */
  close(next: string, state: RecordedState): void {
    this.put('closing', asJson({ next } satisfies z.infer<typeof closingSchema>), state);
  }

  sync(): void {
    this.file.sync();
  }

  /**
   * Begins a sync, as {@link StoreFile.beginSync} describes. Returns null if the file was synced during the
   * call.
   */
  beginSync(done: (error: Error | null) => void): RunningSync | null {
    if (this.file.beginSync !== undefined) return this.file.beginSync(done);
    this.file.sync();
    return null;
  }

  release(): void {
    this.file.close();
  }

  /** The first bytes of the file; null when the file's length is wrong. */
  private readBytes(count: number): Buffer | null {
    if (this.file.size !== this.bytes) return null;
    const content = Buffer.allocUnsafe(count);
    return this.file.read(content, 0) < count ? null : content;
  }

  /**
   * Parses the header record at the beginning of the file's content; null when there is none. Further records
   * will be written after it.
   */
  private openingIn(content: Buffer | null): { first: FoundRecord; opening: Opening } | null {
    if (content === null) return null;
    const generation = Buffer.from(content.subarray(0, GENERATION_BYTES));
    const first = decodeRecord(content, 0, { generation, number: 0, hash: NO_HASH }, this.path);
    if (first?.kind !== 'opening') return null;
    const opening = readProven(this.path, openingSchema, first.body.toString());
    this.position = { generation, number: 1, hash: first.hash };
    this.end = first.bytes;
    this.sequenceNumber = opening.sequence;
    return { first, opening };
  }

  private put(kind: RecordKind, body: Buffer | readonly Entry[], state: RecordedState): string {
    const bytes = recordBytes(body);
    invariant(this.end + bytes <= this.bytes, () => `no room for a record of ${bytes} bytes`);
    const { commitIndex, stored } = state;
    const hash = encodeRecord(this.scratch, this.nextPosition(), { kind, commitIndex, stored }, body);
    this.file.write(this.scratch, this.end, bytes);
    return hash;
  }

  private nextPosition(): RecordPosition {
    invariant(this.position !== null, () => `${this.name} has no generation`);
    return this.position;
  }
}

/**
 * Bytes at the end of a file that records of entries leave free: for a record of term and vote, and for a
 * `seal` or `closing` record.
 */
const KEPT_BYTES = 2 * SECTOR_BYTES;

/**
 * The size in bytes of each write that fills a new journal file. Linux caches a file in pieces as large as
 * the writes that made it. Each later write and sync walks through its whole piece, which costs 50 % more CPU
 * if the piece is the whole file.
 */
const ALLOCATE_STEP_BYTES = 32 * 1024;

const NO_BODY = Buffer.alloc(0);

/**
 * The largest size in bytes of a header record. It takes 200 bytes for each older file that it lists as
 * needed, and it lists at most 100.
 */
const OPENING_BYTES_MAX = 64 * 1024;

function asJson(content: object): Buffer {
  return Buffer.from(JSON.stringify(content));
}
