/**
 * The limits that decide whether the response to an NDJSON request begins before its body ends
 * (http/lines/earlyAnswers.ts).
 */

import { KiB } from './bytes';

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
