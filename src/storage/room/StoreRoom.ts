import type { Room } from '../LogStore';
import { JOURNAL_BYTES, SEGMENT_BYTES } from '../StoreLimits';

const MiB = 1024 * 1024;

/**
 * The disk space that a node reserves for work that must go on when the disk is full: elections, trims, and entries
 * in flight.
 */
export const RESERVE_BYTES_MAX = 64 * MiB;

/** The reserve is at most this part of the disk, or of `storeBytesMax`. */
const RESERVE_PART = 1 / 10;

/**
 * The last part of the reserve is for indispensable writes. A node that has only this part left takes entries from a
 * leader only if the cluster has no quorum without it, and uses up to half of the part for them.
 */
const OWN_PART = 1 / 4;

/**
 * Bytes that a store needs to carry out a trim before the trim frees any. This is the largest append, which may be in
 * flight when the space before runs out, and two new journal files. The sum is doubled, because the disk is checked
 * only once a second.
 */
const TRIM_BYTES = 4 * JOURNAL_BYTES;

/** When this part of the allowed space is used, `info` reports that the store fills up. */
export const FILLS_UP_FROM = 0.8;

/** The result of a check of the disk, bytes. */
export interface DiskLook {
  /** The space that the node can still write to, including its reserve. */
  readonly freeBytes: number;
  /** The size of the whole file system. */
  readonly sizeBytes: number;
}

/** The size of the reserve for a disk or limit of this size, bytes. */
export function reserveOf(bytes: number): number {
  return Math.min(RESERVE_BYTES_MAX, Math.floor(bytes * RESERVE_PART));
}

/**
 * Decides how much disk space a store may use, and what is left of it. This is a plain state machine. It gets the
 * results of disk checks, and each query includes the number of bytes that the store uses at that time.
 */
export class StoreRoom {
  private fullAt = Infinity;
  private noneAt = Infinity;
  private exhaustedAt = Infinity;
  private keptBytes = 0;

  /** @param bytesMax the limit in the store's settings; null: the whole disk */
  constructor(private readonly bytesMax: number | null) {
    this.limitTo(Infinity, Infinity);
  }

  /**
   * Takes the result of a check of the disk. `takenBytes`: the bytes that the store used then. Returns the size that
   * its reserve should have.
   */
  update({ freeBytes, sizeBytes }: DiskLook, takenBytes: number): number {
    const reserve = reserveOf(sizeBytes);
    const onDisk = takenBytes + freeBytes;
    const own = reserve * OWN_PART;
    this.limitTo(onDisk - reserve - own, onDisk - own);
    this.exhaustedAt = onDisk - Math.max(own / 2, TRIM_BYTES);
    return reserve;
  }

  /** Logs of users must leave this many bytes for copies of pairs. */
  keep(bytes: number): void {
    this.keptBytes = bytes;
  }

  of(takenBytes: number): Room {
    if (takenBytes >= this.noneAt) return 'none';
    return takenBytes + this.keptBytes >= this.fullAt ? 'full' : 'some';
  }

  /** Whether the disk only has space for elections and trims, whatever the settings allow. */
  isExhaustedBy(takenBytes: number): boolean {
    return takenBytes >= this.exhaustedAt;
  }

  /**
   * Bytes that the store uses beyond its limit less one segment file. The stores of a cluster's nodes may differ by
   * up to half a file.
   */
  excessOf(takenBytes: number): number {
    return this.bytesMax === null
      ? 0
      : Math.max(0, takenBytes + this.keptBytes - this.bytesMax + SEGMENT_BYTES);
  }

  /** The used part of the space for logs of users: 0 to 1. */
  fillOf(takenBytes: number): number {
    const used = takenBytes + this.keptBytes;
    return this.fullAt <= used ? 1 : used / this.fullAt;
  }

  private limitTo(fullAt: number, noneAt: number): void {
    const { bytesMax } = this;
    this.fullAt = Math.min(fullAt, bytesMax ?? Infinity);
    this.noneAt = Math.min(noneAt, bytesMax === null ? Infinity : bytesMax + reserveOf(bytesMax));
  }
}
