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

/** Time between two checks of the pushes' deadlines, ms. Shorter deadlines are rounded up to this. */
export const PUSH_CHECK_MS = 50;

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
 * A leader remembers how many pushes it has appended of at least this many ordered sequences, and at most
 * twice as many. That is one sequence for each push that a node may have in flight.
 */
export const SEQUENCES_MAX = FORWARDS_IN_FLIGHT_MAX;

/**
 * A node keeps this many unfinished searches for earlier tries of pushes, so that a retry of the push
 * continues its search. With the longest keys they take 8 MB.
 */
export const UNFINISHED_SEARCHES_MAX = FORWARDS_IN_FLIGHT_MAX;

/**
 * Conditions that a leader checks in one flush. Each may take 20 µs. Refused transactions make no entries, so
 * FLUSH_ENTRIES_MAX does not bound this work.
 */
export const FLUSH_CONDITIONS_MAX = 2 * TRANSACTION_CONDITIONS_MAX;
