/** Reads of the log, programs that follow it, and the answers of `info` and `status`. */

import { KiB } from './bytes';
import { VALUE_BYTES_MAX } from './log';

/**
 * If the leader's confirmation of a read does not come within this time, ms, it is requested again. A late
 * answer still counts.
 */
export const READ_CONFIRM_RETRY_MS = 300;

/**
 * Reads that may wait for a confirmation on one node; further reads are refused (BUSY). Ten thousand
 * simultaneous reads fit, and lists of them are made within a millisecond.
 */
export const READS_WAITING_MAX = 16_384;

/**
 * Bytes of keys and values in one page of logs or pairs. A page has at least one of them. This is no more
 * than the largest `get_log`.
 */
export const LIST_BYTES_MAX = VALUE_BYTES_MAX;

/** Logs that `list` and `tail` return by default. */
export const LIST_ENTRIES_DEFAULT = 10;

/** Bytes that all live readers together get in one turn of the event loop: a few ms of work at most. */
export const FOLLOW_TURN_BYTES_MAX = 256 * KiB;

/**
 * Recent pages that are cached for other live readers at the same position. Live readers are at a few
 * positions only. More pages would live long enough to fill V8's old generation.
 */
export const FOLLOW_SHARED_PAGES_MAX = 16;

/** Bytes of the pages that are cached for live readers. At least one page is kept. */
export const FOLLOW_SHARED_BYTES_MAX = 128 * KiB;

/**
 * Steps that a search for a key makes in one turn of the event loop, so that heartbeats are sent in between.
 * A step searches one part of the log and takes some 20 µs.
 */
export const KEY_STEPS_A_TURN = 16;

/**
 * In a search for a key, reading this many bytes counts as one of the KEY_STEPS_A_TURN steps. So a long log
 * counts as several.
 */
export const KEY_STEP_BYTES = 16 * KiB;

/** Entries that one step of a search for a key reads in a store without an index by key. */
export const KEY_STEP_ENTRIES = 16;

/**
 * The most consecutive logs that a store returns as candidates for a prefix. If this many match, a reader
 * scans the log, which is then quicker than a search.
 */
export const CANDIDATES_MAX = 8;

/** Reads by key on one node, running and waiting. Further ones are refused (BUSY). */
export const KEY_READS_MAX = 1024;

/**
 * Reads by key that may collect several logs at the same time, each up to LIST_BYTES_MAX. Others wait for
 * their turn.
 */
export const KEY_PAGES_MAX = 8;

/**
 * Readers that follow the log of one node, each with a page and a connection. Further ones are refused
 * (BUSY).
 */
export const READERS_MAX = 10_000;

/** How long `info` uses the report of a member, ms. Members report again every few election timeouts. */
export const MEMBER_REPORT_MS = 5000;

/**
 * How long, in ms, `status` and `members` at a follower wait for the leader to report how far each member
 * lags: many round trips, and a slow sync.
 */
export const LAGS_DEADLINE_MS = 1000;
