/** How a node reports and protects consumers. `work.ts` has how a leader serves their workers. */

import { MiB } from './bytes';

/** The consumers in a list, and so in the metrics. A team has dozens. Trims wait for any number. */
export const LISTED_CONSUMERS_MAX = 500;

/** A count of waiting events ends here. A higher number would change no operator's decision. */
export const WAITING_EVENTS_MAX = 10_000;

/**
 * The length of the records that all counts keep in memory. Beyond it, a count is unknown. Each count is
 * charged at least the second length, for its list of events.
 */
export const COUNTED_LENGTH_MAX = 32 * MiB;
export const COUNTED_LENGTH_MIN = COUNTED_LENGTH_MAX / (2 * LISTED_CONSUMERS_MAX);

/** A scrape, `status` or `info` waits this long for a new read, ms. They need no leader. */
export const RECENT_WAIT_MS = 250;

/** They take no list that is older, ms: two slow intervals of scrapes. A node may have been cut off. */
export const RECENT_AGE_MS_MAX = 120_000;

/** While the scan reads further logs, a count of up to this age is reported, ms. A scrape may be as old. */
export const EARLIER_COUNT_MS_MAX = RECENT_AGE_MS_MAX;

/** A consumer is reported as stuck when an event has waited this long, ms: a failing one's longest pause. */
export const STUCK_MS = 300_000;

/** A paused event counts as waiting this long after the end of its pause, ms. By then it should be saved. */
export const LATE_PAUSE_MS = 5000;

/** A pause of all keys is a problem if it lasts longer than this, ms. No rate limit should. */
export const LONG_PAUSE_MS = 3_600_000;

/** A count of over WAITING_EVENTS_MAX records is used this many times as long as it took. */
export const LARGE_COUNT_KEPT_FACTOR = 20;

/** The changes of consumers that a node has in progress. A program may cancel hundreds of jobs at once. */
export const CONSUMER_CHANGES_MAX = 1024;

/**
 * `remove` and `reset` wait this long for the leader to delete the old records, ms. It then goes on alone.
 */
export const SWEEP_WAIT_MS = 1000;

/** Retention and `info` use the first needed log only this long after its read, ms. A reset may lower it. */
export const NEEDED_AGE_MS_MAX = 1000;

/**
 * A trim's question or result waits this long for the names of the consumers, ms. That covers an election. A
 * follower with a full disk may never get them.
 */
export const PASSED_WAIT_MS = 3000;

/** A shell waits this long for a node's question about a trim, ms: its read, and the time to connect. */
export const TRIM_QUESTION_MS_MAX = PASSED_WAIT_MS + 2000;
