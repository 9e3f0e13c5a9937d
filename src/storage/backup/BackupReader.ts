import { createHash } from 'node:crypto';
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { entryHash, parseEntry, isRunOrTtl, type Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import { MalformedEntryError, FileError, toError } from '../../errors';
import { LENGTH_BYTES, readEntryLength } from '../../entry/entryFrames';
import { continuesRun, endsRun } from '../../entry/run';
import { PairCheck } from '../PairCheck';
import { chainFault } from '../storeRules';
import {
  CHECKSUM_BYTES,
  damagedBackup,
  decodeHead,
  lastIndexOf,
  lastLogOf,
  type BackupHead,
} from './BackupHead';

/** Reads a backup file as a stream. Each returned entry follows the one before it. */
export class BackupReader {
  /** The check for missing pairs. It covers the entries that {@link pages} has returned so far. */
  readonly pairs: PairCheck;

  private constructor(
    readonly head: BackupHead,
    private readonly file: HashedFile,
  ) {
    this.pairs = new PairCheck(head.floor.index, head.hasPairs);
  }

  /** @throws FileError FILE_FAILED, BACKUP_FOREIGN, BACKUP_DAMAGED */
  static open(path: string): BackupReader {
    const file = HashedFile.open(path);
    try {
      return new BackupReader(decodeHead(file), file);
    } catch (error) {
      file.close();
      throw error;
    }
  }

  /**
   * Returns all entries, in pages of at most `maxBytes` (at least one entry). A page never ends inside a run,
   * so it may be longer by that run. The last page is only returned after the head hash and the checksum were
   * found correct. Call this once.
   *
   * @throws FileError BACKUP_DAMAGED, FILE_FAILED
   */
  *pages(maxBytes: number): Generator<readonly Entry[], void> {
    const { floor } = this.head;
    const last = lastIndexOf(this.head);
    let previous: LogPoint = floor;
    let page: Entry[] = [];
    let bytes = 0;
    for (let index = floor.index + 1; index <= last; index++) {
      const entry = this.next(index, previous);
      if (page.length > 0 && bytes + entry.bytes.length > maxBytes && !continuesRun(entry)) {
        yield page;
        page = [];
        bytes = 0;
      }
      page.push(entry);
      this.pairs.add(entry);
      bytes += entry.bytes.length;
      previous = entry;
    }
    this.checkEnd(previous);
    yield page;
  }

  close(): void {
    this.file.close();
  }

  private next(index: number, previous: LogPoint): Entry {
    try {
      const length = readEntryLength(this.file.take(LENGTH_BYTES), 0);
      const entry = parseEntry(this.file.take(length));
      const fault = chainFault(entry, previous) ?? this.runFault(entry);
      if (fault !== null) throw new MalformedEntryError(fault);
      return entry;
    } catch (error) {
      if (!(error instanceof MalformedEntryError)) throw error;
      throw damagedBackup(this.file.path, `is damaged at position ${index}: ${error.message}`, error);
    }
  }

  private runFault(entry: Entry): string | null {
    if (!isRunOrTtl(entry)) return null;
    if (this.head.hasTransactions !== true) return 'its format has no transactions, and no pairs that expire';
    return entry.index === lastIndexOf(this.head) && !endsRun(entry) ? 'a transaction lacks its end' : null;
  }

  private checkEnd(last: LogPoint): void {
    const { file, head } = this;
    if (entryHash(last).toString('hex') !== head.headHash || last.logNumber !== lastLogOf(head))
      throw damagedBackup(file.path, 'is damaged: its last entry does not match its header');
    const checksum = file.digest();
    if (!file.take(CHECKSUM_BYTES).equals(checksum))
      throw damagedBackup(file.path, 'is damaged: its checksum is wrong');
    if (file.takeUpTo(1).length > 0)
      throw damagedBackup(file.path, `is damaged: bytes follow after its end at ${file.position - 1}`);
  }
}

/** Bytes that are read from the file at once. */
const READ_BYTES = 1024 * 1024;

/** Reads a file once from its beginning to its end, in bounded memory, and hashes it. */
class HashedFile {
  private readonly hash = createHash('sha256');
  /**
   * The bytes that were read and not taken yet. Each read uses a new buffer, so bytes taken earlier stay
   * valid.
   */
  private ahead: Buffer = Buffer.alloc(0);
  private taken = 0;

  private constructor(
    readonly path: string,
    private readonly file: number,
  ) {}

  /** @throws FileError FILE_FAILED when there is no such file or it cannot be read. */
  static open(path: string): HashedFile {
    // Non-blocking: opening a pipe would otherwise wait for its writer.
    const file = attempt(path, () => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK));
    if (attempt(path, () => fstatSync(file)).isFile()) return new HashedFile(path, file);
    closeSync(file);
    throw new FileError('FILE_FAILED', `${path} is not a file: name one that mokka-cluster backup wrote`);
  }

  /** The number of bytes taken, which is the offset of the next one. */
  get position(): number {
    return this.taken;
  }

  /** Returns the next bytes. There are fewer than `length` only at the file's end. */
  takeUpTo(length: number): Buffer {
    if (this.ahead.length < length) this.readAhead(length);
    const bytes = this.ahead.subarray(0, length);
    this.ahead = this.ahead.subarray(bytes.length);
    this.taken += bytes.length;
    this.hash.update(bytes);
    return bytes;
  }

  /** Returns the next bytes. @throws FileError BACKUP_DAMAGED when the file ends before. */
  take(length: number): Buffer {
    const bytes = this.takeUpTo(length);
    if (bytes.length === length) return bytes;
    throw damagedBackup(this.path, `is truncated: it ends after ${this.taken} bytes`);
  }

  /** Reads the rest of the file. Returns whether the checksum at its end is correct. */
  endsWithChecksum(): boolean {
    const { size } = attempt(this.path, () => fstatSync(this.file));
    while (this.taken < size - CHECKSUM_BYTES)
      if (this.takeUpTo(Math.min(READ_BYTES, size - CHECKSUM_BYTES - this.taken)).length === 0) return false;
    const checksum = this.digest();
    return this.takeUpTo(CHECKSUM_BYTES).equals(checksum);
  }

  /** sha256 over all bytes taken. */
  digest(): Buffer {
    return this.hash.copy().digest();
  }

  close(): void {
    closeSync(this.file);
  }

  private readAhead(length: number): void {
    const bytes = Buffer.allocUnsafe(Math.max(length, READ_BYTES));
    let filled = this.ahead.copy(bytes);
    for (let read = 1; read > 0 && filled < bytes.length; filled += read)
      read = attempt(this.path, () => readSync(this.file, bytes, filled, bytes.length - filled, null));
    this.ahead = bytes.subarray(0, filled);
  }
}

function attempt<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new FileError('FILE_FAILED', `cannot read ${path}: ${toError(cause).message}`, { cause });
  }
}
