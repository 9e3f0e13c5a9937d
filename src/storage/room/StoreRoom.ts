import type { Room, Space } from '../LogStore';
import { STORE_LIMITS, type StoreLimits } from '../StoreLimits';
import { MiB } from '../../limits/bytes';
import type { DiskSpace } from './diskSpace';

/**
 * The disk space that a node reserves for work that must go on when the disk is full: elections, trims, and
 * entries in flight.
 */
export const RESERVE_BYTES_MAX = 64 * MiB;

/** The largest size of the reserved disk space, as a fraction of the disk or of `storeBytesMax`. */
const RESERVE_PART = 1 / 10;

/**
 * The fraction of the reserved disk space that is kept for indispensable writes. A node that has only this
 * part left takes entries from a leader only if the cluster has no quorum without this node.
 */
const OWN_PART = 1 / 4;

/**
 * The extra disk space that entries may need, as a multiple of their bytes. It covers a new file of the
 * journal, and the index of a segment that these entries fill.
 */
const OVERHEAD_FACTOR = 2;
/** The most extra disk space that entries may need, in journal files. */
const OVERHEAD_FILES = 2;

/**
 * The space that a store with pairs reserves beyond the bytes of the pairs that the next trim must copy, in
 * journal files. It covers the copies' overhead, a next segment that is longer by one entry, and the deletes
 * that every full store accepts after a trim.
 */
const COPY_MARGIN_FILES = 2 * OVERHEAD_FILES;

/** When this fraction of the allowed space is used, `info` reports that the store fills up. */
export const FILLS_UP_FROM = 0.8;

/** The bytes of disk space to reserve, for a disk or a `storeBytesMax` of this size. */
export function reserveOf(bytes: number): number {
  return Math.min(RESERVE_BYTES_MAX, Math.floor(bytes * RESERVE_PART));
}

/** The disk space that entries with this many bytes may need. */
export function diskBytesFor(entryBytes: number): number {
  return entryBytes + Math.min(OVERHEAD_FACTOR * entryBytes, OVERHEAD_FILES * STORE_LIMITS.JOURNAL_BYTES);
}

/** The bytes of entries that fit into this much disk space: the inverse of {@link diskBytesFor}. */
function entryBytesIn(diskBytes: number, journalBytes: number): number {
  return Math.floor(Math.max(diskBytes / (1 + OVERHEAD_FACTOR), diskBytes - OVERHEAD_FILES * journalBytes));
}

/**
 * Decides how much disk space a store may use, and what is left of it. This is a plain state machine. It gets
 * the results of disk checks, and each query includes the number of bytes that the store uses at that time.
 */
export class StoreRoom {
  /** The bytes that the store would use if it filled its disk. */
  private diskEnd = Infinity;
  private reserve = 0;
  /** Bytes of the files that were trimmed since the last check of the disk. They may still be there. */
  private trimmedBytes = 0;
  /** Whether trimmed files were waiting for their removal at the last check of the disk. */
  private wasRemoving = false;
  private keptBytes = 0;
  /** The bytes that are reserved beyond those of the next copies of pairs; 0 in a store without pairs. */
  private copyMargin = 0;

  /** @param bytesMax the limit in the store's settings; null: the whole disk */
  constructor(
    private readonly bytesMax: number | null,
    private readonly limits: StoreLimits = STORE_LIMITS,
  ) {}

  /**
   * Takes the result of a check of the disk, whose free bytes include the reserve. `takenBytes`: the bytes
   * that the store used then. Returns how many bytes of disk space should be reserved.
   */
  update({ freeBytes, sizeBytes }: DiskSpace, takenBytes: number, isRemoving = false): number {
    this.wasRemoving = isRemoving;
    this.diskEnd = takenBytes + freeBytes;
    this.trimmedBytes = 0;
    return (this.reserve = reserveOf(sizeBytes));
  }

  /** Reserves this many bytes, and a margin, for copies of pairs. Only a store with pairs calls this. */
  keep(bytes: number): void {
    this.keptBytes = bytes;
    this.copyMargin = COPY_MARGIN_FILES * this.limits.JOURNAL_BYTES;
  }

  /**
   * Notes that files of this size were trimmed. They count as still on disk until the next {@link update}.
   */
  trimmed(bytes: number): void {
    this.trimmedBytes += bytes;
  }

  /** Notes that files which the store does not count have freed disk space, or taken some (negative). */
  freed(bytes: number): void {
    this.diskEnd += bytes;
  }

  /** The disk space that is left before the store is full. The limit in its settings does not count. */
  spareOf(takenBytes: number): number {
    return this.usersEnd - this.reserve - takenBytes - this.keptBytes - this.trimmedBytes;
  }

  of(takenBytes: number): Room {
    const { bytesMax, usersEnd } = this;
    const used = takenBytes + this.keptBytes;
    if (used >= usersEnd) return 'none';
    // A trim gives room at once, but its files are removed later.
    if (takenBytes + this.trimmedBytes >= usersEnd + this.copyMargin / 2) return 'none';
    // Copies of pairs may exceed `bytesMax`. So the bytes reserved for copies do not count against deletes
    // here.
    if (bytesMax !== null && takenBytes >= bytesMax + reserveOf(bytesMax)) return 'none';
    return used >= this.fullAt ? 'full' : 'some';
  }

  spaceOf(takenBytes: number): Space {
    const onDisk = Math.max(0, this.diskEnd - takenBytes - this.trimmedBytes);
    const freeBytes = entryBytesIn(onDisk, this.limits.JOURNAL_BYTES);
    return { freeBytes, keptBytes: this.keptBytes, isFreeing: this.wasRemoving || this.trimmedBytes > 0 };
  }

  /** Whether the store would still accept logs if the next trim copied its pairs, and freed no space. */
  hasRoomAfterCopies(takenBytes: number): boolean {
    return this.of(takenBytes + this.keptBytes) === 'some';
  }

  /**
   * Whether the store may write receipts of this size. They must fit beside the trimmed files, which are
   * removed only after that write. With pairs, space for a whole segment must remain, because the next
   * segment to be trimmed may hold only pairs, which must be copied.
   */
  takesReceipts(takenBytes: number, bytes: number): boolean {
    if (this.of(takenBytes) === 'none' || bytes > this.spaceOf(takenBytes).freeBytes) return false;
    return this.copyMargin === 0 || takenBytes + bytes + this.limits.SEGMENT_BYTES < this.usersEnd;
  }

  /**
   * The bytes that must be trimmed to bring the store one segment below its limit. The margin is needed
   * because the stores of a cluster's nodes may differ by up to half a segment.
   */
  excessOf(takenBytes: number): number {
    return this.bytesMax === null
      ? 0
      : Math.max(0, takenBytes + this.keptBytes - this.bytesMax + this.limits.SEGMENT_BYTES);
  }

  /** The used fraction of the space for logs of users: 0 to 1. */
  fillOf(takenBytes: number): number {
    const { fullAt } = this;
    const used = takenBytes + this.keptBytes;
    return fullAt <= used ? 1 : used / fullAt;
  }

  /** The store's size, including the bytes reserved for copies, at which the disk's room becomes `none`. */
  private get usersEnd(): number {
    return this.diskEnd - this.reserve * OWN_PART - this.copyMargin;
  }

  private get fullAt(): number {
    return Math.min(this.usersEnd - this.reserve, this.bytesMax ?? Infinity);
  }
}
