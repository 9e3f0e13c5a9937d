import { readdir, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { lacksDescriptors } from '../systemErrors';
import { isMissing } from '../storage/directory/durableFile';

/** The disk space that a store uses, and the free space, bytes; null for a store without a directory. */
export interface DiskUse {
  /** Also null while the process has no free file descriptor. The other metrics are needed most then. */
  readonly storeBytes: number | null;
  readonly freeBytes: number | null;
}

/** Reads the disk use of a store's directory; null: the store is in memory. */
export async function diskUse(directory: string | null): Promise<DiskUse> {
  if (directory === null) return { storeBytes: null, freeBytes: null };
  const counted = bytesIn(directory).catch((thrown: unknown) => {
    if (lacksDescriptors(thrown)) return null;
    throw thrown;
  });
  const [storeBytes, disk] = await Promise.all([counted, statfs(directory)]);
  // Space that is reserved for root is not free for a node.
  return { storeBytes, freeBytes: disk.bavail * disk.bsize };
}

/** The total length of all files in a directory. */
async function bytesIn(directory: string): Promise<number> {
  // withFileTypes is not used: before Node.js 20.12 its entries do not contain their directory.
  const names = await readdir(directory, { recursive: true });
  const lengths = await Promise.all(names.map((name) => fileBytes(join(directory, name))));
  return lengths.reduce((sum, length) => sum + length, 0);
}

/** The length of a file; 0 for a directory, and for a file that was removed in the meantime. */
async function fileBytes(path: string): Promise<number> {
  try {
    const found = await stat(path);
    return found.isFile() ? found.size : 0;
  } catch (error) {
    if (isMissing(error)) return 0;
    throw error;
  }
}
