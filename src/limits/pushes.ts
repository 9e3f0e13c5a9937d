/** Pushes, from the call at any node to the answer. */

import { TRANSACTION_CONDITIONS_MAX } from '../client/sharedLimits';
import { KiB, MiB } from './bytes';

/**
 * Bytes of pushes in one message from a follower to the leader; at least one push. The message must be made and read
 * in a short step.
 */
export const FORWARD_BYTES_MAX = 256 * KiB;

/**
 * Pushes in one message from a follower to the leader, and answers in one message back. These messages must be made
 * and read in a short step too.
 */
export const FORWARD_PUSHES_MAX = 512;

/**
 * How long a push is retried unless its caller gives a deadline, ms: the time of several elections. While other
 * pushes of its node are answered, the time does not count.
 */
export const PUSH_DEADLINE_MS = 10_000;

/** A push without an answer is sent again after this time, ms. */
export const PUSH_RETRY_MS = 1_000;

/** Time between two checks of the pushes' deadlines, ms. Shorter deadlines are rounded up to this. */
export const PUSH_CHECK_MS = 50;

/** Pushes that one such check may end or send again. The others follow at the next tick. */
export const PUSH_CHECK_STEP = 1024;

/**
 * Memory for the unanswered pushes of one node, bytes. Further pushes are refused (BUSY). A program that imports a
 * table pushes all rows at once: 200,000 rows of 100 bytes fit, and a node with 512 MiB survives that.
 */
export const PUSHES_WAITING_BYTES_MAX = 256 * MiB;

/**
 * Memory that an unanswered push takes in addition to its key and value, bytes: its promise, the node's notes on it,
 * its slots in lists. This is an estimate. It is counted for each push, so that tiny pushes cannot use unlimited
 * memory.
 */
export const PUSH_BYTES_OWN = KiB;

/**
 * Pushes in flight from a node to its leader's log, and from a follower also their bytes. Other pushes wait on the
 * node where they were made. This is enough for full speed. The leader must hold these pushes, and they must stay
 * below the limits of a link.
 */
export const FORWARDS_IN_FLIGHT_MAX = 8192;
export const FORWARD_BYTES_IN_FLIGHT_MAX = 8 * MiB;

/**
 * Forwarded pushes of one follower that wait at the leader, and their bytes. Twice the number in flight, since the
 * follower sends overdue pushes again. Further pushes are dropped, and the follower retries them.
 */
export const FORWARDS_WAITING_MAX = 2 * FORWARDS_IN_FLIGHT_MAX;
export const FORWARD_BYTES_WAITING_MAX = 2 * FORWARD_BYTES_IN_FLIGHT_MAX;

/**
 * A node remembers at least this many pushes that ended without an answer to each try, and at most twice as many. That is all
 * pushes in flight at four changes of the leader, in a few MB.
 */
export const UNANSWERED_PUSHES_MAX = 4 * FORWARDS_IN_FLIGHT_MAX;

/** Tries of a put with `If-Match: *` at a leader of 0.5.0. Each costs a round trip, and fails if another put of the key came first. */
export const IF_PRESENT_TRIES_MAX = 32;

/** Committed entries that a follower searches for its own pushes in one step. They may have to be read from disk. */
export const ANSWER_STEP_ENTRIES = 512;

/**
 * Keys whose last logs a leader watches for conditional pushes. That is many times the number of keys in flight at
 * one place. The keys of further pushes are searched when it is their turn.
 */
export const WATCHED_KEYS_MAX = 1024;

/**
 * A leader remembers its position in at least this many sequences of pushes, and at most twice as many. That is one for each
 * push that a node may have in flight.
 */
export const SEQUENCES_MAX = FORWARDS_IN_FLIGHT_MAX;

/** Pushes of a sequence that are tried at once after a conflict. Another conflict makes the tries after it useless. */
export const PUSHES_AFTER_CONFLICT = 16;

/** Keys whose logs a node searches for old pushes at the same time, as for pages of reads by key. Others wait for their turn. */
export const PUSH_SEARCHES_MAX = 8;

/** Such a search goes forwards in ranges. This many of them are as long as the window of remembered pushes. */
export const SEARCH_RANGES_A_WINDOW = 8;

/** Where a key has no logs, a range grows up to this factor. It then spans several files, and each takes one step. */
export const SEARCH_RANGE_GROWTH_MAX = 64;

/** Pushes that ended during their search, and whose repeats continue it. With the longest keys they take 8 MB. */
export const UNFINISHED_SEARCHES_MAX = FORWARDS_IN_FLIGHT_MAX;

/**
 * A node builds an index of ids once it has searched for more pushes with one `since` than this share of the remembered ones:
 * 64. Single late repeats so cost no memory.
 */
export const INDEX_AFTER_SHARE = 1 / 2048;

/** Values of `since` whose pushes are counted for that. With more of them, the counts begin again. */
export const OLD_SINCES_MAX = 1024;

/**
 * A part of that index covers this many windows of remembered pushes: 786,432 entries in 4 MiB. All parts cover 12 million
 * entries in 64 MiB, which a node with 512 MiB can spare. Later entries are searched by key.
 */
export const INDEX_PART_WINDOWS = 6;
export const INDEX_PARTS_MAX = 16;

/** A part is freed when it was not used for once to twice this time, ms. A client that tries other nodes is back by then. */
export const INDEX_IDLE_MS = 60_000;

/**
 * The work for that index in one turn of the event loop, a few ms: entries that it reads or pushes that it looks up, bytes of
 * these entries, and steps that read a found one. It reads faster than a leader appends.
 */
export const INDEX_TURN_ENTRIES = 1024;
export const INDEX_TURN_BYTES = MiB;
export const INDEX_TURN_STEPS = 128;

/** Conditions that a leader checks in one flush. One may take 20 µs, and refused transactions fill no flush. */
export const FLUSH_CONDITIONS_MAX = 2 * TRANSACTION_CONDITIONS_MAX;
