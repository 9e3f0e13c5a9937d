import { mkdirSync, readSync, statSync, writeSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { syncDirectory } from '../../system/files';
import type { StoreDisk } from '../StoreDisk';
import { isMissing } from '../../system/systemErrors';

/** File operations that handle partial reads and writes, or that survive a crash. */

/** Mode of the files in a data directory: only for their owner. */
export const FILE_MODE = 0o600;

/** Mode of a store's directories: only for their owner. */
export const DIRECTORY_MODE = 0o700;

/**
 * Writes the first `length` bytes, completely, at the file offset `index`. If that is null, they follow the
 * last write.
 */
export function writeWhole(file: number, bytes: Buffer, index: number | null, length = bytes.length): void {
  for (let written = 0; written < length;)
    written += writeSync(file, bytes, written, length - written, index === null ? null : index + written);
}

/**
 * Reads from a position of the file into a buffer. Returns the number of bytes read, which is smaller than
 * the buffer only at the file's end.
 */
export function readWhole(file: number, into: Buffer, at: number): number {
  let read = 0;
  while (read < into.length) {
    const got = readSync(file, into, read, into.length - read, at + read);
    if (got === 0) break;
    read += got;
  }
  return read;
}

/** The length of a file, bytes; null when there is no such file. */
export async function sizeOf(path: string): Promise<number | null> {
  try {
    return (await stat(path)).size;
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}

/**
 * Makes a directory and all missing ones above it, for their owner only. Returns the paths of the new ones,
 * the innermost last. The parent of each new directory is synced on return. They are made one by one, since
 * mkdir's recursive option hangs for a path in /proc.
 */
export function makeDirectory(path: string, sync = syncDirectory): readonly string[] {
  const missing: string[] = [];
  for (let at = path; !isThere(at); at = dirname(at)) missing.unshift(at);
  for (const directory of missing) {
    makeOne(directory);
    sync(dirname(directory));
  }
  return missing;
}

/** @throws the errors of stat, except for a path that does not exist. */
function isThere(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false }) !== undefined;
}

function makeOne(directory: string): void {
  try {
    mkdirSync(directory, DIRECTORY_MODE);
  } catch (error) {
    // Another process may have made it in the meantime.
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST' || !isThere(directory)) throw error;
  }
}

/**
 * Replaces the content of a file in the store's top directory. After a crash at any moment the file has the
 * old or the new content, complete.
 */
export function replaceFile(disk: StoreDisk, name: string, content: string): void {
  const bytes = Buffer.from(content);
  const temporary = `${name}.new`;
  const file = disk.create(temporary);
  try {
    file.write(bytes, 0, bytes.length);
    file.sync();
  } finally {
    file.close();
  }
  disk.rename(temporary, name);
  disk.syncNames('');
}
