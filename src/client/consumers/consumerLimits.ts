/** The defaults and limits of a consumer, with their reasons. */
import { FAILING_KEYS_MAX } from '../../shared/consumers/recordLimits';

/** Calls at once, by default: enough to hide a target's latency, and too few to flood it. */
export const CONCURRENCY = 16;

/** The default time of a call, ms. Proxies give up on an answer after a minute too. */
export const TIMEOUT_MS = 60_000;

/** The first and the longest pause of a failing event, by default, ms. */
export const RETRY_MS = [1000, 300_000] as const;

/** A pause is longer by up to this fraction, at random. Keys that fail together then drift apart. */
export const PAUSE_SPREAD = 0.1;

/** The pause of a `RetryLater` that names no future time, ms. A missing header must cause no busy loop. */
export const RETRY_LATER_MS = 1000;

/** One in this many retries is the one that has waited longest. So no key with many attempts starves. */
export const OLDEST_RETRY_TURN = 4;

/** The default TTL of the lock, ms. It outlasts an election. */
export const LOCK_TTL_MS = 5000;

/**
 * While an event is not due, the clocks and the skips are read this often, ms. A clock may be set meanwhile,
 * and no timer can wait for months.
 */
export const DUE_CHECK_MS = 500;

/**
 * An instance notes the end of the log about this often within `minAgeMs`, and keeps at most twice as many
 * notes. An event with a future date is late by at most that fraction of `minAgeMs`, or by DUE_CHECK_MS.
 */
export const KNOWN_ENDS_MAX = 2000;

/**
 * At that limit, one key is probed this often, ms. Five probes fit into 10 s, since some keys never succeed.
 */
export const PROBE_INTERVAL_MS = 2000;

/**
 * The retries that one successful probe brings forward. Those count as probes too. So all pauses end soon if
 * many keys succeed, and one lucky call does not flood a target that is down. A target with a rate limit
 * refuses most of these retries, so its handler should throw `RetryLater`.
 */
export const RETRIES_A_SUCCESS = 16;

/**
 * The budget for events that wait in memory, in characters. The keys that are behind share it equally. A key
 * keeps what it has when more keys come, so all together have at most seven times as much.
 */
export const READ_AHEAD_LENGTH = 8 * 1024 * 1024;

/** The budget has at least this many shares, so that a few busy keys leave most of it to others. */
export const READ_AHEAD_SHARES_MIN = 32;

/** The memory of an event beside its key and value, in characters. So the budget limits their number. */
export const EVENT_OVERHEAD_LENGTH = 512;

/** The events of a batch, by default. With more, a database's commit is only a small part of the time. */
export const BATCH_EVENTS = 500;

/** The highest `maxEvents`. After repeated crashes, the events of one batch each need a call and a save. */
export const BATCH_EVENTS_MAX = 10_000;

/** The keys and values of a batch, in characters. Bulk APIs advise requests of a few megabytes. */
export const BATCH_LENGTH_MAX = 4 * 1024 * 1024;

/** The running batch and the next one, which is read meanwhile. */
export const BATCHES_IN_MEMORY = 2;

/** Handlers start for this long, ms, until the event loop gets a turn. Renewals of the lock need those. */
export const TIME_SLICE_MS = 10;

/**
 * The microtasks between two handlers that continue after their reads. That is enough for the first one to
 * run. With CLIENT_GATHER_STEPS or more, their commits would not share a request.
 */
export const RESUME_MICROTASKS = 12;

/** The handlers that share a transaction. A conflict of one costs them all a round trip. */
export const SHARED_COMMITS_MAX = 16;

/** The time between two saves, ms. A crash repeats that much work, and each save is a log. */
export const SAVE_INTERVAL_MS = 1000;

/** After a quiet time a save waits this long, ms, so that it covers a whole burst of events. */
export const SAVE_DELAY_MS = 20;

