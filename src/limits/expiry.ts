/** Pairs that expire. */

/** The shortest time of a pair, ms. A holder must be able to renew it through an election. */
export const TTL_MS_MIN = 1000;

/** The longest time of a pair, ms: ten years. A date that is passed by mistake is higher. */
export const TTL_MS_MAX = 3653 * 86_400_000;

/**
 * The longest time of a renewable pair, ms. Each new leader gives such a pair its whole time again. A longer one might never expire
 * in a cluster that is restarted often.
 */
export const RENEWABLE_MS_MAX = 300_000;

/** Pairs of one renewal. A leader restarts their timers in one step, which takes about 2 ms. */
export const RENEWED_PAIRS_MAX = 1000;

/** Pairs whose renewals wait at one node. That is some seconds of retries by thousands of holders, while there is no leader. */
export const RENEWED_PAIRS_WAITING_MAX = 65_536;

/**
 * Of the time between two answers of a quorum, at most this counts for renewable pairs, ms, or this many heartbeats if that is more. An
 * idle leader hears a quorum every second heartbeat.
 */
export const QUORUM_GAP_MS_MAX = 150;
export const QUORUM_GAP_HEARTBEATS_MAX = 3;

/** Expiries that a leader appends in a ms, and one more for each put with a TTL. More would delay the logs of users. */
export const EXPIRIES_A_MS = 8;

/** Expiries of one flush. They leave half of FLUSH_ENTRIES_MAX to users. */
export const FLUSH_EXPIRIES_MAX = 256;

/** For this time after a flush, ms, a tick appends no expiries. They wait for the next log of a user, and share its sync. */
export const EXPIRY_WAIT_MS = 5;
