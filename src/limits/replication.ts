/** Messages of a leader to its followers. */

import { KiB, MiB } from './bytes';

/**
 * Bytes of entries in one append message: enough to make a sync worthwhile, few enough to store in a few ms.
 */
export const APPEND_BYTES_MAX = 256 * KiB;

/** Entries in one append message. Many tiny entries must not block the follower's event loop. */
export const APPEND_ENTRIES_MAX = 512;

/**
 * Unanswered append messages to one follower: enough to keep the link busy during one round trip and one
 * sync.
 */
export const APPENDS_IN_FLIGHT_MAX = 8;

/**
 * Unanswered bytes of entries to one follower. This bounds the memory that a frozen follower costs the
 * leader.
 */
export const APPEND_BYTES_IN_FLIGHT_MAX = 4 * MiB;

/**
 * While logs keep coming, a follower that is not needed for a quorum, and has no waiting user, gets them this
 * often, ms. So it wakes and syncs once for many of them. A person does not notice this time.
 */
export const LATE_SEND_MS = 50;

/**
 * Entries that the leader may hold back from a follower that is not needed for a quorum, and has no waiting
 * user. This is more than a fast cluster makes in a tick, and less than the leader keeps in memory.
 */
export const LATE_ENTRIES_MAX = 1000;

/**
 * Bytes of entries that the leader may hold back from a follower that is not needed for a quorum, and has no
 * waiting user.
 */
export const LATE_BYTES_MAX = MiB;

/**
 * A leader is busy if it makes this many entries between two ticks. It then reads old entries from disk only
 * at its ticks, unless a commit needs the follower that lacks them. So adds keep most of their rate.
 */
export const BUSY_TICK_ENTRIES = 64;

/**
 * At each tick, a busy leader sends a lagging follower this many times the entries that it made since the
 * last tick, and at least one append. So the follower catches up, however many entries are added.
 */
export const CATCH_UP_FACTOR = 1.5;

/**
 * Unanswered appends are sent again after this time, ms: longer than a slow sync, shorter than a user's
 * patience.
 */
export const APPEND_RESEND_MS = 500;

/**
 * APPEND_RESEND_MS and PUSH_RETRY_MS grow to this many heartbeats, up to ANSWER_MS_MAX. The heartbeat
 * interval is longer than a round trip. The slowest answer, a failed condition at a follower, takes four
 * round trips.
 */
export const ANSWER_HEARTBEATS = 4;

/**
 * A follower whose disk is full may still get entries if the cluster needs it for a quorum. The leader first
 * waits this long, ms, after the follower reported that it is full or refused entries. In this time the other
 * followers report whether they have room. A follower that keeps refusing costs one append a second.
 */
export const NO_ROOM_PAUSE_MS = 1000;

/**
 * A follower reports a change of its disk's space unprompted only when it has sent the leader no response for
 * this time, ms. If the report of a full disk crosses an append in flight, the leader mistakes it for a
 * refusal, and pauses.
 */
export const SPACE_REPORT_MS = 200;

/**
 * The least time, in ms, between a leader's probes of two successive incarnations of one follower. No real
 * process starts faster, and each one that has lost its disk costs the log an empty entry.
 */
export const PROCESS_MET_MS_MIN = 500;

/**
 * Time, in ms, between two probes of a follower whose committed entries differ from its leader's. Short
 * enough to notice soon that a person has removed one of the histories, and next to no work until then.
 */
export const DIVERGENCE_PROBE_MS = 1_000;

/** How often, in ms, a follower with live readers reports them to the leader. */
export const READERS_REPORT_MS = 400;

/**
 * How long a follower's report of live readers is valid, ms. One report may be lost, and a follower whose
 * readers have left soon costs no more than others.
 */
export const READERS_REPORT_VALID_MS = 1_000;

/**
 * A new key or prefix of readers is reported this many ms after the last report. With 10,000 of them, a
 * report has 40 KB.
 */
export const NEW_FILTERS_REPORT_MS = 50;

/**
 * A flush waits for a group of at most this many pushes. With more pushes, waiting gains nothing: while some
 * of them are synced, the others are sent.
 */
export const GROUP_PUSHES_MAX = 16;

/**
 * After a commit, a group commit waits for more pushes as long as this many flushes take. A user that comes
 * later would gain less than the others lose.
 */
export const GROUP_WAIT_FLUSHES = 3;

/**
 * The longest wait of a group commit for more pushes, ms. A user in the same data centre sends its next push
 * sooner.
 */
export const GROUP_WAIT_MS_MAX = 3;

/**
 * The longest back-off of the group commit, in flushes that do not wait. It is reached after many waits have
 * timed out, and keeps those waits out of the 99th percentile.
 */
export const GROUP_REST_FLUSHES_MAX = 512;

/**
 * The back-off of the group commit shrinks by this factor after a successful wait, and doubles after a
 * timeout. So waits go on while 7 of 8 succeed.
 */
export const GROUP_REST_SHRINK = 0.9;