/**
 * A mark replaces a save if this many keys are behind for each of its events. It then has a quarter of the
 * size.
 */
export const BEHIND_KEYS_A_MARKED_EVENT = 8;

/**
 * The progress is saved this long after such a mark, ms. Nodes read no marks, and should know within 30 s.
 */
export const REPLACED_SAVE_MS = 28_000;

/**
 * After a crash, a save allows at least this many calls for each slot. With fewer, calls would wait for
 * saves.
 */
export const UNSAVED_CALLS_A_SLOT = 4;

/** The calls of one round. After a crash, each of them runs alone. */
export const ROUND_CALLS_MAX = 128;

/** The events that a progress lists as running alone: all failing keys, and a round. */
export const ALONE_EVENTS_MAX = FAILING_KEYS_MAX + ROUND_CALLS_MAX;

/** A failed call can be blamed for a crash for this long, ms. A second promise of it may reject unhandled. */
export const LATE_CRASH_MS = 250;

/** A stop this soon after an uncaught exception counts as a crash, ms. Servers may be closed first. */
export const CRASH_STOP_MS = 10_000;

/** The shortest pause of an event that has ended a lock, ms. Other keys go on only during that pause. */
export const CRASH_PAUSE_MS_MIN = 1000;

/** The ended locks that an instance remembers. In an outage, several can end before one has saved. */
export const OWN_LOCKS_MAX = 16;

/**
 * Calls may block the event loop for this fraction of `ttlMs`. A renewal can wait behind three such blocks.
 */
export const BLOCK_SHARE_MAX = 0.2;

/** After a crash, a timer with this interval, ms, measures blocks. Their lengths are exact to that much. */
export const BLOCK_CHECK_MS = 20;

/** A shorter delay of that timer is no block, ms. It is common on a busy machine, and harms no lock. */
export const BLOCK_MS_MIN = 100;

/** After a block, the concurrency stays low for this many TTLs. A few quick events must not raise it. */
export const BLOCK_KEPT_TTLS = 2;

/** No handler starts while a save has taken longer than this, ms. A crash would repeat all their work. */
export const SAVE_LATE_MS = 1000;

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
 * An instance checks this often, ms, whether it waits for its own process. A program may stop the old one
 * last.
 */
export const OWN_PROCESS_CHECK_MS = 1000;

/** A consumer without events checks this often, ms, whether its saved progress has become old. */
export const IDLE_CHECK_MS = 5000;

/**
 * After this many logs, a consumer without events saves even if its token may not read them. A node serves
 * fewer consumers than that, so their saves cannot keep each other going. Retention by days or logs keeps
 * more entries anyway, so such a consumer never holds it back.
 */
export const IDLE_LOGS_MAX = 10_000;

/** Records of failures in one transaction. It stays below 1 MiB if JSON escapes each of their characters. */
export const FAILURES_A_WRITE_MAX = 128;

/**
 * The budget for failures that replace earlier ones of their events: 35 MB a day. That covers 500 keys with
 * short errors at the longest default pause. Beyond it, the stored attempts and errors lag.
 */
export const REWRITE_BYTES_A_SECOND = 400;

/** The most of that budget that is saved up. It covers 20 attempts of 1,000 keys with short errors. */
export const REWRITE_BURST_BYTES = 4 * 1024 * 1024;

/** A read is retried this long, ms, before the consumer reports it and begins again. */
export const READ_DEADLINE_MS = 60_000;

/** The same for an instance's first reads, ms. A wrong endpoint must not stay unnoticed for a minute. */
export const START_DEADLINE_MS = 10_000;

/** The time for a transaction's conflicts and its commit, ms, beyond `timeoutMs`. */
export const COMMIT_DEADLINE_MS = 60_000;

/** The pause before an instance begins again after an error, ms. */
export const RESTART_PAUSE_MS = 1000;

/** The longest pause between two polls of `handled`, ms: a tenth of the time between two saves. */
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
