import { Deque } from '../collections/Deque';
import { HTTP_ACCEPT_MS_MAX, HTTP_TURN_MS, HTTP_TURN_WAITING_MAX } from '../limits/http';

/**
 * Spreads a burst of requests over turns of the event loop, in their order. Node.js reads all ready connections before it runs a
 * timer. So a leader would send no heartbeat while it begins hundreds of requests, and its followers would elect another.
 *
 * A burst of connections goes before requests. Node.js accepts only one connection in a turn. So the first clients would make the
 * turns long, and the last would wait for seconds.
 */
export class RequestTurns {
  /** HTTP_PIPELINED_MAX limits these for each connection. */
  private readonly waiting = new Deque<() => void>();
  /** When this turn began its first request, monotonic ms; null: it has begun none. */
  private firstAt: number | null = null;
  private isEndScheduled = false;
  private hasAccepted = false;
  /** Since when each turn has accepted a connection, monotonic ms; null: the last one has not. */
  private acceptingSince: number | null = null;
  /** Whether this turn begins no request. */
  private onlyAccepts = false;

  /** Calls `begin` now, or in a later turn. */
  add(begin: () => void): void {
    this.scheduleEnd();
    if (this.waiting.length === 0 && !this.onlyAccepts && this.hasTime()) begin();
    else this.waiting.push(begin);
  }

  /** This turn has accepted a connection. */
  accepted(): void {
    this.scheduleEnd();
    this.hasAccepted = true;
  }

  private hasTime(): boolean {
    const now = performance.now();
    return now - (this.firstAt ??= now) < HTTP_TURN_MS;
  }

  private scheduleEnd(): void {
    if (!this.isEndScheduled) setImmediate(this.endTurn);
    this.isEndScheduled = true;
  }

  private readonly endTurn = (): void => {
    const { waiting } = this;
    this.planAccepts();
    this.firstAt = null;
    this.isEndScheduled = this.hasAccepted = false;
    // Promises run between two immediates, so their time counts too. The spare ones are for requests that come meanwhile.
    if (waiting.length > 0 && !this.onlyAccepts)
      for (let at = 0; at < HTTP_TURN_WAITING_MAX; at++) setImmediate(this.beginNext);
    if (waiting.length > 0 || this.acceptingSince !== null) this.scheduleEnd();
  };

  /** Two turns in a row with a connection begin a burst. After a limit has ended one, the count begins anew. */
  private planAccepts(): void {
    const { hasAccepted, acceptingSince } = this;
    if (acceptingSince === null) {
      if (hasAccepted) this.acceptingSince = performance.now();
      return;
    }
    const isShort = performance.now() - acceptingSince < HTTP_ACCEPT_MS_MAX;
    this.onlyAccepts = hasAccepted && isShort && this.waiting.length < HTTP_TURN_WAITING_MAX;
    if (!this.onlyAccepts) this.acceptingSince = null;
  }

  private readonly beginNext = (): void => {
    if (this.hasTime()) this.waiting.shift()?.();
  };
}
