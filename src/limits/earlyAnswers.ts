/** The limits for requests of lines whose answers wait for the end of the body (http/lines/earlyAnswers.ts). */

import { KiB, MiB } from './bytes';

/** Go's server discards the rest of a body of known length only if it is shorter than this, bytes. */
export const GO_DISCARD_BYTES = 256 * KiB;

/** How often the arrival of such a body is checked, ms. Without a proxy, a sender that waits gets its first answer this late. */
export const ARRIVAL_POLL_MS = 50;

/** The rate of a body is taken over this many checks. A link of 128 kbit/s brings five packets in that time. */
export const ARRIVAL_RATE_POLLS = 10;

/** A sender below this rate is slow, bytes per ms: 2 Mbit/s. Nodes, and the links from proxies to them, are faster. */
export const SLOW_BYTES_PER_MS = 250;

/** Without a known proxy, answers wait at most this long, ms. That is less than senders allow. */
export const EARLY_AFTER_MS = 1000;

/** Behind a proxy, a sender that pauses this long at the ends of lines may wait for answers, ms. */
export const EARLY_AFTER_PAUSE_MS = {
  /** Longer than TCP takes to repeat a packet. */
  short: 500,
  /** Longer than the client's probe, so that the client keeps no request open through such a proxy. */
  long: 2000,
  /** curl mostly waits for its input, which may then come at full speed. */
  curl: 10_000,
} as const;

/** Behind nginx or with `answers=late`, a sender that has been slow for this long gets answers, ms, before its own time limit ends the request. */
export const EARLY_AFTER_SLOW_MS = 10_000;

/** A batch of the client gets early answers if it would take longer than this, ms. The client waits for 20 s. */
export const EARLY_AFTER_BATCH_MS = 15_000;

/**
 * Characters of one request's answers that are held as text: those of 10,000 short lines. Of further lines only
 * the indexes are held.
 */
export const HELD_TEXT_LENGTH_MAX = 4 * MiB;

/** Bytes that each held text or range of indexes counts as, in addition to its characters. */
export const HELD_PART_BYTES = 64;
