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
 * Bytes of uncommitted entries above which a leader makes no more entries of pushes. A node keeps these
 * entries in memory, and cannot reuse their journal files. This is twice the bytes that can be in flight at
 * full speed.
 */
export const UNCOMMITTED_BYTES_MAX = 64 * MiB;

/**
 * Entries whose (session, nonce) is remembered. This bounds memory and the time of a start (Raft
 * dissertation, 6.3). It is the same in every release: a node relies on its leader to refuse a push with an
 * older `since`.
 */
export const REMEMBERED_PUSHES_MAX = 131_072;

/** Expiries of one flush. They leave half of FLUSH_ENTRIES_MAX to users. */
export const FLUSH_EXPIRIES_MAX = 256;
