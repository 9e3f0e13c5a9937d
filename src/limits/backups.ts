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

/**
 * A backup waits this long for a node that erases, ms, and then goes on. The node's reads hide the values
 * anyway, and a full disk must not prevent a backup.
 */
export const BACKUP_ERASING_WAIT_MS = 60_000;

/** The pause before a backup asks such a node again, ms: short beside a backup, and no load for the node. */
export const BACKUP_ERASING_POLL_MS = 200;

/** The keys of erased pairs that a backup or restore remembers at once. The longest keys take 20 MiB. */
export const MISSING_PAIRS_MAX = 20_000;

/** The orders that a restore names. Their keys take at most 10 MiB. */
export const ORDERS_NAMED_MAX = 10_000;

/** The keys in one warning, for a person to read. `--json` has the others. */
export const KEYS_SHOWN_MAX = 20;
