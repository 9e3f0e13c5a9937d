import { createHash } from 'node:crypto';
import { closeSync, fdatasync, fsyncSync, lstatSync, openSync, renameSync, rmSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { FileError, invariant, toError } from '../shared/errors';
import { FILE_MODE, writeWhole } from '../storage/directory/durableFile';
import { syncDirectory } from '../system/files';
import { type Entry, entryHashHex } from '../entry/Entry';
import { endsRun } from '../entry/run';
import { encodeHead, lastIndexOf, type BackupHead } from './BackupHead';
import { encodeEntries } from '../entry/entryFrames';
import { MiB } from '../limits/bytes';

/**
 * A backup is synced in the background after this many bytes. One long sync at its end would hold up the
 * syncs of a node on the same disk.
 */
export const BACKUP_SYNC_BYTES = 8 * MiB;

/**
 * Writes a backup file. Its name is OUT.partial until it is complete and on disk, then OUT. It overwrites
 * nothing. It only appends, because a mount of an object store can neither seek nor truncate.
 */
export class BackupWriter {
  private readonly hash = createHash('sha256');
  private head: BackupHead | null = null;
  private last: Entry | null = null;
  private unsyncedBytes = 0;
  /** The result of the last sync in the background. */
  private sync: Promise<Error | null> = Promise.resolve(null);

  private constructor(
    private readonly path: string,
    private readonly partial: string,
    private readonly file: number,
  ) {}

  /**
   * Creates the file, and lets `fill` write its content. If anything fails, no file remains.
   *
   * @throws FileError TARGET_EXISTS, FILE_FAILED; the errors of `fill`
   */
  static async write<T>(out: string, fill: (writer: BackupWriter) => Promise<T>): Promise<T> {
    const path = resolve(out);
    const partial = `${path}.partial`;
    refuseExisting(path);
    const file = attempt(partial, () => openSync(partial, 'wx', FILE_MODE));
    const writer = new BackupWriter(path, partial, file);
    try {
      const result = await fill(writer);
      await writer.synced();
      writer.finish();
      closeSync(file);
      return result;
    } catch (error) {
      await writer.sync;
      closeSync(file);
      rmSync(partial, { force: true });
      throw error;
    }
  }

  /** Writes the header. Call this first. @throws FileError FILE_FAILED */
  begin(head: BackupHead): void {
    this.head = head;
    this.put(encodeHead(head));
  }

  /** Writes the next entries, which the caller must have checked. @throws FileError FILE_FAILED */
  async add(entries: readonly Entry[]): Promise<void> {
    this.last = entries.at(-1) ?? this.last;
    this.put(encodeEntries(entries));
    if (this.unsyncedBytes < BACKUP_SYNC_BYTES) return;
    await this.synced();
    this.unsyncedBytes = 0;
    this.sync = new Promise((done) => fdatasync(this.file, done));
  }

  /**
   * Writes the checksum, syncs the file, and gives it its final name.
   *
   * @throws FileError TARGET_EXISTS, FILE_FAILED
   */
  private finish(): void {
    const { path, partial, file, head, last } = this;
    invariant(
      head !== null && last?.index === lastIndexOf(head) && entryHashHex(last) === head.headHash,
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
  }

  /** Waits for the sync in the background. The system may report a failed write to that sync only. */
  private async synced(): Promise<void> {
    const error = await this.sync;
    if (error !== null) throw writeFailed(this.partial, error);
  }

  private put(bytes: Buffer): void {
    this.hash.update(bytes);
    this.unsyncedBytes += bytes.length;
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
    throw writeFailed(path, cause);
  }
}

function writeFailed(path: string, cause: unknown): FileError {
  const { code, message }: NodeJS.ErrnoException = toError(cause);
  if (code === 'EEXIST')
    return new FileError(
      'TARGET_EXISTS',
      `${path} already exists: another backup is writing it, or was killed; if none is running, remove it`,
      { cause },
    );
  const advice =
    code === 'ENOENT'
      ? 'make its directory first'
      : 'check that this user may write there and that the disk has space';
  return new FileError('FILE_FAILED', `cannot write ${path}: ${message}; ${advice}`, { cause });
}
