/**
 * The limits that decide whether the response to an NDJSON request begins before its body ends
 * (http/lines/earlyAnswers.ts).
 */

import { KiB, MiB } from './bytes';

/**
 * Once the response has begun, Go's HTTP server discards the rest of a request's body of known length, but
 * only if fewer than this many bytes are left.
 */
export const GO_DISCARD_BYTES = 256 * KiB;

/**
 * How often, in ms, the progress of an NDJSON request's body is checked. Without a proxy, a sender that waits
 * gets its first answer this late.
 */
export const ARRIVAL_POLL_MS = 50;

/**
 * The arrival rate of a request's body is averaged over this many times ARRIVAL_POLL_MS. A link of 128 kbit/s
 * delivers five packets in that time.
 */
export const ARRIVAL_RATE_POLLS = 10;

/**
 * A sender below this rate is slow, bytes per ms: 2 Mbit/s. Nodes, and the links from proxies to them, are
 * faster.
 */
export const SLOW_BYTES_PER_MS = 250;

/**
 * Without a known proxy, the response to an NDJSON request waits at most this many ms for the end of the
 * body. That is less than the timeouts of senders.
 */
export const EARLY_AFTER_MS = 1000;

/**
 * Behind a proxy, a sender that pauses this many ms at the end of an NDJSON line is assumed to be waiting for
 * the response.
 */
export const EARLY_AFTER_PAUSE_MS = {
  /**
   * The sender's pause that starts the response behind nginx, once a line has arrived. It is longer than a
   * retransmission of TCP.
   */
  short: 500,
  /**
   * The sender's pause that starts the response behind a proxy written in Go, or behind nginx before the
   * first line. It is longer than the client's probe, so that the client keeps no request open through these
   * proxies.
   */
  long: 2000,
  /**
   * The sender's pause that starts the response for curl behind nginx. curl mostly waits for its own input,
   * which may then come at full speed.
   */
  curl: 10_000,
} as const;

/**
 * Behind nginx or with `answers=late`, the response begins once the sender has been slow for this long, ms.
 * Otherwise the sender's own timeout would end the request.
 */
export const EARLY_AFTER_SLOW_MS = 10_000;

/**
 * The response to a batch of the client begins early if the upload would take longer than this, ms. The
 * client's timeout is 20 s.
 */
export const EARLY_AFTER_BATCH_MS = 15_000;

/**
 * Characters of an NDJSON response that are buffered as text until the request's body ends: enough for 10,000
 * short lines. For further lines only the indexes are buffered.
 */
export const HELD_TEXT_LENGTH_MAX = 4 * MiB;

/** The memory overhead, in bytes, of each buffered text or range of indexes of an NDJSON response. */
export const HELD_PART_BYTES = 64;
