import type { IncomingMessage } from 'node:http';
import { KiB } from '../../limits/bytes';
import { expectsContinue } from '../answers/HttpExchange';
import type { Preferences } from '../requests/pushHeaders';

/** How often, in ms, the progress of a body is checked. */
export const ARRIVAL_POLL_MS = 50;

/** A sender below this rate is slow, bytes per ms: 2 Mbit/s. */
const SLOW_BYTES_PER_MS = 250;

/**
 * The rate of a body is averaged over this many times ARRIVAL_POLL_MS. A link of 128 kbit/s delivers five
 * packets in that time.
 */
const ARRIVAL_RATE_POLLS = 10;

/**
 * With `answers=late`, the response begins once the sender has been slow for this long, ms. The client's
 * timeout is 20 s.
 */
export const LATE_AFTER_SLOW_MS = 10_000;

/**
 * After 100 Continue, an early response waits for the body's first byte, but at most this many ms
 * (docs/consensus.md, proxies 3).
 */
const CONTINUE_GAP_MS = 1000;

/**
 * Once the response has begun, Go's HTTP server discards the rest of a request's body of known length, but
 * only if fewer than this many bytes are left.
 */
export const GO_DISCARD_BYTES = 256 * KiB;

const LINE_FEED = 0x0a;

/**
 * The body of an NDJSON request. It knows when the response may begin. Some proxies damage a body whose
 * response has begun (docs/consensus.md, proxies), so only the sender can allow that.
 */
export class LinesBody {
  /** Content-Length; null if there is none. */
  private readonly length: number | null;
  private bytes = 0;
  /** The number of bytes received at each of the latest calls of {@link poll}, oldest first. */
  private readonly polled = [0];
  private ms = 0;
  /** How long, in ms, the node has waited for a slow sender in all. */
  private slowMs = 0;
  private endsWithLine = true;
  /** Whether the last read found nothing. */
  private isAwaited = false;
  /** The offset in the body from which a proxy may have dropped bytes. */
  private doubtfulFrom = Infinity;
  /** The last part of the body, which is withheld until it has arrived completely; otherwise null. */
  private end: Buffer | null = null;

  constructor(
    private readonly incoming: Pick<IncomingMessage, 'read' | 'headers'>,
    private readonly answers: Preferences['answers'],
  ) {
    const length = incoming.headers['content-length'];
    this.length = length === undefined ? null : Number(length);
  }

  /** Whether the response is to begin now, though the body is not whole. */
  get isAnswerDue(): boolean {
    if (this.answers === 'late') return this.length !== null && this.slowMs >= LATE_AFTER_SLOW_MS;
    if (this.answers !== 'early') return false;
    return this.bytes > 0 || this.ms >= CONTINUE_GAP_MS || !expectsContinue(this.incoming.headers);
  }

  /**
   * Whether the body is shorter than its Content-Length so far. Without that header: whether it stops within
   * a line.
   */
  get isIncomplete(): boolean {
    return this.length === null ? !this.endsWithLine : this.bytes < this.length;
  }

  /**
   * Notes that the answer has begun before the request's body has ended. A proxy written in Go may now
   * discard parts of the body's end, so that pieces of two lines could be read as one. The body then never
   * reaches its Content-Length, so that end is returned only when it is whole.
   */
  answerBegan(): void {
    if (this.answers !== 'early' && this.length !== null) this.doubtfulFrom = this.length - GO_DISCARD_BYTES;
  }

  /** The next bytes; null if there are none now. */
  read(): Buffer | null {
    for (;;) {
      const chunk = this.incoming.read() as Buffer | null;
      this.isAwaited = chunk === null;
      if (chunk === null) return null;
      const intact = this.bytes + chunk.length <= this.doubtfulFrom ? chunk : this.collect(chunk);
      this.bytes += chunk.length;
      this.endsWithLine = chunk.at(-1) === LINE_FEED;
      if (intact !== null) return intact;
    }
  }

  /**
   * Call it every ARRIVAL_POLL_MS. Time is counted in polls, so a node that was blocked does not blame the
   * sender. Returns whether bytes have come since the last call that {@link read} withholds.
   */
  poll(): boolean {
    const { bytes, polled } = this;
    const hasGrown = bytes !== polled.at(-1);
    const rate = (bytes - (polled[0] ?? 0)) / (polled.length * ARRIVAL_POLL_MS);
    if (polled.push(bytes) > ARRIVAL_RATE_POLLS) polled.shift();
    this.ms += ARRIVAL_POLL_MS;
    if (this.isAwaited && rate < SLOW_BYTES_PER_MS) this.slowMs += ARRIVAL_POLL_MS;
    return hasGrown && this.end !== null;
  }

  /** Adds a chunk to the withheld end of the body. Returns that end when it is whole. */
  private collect(chunk: Buffer): Buffer | null {
    const missing = (this.length ?? 0) - this.bytes;
    const end = (this.end ??= Buffer.alloc(missing));
    chunk.copy(end, end.length - missing);
    if (chunk.length < missing) return null;
    this.end = null;
    return end;
  }
}
