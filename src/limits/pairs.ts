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
 * Bytes of the pairs in one copy entry, which has at least one pair. A read of one pair reads and hashes its
 * whole copy.
 */
export const COPY_BYTES_MAX = 16 * KiB;

/** Pairs in one copy entry. A read of one pair reads and hashes its whole copy. */
export const COPY_PAIRS_MAX = 64;

/** Copy entries that a leader makes at a time while nobody pushes. */
export const COPIES_A_QUIET_STEP = 8;

/**
 * The most copy entries that a leader makes at a time. Each takes about half a ms, in which the leader sends
 * no heartbeat.
 */
export const COPIES_A_STEP_MAX = 32;

/**
 * For a copy, a leader reads at most this many times COPY_BYTES_MAX. Most pairs of an older copy may have
 * been replaced or deleted since.
 */
export const COPY_READ_FACTOR = 4;

/**
 * A leader appends this many entries of copied pairs for each COPY_BYTES_MAX that users append meanwhile, so
 * that a trim keeps up with the users.
 */
export const COPY_PACE = 3;

/** While users push too little for COPY_PACE to trigger a copy, a leader makes one copy in this time, ms. */
export const COPY_PAUSE_MS = 8;

/**
 * After this time without a push, ms, a leader copies at full speed. Until then it copies in small batches,
 * which delay a push little.
 */
export const COPY_QUIET_MS = 250;

/**
 * How long, in ms, a trim waits for the space for its next copies before it fails. Each node checks its disk
 * only once a second, and a leader whose own disk lacks the space hands over after FULL_LEADER_HANDOVER_MS.
 */
export const COPY_SPACE_WAIT_MS = 3000;

/**
 * For this many ms after a trim has failed for lack of space for its copies, further trim requests fail at
 * once. Nodes repeat their requests far more often.
 */
export const COPY_FAILURE_KEPT_MS = 2000;

/**
 * A store without room still accepts deletes of pairs while fewer than this many logs follow its floor, since
 * a trim would not help then. These deletes take about a MiB at most.
 */
export const DELETES_AFTER_TRIM = 1024;

/**
 * Retention copies at most this many bytes for each byte that the trim frees. So it cannot copy the same
 * pairs for ever.
 */
export const COPIED_PER_FREED_MAX = 8;

/** Entries or pairs that a node adds to its index of pairs at a time: a few ms of work. */
export const PAIR_STEP_ENTRIES = 1024;

/** Bytes of entries that a node reads for its index of pairs at a time: a few ms of work. */
export const PAIR_STEP_BYTES = 128 * KiB;

/**
 * A put waits at a new leader, and other pushes with it, if the leader has at most this many entries to
 * index: about a second of work. With more, the node where the put was made sends it again later.
 */
export const PAIR_WAIT_ENTRIES_MAX = 262_144;

/**
 * A node saves a checkpoint of its index of pairs after this many bytes of entries, or after
 * CHECKPOINT_FACTOR times the size of that checkpoint if that is more. So a start reads little of the log,
 * and checkpoints are a small part of all writes.
 */
export const CHECKPOINT_AFTER_BYTES = 4 * MiB;

/**
 * The entries between two checkpoints of the index of pairs have at least this many times the bytes of a
 * checkpoint.
 */
export const CHECKPOINT_FACTOR = 3;

/**
 * Entries or pairs that a node writes to a checkpoint in one turn of the event loop. An append waits for
 * several turns.
 */
export const CHECKPOINT_STEP_LENGTH = 256;

/** Bytes that a page of pairs reads from the log in one turn of the event loop: about a ms of work. */
export const PAIR_TURN_BYTES_MAX = 64 * KiB;

/**
 * Bytes of the pairs that a node caches after reading them. Some thousand settings fit, which are read again
 * and again, and may be in as many files.
 */
export const CACHED_PAIR_BYTES_MAX = MiB;

/** The estimated memory, in bytes, of a cached pair beside its key and value. */
export const CACHED_PAIR_BYTES_OWN = 128;
