/** Data directories, and slow disks. */

import { MiB } from './bytes';

/**
 * Tries to lock a data directory before the start fails. Two processes that start at once both step back and
 * try again.
 */
export const LOCK_TRIES_MAX = 5;

/**
 * The longest pause, in ms, between two attempts to lock a data directory; each pause is random. A process
 * that is just ending has this time to release the lock.
 */
export const LOCK_RETRY_MS_MAX = 100;

/** Bytes of entries that `npm run verify` reads between two reports of its progress. */
export const VERIFY_STEP_BYTES = 4 * MiB;

/**
 * How often, in ms, a node that converts its data logs its progress: often enough that nobody thinks it
 * hangs.
 */
export const CONVERSION_LOG_MS = 5000;

/**
 * A sync that takes this long, ms, is slow. Handing a sync to another thread adds up to a tenth of that. A
 * local disk on a busy machine often needs 1 ms, and a disk behind a network several.
 */
export const SLOW_SYNC_MS = 2;

/**
 * Syncs move to another thread when this many more of them were slow than quick, and back in the same way.
 * With half as many, a fast disk under full load started the thread.
 */
export const SLOW_SYNCS_LEAD = 16;

/**
 * A sync under half of SLOW_SYNC_MS counts as this many quick ones. It shows that the disk can be fast, so
 * the slow ones have probably waited for a CPU. Another thread would wait for one too.
 */
export const FAST_SYNC_WEIGHT = 4;

/**
 * Slow syncs between two attempts to start the thread for syncs. A start fails while the process has no free
 * file descriptors. An attempt costs as much as a few syncs.
 */
export const THREAD_RETRY_SYNCS = 100;

/**
 * A write to disk that takes longer than this, ms, counts as hanging. Elections wait no longer for it, and
 * the watcher of the disk reports it.
 */
export const SLOW_WRITE_MS_MAX = 2000;

/**
 * A write that hangs for this time, ms, ends the node. It is longer than the stall of a disk that recovers,
 * and as long as a person's patience.
 */
export const HUNG_WRITE_MS_MAX = 20_000;

/** How often the watcher of the disk checks it, ms: soon for a person, and next to no work for the node. */
export const HANG_POLL_MS = 250;

/**
 * The number of its latest disk writes whose duration a node remembers. So a single slow write soon stops
 * counting.
 */
export const WRITE_TIMES_REMEMBERED = 8;

/**
 * How long, in ms, a node remembers the duration of a disk write. So a single slow write soon stops counting.
 */
export const WRITE_TIME_REMEMBERED_MS = 60_000;

/** A slow disk is logged once in this time, ms, not at each write. */
export const SLOW_DISK_LOG_MS = 60_000;
