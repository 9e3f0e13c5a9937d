/** Reads of the log, programs that follow it, and the answers of `info` and `status`. */

import { KiB } from './bytes';
import { VALUE_BYTES_MAX } from './log';

/** How long a read that missed waits for the leader's confirmation, ms. */
export const READ_DEADLINE_MS = 10_000;

/** If a confirmation does not come within this time, ms, it is requested again. A late answer still counts. */
export const READ_CONFIRM_RETRY_MS = 300;

/**
 * How long `info` and `status` wait until this node holds the logs that it has acknowledged, ms. That is many
 * heartbeats, and less than a person's patience. Afterwards a node that lags reports by how much.
 */
export const OWN_LOG_MS_MAX = 1_000;

/**
 * Reads that may wait for a confirmation on one node; further reads are refused (BUSY). Ten thousand simultaneous
 * reads fit, and lists of them are made within a millisecond.
 */
export const READS_WAITING_MAX = 16_384;

/** Bytes of keys and values in such an answer; at least one log. This is no more than the largest `get_log`. */
export const LIST_BYTES_MAX = VALUE_BYTES_MAX;

/** Logs that `list` and `tail` return by default. */
export const LIST_ENTRIES_DEFAULT = 10;

/**
 * One page for a program that follows the log, bytes of entries and their number. A program that reads no further keeps no more
 * in memory, and there may be thousands of them.
 */
export const FOLLOW_PAGE_BYTES_MAX = 8 * KiB;
export const FOLLOW_PAGE_ENTRIES_MAX = 512;

/** Bytes and pages that all such programs together get in one turn of the event loop: a step of a few ms at most. */
export const FOLLOW_TURN_BYTES_MAX = 256 * KiB;
export const FOLLOW_TURN_PAGES_MAX = 64;

/**
 * The last pages that are kept for other readers at the same position, and their bytes; at least one page. Live readers are at
 * a few positions only. More pages would live long enough to fill V8's old generation.
 */
export const FOLLOW_SHARED_PAGES_MAX = 16;
export const FOLLOW_SHARED_BYTES_MAX = 128 * KiB;

/** Logs that one step looks up among the keys and prefixes of readers, and their bytes: about a ms of work, also from the disk. */
export const LOOKUP_STEP_ENTRIES_MAX = 4096;
export const LOOKUP_STEP_BYTES_MAX = 1024 * KiB;

/** Each time this many logs were looked up, one waiting reader gets its position. Sending it takes as long as a few batched puts. */
export const LOOKUPS_A_POSITION = 100;

/**
 * Ranges of matching logs that are kept for one key or prefix, of 50 bytes each. A reader that is further behind also reads the logs
 * between the older ones.
 */
export const MATCHED_RANGES_MAX = 32;

/**
 * Steps that a search for a key makes in one turn of the event loop, so that heartbeats are sent in between. A step
 * looks into one part of the log and takes some 20 µs. Reading a long log counts as one step for each KEY_STEP_BYTES.
 */
export const KEY_STEPS_A_TURN = 16;
export const KEY_STEP_BYTES = 16 * KiB;

/** Entries that such a step reads in a store without an index by key. */
export const KEY_STEP_ENTRIES = 16;

/**
 * Entries that a page with a `keyPrefix` scans in one turn of the event loop, and their bytes: a tenth of a ms of work.
 * An add takes several turns, and waits for a step in each.
 */
export const SCAN_TURN_ENTRIES_MAX = 48;
export const SCAN_TURN_BYTES_MAX = 16 * KiB;

/**
 * How long a page with a filter is searched, ms. Then it is returned with the logs found so far, long before a client or a
 * proxy gives up.
 */
export const FILTERED_PAGE_MS_MAX = 1000;

/** Reads by key on one node, running and waiting. Further ones are refused (BUSY). */
export const KEY_READS_MAX = 1024;

/**
 * Reads by key that may collect several logs at the same time, each up to LIST_BYTES_MAX. Others wait for their turn.
 */
export const KEY_PAGES_MAX = 8;

/** Readers that follow the log of one node, each with a page and a connection. Further ones are refused (BUSY). */
export const READERS_MAX = 10_000;

/**
 * One page for a backup, bytes of entries and their number. It is made between two heartbeats, so that a backup
 * disturbs nobody.
 */
export const BACKUP_PAGE_BYTES_MAX = 256 * KiB;
export const BACKUP_PAGE_ENTRIES_MAX = 4096;

/** How long `info` uses the report of a member, ms. Members report again every few election timeouts. */
export const MEMBER_REPORT_MS = 5000;

/**
 * How long `status` and `members` at a follower wait for the leader's part of the answer, ms: many round trips, and a slow
 * sync.
 */
export const LAGS_DEADLINE_MS = 1000;

/**
 * Calls of `status` that may wait for the leader at one node. Further ones are answered without the leader's part.
 */
export const LAGS_WAITING_MAX = 1024;
