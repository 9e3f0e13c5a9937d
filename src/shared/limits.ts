/** The limits that nodes enforce and the client must know. */

/** A log's key, in bytes of UTF-8. */
export const KEY_BYTES_MAX = 1024;

/** Length of an Idempotency-Key, bytes: many times that of a UUID. */
export const IDEMPOTENCY_KEY_BYTES_MAX = 255;

/** Logs on one page if the request names no limit. */
export const PAGE_LOGS_DEFAULT = 100;

/**
 * Logs in one page, and in the answer to one `list` or `tail`: many screenfuls, made in a fraction of a
 * second.
 */
export const PAGE_LOGS_MAX = 1000;

/** The longest long poll, s. Proxies give up on an answer after a minute. */
export const PAGE_WAIT_S_MAX = 50;

/**
 * Logs of one transaction. They fit into one append message, and a log's position among them into one byte.
 */
export const TRANSACTION_LOGS_MAX = 256;

/** Conditions of one transaction. A leader checks all of them without yielding to the event loop. */
export const TRANSACTION_CONDITIONS_MAX = 256;

/**
 * All keys and values of one transaction, also the keys of its conditions, in bytes of UTF-8. A transaction
 * is sent and written in one piece, as the largest log is.
 */
export const TRANSACTION_BYTES_MAX = 1024 * 1024;

/** The shortest TTL of a pair, ms. A lock's holder must be able to renew its pair despite an election. */
export const TTL_MS_MIN = 1000;

/**
 * The longest TTL of a pair, ms: ten years. A timestamp that is passed by mistake is higher, and so is
 * refused.
 */
export const TTL_MS_MAX = 3653 * 86_400_000;

/**
 * The longest TTL of a renewable pair, ms. Each new leader gives such a pair its whole TTL again. A longer
 * one might never expire in a cluster that is restarted often.
 */
export const RENEWABLE_MS_MAX = 300_000;

/**
 * Pairs of one renewal. A leader restarts their timers without yielding to the event loop, which takes about
 * 2 ms.
 */
export const RENEWED_PAIRS_MAX = 1000;

/** Whether a value is a valid TTL: a whole number of ms, from {@link TTL_MS_MIN} to `max`. */
export function isTtl(ms: unknown, max = TTL_MS_MAX): boolean {
  return typeof ms === 'number' && Number.isInteger(ms) && ms >= TTL_MS_MIN && ms <= max;
}

/**
 * A request waits this long for the members that erase, ms. It is then answered, long before a client or a
 * proxy gives up, and can be repeated.
 */
export const ERASURE_WAIT_MS = 5000;
