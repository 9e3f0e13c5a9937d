import { randomBytes } from 'node:crypto';
import { copyFile, open, rename, unlink, type FileHandle } from 'node:fs/promises';
import { basename, dirname, join, parse } from 'node:path';
import { toError } from '../../shared/errors';
import { syncDirectoryLater, syncFileLater } from '../../system/files';
import { sizeOf } from '../directory/durableFile';
import { ARCHIVE_COMPARE_BYTES } from '../StoreLimits';
import { partName } from './archivedFiles';

/** Renames a file as the system does. It fails with EXDEV when the new name is on another file system. */
export type Rename = (from: string, to: string) => Promise<void>;

/**
 * Moves a file into a folder. It keeps its name, or gets a number if another file has that name: nothing is
 * ever overwritten. The source is removed only after the copy is synced, and the copy gets its final name
 * only when it is complete. The move may be repeated after a crash at any moment. If the file no longer
 * exists, it was moved before.
 *
 * @throws the system's error, or the reason of `signal`; the file is then still at its old path
 */
export async function moveFile(
  from: string,
  folder: string,
  signal: AbortSignal,
  byName: Rename = rename,
): Promise<void> {
  const isGone = (await sizeOf(from)) === null;
  const { to, isThere } = isGone ? { to: '', isThere: false } : await destinationFor(from, folder);
  signal.throwIfAborted();
  if (isGone || (!isThere && (await isRenamed(from, to, byName)))) {
    await syncDirectoryLater(folder);
    return;
  }
  if (isThere) await syncFileLater(to);
  else await copy(from, to);
  await syncDirectoryLater(folder);
  signal.throwIfAborted();
  await unlink(from);
}

/** Finds a free name for a file, or the name of an identical copy that is there already. */
async function destinationFor(from: string, folder: string): Promise<{ to: string; isThere: boolean }> {
  const { name, ext } = parse(from);
  for (let number = 1; ; number++) {
    const to = join(folder, number === 1 ? basename(from) : `${name}-${number}${ext}`);
    if ((await sizeOf(to)) === null) return { to, isThere: false };
    if (await isSame(from, to)) return { to, isThere: true };
  }
}

/** Renames a file. Returns false when the new name is on another file system. */
async function isRenamed(from: string, to: string, byName: Rename): Promise<boolean> {
  try {
    await byName(from, to);
    return true;
  } catch (error) {
    const { code }: NodeJS.ErrnoException = toError(error);
    if (code === 'EXDEV') return false;
    throw error;
  }
}

async function copy(from: string, to: string): Promise<void> {
  const part = join(dirname(to), partName(basename(to), randomBytes(4).toString('hex')));
  try {
    await copyFile(from, part);
    await syncFileLater(part);
    await rename(part, to);
  } catch (error) {
    // The partial file may not exist.
    await unlink(part).catch(() => undefined);
    throw error;
  }
}

async function isSame(one: string, other: string): Promise<boolean> {
  if ((await sizeOf(one)) !== (await sizeOf(other))) return false;
  const files: FileHandle[] = [];
  try {
    for (const path of [one, other]) files.push(await open(path, 'r'));
    const pieces = files.map(() => Buffer.alloc(ARCHIVE_COMPARE_BYTES));
    for (let at = 0; ; at += ARCHIVE_COMPARE_BYTES) {
      const read = await Promise.all(files.map((file, which) => readAt(file, pieces[which], at)));
      const [first, second] = read;
      if (first === undefined || second === undefined || !first.equals(second)) return false;
      if (first.length < ARCHIVE_COMPARE_BYTES) return true;
    }
  } finally {
    for (const file of files) await file.close();
  }
}

/** Reads from an offset until the buffer is full or the file ends. */
async function readAt(file: FileHandle, into = Buffer.alloc(0), at = 0): Promise<Buffer> {
  let read = 0;
  while (read < into.length) {
    const { bytesRead } = await file.read(into, read, into.length - read, at + read);
    if (bytesRead === 0) break;
    read += bytesRead;
  }
  return into.subarray(0, read);
}
