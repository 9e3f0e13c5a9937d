import { createHash } from 'node:crypto';
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { BackupError, toError } from '../../errors';
import { CHECKSUM_BYTES, damagedBackup } from './BackupHead';

/** Bytes that are read from the file at once. */
const READ_BYTES = 1024 * 1024;

/** Reads a file once from its beginning to its end, in bounded memory, and hashes it. */
export class HashedFile {
  private readonly hash = createHash('sha256');
  /** The bytes that were read and not taken yet. Each read uses a new buffer, so bytes taken earlier stay valid. */
  private ahead: Buffer = Buffer.alloc(0);
  private taken = 0;

  private constructor(
    readonly path: string,
    private readonly file: number,
  ) {}

  /** @throws BackupError FILE_FAILED when there is no such file or it cannot be read. */
  static open(path: string): HashedFile {
    // Non-blocking: opening a pipe would otherwise wait for its writer.
    const file = attempt(path, () => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK));
    if (attempt(path, () => fstatSync(file)).isFile()) return new HashedFile(path, file);
    closeSync(file);
    throw new BackupError('FILE_FAILED', `${path} is not a file: name one that mokka-cluster backup wrote`);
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

  /** Returns the next bytes. @throws BackupError BACKUP_DAMAGED when the file ends before. */
  take(length: number): Buffer {
    const bytes = this.takeUpTo(length);
    if (bytes.length === length) return bytes;
    throw damagedBackup(this.path, `is cut: it ends after ${this.taken} bytes`);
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
    throw new BackupError('FILE_FAILED', `cannot read ${path}: ${toError(cause).message}`, { cause });
  }
}
