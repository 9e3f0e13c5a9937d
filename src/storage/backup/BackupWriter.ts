import { createHash } from 'node:crypto';
import {
  closeSync,
  existsSync,
  fsyncSync,
  ftruncateSync,
  lstatSync,
  openSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import { FileError, invariant, toError } from '../../errors';
import { BACKUP_ROOM_BYTES_MIN } from '../../limits';
import { FILE_MODE, writeWhole } from '../directory/durableFile';
import { syncDirectory } from '../../system/files';
import { entryHash, type Entry } from '../../entry/Entry';
import { endsRun } from '../../entry/run';
import { encodeHead, lastIndexOf, type BackupHead } from './BackupHead';
import { encodeEntries } from '../../entry/entryFrames';

/**
 * Writes a backup file. Its name is OUT.partial until it is complete and on disk, then OUT. It overwrites
 * nothing. The caller must end with {@link finish} or {@link abandon}.
 */
export class BackupWriter {
  private readonly hash = createHash('sha256');
  private head: BackupHead | null = null;
  private last: Entry | null = null;

  private constructor(
    private readonly path: string,
    private readonly partial: string,
    private readonly file: number,
  ) {}

  /** Creates the file, and checks that its disk is not full. @throws FileError TARGET_EXISTS, FILE_FAILED */
  static create(out: string): BackupWriter {
    const path = resolve(out);
    const partial = `${path}.partial`;
    refuseExisting(path);
    const file = attempt(partial, () => openSync(partial, 'wx', FILE_MODE));
    const writer = new BackupWriter(path, partial, file);
    try {
      attempt(partial, () => {
        writeWhole(file, Buffer.alloc(BACKUP_ROOM_BYTES_MIN), 0);
        fsyncSync(file);
        ftruncateSync(file);
      });
      return writer;
    } catch (error) {
      writer.abandon();
      throw error;
    }
  }

  /** Writes the header. Call this first. @throws FileError FILE_FAILED */
  begin(head: BackupHead): void {
    this.head = head;
    this.put(encodeHead(head));
  }

  /** Writes the next entries, which the caller must have checked. @throws FileError FILE_FAILED */
  write(entries: readonly Entry[]): void {
    this.last = entries.at(-1) ?? this.last;
    this.put(encodeEntries(entries));
  }

  /**
   * Writes the checksum, syncs the file, and gives it its final name.
   *
   * @throws FileError TARGET_EXISTS, FILE_FAILED
   */
  finish(): void {
    const { path, partial, file, head, last } = this;
    invariant(
      head !== null && last?.index === lastIndexOf(head) && entryHash(last).toString('hex') === head.headHash,
      () => `a backup of ${String(head?.entries)} entries ends at ${String(last?.index)}`,
    );
    invariant(endsRun(last), () => `a backup ends at ${last.index}, inside a run`);
    this.put(this.hash.copy().digest());
    attempt(partial, () => fsyncSync(file));
    refuseExisting(path);
    attempt(path, () => {
      renameSync(partial, path);
      syncDirectory(dirname(path));
    });
    closeSync(file);
  }

  /** Removes the partial file. */
  abandon(): void {
    closeSync(this.file);
    rmSync(this.partial, { force: true });
  }

  private put(bytes: Buffer): void {
    this.hash.update(bytes);
    attempt(this.partial, () => writeWhole(this.file, bytes, null));
  }
}

/**
 * @throws FileError TARGET_EXISTS when anything has this name, even a symbolic link whose target is missing.
 */
function refuseExisting(path: string): void {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return;
  if (!stats.isFile() && !stats.isDirectory() && !stats.isSymbolicLink())
    throw new FileError(
      'TARGET_EXISTS',
      `${path} is a pipe or a device: name a file that does not exist yet`,
    );
  throw new FileError('TARGET_EXISTS', `${path} already exists: name another file, or move it aside first`);
}

function attempt<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    const { code, message }: NodeJS.ErrnoException = toError(cause);
    if (code === 'EEXIST')
      throw new FileError(
        'TARGET_EXISTS',
        `${path} already exists: another backup is writing it, or was killed; if none is running, remove it`,
        { cause },
      );
    const advice = existsSync(dirname(path))
      ? 'check that this user may write there and that the disk has space'
      : 'make its directory first';
    throw new FileError('FILE_FAILED', `cannot write ${path}: ${message}; ${advice}`, { cause });
  }
}
