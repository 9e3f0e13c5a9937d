/** An entry, and one node's log of them. */

import { MiB } from './bytes';

/**
 * A log's value, in bytes of UTF-8. An entry must fit into one frame, and a frame must not delay heartbeats for long.
 */
export const VALUE_BYTES_MAX = MiB;

/**
 * Bytes that a leader writes to disk in one step, and entries that it makes of pushes in that step. During the step
 * it sends no heartbeat. In a process that has just started, an entry takes fifty times as long as later.
 */
export const FLUSH_BYTES_MAX = MiB;
export const FLUSH_ENTRIES_MAX = 512;

/**
 * Uncommitted entries above which a leader makes no more entries of pushes, which then wait. This is many times the
 * number in flight at full speed, and few enough to commit all of them in one short step.
 */
export const UNCOMMITTED_ENTRIES_MAX = 8192;

/**
 * The same limit in bytes. A node keeps uncommitted entries in memory, and also the journal files that hold them.
 * Twice the bytes that can be in flight at full speed.
 */
export const UNCOMMITTED_BYTES_MAX = 64 * MiB;

/**
 * Recent entries kept in memory, bytes and number. Followers that lag only a little are served without the disk. A leader
 * makes 4,000 entries between two collections of V8's young generation. Keeping that many would move them to the old
 * one, and cost 50 MB.
 */
export const RECENT_BYTES_MAX = 8 * MiB;
export const RECENT_ENTRIES_MAX = 1500;

/**
 * Entries whose (session, nonce) is remembered. This bounds memory and the time of a start (Raft dissertation, 6.3).
 * It is the same in every release: a node relies on its leader to refuse a push with an older `since`.
 */
export const REMEMBERED_PUSHES_MAX = 131_072;

/** Receipts of trimmed entries in one message, 66 bytes each. All remembered receipts are 32 messages. */
export const RECEIPTS_SENT_MAX = 4096;

/**
 * Remembered pushes that are read back from the store in one step after a start, entries and bytes. There is a step
 * every few ms, and it must not delay heartbeats.
 */
export const REMEMBER_STEP_ENTRIES = 256;
export const REMEMBER_STEP_BYTES = MiB;

/**
 * commitIndex is written to disk with the next entries. If there are none for this time, ms, it is written alone,
 * which costs one sync.
 */
export const COMMIT_INDEX_SAVE_MS = 1000;
