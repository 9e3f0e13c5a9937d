/** The program `hold`. */

/**
 * The default TTL of the lock of `hold`, ms: several elections, and a short wait after a machine has died.
 */
export const HOLD_TTL_MS_DEFAULT = 10_000;

/**
 * How long, in ms, processes that outlive the command may go on before they get SIGTERM. A filter such as
 * `>(gzip)` needs a moment to write its rest, but a forgotten process delays the next holder by this time.
 */
export const HOLD_GRACE_MS = 5000;
