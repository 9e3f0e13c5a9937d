/** Pairs that expire. */

/**
 * Pairs whose renewals wait at one node. That is some seconds of retries by thousands of lock holders, while
 * there is no leader.
 */
export const RENEWED_PAIRS_WAITING_MAX = 65_536;

/**
 * Of the time between two responses of a quorum to the leader, at most this many ms count towards the TTL of
 * renewable pairs. QUORUM_GAP_HEARTBEATS_MAX may raise this limit.
 */
export const QUORUM_GAP_MS_MAX = 150;

/**
 * QUORUM_GAP_MS_MAX is raised to this many heartbeats, if that is longer. An idle leader hears from a quorum
 * every second heartbeat.
 */
export const QUORUM_GAP_HEARTBEATS_MAX = 3;

/**
 * Expiries that a leader appends in a ms, and one more for each put with a TTL. More would delay the logs of
 * users.
 */
export const EXPIRIES_A_MS = 8;

/** Expiries of one flush. They leave half of FLUSH_ENTRIES_MAX to users. */
export const FLUSH_EXPIRIES_MAX = 256;

/**
 * For this time after a flush, ms, a tick appends no expiries. They wait for the next log of a user, and
 * share its sync.
 */
export const EXPIRY_WAIT_MS = 5;
