import { Deque } from '../../collections/Deque';
import { RunningClock } from './RunningClock';

/**
 * Times asynchronous appends: those that a store reports as on disk only after `append` has returned. Times
 * are monotonic, in ms.
 *
 * The store's callback needs the event loop, so it is also delayed if the node's program blocks that loop.
 * Such time must not count against the disk.
 */
export class LateAppends {
  private readonly clock: RunningClock;
  /** When each waiting append began, by {@link clock}. */
  private readonly beganAt = new Deque<number>();
  /** When the oldest waiting append became the oldest, by {@link clock}. */
  private firstSince = 0;

  /** @param tickGapMs the longest time between two ticks of a node that gets to run */
  constructor(tickGapMs: number) {
    this.clock = new RunningClock(tickGapMs);
  }

  tick(now: number): void {
    this.clock.tick(now);
  }

  /** Begins to time an append whose call has returned after `callMs`, but which is not on disk yet. */
  returned(callMs: number, now: number): void {
    this.tick(now);
    const time = this.clock.read(now);
    if (this.beganAt.length === 0) this.firstSince = time;
    this.beganAt.push(time - callMs);
  }

  /** The store has reported that the oldest waiting append is on disk. Returns how long that append took. */
  reported(now: number): number {
    this.firstSince = this.clock.read(now);
    return this.firstSince - (this.beganAt.shift() ?? this.firstSince);
  }

  /** For how long appends have waited without the store completing any of them; 0 if none waits. */
  silentMs(now: number): number {
    return this.beganAt.length === 0 ? 0 : this.clock.read(now) - this.firstSince;
  }
}
