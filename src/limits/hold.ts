/** The program `hold`. */

/** The time of its lock if none is given, ms: several elections, and a short wait after a machine has died. */
export const HOLD_TTL_MS_DEFAULT = 10_000;

/**
 * The part of that time between SIGTERM and SIGKILL when the lock is lost. The client reports the loss a tenth before the pair can
 * expire. Half of that is left for late timers.
 */
export const HOLD_KILL_PART = 1 / 20;

/** How long processes that outlive the command may take to end after SIGTERM, ms. The lock is held meanwhile. */
export const HOLD_LEFT_MS_MAX = 2000;

/** How often they are looked for, ms. No event reports their end, and the next holder waits for it. */
export const HOLD_LEFT_POLL_MS = 10;
