import { statfsSync, type StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';

/** The space of a file system, bytes. */
export interface DiskSpace {
  /** The bytes that a node can still write. Space that is reserved for root does not count. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

export async function diskSpace(directory: string): Promise<DiskSpace> {
  return spaceOf(await statfs(directory));
}

export function diskSpaceNow(directory: string): DiskSpace {
  return spaceOf(statfsSync(directory));
}

/**
 * Blocks have `frsize` bytes. `bsize` is the best size of a transfer: 256 blocks in Docker Desktop's folders.
 */
function spaceOf({ frsize, bavail, blocks }: StatsFs): DiskSpace {
  return { freeBytes: bavail * frsize, sizeBytes: blocks * frsize };
}
