/** The programs `import` and `export`. The limits of the heap also hold for backups. */

import { KiB, MiB } from './bytes';

/**
 * One line of an import, bytes: the largest key and value with each character escaped, and the other fields
 * of an export.
 */
export const IMPORT_LINE_BYTES_MAX = 8 * MiB;

/**
 * Bytes that a log's line in a request has beside its key and value: field names, a nonce and a since,
 * rounded up.
 */
export const IMPORT_REQUEST_BYTES_OWN = 128;

/**
 * A file is read and hashed in blocks of this many bytes. The hashes of a file of 10 GB take 3 MB. A saved
 * fingerprint depends on this number, so another block size would make an unfinished import refuse its file.
 */
export const IMPORT_BLOCK_BYTES = 256 * KiB;

/**
 * An import saves its progress after this many logs. A save takes a few ms, and importing these logs some
 * hundred ms. When an import continues, a node must search only for the logs since the last save.
 */
export const IMPORT_PART_LOGS_MAX = 16_384;

/**
 * An import saves its progress after this many characters of keys and values, with at least one log between
 * two saves.
 */
export const IMPORT_PART_LENGTH_MAX = 2 * MiB;

/**
 * Logs that a resumed import sends at a time while they may be stored already. Few enough to arrive together
 * and share one search of the node's log.
 */
export const IMPORT_REPEAT_LOGS_MAX = 512;

/**
 * How long, in ms, a resumed import retries the logs that may be stored already. A node may have to read
 * every later log of their keys, and a million take some seconds.
 */
export const IMPORT_REPEAT_DEADLINE_MS = 1_800_000;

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

/**
 * The heap is collected when it has grown by this percentage of its live data. V8 would wait for up to 300 %.
 */
export const TRANSFER_HEAP_GROWTH_PERCENT = 100;

/**
 * V8's young generation grows no further once it holds this many bytes. With 1 MiB an import needs 40 % more
 * CPU.
 */
export const TRANSFER_YOUNG_BYTES = 6 * MiB;

/**
 * Bytes of pairs that `export --pairs` keeps in memory before it needs a temporary file. The settings of most
 * clusters fit.
 */
export const EXPORT_MEMORY_BYTES_MAX = 8 * MiB;

/**
 * How many times `export --pairs` tries to read all pairs, if trims remove the logs between two pages. Only
 * frequent trims of the newest logs do that.
 */
export const EXPORT_PAIRS_TRIES_MAX = 10;
