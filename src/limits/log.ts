/** An entry, and one node's log of them. */

import { MiB } from './bytes';

/**
 * A log's value, in bytes of UTF-8. An entry must fit into one frame, and a frame must not delay heartbeats
 * for long.
 */
export const VALUE_BYTES_MAX = MiB;

/** Bytes that a leader writes to disk in one flush. It sends no heartbeat meanwhile. */
export const FLUSH_BYTES_MAX = MiB;

/**
 * Entries that a leader makes of pushes in one flush. It sends no heartbeat meanwhile. In a process that has
 * just started, an entry takes fifty times as long as later.
 */
export const FLUSH_ENTRIES_MAX = 512;

/**
 * Uncommitted entries above which a leader makes no more entries of pushes, which then wait. This is many
 * times the number in flight at full speed, and few enough to commit all of them at once without blocking the
 * event loop for long.
 */
export const UNCOMMITTED_ENTRIES_MAX = 8192;

/**
 * Bytes of uncommitted entries above which a leader makes no more entries of pushes. A node keeps these
 * entries in memory, and cannot reuse their journal files. This is twice the bytes that can be in flight at
 * full speed.
 */
export const UNCOMMITTED_BYTES_MAX = 64 * MiB;

/** Bytes of recent entries kept in memory. Followers that lag only a little are served without the disk. */
export const RECENT_BYTES_MAX = 8 * MiB;

/**
 * Recent entries kept in memory. A leader makes 4,000 entries between two collections of V8's young
 * generation. Keeping that many would move them to the old generation, and cost 50 MB.
 */
export const RECENT_ENTRIES_MAX = 1500;

/**
 * Entries whose (session, nonce) is remembered. This bounds memory and the time of a start (Raft
 * dissertation, 6.3). It is the same in every release: a node relies on its leader to refuse a push with an
 * older `since`.
 */
export const REMEMBERED_PUSHES_MAX = 131_072;

/** Receipts of trimmed entries in one message, 66 bytes each. All remembered receipts are 32 messages. */
export const RECEIPTS_SENT_MAX = 4096;

/**
 * Entries that one step reads from the store after a start, to rebuild the remembered pushes. A step must not
 * delay heartbeats.
 */
export const REMEMBER_STEP_ENTRIES = 256;

/** Bytes that one step reads from the store after a start, to rebuild the remembered pushes. */
export const REMEMBER_STEP_BYTES = MiB;

/**
 * commitIndex is written to disk with the next entries. If there are none for this time, ms, it is written
 * alone, which costs one sync.
 */
export const COMMIT_INDEX_SAVE_MS = 1000;
