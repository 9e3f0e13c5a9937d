import { Deque } from '../../collections/Deque';

/**
 * Times asynchronous appends: those that a store reports as on disk only after `append` has returned. Times
 * are monotonic, in ms.
 *
 * The store's callback needs the event loop, so it is also delayed if the node's program blocks that loop.
 * Such time must not count against the disk. So the clock of this class stops when the node's ticks do.
 */
export class LateAppends {
  /** When each waiting append began, by {@link clock}. */
  private readonly beganAt = new Deque<number>();
  /** When the oldest waiting append became the oldest, by {@link clock}. */
  private firstSince = 0;
  private tickedAt = 0;
  private clockAtTick = 0;

  /** @param tickGapMs the longest time between two ticks of a node that gets to run */
  constructor(private readonly tickGapMs: number) {}

  tick(now: number): void {
    this.clockAtTick = this.clock(now);
    this.tickedAt = now;
  }

  /** Begins to time an append whose call has returned after `callMs`, but which is not on disk yet. */
  returned(callMs: number, now: number): void {
    this.tick(now);
    if (this.beganAt.length === 0) this.firstSince = this.clockAtTick;
    this.beganAt.push(this.clockAtTick - callMs);
  }

  /** The store has reported that the oldest waiting append is on disk. Returns how long that append took. */
  reported(now: number): number {
    this.firstSince = this.clock(now);
    return this.firstSince - (this.beganAt.shift() ?? this.firstSince);
  }

  /** For how long appends have waited without the store completing any of them; 0 if none waits. */
  silentMs(now: number): number {
    return this.beganAt.length === 0 ? 0 : this.clock(now) - this.firstSince;
  }

  private clock(now: number): number {
    return this.clockAtTick + Math.min(now - this.tickedAt, this.tickGapMs);
  }
}
