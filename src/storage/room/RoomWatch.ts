import type { Room } from '../LogStore';
import { RESERVE_AFTER_MS, RESERVE_STEP_MS, ROOM_LOOK_MS } from '../StoreLimits';
import { diskSpace, diskSpaceNow } from './diskSpace';
import { ReserveFile } from './ReserveFile';
import { reserveOf, type DiskLook } from './StoreRoom';

/** The store whose disk is watched. */
export interface WatchedRoom {
  readonly room: Room;
  /** Reports a check of the disk to the store. Returns the size that its reserve should have, bytes. */
  lookedAt(disk: DiskLook): number;
}

/**
 * Regularly reports the free space of the disk to the store, and maintains the reserve. The reserve grows in small
 * steps while the disk has space, but not right after the start. It is removed as soon as the disk is full. All this
 * runs on other threads. A failed check is ignored: if the disk is gone, the next write fails.
 */
export class RoomWatch {
  private readonly reserve: ReserveFile;
  private readonly startedAt = performance.now();
  private timer: NodeJS.Timeout | null = null;
  private stopped = false;

  private constructor(
    private readonly directory: string,
    private readonly store: WatchedRoom,
  ) {
    this.reserve = new ReserveFile(directory);
  }

  static start(directory: string, store: WatchedRoom): RoomWatch {
    const watch = new RoomWatch(directory, store);
    void watch.look();
    return watch;
  }

  stop(): void {
    this.stopped = true;
    if (this.timer !== null) clearTimeout(this.timer);
  }

  private async look(): Promise<void> {
    let next = ROOM_LOOK_MS;
    try {
      const [disk, held] = [await diskSpace(this.directory), await this.reserve.size()];
      const look = { freeBytes: disk.freeBytes + held, sizeBytes: disk.sizeBytes };
      if (this.stopped) return;
      const wanted = this.store.lookedAt(look);
      if (this.store.room !== 'some') await this.reserve.remove();
      // The reserve takes at most half of the free space, so making it never fills the disk.
      else if (held < wanted && look.freeBytes > 2 * wanted && this.isSettled) {
        await this.reserve.grow(wanted);
        next = RESERVE_STEP_MS;
      }
    } catch {
      // Ignored: the next check may succeed.
    }
    if (this.stopped) return;
    this.timer = setTimeout(() => void this.look(), next);
    this.timer.unref();
  }

  private get isSettled(): boolean {
    return performance.now() - this.startedAt >= RESERVE_AFTER_MS;
  }
}

/** Bytes that a node can still write to the disk of a directory. */
export function freeBytes(directory: string): number {
  return diskSpaceNow(directory).freeBytes;
}

/** Removes the reserve if the disk has no space for a start. Call this before opening the store. */
export function giveUpReserveIfFull(directory: string): void {
  const disk = diskSpaceNow(directory);
  if (disk.freeBytes < reserveOf(disk.sizeBytes)) new ReserveFile(directory).removeNow();
}
