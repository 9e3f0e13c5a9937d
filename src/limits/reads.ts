/** Reads of the log, programs that follow it, and the answers of `info` and `status`. */

import { KiB } from './bytes';
import { VALUE_BYTES_MAX } from './log';

/** How long, in ms, a read that found nothing locally waits for the leader's confirmation. */
export const READ_DEADLINE_MS = 10_000;

/**
 * If the leader's confirmation of a read does not come within this time, ms, it is requested again. A late
 * answer still counts.
 */
export const READ_CONFIRM_RETRY_MS = 300;

/**
 * How long, in ms, `info` and `status` wait until this node holds the logs that it has acknowledged. That is
 * many heartbeats, and less than a person's patience. Afterwards a node that lags reports by how much.
 */
export const OWN_LOG_MS_MAX = 1_000;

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

/**
 * The further pages that `list` and `tail` read at a terminal, in place of hidden records. They have about
 * 10,000 small logs. More would keep a person waiting for many seconds.
 */
export const HIDING_PAGES_MAX = 16;

/**
 * Bytes of entries in one page for a live reader. A stalled reader keeps only one page in memory, and there
 * may be thousands of readers.
 */
export const FOLLOW_PAGE_BYTES_MAX = 8 * KiB;

/** Entries in one page for a live reader. This bounds the memory of a stalled reader. */
export const FOLLOW_PAGE_ENTRIES_MAX = 512;

/** Bytes that all live readers together get in one turn of the event loop: a few ms of work at most. */
export const FOLLOW_TURN_BYTES_MAX = 256 * KiB;

/** Pages that all live readers together get in one turn of the event loop: a few ms of work at most. */
export const FOLLOW_TURN_PAGES_MAX = 64;

/**
 * Recent pages that are cached for other live readers at the same position. Live readers are at a few
 * positions only. More pages would live long enough to fill V8's old generation.
 */
export const FOLLOW_SHARED_PAGES_MAX = 16;

/** Bytes of the pages that are cached for live readers. At least one page is kept. */
export const FOLLOW_SHARED_BYTES_MAX = 128 * KiB;

/**
 * Logs that a node matches without a break against the keys and prefixes of live readers: about a ms of work,
 * even from disk.
 */
export const LOOKUP_STEP_ENTRIES_MAX = 4096;

/** Bytes of the logs that a node matches without a break against the keys and prefixes of live readers. */
export const LOOKUP_STEP_BYTES_MAX = 1024 * KiB;

/**
 * Each time this many logs were matched against the filters of live readers, one waiting reader is sent its
 * new position. Sending it takes as long as a few batched puts.
 */
export const LOOKUPS_A_POSITION = 100;

/**
 * Ranges of matching logs that are kept for one key or prefix of live readers. Each range takes 50 bytes. A
 * reader that is further behind also reads the logs between the older ranges.
 */
export const MATCHED_RANGES_MAX = 32;

/**
 * Steps that a search for a key makes in one turn of the event loop, so that heartbeats are sent in between.
 * A step searches one part of the log and takes some 20 µs.
 */
export const KEY_STEPS_A_TURN = 16;

/**
 * On a leader, this many steps that find no log of a condition's key count as one. Such a step mostly reads
 * nothing from disk. The pushes whose searches end in one turn of the event loop share a sync.
 */
export const NEW_KEYS_A_STEP = 16;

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

/**
 * Entries that a page with a `keyPrefix` scans in one turn of the event loop: a tenth of a ms of work. A
 * concurrent write takes several turns, and the scan delays each.
 */
export const SCAN_TURN_ENTRIES_MAX = 48;

/** Bytes of entries that a page with a `keyPrefix` scans in one turn of the event loop. */
export const SCAN_TURN_BYTES_MAX = 16 * KiB;

/**
 * How long a page with a filter is searched, ms. Then it is returned with the logs found so far, long before
 * a client or a proxy gives up.
 */
export const FILTERED_PAGE_MS_MAX = 1000;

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

/**
 * Calls of `status` that may wait for the leader at one node. Further ones are answered without the members'
 * lags, which only the leader knows.
 */
export const LAGS_WAITING_MAX = 1024;
