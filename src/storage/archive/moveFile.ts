import { createHash, randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { copyFile, rename, unlink } from 'node:fs/promises';
import { basename, dirname, join, parse } from 'node:path';
import { toError } from '../../shared/errors';
import { syncDirectoryLater, syncFileLater } from '../../system/files';
import { sizeOf } from '../directory/durableFile';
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
  return (await sizeOf(one)) === (await sizeOf(other)) && (await hashOf(one)) === (await hashOf(other));
}

async function hashOf(path: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer);
  return hash.digest('hex');
}
