import { Deque } from '../collections/Deque';
import { HTTP_TURN_MS, HTTP_TURN_WAITING_MAX } from '../limits/http';

/**
 * Spreads a burst of requests over turns of the event loop, in their order. Node.js reads all ready connections before it runs a
 * timer. So a leader would send no heartbeat while it begins hundreds of requests, and its followers would elect another.
 */
export class RequestTurns {
  /** HTTP_PIPELINED_MAX limits these for each connection. */
  private readonly waiting = new Deque<() => void>();
  /** When this turn began its first request, monotonic ms; null: it has begun none. */
  private firstAt: number | null = null;

  /** Calls `begin` now, or in a later turn. */
  add(begin: () => void): void {
    const isNext = this.waiting.length === 0;
    if (isNext && this.firstAt === null) setImmediate(this.endTurn);
    if (isNext && this.hasTime()) begin();
    else this.waiting.push(begin);
  }

  private hasTime(): boolean {
    const now = performance.now();
    return now - (this.firstAt ??= now) < HTTP_TURN_MS;
  }

  private readonly endTurn = (): void => {
    this.firstAt = null;
    if (this.waiting.length === 0) return;
    // Promises run between two immediates, so their time counts too. The spare ones are for requests that come meanwhile.
    for (let at = 0; at < HTTP_TURN_WAITING_MAX; at++) setImmediate(this.beginNext);
    setImmediate(this.endTurn);
  };

  private readonly beginNext = (): void => {
    if (this.hasTime()) this.waiting.shift()?.();
  };
}
