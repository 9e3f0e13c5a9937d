import { Deque } from '../collections/Deque';

/**
 * How long, in ms, a turn of the event loop begins requests. Their commits and answers take as long again. A
 * heartbeat is due every 50 ms.
 */
export const HTTP_TURN_MS = 15;

/**
 * Waiting requests that one turn of the event loop may begin: more than a fast machine begins in
 * HTTP_TURN_MS.
 */
export const HTTP_TURN_WAITING_MAX = 512;

/**
 * How long, in ms, accepting a burst of connections has priority over requests. A client considers a response
 * late after 150 ms.
 */
export const HTTP_ACCEPT_MS_MAX = 100;

/**
 * A burst of connections keeps its priority over requests only while turns of the event loop average less
 * than this, ms. An accept takes less time. If other work makes the turns long, requests would wait in vain.
 */
export const HTTP_ACCEPT_TURN_MS = 1.5;

/**
 * How many turns of the event loop in a row must accept a connection to count as a burst. A single connection
 * is no burst, and its request must not wait.
 */
const BURST_TURNS_MIN = 2;

/**
 * Spreads a burst of requests over turns of the event loop, in their order. Node.js reads all ready
 * connections before it runs a timer. So a leader would send no heartbeat while it begins hundreds of
 * requests, and its followers would elect another.
 *
 * During a burst of new connections, requests wait. Node.js may accept only one connection in a turn. If they
 * were served at once, the requests of the first clients would make the turns long, and the last clients
 * would wait for seconds.
 */
export class RequestTurns {
  /** The requests that have not begun yet. HTTP_PIPELINED_MAX limits them for each connection. */
  private readonly waiting = new Deque<() => void>();
  /** Urgent requests that have not begun yet. They begin before all of `waiting`. */
  private readonly urgent = new Deque<() => void>();
  /** When this turn of the event loop began its first request, monotonic ms; null: it has begun none. */
  private firstAt: number | null = null;
  private isEndScheduled = false;
  private hasAccepted = false;
  /** Turns of the event loop in a row that have accepted a connection, not counting the current turn. */
  private acceptingTurns = 0;
  /** When the present burst of connections began, monotonic ms. */
  private burstAt = 0;

  /**
   * Calls `begin` now, or in a later turn of the event loop. An urgent request waits only for other urgent
   * ones.
   */
  add(begin: () => void, isUrgent = false): void {
    this.scheduleEnd();
    const ahead = isUrgent ? this.urgent.length : this.waitingCount;
    if (ahead === 0 && !this.onlyAccepts && this.hasTime()) begin();
    else (isUrgent ? this.urgent : this.waiting).push(begin);
  }

  /** Records that this turn of the event loop has accepted a connection. */
  accepted(): void {
    this.scheduleEnd();
    this.hasAccepted = true;
  }

  private get waitingCount(): number {
    return this.urgent.length + this.waiting.length;
  }

  private get onlyAccepts(): boolean {
    return this.acceptingTurns >= BURST_TURNS_MIN;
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
    const { waitingCount } = this;
    this.planAccepts();
    this.firstAt = null;
    this.isEndScheduled = this.hasAccepted = false;
    // Each request gets its own immediate. Promises run between two immediates, so their time counts towards
    // HTTP_TURN_MS too. Spare immediates are for requests that come meanwhile.
    if (waitingCount > 0 && !this.onlyAccepts)
      for (let at = 0; at < HTTP_TURN_WAITING_MAX; at++) setImmediate(this.beginNext);
    if (waitingCount > 0 || this.acceptingTurns > 0) this.scheduleEnd();
  };

  /**
   * Counts the turns of the event loop in a burst of connections. If the burst lasts too long, or too many
   * requests wait, the count restarts so that requests can begin.
   */
  private planAccepts(): void {
    this.acceptingTurns = this.hasAccepted ? this.acceptingTurns + 1 : 0;
    if (!this.onlyAccepts) return;
    const now = performance.now();
    if (this.acceptingTurns === BURST_TURNS_MIN) this.burstAt = now;
    const msMax = Math.min(HTTP_ACCEPT_MS_MAX, this.acceptingTurns * HTTP_ACCEPT_TURN_MS);
    if (now - this.burstAt >= msMax || this.waitingCount >= HTTP_TURN_WAITING_MAX) this.acceptingTurns = 0;
  }

  private readonly beginNext = (): void => {
    if (this.hasTime()) (this.urgent.shift() ?? this.waiting.shift())?.();
  };
}
