import { HTTP_BYTES_OWN, NDJSON_WINDOW_BYTES_MAX } from '../../limits/http';
import type { MemoryBudget, Release } from '../answers/MemoryBudget';
import { KiB } from '../../limits/bytes';

/** A request reserves memory for its unanswered lines in blocks of this many bytes. */
export const NDJSON_WINDOW_STEP_BYTES = 128 * KiB;

/**
 * Counts the bytes of one request's lines whose answers are not sent yet. HTTP_BYTES_OWN of them need no
 * reservation. More are reserved from a MemoryBudget in blocks, and given back as lines are answered.
 */
export class LineWindow {
  private used = 0;
  private reserved = 0;
  private readonly steps: { readonly bytes: number; readonly release: Release }[] = [];

  constructor(
    private readonly shared: MemoryBudget,
    private readonly max = NDJSON_WINDOW_BYTES_MAX,
  ) {}

  get isEmpty(): boolean {
    return this.used === 0;
  }

  /** Counts a line of this size, if there is memory for it now. Returns whether there was. */
  tryAdd(bytes: number): boolean {
    if (this.used > 0 && this.used + bytes > this.max) return false;
    if (this.used + bytes > HTTP_BYTES_OWN + this.reserved) {
      const step = Math.max(bytes, NDJSON_WINDOW_STEP_BYTES);
      const release = this.shared.tryTake(step);
      if (release === null) return false;
      this.keep(step, release);
    }
    this.used += bytes;
    return true;
  }

  /**
   * Waits until other requests have released memory, and then counts a line. Call it if {@link tryAdd} fails
   * even though this request has no other unanswered line. It waits while `wants` returns true. A request
   * that waits has no memory reserved, so requests cannot wait for each other.
   */
  async addWhenFree(bytes: number, wants: () => boolean): Promise<void> {
    this.keep(bytes, await this.shared.takeWhile(bytes, wants));
    this.used += bytes;
  }

  /**
   * Counts more bytes for a line that is already in the window. They must be fewer than
   * NDJSON_WINDOW_STEP_BYTES, because they are not reserved until the next line is added.
   */
  enlarge(bytes: number): void {
    this.used += bytes;
  }

  /** Removes answered lines with this many bytes in all, and releases the memory that is no longer needed. */
  remove(bytes: number): void {
    this.used -= bytes;
    for (let step = this.steps[0]; step !== undefined; step = this.steps[0]) {
      if (this.used > HTTP_BYTES_OWN + this.reserved - step.bytes) return;
      this.steps.shift();
      this.reserved -= step.bytes;
      step.release();
    }
  }

  private keep(bytes: number, release: Release): void {
    this.steps.push({ bytes, release });
    this.reserved += bytes;
  }
}
