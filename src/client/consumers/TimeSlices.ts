import { RESUME_MICROTASKS, TIME_SLICE_MS } from './consumerLimits';

/**
 * Makes handlers give way to the event loop, which the renewals of the lock need. A handler starts, or
 * continues after a read, only within a short slice of time. The next slice begins at a timer.
 */
export class TimeSlices {
  /** Infinity between two slices. */
  private endsAt = Infinity;
  private readonly waiting: (() => void)[] = [];
  private isResuming = false;

  /** @param onSlice called when handlers may start again */
  constructor(private readonly onSlice: () => void) {}

  /** Begins a slice if none is running. Returns whether the slice has time left for a handler. */
  enter(): boolean {
    if (this.endsAt < Infinity) return performance.now() < this.endsAt;
    this.endsAt = performance.now() + TIME_SLICE_MS;
    // The timer is due before the slice ends, so that no handler waits for it in an idle process.
    setTimeout(() => {
      this.endsAt = Infinity;
      void this.resume().then(this.onSlice);
    }, TIME_SLICE_MS / 2);
    return true;
  }

  /** Resolves when one more handler may continue. The gets of many handlers end with the same answer. */
  wait(): Promise<void> {
    return new Promise((resolve) => {
      this.waiting.push(resolve);
      void this.resume();
    });
  }

  private async resume(): Promise<void> {
    if (this.isResuming) return;
    this.isResuming = true;
    while (this.waiting.length > 0 && this.enter()) {
      this.waiting.shift()?.();
      for (let step = 0; step < RESUME_MICROTASKS; step++) await Promise.resolve();
    }
    this.isResuming = false;
  }
}
