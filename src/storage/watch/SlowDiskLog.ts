import { SLOW_WRITE_MS_MAX } from '../../limits/disk';

/** A slow disk is logged once in this time, ms, not at each write. */
const SLOW_DISK_LOG_MS = 60_000;

/** A write that took too long for the configured timeouts. Times are in ms. */
export interface SlowDisk {
  readonly place: string;
  readonly writeMs: number;
  readonly heartbeat: number;
  readonly electionTimeout: number;
}

/**
 * Logs writes that take longer than an election timeout, at most once in SLOW_DISK_LOG_MS, and each sync that
 * hangs.
 */
export class SlowDiskLog {
  private loggedAt = -Infinity;
  private hangs = false;

  constructor(private readonly warn: (fields: object, message: string) => void) {}

  /**
   * Warns once if a sync hangs. `ms` is how long appends have waited without any `onDurable`. A node that is
   * embedded in a program needs this warning, because it has no `watchedStore`.
   */
  waits(place: string, ms: number): void {
    const hangs = ms > SLOW_WRITE_MS_MAX;
    if (hangs && !this.hangs)
      this.warn(
        { event: 'sync_hangs', directory: place },
        `a sync in ${place} has not ended for ${Math.round(ms)} ms: check the disk`,
      );
    this.hangs = hangs;
  }

  wrote(disk: SlowDisk, now: number): void {
    const { place, heartbeat, electionTimeout } = disk;
    const writeMs = Math.round(disk.writeMs);
    if (writeMs < electionTimeout || now - this.loggedAt < SLOW_DISK_LOG_MS) return;
    this.loggedAt = now;
    this.warn(
      { event: 'slow_disk', directory: place, writeMs, heartbeat, electionTimeout },
      `a write to ${place} took ${writeMs} ms, with electionTimeout ${electionTimeout} ms and heartbeat ${heartbeat} ms: each add waits for such writes; give the node a faster disk, or else raise both settings`,
    );
  }
}
