import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { resolve } from 'node:path';
import { BLOCK_BYTES_ASSUMED, BLOCK_BYTES_TRUSTED_MAX, BLOCK_QUERY_MS_MAX } from '../../limits';

/** The space of a file system, bytes. */
export interface DiskSpace {
  /** The bytes that a node can still write. Space that is reserved for root does not count. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

/** The result of statfs. Node.js 20 and 22 have no `frsize`. */
interface Blocks {
  readonly type: number;
  readonly bsize: number;
  readonly frsize?: number;
  readonly blocks: number;
  readonly bavail: number;
}

/**
 * Linux's numbers for the file systems of Docker Desktop's shared folders: FUSE with virtiofs, and fakeowner.
 */
const SHARED_FOLDER_TYPES = [0x65735546, 0x6a656a63];

/**
 * The block sizes that `stat` has returned, by directory. So that program runs only once for each directory.
 */
const queriedSizes = new Map<string, number | null>();

/** The space of the disk of a directory. */
export async function diskSpace(directory: string): Promise<DiskSpace> {
  return spaceOf(directory, await statfs(directory));
}

/** Reads the space of a directory's disk synchronously. */
export function diskSpaceNow(directory: string): DiskSpace {
  return spaceOf(directory, statfsSync(directory));
}

function spaceOf(directory: string, disk: Blocks): DiskSpace {
  const bytes = blockBytes(directory, disk);
  return { freeBytes: disk.bavail * bytes, sizeBytes: disk.blocks * bytes };
}

/**
 * The size in bytes of the blocks that statfs counts. That is `frsize`, if Node.js reports it. `bsize` is the
 * best size of a transfer, and mostly the same. A large `bsize` is unreliable: it is 256 blocks on a shared
 * folder of Docker Desktop, but one block on NFS and ZFS.
 */
function blockBytes(directory: string, { type, bsize, frsize = 0 }: Blocks): number {
  if (frsize > 0) return frsize;
  if (bsize <= BLOCK_BYTES_TRUSTED_MAX) return bsize;
  const path = resolve(directory);
  if (!queriedSizes.has(path)) queriedSizes.set(path, queryBlockBytes(path));
  return queriedSizes.get(path) ?? (SHARED_FOLDER_TYPES.includes(type) ? BLOCK_BYTES_ASSUMED : bsize);
}

/** `frsize`, from the program `stat` of GNU or BusyBox; null if this system has neither. */
function queryBlockBytes(path: string): number | null {
  try {
    const printed = execFileSync('stat', ['-f', '-c', '%S', path], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
      timeout: BLOCK_QUERY_MS_MAX,
    });
    return Number(printed) > 0 ? Number(printed) : null;
  } catch {
    return null;
  }
}
