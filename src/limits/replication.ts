/** Messages of a leader to its followers. */

import { KiB, MiB } from './bytes';

/**
 * Bytes of entries in one append message: enough to make a sync worthwhile, few enough to store in a few ms.
 */
export const APPEND_BYTES_MAX = 256 * KiB;

/** Entries in one append message. Many tiny entries must not block the follower's event loop. */
export const APPEND_ENTRIES_MAX = 512;

/**
 * Unanswered bytes of entries to one follower. This bounds the memory that a frozen follower costs the
 * leader.
 */
export const APPEND_BYTES_IN_FLIGHT_MAX = 4 * MiB;

/**
 * Unanswered appends are sent again after this time, ms: longer than a slow sync, shorter than a user's
 * patience.
 */
export const APPEND_RESEND_MS = 500;

/**
 * APPEND_RESEND_MS and PUSH_RETRY_MS grow to this many heartbeats, up to ANSWER_MS_MAX. The heartbeat
 * interval is longer than a round trip. The slowest answer, a failed condition at a follower, takes four
 * round trips.
 */
export const ANSWER_HEARTBEATS = 4;

/** How often, in ms, a follower with live readers reports them to the leader. */
export const READERS_REPORT_MS = 400;

/**
 * How long a follower's report of live readers is valid, ms. One report may be lost, and a follower whose
 * readers have left soon costs no more than others.
 */
export const READERS_REPORT_VALID_MS = 1_000;
