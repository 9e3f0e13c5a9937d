/** Transactions. */

import { MiB } from './bytes';

/** Logs of one transaction. They fit into one append message, and a log's position among them into one byte. */
export const TRANSACTION_LOGS_MAX = 256;

/** Conditions of one transaction. A leader checks all of them in one step. */
export const TRANSACTION_CONDITIONS_MAX = 256;

/**
 * All keys and values of one transaction, also the keys of its conditions, in bytes of UTF-8. It is sent and written in one piece,
 * as the largest log is.
 */
export const TRANSACTION_BYTES_MAX = MiB;

/** Conditions that a leader checks in one flush. One may take 20 µs, and refused transactions fill no flush. */
export const FLUSH_CONDITIONS_MAX = 2 * TRANSACTION_CONDITIONS_MAX;
