import { randomFillSync } from 'node:crypto';
import { rmSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { errorOf } from '../../system/systemErrors';
import type { Room } from '../LogStore';
import { NAMES_FOLDER, SEARCH_FOLDER } from '../search/SearchFolder';
import { RESERVE_AFTER_MS, RESERVE_STEP_MS, DISK_POLL_MS } from '../StoreLimits';
import { FILE_MODE, sizeOf } from '../directory/durableFile';
import { diskSpace, diskSpaceNow, type DiskSpace } from './diskSpace';
import { reserveOf } from './StoreRoom';

export interface MonitoredStore {
  readonly room: Room;
  /** Reports a check of the disk to the store. Returns how many bytes of disk space should be reserved. */
  lookedAt(disk: DiskSpace): number;
}

/**
 * Regularly reports the free space of the disk to the store, and maintains the reserve: a file that keeps
 * disk space free for emergencies. The reserve grows in small steps while the disk has space, but not right
 * after the start. It is removed as soon as the disk is full. All this runs on other threads. A failed check
 * is ignored: if the disk is gone, the next write fails.
 */
export class DiskSpaceMonitor {
  private readonly reserve: ReserveFile;
  private readonly startedAt = performance.now();
  private timer: NodeJS.Timeout | undefined;
  private readonly stopping = new AbortController();

  private constructor(
    private readonly directory: string,
    private readonly store: MonitoredStore,
  ) {
    this.reserve = new ReserveFile(directory);
  }

  static start(directory: string, store: MonitoredStore): DiskSpaceMonitor {
    const monitor = new DiskSpaceMonitor(directory, store);
    void monitor.poll();
    return monitor;
  }

  stop(): void {
    this.stopping.abort();
    clearTimeout(this.timer);
  }

  private async poll(): Promise<void> {
    let next = DISK_POLL_MS;
    try {
      // The disk is measured last, so that the store writes little between the measurement and its report.
      const held = await this.reserve.size();
      const disk = await diskSpace(this.directory);
      const space = { freeBytes: disk.freeBytes + held, sizeBytes: disk.sizeBytes };
      if (this.stopping.signal.aborted) return;
      const wanted = this.store.lookedAt(space);
      const isSettled = performance.now() - this.startedAt >= RESERVE_AFTER_MS;
      if (this.store.room !== 'some') await this.reserve.remove();
      // The reserve takes at most half of the free space, so making it never fills the disk.
      else if (held < wanted && space.freeBytes > 2 * wanted && isSettled) {
        await this.reserve.grow(wanted, this.stopping.signal);
        next = RESERVE_STEP_MS;
      }
    } catch {
      // Ignored: the next check may succeed.
    }
    if (this.stopping.signal.aborted) return;
    this.timer = setTimeout(() => void this.poll(), next).unref();
  }
}

/**
 * Removes the file that reserves disk space and the search indexes, if the disk has no space for a start.
 * Call this before opening the store.
 */
export function releaseReserveIfFull(directory: string): void {
  const disk = diskSpaceNow(directory);
  if (disk.freeBytes >= reserveOf(disk.sizeBytes)) return;
  rmSync(join(directory, RESERVE_NAME), { force: true });
  for (const folder of [SEARCH_FOLDER, NAMES_FOLDER])
    errorOf(() => rmSync(join(directory, folder), { recursive: true, force: true }));
}

export const RESERVE_NAME = 'reserve';

/**
 * Bytes that the reserve grows by at a time. A sync of this size does not delay those of the journal for
 * long.
 */
const STEP_BYTES = 1024 * 1024;

const DISK_BLOCK_BYTES = 4096;

/**
 * A file that reserves disk space. When the disk is full, it is removed, and the node can use the space. Its
 * content is random, because a file system with compression would not reserve space for zeros.
 */
export class ReserveFile {
  private readonly path: string;
  /**
   * The buffer that all calls of {@link grow} share. An idle node rarely collects garbage, so new buffers
   * would keep the whole reserve in memory.
   */
  private step: Buffer | null = null;

  constructor(directory: string) {
    this.path = join(directory, RESERVE_NAME);
  }

  /** Length, bytes; 0 when there is no reserve. */
  async size(): Promise<number> {
    return (await sizeOf(this.path)) ?? 0;
  }

  /** Appends at most STEP_BYTES, up to a file size of `sizeMax`. The file is synced when this resolves. */
  async grow(sizeMax: number, signal?: AbortSignal): Promise<void> {
    const size = await this.size();
    signal?.throwIfAborted();
    this.step ??= randomFillSync(Buffer.allocUnsafe(STEP_BYTES));
    // Blocks that differ are not deduplicated. New random bytes would cost more than the write.
    for (let at = 0; at < STEP_BYTES; at += DISK_BLOCK_BYTES) this.step.writeDoubleBE(size + at, at);
    const bytes = this.step.subarray(0, Math.max(0, sizeMax - size));
    await using file = await open(this.path, 'a', FILE_MODE);
    await file.writeFile(bytes);
    await file.datasync();
  }

  async remove(): Promise<void> {
    await rm(this.path, { force: true });
  }
}
