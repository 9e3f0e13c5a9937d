import { createHash } from 'node:crypto';
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { FileError, toError } from '../shared/errors';
import { readWhole } from '../storage/directory/durableFile';
import { CHECKSUM_BYTES, damagedBackup } from './BackupHead';

/** Bytes that are read from the file at once. */
const READ_BYTES = 1024 * 1024;

/** Reads a file once from its beginning to its end, in bounded memory, and hashes it. */
export class HashedFile {
  private readonly hash = createHash('sha256');
  /** The bytes that were read last. Each read uses a new buffer, so bytes taken earlier stay valid. */
  private buffer: Buffer = Buffer.alloc(0);
  /** The bytes of `buffer` that are taken. They are hashed together, which is quicker than one by one. */
  private used = 0;
  private taken = 0;

  private constructor(
    readonly path: string,
    private readonly file: number,
    private readonly size: number,
  ) {}

  /** @throws FileError FILE_FAILED when there is no such file or it cannot be read. */
  static open(path: string): HashedFile {
    // Non-blocking: opening a pipe would otherwise wait for its writer.
    const file = attempt(path, () => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK));
    const stats = attempt(path, () => fstatSync(file));
    if (stats.isFile()) return new HashedFile(path, file, stats.size);
    closeSync(file);
    throw new FileError('FILE_FAILED', `${path} is not a file: name one that mokka-cluster backup wrote`);
  }

  /** The number of bytes taken, which is the offset of the next one. */
  get position(): number {
    return this.taken;
  }

  /** Returns the next bytes. There are fewer than `length` only at the file's end. */
  takeUpTo(length: number): Buffer {
    if (this.used + length > this.buffer.length) this.readAhead(length);
    const bytes = this.buffer.subarray(this.used, this.used + length);
    this.used += bytes.length;
    this.taken += bytes.length;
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
    const { size } = this;
    while (this.taken < size - CHECKSUM_BYTES)
      if (this.takeUpTo(Math.min(READ_BYTES, size - CHECKSUM_BYTES - this.taken)).length === 0) return false;
    const checksum = this.digest();
    return this.takeUpTo(CHECKSUM_BYTES).equals(checksum);
  }

  /** Returns the bytes at the file's end, without taking them. */
  lastBytes(length: number): Buffer {
    const bytes = Buffer.alloc(length);
    attempt(this.path, () => readWhole(this.file, bytes, Math.max(0, this.size - length)));
    return bytes;
  }

  /** sha256 over all bytes taken. */
  digest(): Buffer {
    return this.hash.copy().update(this.buffer.subarray(0, this.used)).digest();
  }

  close(): void {
    closeSync(this.file);
  }

  private readAhead(length: number): void {
    const bytes = Buffer.allocUnsafe(Math.max(length, Math.min(READ_BYTES, this.size - this.taken)));
    this.hash.update(this.buffer.subarray(0, this.used));
    let filled = this.buffer.copy(bytes, 0, this.used);
    for (let read = 1; read > 0 && filled < bytes.length; filled += read)
      read = attempt(this.path, () => readSync(this.file, bytes, filled, bytes.length - filled, null));
    this.buffer = bytes.subarray(0, filled);
    this.used = 0;
  }
}

function attempt<T>(path: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new FileError('FILE_FAILED', `cannot read ${path}: ${toError(cause).message}`, { cause });
  }
}
