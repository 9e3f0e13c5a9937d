/** Pushes, from the call at any node to the answer. */

import { TRANSACTION_CONDITIONS_MAX } from '../shared/limits';
import { KiB, MiB } from './bytes';

/**
 * Bytes of pushes in one message from a follower to the leader; at least one push. The message must be made
 * and read without blocking the event loop for long.
 */
export const FORWARD_BYTES_MAX = 256 * KiB;

/**
 * Pushes in one message from a follower to the leader, and answers in one message back. These messages must
 * be made and read without blocking the event loop for long.
 */
export const FORWARD_PUSHES_MAX = 512;

/**
 * How long, in ms, a push is retried unless its caller gives a deadline: the time of several elections. While
 * other pushes of its node are answered, the time does not count.
 */
export const PUSH_DEADLINE_MS = 10_000;

/** A push without an answer is sent again after this time, ms. */
export const PUSH_RETRY_MS = 1_000;

/**
 * A push that the leader could not take yet is sent again this long after its last try, ms. A leader that has
 * just started needs about a second, and should not spend it on refusals.
 */
export const PUSH_DEFERRED_RETRY_MS = 200;

/** Time between two checks of the pushes' deadlines, ms. Shorter deadlines are rounded up to this. */
export const PUSH_CHECK_MS = 50;

/** Pushes that one check of deadlines may time out or send again. The others follow at the next tick. */
export const PUSH_CHECK_STEP = 1024;

/**
 * Memory, in bytes, for the unanswered pushes of one node. Further pushes are refused (BUSY). A program that
 * imports a table pushes all rows at once: 200,000 rows of 100 bytes fit, and a node with 512 MiB survives
 * that.
 */
export const PUSHES_WAITING_BYTES_MAX = 256 * MiB;

/**
 * Memory, in bytes, that an unanswered push takes in addition to its key and value: its promise, the node's
 * notes on it, its slots in lists. This is an estimate. It is counted for each push, so that tiny pushes
 * cannot use unlimited memory.
 */
export const PUSH_BYTES_OWN = KiB;

/**
 * Pushes in flight from a node to its leader's log. Other pushes wait on the node where they were made. This
 * is enough for full speed. The leader must hold these pushes, and they must stay below the limits of a link.
 */
export const FORWARDS_IN_FLIGHT_MAX = 8192;

/** Bytes of the pushes in flight from a follower to its leader. They must stay below the limits of a link. */
export const FORWARD_BYTES_IN_FLIGHT_MAX = 8 * MiB;

/**
 * Forwarded pushes of one follower that wait at the leader. Twice the number in flight, since the follower
 * sends overdue pushes again. Further pushes are dropped, and the follower retries them.
 */
export const FORWARDS_WAITING_MAX = 2 * FORWARDS_IN_FLIGHT_MAX;

/** Bytes of one follower's pushes that wait at the leader: twice those in flight, because of retries. */
export const FORWARD_BYTES_WAITING_MAX = 2 * FORWARD_BYTES_IN_FLIGHT_MAX;

/**
 * A node remembers at least this many pushes that ended while an attempt was unanswered, and at most twice as
 * many. That covers all pushes in flight at four changes of the leader, in a few MB.
 */
export const UNANSWERED_PUSHES_MAX = 4 * FORWARDS_IN_FLIGHT_MAX;

/**
 * Committed entries that a follower searches for its own pushes at a time. They may have to be read from
 * disk.
 */
export const ANSWER_STEP_ENTRIES = 512;

/**
 * Keys whose last logs a leader keeps track of for conditional pushes. That is many times the number of keys
 * that one sender of pushes has in flight. The keys of further pushes are searched when it is their turn.
 */
export const WATCHED_KEYS_MAX = 1024;

/**
 * A leader remembers how many pushes it has appended of at least this many ordered sequences, and at most
 * twice as many. That is one sequence for each push that a node may have in flight.
 */
export const SEQUENCES_MAX = FORWARDS_IN_FLIGHT_MAX;

/**
 * Pushes of an ordered sequence that are tried at once after one of them has failed its condition. Another
 * such failure makes the tries after it useless.
 */
export const PUSHES_AFTER_CONFLICT = 16;

/**
 * Keys whose logs a node searches at the same time for pushes that are too old to be remembered. The number
 * is that of KEY_PAGES_MAX. Other searches wait for their turn.
 */
export const PUSH_SEARCHES_MAX = 8;

/**
 * A search for a push that is too old to be remembered goes through the log forwards, in ranges. Its first
 * range has REMEMBERED_PUSHES_MAX entries divided by this number.
 */
export const SEARCH_RANGES_A_WINDOW = 8;

/**
 * While a search for a push that is too old to be remembered finds no logs of its key, its range grows up to
 * this factor. A range then spans several files, and each file takes one step.
 */
export const SEARCH_RANGE_GROWTH_MAX = 64;

/**
 * A node keeps this many unfinished searches for earlier tries of pushes, so that a retry of the push
 * continues its search. With the longest keys they take 8 MB.
 */
export const UNFINISHED_SEARCHES_MAX = FORWARDS_IN_FLIGHT_MAX;

/**
 * A node builds an index of push ids once its searches for pushes with the same `since` exceed this share of
 * REMEMBERED_PUSHES_MAX, which is 64 searches. So single late retries cost no memory.
 */
export const INDEX_AFTER_SHARE = 1 / 2048;

/**
 * Distinct values of `since` for which a node counts searches, to decide whether to build an index of push
 * ids. With more values, the counts begin again.
 */
export const OLD_SINCES_MAX = 1024;

/**
 * One part of the index of push ids covers this many times REMEMBERED_PUSHES_MAX entries: 786,432 entries in
 * 4 MiB.
 */
export const INDEX_PART_WINDOWS = 6;

/**
 * Parts of the index of push ids. They cover 12 million entries in 64 MiB, which a node with 512 MiB can
 * spare. Later entries are searched by key.
 */
export const INDEX_PARTS_MAX = 16;

/**
 * A part of the index of push ids is freed when it was unused for one to two times this period, ms. A client
 * that tries other nodes is back by then.
 */
export const INDEX_IDLE_MS = 60_000;

/**
 * Entries that the index of push ids reads, or pushes that it looks up, in one turn of the event loop: a few
 * ms of work. It reads faster than a leader appends.
 */
export const INDEX_TURN_ENTRIES = 1024;

/** Bytes of entries that are read to build the index of push ids in one turn of the event loop. */
export const INDEX_TURN_BYTES = MiB;

/**
 * Entries that look-ups in the index of push ids may read in one turn of the event loop. A long entry counts
 * once more for each KEY_STEP_BYTES.
 */
export const INDEX_TURN_STEPS = 128;

/**
 * Conditions that a leader checks in one flush. Each may take 20 µs. Refused transactions make no entries, so
 * FLUSH_ENTRIES_MAX does not bound this work.
 */
export const FLUSH_CONDITIONS_MAX = 2 * TRANSACTION_CONDITIONS_MAX;
