import type { Readable } from 'node:stream';
import { ARRIVAL_POLL_MS, GO_DISCARD_BYTES } from '../../limits/earlyAnswers';
import { mayLoseBytes, type Arrival, type Sender } from './earlyAnswers';

/**
 * A sender below this rate is slow, bytes per ms: 2 Mbit/s. Nodes, and the links from proxies to them, are
 * faster.
 */
const SLOW_BYTES_PER_MS = 250;

/**
 * The arrival rate of a request's body is averaged over this many times ARRIVAL_POLL_MS. A link of 128 kbit/s
 * delivers five packets in that time.
 */
const ARRIVAL_RATE_POLLS = 10;

const LINE_FEED = 0x0a;

/**
 * The body of an NDJSON request. It measures how the bytes arrive. It withholds any part from which a proxy
 * may have dropped bytes, since pieces of two lines could be read as one.
 */
export class LinesBody {
  /** How the body has arrived, as of the last call of {@link poll}. */
  arrival: Arrival = { ms: 0, bytes: 0, lines: 0, slowBytesPerMs: null, slowMs: 0, pausedMs: 0 };
  private bytes = 0;
  /** The number of bytes received at each of the latest calls of {@link poll}, oldest first. */
  private readonly polled = [0];
  private endsWithLine = true;
  /** Whether the last read found nothing. */
  private isAwaited = false;
  /** The offset in the body from which a proxy may have dropped bytes. */
  private doubtfulFrom = Infinity;
  /** The last part of the body, which is withheld until it has arrived completely; otherwise null. */
  private end: Buffer | null = null;

  constructor(
    private readonly incoming: Pick<Readable, 'read'>,
    private readonly sender: Sender,
  ) {}

  /** Whether bytes have come that {@link read} does not return yet. */
  get collectsEnd(): boolean {
    return this.end !== null;
  }

  /**
   * Whether the body is shorter than its Content-Length so far. Without that header: whether it stops within
   * a line.
   */
  get isIncomplete(): boolean {
    return this.sender.length === null ? !this.endsWithLine : this.bytes < this.sender.length;
  }

  /**
   * Notes that the answer has begun before the request's body has ended. A proxy written in Go may now
   * discard parts of the body's end. The body then never reaches its Content-Length, so that end is returned
   * only when it is whole.
   */
  answerBegan(): void {
    const { length } = this.sender;
    if (mayLoseBytes(this.sender) && length !== null) this.doubtfulFrom = length - GO_DISCARD_BYTES;
  }

  /** The next bytes; null if there are none now. */
  read(): Buffer | null {
    for (;;) {
      const chunk = this.incoming.read() as Buffer | null;
      this.isAwaited = chunk === null;
      if (chunk === null) return null;
      const isIntact = this.bytes + chunk.length <= this.doubtfulFrom || this.isSingleLine(chunk);
      const intact = isIntact ? chunk : this.collect(chunk);
      this.bytes += chunk.length;
      this.endsWithLine = chunk.at(-1) === LINE_FEED;
      if (intact !== null) return intact;
    }
  }

  /**
   * Updates `arrival`. Call it every ARRIVAL_POLL_MS. Time is counted in polls, so a node that was blocked
   * does not blame the sender.
   */
  poll(lines: number): void {
    const { bytes, polled, arrival } = this;
    const hasRate = polled.length === ARRIVAL_RATE_POLLS;
    const rate = (bytes - (polled[0] ?? 0)) / (polled.length * ARRIVAL_POLL_MS);
    const isSlow = this.isAwaited && rate < SLOW_BYTES_PER_MS;
    if (hasRate) polled.shift();
    polled.push(bytes);
    this.arrival = {
      ms: arrival.ms + ARRIVAL_POLL_MS,
      bytes,
      lines,
      slowBytesPerMs: isSlow && hasRate ? rate : null,
      slowMs: arrival.slowMs + (isSlow ? ARRIVAL_POLL_MS : 0),
      pausedMs: isSlow && this.endsWithLine ? arrival.pausedMs + ARRIVAL_POLL_MS : 0,
    };
  }

  /**
   * Whether a chunk is exactly one line, from a sender that may wait for each response. Such a line is not
   * withheld, or that sender would never reach the end of its body.
   */
  private isSingleLine(chunk: Buffer): boolean {
    if (this.end !== null || this.sender.program !== 'other') return false;
    return this.endsWithLine && chunk.indexOf(LINE_FEED) === chunk.length - 1;
  }

  /** Adds a chunk to the withheld end of the body. Returns that end when it is whole. */
  private collect(chunk: Buffer): Buffer | null {
    const missing = (this.sender.length ?? 0) - this.bytes;
    const end = (this.end ??= Buffer.alloc(missing));
    chunk.copy(end, end.length - missing);
    if (chunk.length < missing) return null;
    this.end = null;
    return end;
  }
}
