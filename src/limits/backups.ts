/** Backups, their series, and restores. */

import { MiB } from './bytes';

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

/** Bytes of entries that a restore holds and stores at once: few calls, and little memory. */
export const RESTORE_STEP_BYTES = MiB;
