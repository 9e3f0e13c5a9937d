import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { diskSpace } from '../storage/room/diskSpace';
import { lacksDescriptors } from '../system/systemErrors';

/** The disk space that a store uses, and the free space, bytes; null for a store without a directory. */
export interface DiskUse {
  /** Also null while the process has no free file descriptor. The other metrics are needed most then. */
  readonly storeBytes: number | null;
  readonly freeBytes: number | null;
}

/** Reads the disk use of a store's directory; null: the store is in memory. */
export async function diskUse(directory: string | null): Promise<DiskUse> {
  if (directory === null) return { storeBytes: null, freeBytes: null };
  const counted = bytesOf(directory, new Set()).catch(() => null);
  const [storeBytes, { freeBytes }] = await Promise.all([counted, diskSpace(directory)]);
  return { storeBytes, freeBytes };
}

/**
 * The length of a file, or of all files in a directory. What cannot be read counts as 0, such as root's `lost+found`,
 * or a file that was removed in the meantime. `seen` has the directories so far, because links may form a circle.
 *
 * @throws Error only when there is no free file descriptor.
 */
async function bytesOf(path: string, seen: Set<string>): Promise<number> {
  try {
    const found = await stat(path, { bigint: true });
    if (found.isFile()) return Number(found.size);
    const id = `${found.dev}:${found.ino}`;
    if (!found.isDirectory() || seen.has(id)) return 0;
    seen.add(id);
    const names = await readdir(path);
    const lengths = await Promise.all(names.map((name) => bytesOf(join(path, name), seen)));
    return lengths.reduce((sum, length) => sum + length, 0);
  } catch (thrown) {
    if (lacksDescriptors(thrown)) throw thrown;
    return 0;
  }
}
