/** How a leader hands out the events of consumers, and saves their progress. */

import { MiB } from './bytes';

/** The events that all consumers keep in a leader's memory, in bytes. Those that have workers share it. */
export const READ_AHEAD_BYTES = 32 * MiB;

/** The memory of an event beside its entry's bytes. So the budget also limits their number. */
export const EVENT_BYTES_OWN = 256;

/** A consumer's budget has at least this many shares, so that a few busy keys leave most of it to others. */
export const KEY_SHARES_MIN = 32;

/** The new keys that the main reader keeps ready. Each is in the next progress. */
export const READY_KEYS_MAX = 2000;

/**
 * Beyond this share of the budget, the main reader takes only this many events of busy keys in this time, ms.
 * So a new key behind a million of them waits for 40 s.
 */
export const SURPLUS_FROM_SHARE = 1 / 16;
export const SURPLUS_EVENTS = 250;
export const SURPLUS_MS = 10;

/**
 * The logs that the main reader takes in one turn of the event loop: under a millisecond. Another client's
 * append needs several turns, and so does a long answer to a worker.
 */
export const READ_STEP_LOGS = 128;

/** The saved keys that a new leader queues in one turn: a few ms of work. */
export const BEGIN_STEP_KEYS = 1024;

/** It first queues those that are due within this time, ms. That is longer than all take. */
export const BEGIN_SOON_MS = 30_000;

/** The keys whose events wait to be read again. Each may then have an event of a megabyte. */
export const KEY_LOADS_MAX = 16;

/** The entries of one answer, in bytes, unless it has a batch: about a millisecond of work. */
export const ANSWER_BYTES = MiB;

/** A pause is longer by up to this fraction, at random. Keys that fail together then drift apart. */
export const PAUSE_SPREAD = 0.1;

/** One in this many retries is the one that has waited longest. So no key with many attempts starves. */
export const OLDEST_RETRY_TURN = 4;

/** A retry whose last call took this long, ms, comes after the quick ones with as many attempts. */
export const SLOW_CALL_MS = 250;

/** Retries with more attempts than this have one rank. By then, pauses have stopped growing. */
export const RANKED_ATTEMPTS_MAX = 12;

/** A new worker tries the failing events at most this often, ms. A crash loop must not flood their target. */
export const EARLY_TRIES_MS = 60_000;

/** While an event is not due, the clock is read this often, ms. It may be set meanwhile. */
export const DUE_CHECK_MS = 500;

/**
 * A leader notes the end of the log about this often within `minAgeMs`, and keeps at most twice as many
 * notes. An event with a future date is late by at most that fraction of `minAgeMs`, or by DUE_CHECK_MS.
 */
export const KNOWN_ENDS_MAX = 2000;

/**
 * After this many failures in a row, the target is probably down. Only that many calls a second then start,
 * until one succeeds.
 */
export const FAILURES_IN_A_ROW_MAX = 1000;
export const SLOW_CALLS_A_SECOND = 200;

/**
 * New events get this many of them at first, since the failures may all be of one customer. After that time,
 * ms, they get fewer, so that a long outage leaves most of the backlog untouched.
 */
export const SLOW_NEW_CALLS = { atFirst: 100, forMs: 60_000, later: 10 } as const;

/** The shortest pause of an event that was blamed for a crash, ms. Its process does other work meanwhile. */
export const CRASH_PAUSE_MS_MIN = 1000;

/** The keys that a progress lists as suspects of one worker, or as running alone. */
export const SUSPECT_KEYS_MAX = 1000;

/** The lost workers that may still report back. In an outage, several lose their pairs. */
export const LOSSES_MAX = 16;

/** The time between two saves, ms. A crash of both leader and worker repeats that much, and each is a log. */
export const SAVE_INTERVAL_MS = 1000;

/** After a quiet time a save waits this long, ms, so that it covers a whole burst of events. */
export const SAVE_DELAY_MS = 20;

/** No event is handed out while a save has taken longer than this, ms. */
export const SAVE_LATE_MS = 1000;

/**
 * This many results are saved at once, and twice as many stop the hand-outs. Workers keep unsaved results,
 * and must be able to report them all in one request.
 */
export const UNSAVED_RESULTS_MAX = 32_768;

/**
 * This many changed records are saved at once, and twice as many stop the hand-outs. A save makes all its
 * logs in one turn of the event loop.
 */
export const UNSAVED_RECORDS_MAX = 1000;

/**
 * A progress lists up to this many keys although they have records. An instance of 0.8.0 can then take over.
 */
export const LISTED_RECORDS_MAX = 32;

/**
 * Waiting events leave this share of the cluster's records free, and dead ones that share. So a waiting event
 * can always die, and a worker can always put its pair.
 */
export const FREE_RECORDS_SHARE = { waiting: 0.05, dead: 0.01 } as const;

/** With more records than this in the cluster, errors are cut to that length. Half a million then fit. */
export const LONG_ERRORS_MAX = 10_000;
export const SHORT_ERROR_LENGTH = 100;

/** The events of one mark. That is well within the limits of a record. */
export const MARKED_EVENTS_MAX = 4096;

/** A consumer without events checks this often, ms, whether its saved progress has become old. */
export const IDLE_CHECK_MS = 5000;

/**
 * After this many logs, a consumer without events saves even if they are all records. A node serves fewer
 * consumers than that, so their saves cannot keep each other going.
 */
export const IDLE_LOGS_MAX = 10_000;

/**
 * Events whose records one transaction has. It stays below 1 MiB if JSON escapes each character of errors.
 */
export const RECORDS_A_WRITE_MAX = 128;

/**
 * The budget for records that replace earlier ones of their events: 35 MB a day. That covers 400 keys with
 * short errors at the longest default pause. Beyond it, the stored attempts, errors and pauses lag.
 */
export const REWRITE_BYTES_A_SECOND = 400;

/** A `RetryLater` of this length, ms, needs no budget. It may be a date in a calendar. */
export const SAVED_PAUSE_MS = 60_000;

/** The most of that budget that is saved up. It covers 15 attempts of 1,000 keys with short errors. */
export const REWRITE_BURST_BYTES = 4 * MiB;

/**
 * A worker rests this long after many conflicts, ms. Each new try costs all of them about a tenth of that.
 */
export const CONTENDED_REST_MS = 2000;

/** An event fails at this many false conditions in a row. Otherwise its job would repeat without a pause. */
export const CONFLICTS_MAX = 32;

/** A worker that a new leader awaits is a problem after this time, ms. One that renews asks more often. */
export const AWAITED_WORKER_MS = 2000;

/** The notices that wait for one worker. People read no more at once. */
export const NOTICES_MAX = 16;

/** The workers hear of a reached limit at most this often, ms. */
export const LIMIT_NOTICE_MS = 60_000;

/** The longest wait of a worker's request, ms. Proxies give up on an answer after a minute. */
export const WORK_WAIT_MS_MAX = 50_000;

/** A request waits this long for its consumer to open, ms, even if it wants no events. */
export const OPEN_WAIT_MS = 1000;

/** A worker's request as JSON without needless escapes. A follower sends it on in one packet. */
export const WORK_CALL_BYTES_MAX = 3 * MiB;

/** The commas and brackets in a worker's request: the largest batch that is done, and the next one. */
export const WORK_PARTS_MAX = 32_768;

/** A worker that has no event, and has asked for none for this long, ms, takes none. */
export const IDLE_WORKER_MS = 10_000;
