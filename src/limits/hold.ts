/** The program `hold`. */

/**
 * The default TTL of the lock of `hold`, ms: several elections, and a short wait after a machine has died.
 */
export const HOLD_TTL_MS_DEFAULT = 10_000;

/**
 * The time between SIGTERM and SIGKILL when `hold` loses its lock, as a fraction of the TTL. The client
 * reports the loss a tenth of the TTL before the pair can expire. Half of that tenth is left for timers that
 * fire late.
 */
export const HOLD_KILL_PART = 1 / 20;

/**
 * How long, in ms, processes that outlive the command may go on before they get SIGTERM. A filter such as
 * `>(gzip)` needs a moment to write its rest, but a forgotten process delays the next holder by this time.
 */
export const HOLD_GRACE_MS = 5000;

/**
 * How long, in ms, processes that outlive the command may take to end after SIGTERM. The lock is held
 * meanwhile.
 */
export const HOLD_LEFT_MS_MAX = 2000;

/**
 * How long, in ms, `hold` waits for processes to end after SIGKILL. That usually takes a few ms. One that
 * belongs to another user, or hangs on a disk, may never end.
 */
export const HOLD_KILLED_MS_MAX = 1000;

/**
 * How often /proc is listed at most to find the processes of a session. One listing misses the child of a
 * process that forks and ends meanwhile. On a busy machine, every listing has new processes.
 */
export const SESSION_LISTINGS_MAX = 10;

/**
 * How often `hold` polls for processes that outlive its command, ms. No event reports their end, and the
 * lock's next holder waits for it.
 */
export const HOLD_LEFT_POLL_MS = 10;
