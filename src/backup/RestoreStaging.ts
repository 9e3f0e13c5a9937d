import {
  accessSync,
  constants,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { FileError, StartError, toError } from '../shared/errors';
import { syncDirectory, isPresent } from '../system/files';
import { DirectoryLock } from '../storage/directory/DirectoryLock';
import { FILE_MODE, makeDirectory } from '../storage/directory/durableFile';
import { MARKER_NAME } from '../storage/directory/MarkerFile';
import { JOURNAL_NAME } from '../storage/journal/Journal';
import { RESERVE_NAME } from '../storage/room/DiskSpaceMonitor';
import { RECEIPTS_FOLDER } from '../storage/receipts/ReceiptFiles';
import { SEGMENTS_FOLDER } from '../storage/segments/Segments';
import { codeOf, errorOf } from '../system/systemErrors';

/** The file in a staging folder that shows that a restore made the folder. */
const MARK_NAME = 'restore.mark';
const MARK = 'A restore builds a data directory here, and removes this folder: keep nothing in it.\n';
/** The folder in a staging folder that receives the restored data. */
const BUILT_NAME = 'data';

/** A folder that even a new disk has. A directory with only this folder counts as empty. */
const OF_NEW_DISK = 'lost+found';

/** Matches the lock sockets that a process may have left behind. */
const LOCK = /^lock-.*\.sock(\.new)?$/;

/**
 * The staging folder in which a restore builds a data directory. A failed or killed restore leaves nothing
 * that a node would use. If the target directory is missing, the restore builds next to it, in
 * DIRECTORY.restoring, and renames that in one step. If the target exists and is empty, it may be a mount
 * point, so the restore builds in DIRECTORY/restoring.
 *
 * It removes only what a restore has made. While it is open, no other restore and no node can use the
 * directory. The caller must close it.
 */
export class RestoreStaging {
  private constructor(
    private readonly directory: string,
    private readonly inside: boolean,
    private readonly building: string,
    private readonly lock: DirectoryLock,
    /** Directories that were made for building, the innermost last. */
    private readonly made: readonly string[],
  ) {}

  /**
   * Begins a restore, and removes what a killed restore has left.
   *
   * @throws FileError TARGET_EXISTS; StartError DATA_LOCKED; the system's errors.
   */
  static async open(directory: string): Promise<RestoreStaging> {
    const inside = isPresent(directory);
    const building = inside ? join(directory, 'restoring') : `${directory}.restoring`;
    refuseData(directory, building);
    refuseForeign(building);
    const made = inside ? [] : makeDirectory(building);
    const lock = await acquire(inside ? directory : building).catch((error: unknown) => {
      // With DATA_LOCKED, the folder belongs to another running restore, and must stay.
      if (!(error instanceof StartError && error.code === 'DATA_LOCKED')) removeWhileEmpty(made);
      throw error;
    });
    const staging = new RestoreStaging(directory, inside, building, lock, made);
    try {
      // Checked again: both directories may have changed before the lock was taken.
      refuseData(directory, building);
      refuseForeign(building);
    } catch (error) {
      staging.leave();
      throw error;
    }
    try {
      staging.begin();
      return staging;
    } catch (error) {
      staging.close();
      throw error;
    }
  }

  /** An empty directory to build in. */
  get built(): string {
    return join(this.building, BUILT_NAME);
  }

  /**
   * Makes the built data the content of the target directory.
   *
   * @throws FileError TARGET_EXISTS, FILE_FAILED
   */
  finish(): void {
    const { directory, built, inside } = this;
    try {
      if (inside) this.moveFiles();
      else {
        makeDirectory(dirname(directory));
        renameSync(built, directory);
        syncDirectory(dirname(directory));
      }
    } catch (cause) {
      // A node has used the directory in the meantime.
      if (['ENOTEMPTY', 'EEXIST', 'ENOTDIR'].includes(codeOf(cause))) throw targetExists(directory);
      throw new FileError('FILE_FAILED', `cannot make ${directory}: ${toError(cause).message}`, { cause });
    }
  }

  /** Removes the restore's own files, but not those that {@link finish} has moved, and releases the lock. */
  close(): void {
    this.removeUnfinished();
    rmSync(join(this.building, MARK_NAME), { force: true });
    this.leave();
  }

  private begin(): void {
    mkdirSync(this.building, { recursive: true });
    writeFileSync(join(this.building, MARK_NAME), MARK, { mode: FILE_MODE, flush: true });
    this.removeUnfinished();
    makeDirectory(this.built);
  }

  private removeUnfinished(): void {
    rmSync(this.built, { recursive: true, force: true });
    if (!this.inside || isPresent(join(this.directory, MARKER_NAME))) return;
    // A killed restore may have moved these files here. It moves the marker last, and no node uses a
    // directory without it.
    for (const name of readdirSync(this.directory).filter(isStoreName))
      rmSync(join(this.directory, name), { recursive: true });
  }

  private moveFiles(): void {
    const { directory, built } = this;
    const names = readdirSync(built).filter((name) => name !== MARKER_NAME);
    for (const name of names) renameSync(join(built, name), join(directory, name));
    syncDirectory(directory);
    renameSync(join(built, MARKER_NAME), join(directory, MARKER_NAME));
    syncDirectory(directory);
  }

  private leave(): void {
    this.lock.release();
    const above = this.made.filter((directory) => directory !== this.building);
    // The folder is not empty, or missing: another restore is trying to lock it, or has removed it. That
    // restore will be refused, and removes the folder.
    if (!removeEmpty(this.building)) return;
    // The directories above it are only empty if nothing was restored.
    removeWhileEmpty(above);
  }
}

/**
 * Removes nested directories from the innermost, which is the last, up to the first one that is not empty.
 */
function removeWhileEmpty(directories: readonly string[]): void {
  for (const directory of directories.toReversed()) if (!removeEmpty(directory)) return;
}

/** Removes a directory. Returns false when it is missing or not empty. */
function removeEmpty(directory: string): boolean {
  try {
    rmdirSync(directory);
    return true;
  } catch (error) {
    if (['ENOENT', 'ENOTEMPTY', 'ENOTDIR'].includes(codeOf(error))) return false;
    throw error;
  }
}

/** @throws StartError DATA_LOCKED, also when a concurrent restore has just ended and removed its folder. */
async function acquire(directory: string): Promise<DirectoryLock> {
  try {
    return await DirectoryLock.acquire(directory);
  } catch (error) {
    // The system also reports EACCES for a socket in a removed folder.
    const isWritable = errorOf(() => accessSync(directory, constants.W_OK | constants.X_OK)) === null;
    const isGone = ['ENOENT', 'EACCES'].includes(codeOf(error)) && (!isPresent(directory) || isWritable);
    if (error instanceof StartError || !isGone) throw error;
    throw new StartError(
      'DATA_LOCKED',
      `another restore is running in ${directory}: check its result before you try again`,
      { cause: error },
    );
  }
}

/**
 * @throws FileError TARGET_EXISTS unless the directory is missing or empty. Files of a killed restore do not
 * count.
 */
function refuseData(directory: string, building: string): void {
  if (!isPresent(directory)) return;
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true) throw targetExists(directory);
  const wasBegun = isPresent(join(building, MARK_NAME)) && !isPresent(join(directory, MARKER_NAME));
  const isFree = (name: string): boolean =>
    name === OF_NEW_DISK ||
    LOCK.test(name) ||
    (wasBegun && isStoreName(name)) ||
    join(directory, name) === building;
  if (!readdirSync(directory).every(isFree)) throw targetExists(directory);
}

