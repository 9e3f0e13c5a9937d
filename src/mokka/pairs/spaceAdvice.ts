import { MiB } from '../../limits/bytes';
import { diskBytesFor } from '../../storage/room/StoreRoom';

export interface Shortage {
  readonly missingBytes: number;
  /** The key of the pair that a trim copies first; null if there is none. */
  readonly firstKey: string | null;
}

/** Says how much space a trim needs on a disk, and the two ways to get it. */
export function spaceAdvice({ missingBytes, firstKey }: Shortage, disk: string): string {
  const bytes = diskBytesFor(missingBytes);
  const example = firstKey === null ? '' : `, beginning with ${JSON.stringify(firstKey)}`;
  return `must copy pairs, and needs ${bytes} more bytes (${Math.ceil(bytes / MiB)} MiB) on ${disk}. Free that space, or delete pairs of the oldest file${example}`;
}
