import { closeSync, fsync, fsyncSync, openSync, type Stats, lstatSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { IS_WINDOWS } from './platform';

/**
 * Whether directories can be synced. Windows has no documented way to do so. NTFS writes directory entries to
 * its own journal.
 */
const SYNCS_DIRECTORIES = !IS_WINDOWS;

/** The flags with which a file is opened for a sync. Windows syncs only a file that is open for writing. */
const FLAGS_TO_SYNC = IS_WINDOWS ? 'r+' : 'r';

/**
 * Whether the owner and the mode that Node.js reports for a file mean anything. Windows has access lists
 * instead.
 */
export const HAS_FILE_MODES = !IS_WINDOWS;

/** The bits of a mode that give access to users other than the owner. */
export const GROUP_AND_OTHERS = 0o077;

/**
 * Whether a file belongs to this process's user, and is closed to all others. True where files have no modes.
 */
export function isPrivate({ uid, mode }: Stats): boolean {
  return !HAS_FILE_MODES || (uid === process.geteuid?.() && (mode & GROUP_AND_OTHERS) === 0);
}

/** Whether anything exists at a path, even a symbolic link whose target is missing. */
export function isPresent(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

/** Syncs a directory, so that the creation, renaming and removal of its files survive a crash. */
export function syncDirectory(path: string): void {
  if (!SYNCS_DIRECTORIES) return;
  const directory = openSync(path, 'r');
  try {
    fsyncSync(directory);
  } finally {
    closeSync(directory);
  }
}

/** Syncs an open directory, in the background. */
export function syncOpenDirectory(descriptor: number, done: (error: Error | null) => void): void {
  if (SYNCS_DIRECTORIES) fsync(descriptor, done);
  else setImmediate(done, null);
}

/** Syncs a directory, in the background. */
export async function syncDirectoryLater(path: string): Promise<void> {
  if (SYNCS_DIRECTORIES) await syncFileLater(path);
}

/** Syncs a file, in the background. */
export async function syncFileLater(path: string): Promise<void> {
  // Not `using`: Bun cannot load it in CommonJS, and must get as far as the error that asks for Node.js.
  const handle = await open(path, FLAGS_TO_SYNC);
  await handle.sync().finally(() => handle.close());
}