/** @throws FileError TARGET_EXISTS when something that no restore made has the name of the staging folder. */
function refuseForeign(building: string): void {
  const stats = lstatSync(building, { throwIfNoEntry: false });
  if (stats === undefined) return;
  if (stats.isDirectory()) {
    const names = readdirSync(building).filter((name) => !LOCK.test(name));
    if (names.length === 0) return;
    if (isMarked(building) && names.every((name) => name === MARK_NAME || name === BUILT_NAME)) return;
  }
  throw new FileError(
    'TARGET_EXISTS',
    `${building}, the working folder of a restore, contains other files: move them elsewhere, then restore again`,
  );
}

/** Whether a folder has the file MARK_NAME, which a restore writes. A crash may have truncated that file. */
function isMarked(building: string): boolean {
  const mark = join(building, MARK_NAME);
  return isPresent(mark) && lstatSync(mark).isFile() && MARK.startsWith(readFileSync(mark, 'utf8'));
}

function targetExists(directory: string): FileError {
  return new FileError(
    'TARGET_EXISTS',
    `${directory} is not empty, and a restore overwrites nothing: name another DATA_DIR, or stop its node, ` +
      'move the directory aside, and restore again. Keep the old directory until the restored cluster works',
  );
}

/**
 * Whether a file or folder in a data directory belongs to its store. The marker and the lock do not count.
 */
function isStoreName(name: string): boolean {
  return [SEGMENTS_FOLDER, RECEIPTS_FOLDER, RESERVE_NAME].includes(name) || JOURNAL_NAME.test(name);
}
