import { invariant } from '../../shared/errors';

/**
 * Counts only the time in which a node gets to run. It stands still when the node's ticks stay away, as
 * while its program blocks the event loop. Times are monotonic, in ms.
 */
export class RunningClock {
  private tickedAt = 0;
  private timeAtTick = 0;

  /** @param tickGapMs the longest time between two ticks of a node that gets to run */
  constructor(private readonly tickGapMs: number) {
    invariant(tickGapMs > 0, () => `ticks are ${tickGapMs} ms apart`);
  }

  tick(now: number): void {
    this.timeAtTick = this.read(now);
    this.tickedAt = now;
  }

  read(now: number): number {
    return this.timeAtTick + Math.min(now - this.tickedAt, this.tickGapMs);
  }
}
