/** Pairs, their copies before a trim, and the index of them that each node keeps. */

import { KiB, MiB } from './bytes';

/** Pairs in a cluster. Each node keeps all keys in memory: docs/performance.md has the sizes. */
export const PAIRS_MAX = 1_048_576;

/**
 * Bytes of the keys and values of all pairs in a cluster. A trim may copy all of them, in entries that take a
 * small part of REMEMBERED_PUSHES_MAX.
 */
export const PAIR_BYTES_MAX = 256 * MiB;

/**
 * The pairs under `_mokka/`, and their bytes. They count apart from those of users, so that full pairs stop
 * no consumer. That is enough for half a million failing keys with short errors.
 */
export const RECORDS_MAX = 655_360;
export const RECORD_BYTES_MAX = 128 * MiB;

/**
 * Bytes of the pairs in one copy entry, which has at least one pair. A read of one pair reads and hashes its
 * whole copy.
 */
export const COPY_BYTES_MAX = 16 * KiB;

/**
 * How long, in ms, a trim waits for the space for its next copies before it fails. Each node checks its disk
 * only once a second, and a leader whose own disk lacks the space hands over after FULL_LEADER_HANDOVER_MS.
 */
export const COPY_SPACE_WAIT_MS = 3000;

/**
 * A node saves a checkpoint of its index of pairs after this many bytes of entries, or after
 * CHECKPOINT_FACTOR times the size of that checkpoint if that is more. So a start reads little of the log,
 * and checkpoints are a small part of all writes.
 */
export const CHECKPOINT_AFTER_BYTES = 4 * MiB;

/**
 * Bytes of the pairs that a node caches after reading them. Some thousand settings fit, which are read again
 * and again, and may be in as many files.
 */
export const CACHED_PAIR_BYTES_MAX = MiB;
