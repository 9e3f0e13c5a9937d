/** The defaults and limits of a consumer's instance, with their reasons. */

/** Calls at once, by default: enough to hide a target's latency, and too few to flood it. */
export const CONCURRENCY = 16;

/** The default time of a call, ms. Proxies give up on an answer after a minute too. */
export const TIMEOUT_MS = 60_000;

/** The pause of a `RetryLater` that names no future time, ms. A missing header must cause no busy loop. */
export const RETRY_LATER_MS = 1000;

/** The events of a batch, by default. With more, a database's commit is only a small part of the time. */
export const BATCH_EVENTS = 500;

/**
 * A worker fetches ahead what it finishes in this time, ms, or in this many round trips if they take longer.
 */
export const AHEAD_MS = 40;
export const AHEAD_ROUND_TRIPS = 3;

/** The calls of an answer with this many events wait for a timer. That is a small part of their time. */
export const LONG_ANSWER_EVENTS = 256;

/** It gives back the events that have waited this many times as long. */
export const GIVE_BACK_WINDOWS = 4;

/** If a third of this many runs of the handler were repeats after conflicts, the worker tells the leader. */
export const CONTENDED_RUNS = 16;

/** While a worker has enough events, its results gather for this long, ms. A crash repeats them. */
export const GATHER_RESULTS_MS = 20;

/** The longest wait of a request for events, ms. The node checks the token of `source` as often. */
export const POLL_MS = 10_000;

/** Handlers start for this long, ms, until the event loop gets a turn. Renewals of the lock need those. */
export const TIME_SLICE_MS = 10;

/**
 * The microtasks between two handlers that continue after their reads. That is enough for the first one to
 * run. With CLIENT_GATHER_STEPS or more, their commits would not share a request.
 */
export const RESUME_MICROTASKS = 12;

/** The handlers that share a transaction. A conflict of one costs them all a round trip. */
export const SHARED_COMMITS_MAX = 16;

/** A failed call can be blamed for a crash for this long, ms. A second promise of it may reject unhandled. */
export const LATE_CRASH_MS = 250;

/**
 * Calls may block the event loop for this fraction of `ttlMs`. A renewal can wait behind three such blocks.
 */
export const BLOCK_SHARE_MAX = 0.2;

/** While calls run, a timer with this interval, ms, measures blocks. Their lengths are exact to that much. */
export const BLOCK_CHECK_MS = 20;

/** The calls that a process starts before that timer's first tick. Two consumers with defaults never wait. */
export const CALLS_AT_FIRST = 2 * CONCURRENCY;

/** After repeated blocks, the concurrency stays low for this many times their budget: two TTLs. */
export const BLOCK_KEPT_BUDGETS = 10;

/**
 * The time for the last save after an error or the deadline of a stop, ms. It may wait behind two other
 * commits, and each takes over a second in a distant cluster.
 */
export const LAST_SAVE_MS = 4000;

/** A stop ends this long after its deadline, ms, even if no node answers. The lock then expires. */
export const STOP_OVERRUN_MS = LAST_SAVE_MS + 500;

/** After an error or a reset, aborted calls get this time to clean up, ms. A reset must act within 2 s. */
export const CLEAN_UP_MS = 1000;

/**
 * An earlier instance in the same process gets this time to stop, ms. A program may stop the old one last.
 */
export const OWN_PROCESS_CHECK_MS = 1000;

/** A read is retried this long, ms, before the consumer reports it and begins again. */
export const READ_DEADLINE_MS = 60_000;

/** The same for an instance's first reads, ms. A wrong endpoint must not stay unnoticed for a minute. */
export const START_DEADLINE_MS = 10_000;

/** The time for a transaction's conflicts and its commit, ms, beyond `timeoutMs`. */
export const COMMIT_DEADLINE_MS = 60_000;

/** The pause before an instance begins again after an error, ms. */
export const RESTART_PAUSE_MS = 1000;

/** The longest pause between two polls of `handled`, ms. */
export const HANDLED_POLL_MS_MAX = 100;

/** That pause grows from 1 ms by this factor, so polling adds at most a quarter to a wait. */
export const HANDLED_POLL_GROWTH = 1.25;

/** The logs on a page of `handled`. It needs one event, but puts and records may come first. */
export const HANDLED_PAGE_LOGS = 32;

/** Calls of `handled` that wait at once: a thousand a second, for the default deadline. */
export const HANDLED_WAITS_MAX = 65_536;

/** By default, this many warnings of one kind are printed within the time below. Others are only counted. */
export const WARNINGS_MAX = 10;
export const WARNINGS_INTERVAL_MS = 60_000;
