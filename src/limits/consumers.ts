/** How a node reports and protects consumers. The limits of a consumer itself are in the client. */

import { MiB } from './bytes';

/** The consumers in a list, and so in the metrics. A team has dozens. Trims wait for any number. */
export const LISTED_CONSUMERS_MAX = 500;

/** The consumers that a trim names. More would bury its advice. */
export const NAMED_CONSUMERS_MAX = 10;

/** The lists that a node makes at once. People and pages ask every few seconds, and each takes up to one. */
export const CONSUMER_LISTS_MAX = 32;

/** The pairs that are parsed in one turn of the event loop: about a millisecond of work. */
export const RECORDS_A_PAGE = 128;

/** A count of waiting events ends here. A higher number would change no operator's decision. */
export const WAITING_EVENTS_MAX = 10_000;

/**
 * The length of the records that all counts keep in memory. Beyond it, a count is unknown. Each count is
 * charged at least the second length, for its list of events.
 */
export const COUNTED_LENGTH_MAX = 32 * MiB;
export const COUNTED_LENGTH_MIN = COUNTED_LENGTH_MAX / (2 * LISTED_CONSUMERS_MAX);

/** A count that nobody has asked for is kept this long, ms: many intervals of scrapes. */
export const COUNT_KEPT_MS = 600_000;

/** The logs, bytes and ms of one step of the scan. An append that comes meanwhile waits for its end. */
export const COUNT_STEP_LOGS = 256;
export const COUNT_STEP_BYTES = MiB / 8;
export const COUNT_STEP_MS = 0.5;

/** After a step, the scan pauses this many times as long. So it takes a tenth of one core. */
export const COUNT_PAUSE_FACTOR = 9;

/** The longest such pause, ms. A step may only seem long, because the process waited for a core. */
export const COUNT_PAUSE_MS_MAX = 50;

/** A list waits this long for the scan, ms. That is short for a person. */
export const COUNT_WAIT_MS = 1000;

/** A scrape, `status` or `info` waits this long for a new read, ms. They need no leader. */
export const RECENT_WAIT_MS = 250;

/** If that list takes longer, the next one is read only after this pause, ms. Pages ask each second. */
export const RECENT_PAUSE_MS = 10_000;

/** They take no list that is older, ms: two slow intervals of scrapes. A node may have been cut off. */
export const RECENT_AGE_MS_MAX = 120_000;

/** While the scan reads further logs, a count of up to this age is reported, ms. A scrape may be as old. */
export const EARLIER_COUNT_MS_MAX = RECENT_AGE_MS_MAX;

/** A consumer is reported as stuck when an event has waited this long, ms: a failing one's longest pause. */
export const STUCK_MS = 300_000;

/** Retention and `info` use the first needed log only this long after its read, ms. A reset may lower it. */
export const NEEDED_AGE_MS_MAX = 1000;

/**
 * A trim's question or result waits this long for the names of the consumers, ms. That covers an election. A
 * follower with a full disk may never get them.
 */
export const PASSED_WAIT_MS = 3000;

/** A shell waits this long for a node's question about a trim, ms: its read, and the time to connect. */
export const TRIM_QUESTION_MS_MAX = PASSED_WAIT_MS + 2000;
