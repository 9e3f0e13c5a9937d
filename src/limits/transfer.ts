/** The programs `import` and `export`. The limits of the heap also hold for backups. */

import { MiB } from './bytes';

/**
 * One line of an import, bytes: the largest key and value with each character escaped, and the other fields
 * of an export.
 */
export const IMPORT_LINE_BYTES_MAX = 8 * MiB;

/**
 * How long, in ms, the first request of an import or export is retried: enough for an election, and soon
 * reported at a terminal.
 */
export const TRANSFER_FIRST_DEADLINE_MS = 10_000;

/**
 * How long, in ms, an import or export retries each request after its first: enough for a restart of all
 * nodes.
 */
export const TRANSFER_DEADLINE_MS = 60_000;
