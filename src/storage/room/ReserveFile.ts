import { randomFillSync } from 'node:crypto';
import { rmSync } from 'node:fs';
import { open, rm, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { FILE_MODE, sizeOf } from '../directory/durableFile';

/** The name of the reserve in a data directory. */
export const RESERVE_NAME = 'reserve';

/** Bytes that the reserve grows by at a time. A sync of this size does not delay those of the journal for long. */
const STEP_BYTES = 1024 * 1024;

/**
 * A file that reserves disk space. When the disk is full, it is removed, and the node can use the space. Its content
 * is random, because a file system with compression would not reserve space for zeros.
 */
export class ReserveFile {
  private readonly path: string;
  /** All steps use this buffer. An idle node rarely collects garbage, so it would keep the whole reserve in memory. */
  private step: Buffer | null = null;

  constructor(directory: string) {
    this.path = join(directory, RESERVE_NAME);
  }

  /** Length, bytes; 0 when there is no reserve. */
  async size(): Promise<number> {
    return (await sizeOf(this.path)) ?? 0;
  }

  /** Adds one step, up to `sizeMax` bytes in all. The file is on disk when this resolves. */
  async grow(sizeMax: number): Promise<void> {
    const size = await this.size();
    this.step ??= Buffer.allocUnsafe(STEP_BYTES);
    const bytes = randomFillSync(this.step.subarray(0, Math.max(0, sizeMax - size)));
    let file: FileHandle | undefined;
    try {
      file = await open(this.path, 'a', FILE_MODE);
      await file.writeFile(bytes);
      await file.datasync();
    } finally {
      await file?.close();
    }
  }

  /** Removes the file, which frees its space. */
  async remove(): Promise<void> {
    await rm(this.path, { force: true });
  }

  /** As `remove`, synchronously. */
  removeNow(): void {
    rmSync(this.path, { force: true });
  }
}
