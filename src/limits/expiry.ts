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
