import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { entryBounds } from './entryFrames';

/**
 * Where a store's file has some committed entries, in the form of `encodeEntries`. Those bytes never change
 * in that file, so they can be read without the store while the node works.
 */
export interface EntryExtent {
  /** The store's directory, and the file's path inside it. */
  readonly directory: string;
  readonly name: string;
  /** The offset of the first byte, and the one after the last. */
  readonly start: number;
  readonly end: number;
  /** The number of entries at the start that come before the requested one. */
  readonly skipped: number;
  /** Whether an erasure has put another file under that name meanwhile. */
  readonly isReplaced?: () => boolean;
}

/**
 * Reads up to `maxCount` entries, and checks only their lengths. Returns null on any failure, such as a file
 * that a trim has removed. A read through the store then reports the cause.
 */
export async function readExtent(extent: EntryExtent, maxCount = Infinity): Promise<Buffer | null> {
  const { directory, name, start, end, skipped } = extent;
  try {
    const bytes = Buffer.allocUnsafeSlow(end - start);
    const file = await open(join(directory, name));
    const { bytesRead } = await file.read(bytes, 0, bytes.length, start).finally(() => file.close());
    if (extent.isReplaced?.() === true) return null;
    const bounds = entryBounds(bytes.subarray(0, bytesRead)).slice(skipped, skipped + maxCount + 1);
    return bounds.length > 1 ? bytes.subarray(bounds[0], bounds.at(-1)) : null;
  } catch {
    return null;
  }
}
