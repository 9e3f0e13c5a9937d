/** The limits of the client that users meet, or that several of its files share. */

/**
 * How long, in ms, a request is retried, over all nodes, unless its caller sets a deadline: enough for a
 * restart, or several elections.
 */
export const CLIENT_DEADLINE_MS = 60_000;

/**
 * A connection on which nothing comes for this time, ms, is closed. A node answers a push within 10 s, and
 * sends a reader a sign of life at least every 15 s.
 */
export const CLIENT_IDLE_MS = 20_000;

/**
 * The longest pause before a try or a probe, ms. So a client sends a few a second during an outage, and soon
 * sees its end.
 */
export const CLIENT_PAUSE_MS_MAX = 500;

/**
 * A response counts as late after this time, ms, plus twice the usual response time. Then nodes are probed.
 * An election takes a little longer.
 */
export const CLIENT_LATE_MS = 150;

/**
 * An answer that is overdue by this time, ms, counts as lost, even if its node seems healthy. A node's search
 * for keys takes less time.
 */
export const CLIENT_LOST_MS = 1_000;

/**
 * Requests other than appends that are in flight at once, unless `connect` gets another number. Further
 * requests wait. A quarter of what one node accepts.
 */
export const CLIENT_IN_FLIGHT_MAX = 64;

/** Calls that may wait for their turn. Further calls fail with BUSY: the program does not await its calls. */
export const CLIENT_WAITING_MAX = 16_384;

/**
 * How long, in ms, a `since` from a node may be used for pushes. If the log has since grown by more than
 * 131,072 logs, the node must search its log for each push. At full speed that many logs take 1.5 s.
 */
export const CLIENT_SINCE_MS = 1_000;

/**
 * Characters of one answer, or of one of its lines: enough for a page of 1 MiB in which JSON escapes each
 * character.
 */
export const CLIENT_ANSWER_LENGTH_MAX = 8 * 1024 * 1024;

/** Appends in one request. That is enough for full speed. */
export const CLIENT_BATCH_LOGS_MAX = 4096;

/**
 * A batch is sent when no call has joined it for this many microtasks. A result passes each async function of
 * its caller in one to three microtasks. All these microtasks together take about a µs.
 */
export const CLIENT_GATHER_STEPS = 16;

/**
 * A stream of appends ends when the log has grown by this many logs. Its pushes share one `since`. After
 * twice as many logs, a node would have to search its log for each push.
 */
export const CLIENT_STREAM_LOG_GROWTH_MAX = 65_536;

/** Characters of an answer that are received before the caller reads them. Then the node must wait. */
export const CLIENT_READ_AHEAD_LENGTH = 64 * 1024;

/**
 * After this many conflicts in a row without writes, a transaction trusts the pairs that it has read ahead.
 * Otherwise a function that only gets could fail for ever beside a writer. These conflicts cause no pause.
 */
export const CLIENT_READ_CONFLICTS = 3;

/**
 * How long, in ms, a retried transaction may hold up others of its client that had a conflict on the same
 * key. Without a limit, a function that hangs would block them all.
 */
export const CLIENT_RETRY_SLOT_MS_MAX = 1_000;

/**
 * A transaction begins no new attempt in this last fraction of its deadline, or in the last
 * CLIENT_RETRY_SLOT_MS_MAX if that is shorter. A deadline that passed during the commit would leave the
 * outcome unknown.
 */
export const CLIENT_LAST_SHARE_OF_DEADLINE = 0.1;

/**
 * A function keeps its turn for this many round trips after its read. That allows a few more reads, and a
 * function that waits for another transaction holds up the others only briefly.
 */
export const CLIENT_TURN_ROUND_TRIPS = 4;

/** A key's turns stop when they have wasted this many round trips more than they had commits. */
export const CLIENT_WASTED_ROUND_TRIPS_MAX = 3 * CLIENT_TURN_ROUND_TRIPS;

/**
 * Without a renewal, a lock's signal aborts after this fraction of its TTL. The rest is for late timers, for
 * clocks that differ, and for ending the work.
 */
export const CLIENT_LOCK_LIVE_SHARE = 0.9;

/** A lock is renewed after this fraction of its TTL. So a lock of 1 s has 700 ms left for an election. */
export const CLIENT_LOCK_RENEW_SHARE = 0.2;

/**
 * A lock's requests are retried after this fraction of its TTL at most. After an outage, several tries then
 * fit into the TTL.
 */
export const CLIENT_LOCK_RETRY_SHARE = 0.1;

/**
 * How long a stopped `keepHolding` waits for its work by default, ms. Docker kills a process that long after
 * SIGTERM.
 */
export const CLIENT_LOCK_GRACE_MS = 10_000;

/** The longest time that a timer accepts, ms. Longer waits have no timer. */
export const TIMER_MS_MAX = 2 ** 31 - 1;
