import { DUE_CHECK_MS } from '../../limits/work';

/** One timer for all waits of a consumer. After it has rung, each queue sets it again. */
export class Alarm {
  private timer: NodeJS.Timeout | undefined;
  /** Monotonic ms. */
  private ringsAt = Infinity;

  constructor(private readonly onRing: () => void) {}

  /** Rings within this time, ms. It rings early for a long one, since the clock may be set meanwhile. */
  within(ms: number): void {
    const delay = Math.ceil(Math.max(1, Math.min(ms, DUE_CHECK_MS)));
    const ringsAt = performance.now() + delay;
    if (ms === Infinity || ringsAt >= this.ringsAt) return;
    clearTimeout(this.timer);
    this.ringsAt = ringsAt;
    this.timer = setTimeout(() => {
      this.ringsAt = Infinity;
      this.onRing();
    }, delay);
  }

  close(): void {
    clearTimeout(this.timer);
    this.ringsAt = -Infinity;
  }
}
