/** Backups, their series, and restores. */

import { KiB, MiB } from './bytes';

/**
 * Bytes of entries in one page for a backup. A page is made between two heartbeats, so that a backup disturbs
 * nobody.
 */
export const BACKUP_PAGE_BYTES_MAX = 256 * KiB;

/** Entries in one page for a backup: few enough to read between two heartbeats. */
export const BACKUP_PAGE_ENTRIES_MAX = 4096;

/**
 * Bytes that a backup reads from a segment at once, not counting the last block. That is one response over
 * HTTP. With round trips of 50 ms, a backup can then reach 40 MB a second.
 */
export const BACKUP_EXTENT_BYTES = 2 * MiB;

/** Bytes of the longest response over HTTP: a head with all receipts, in base64. */
export const BACKUP_RESPONSE_BYTES_MAX = 12 * MiB;

/**
 * Bytes of all responses to backups that a node holds at once. Further requests wait. The budget is separate
 * from that of other reads, which a slow backup must not delay.
 */
export const BACKUP_MEMORY_BYTES_MAX = 3 * BACKUP_RESPONSE_BYTES_MAX;

/**
 * How often a backup begins, if trims overtake it. Each new try begins just after a trim, and so has the most
 * time until the next one.
 */
export const BACKUP_TRIES_MAX = 5;

/**
 * Bytes that must be free where a backup is written. They are checked before the first request for entries,
 * so that a full disk is reported at once.
 */
export const BACKUP_ROOM_BYTES_MIN = 64 * KiB;

/**
 * A backup is synced in the background after this many bytes. One long sync at its end would hold up the
 * syncs of a node on the same disk.
 */
export const BACKUP_SYNC_BYTES = 8 * MiB;

/**
 * An incomplete file or series is removed when it has not changed for this time, ms. A running backup writes
 * or fails within minutes.
 */
export const BACKUP_LEFTOVER_MS = 3_600_000;

/** Bytes of entries that a restore holds and stores at once: few calls, and little memory. */
export const RESTORE_STEP_BYTES = MiB;
