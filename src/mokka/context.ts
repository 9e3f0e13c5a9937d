import { CLOCK_JUMP_REST_MS } from '../limits/trims';
import { ANSWER_HEARTBEATS, APPEND_ENTRIES_MAX, APPEND_RESEND_MS } from '../limits/replication';
import {
  FORWARDS_IN_FLIGHT_MAX,
  FORWARDS_WAITING_MAX,
  FORWARD_BYTES_IN_FLIGHT_MAX,
  FORWARD_PUSHES_MAX,
  PUSH_RETRY_MS,
} from '../limits/pushes';
import {
  CHECKPOINT_AFTER_BYTES,
  COPY_BYTES_MAX,
  PAIRS_MAX,
  PAIR_BYTES_MAX,
  RECORDS_MAX,
  RECORD_BYTES_MAX,
} from '../limits/pairs';
import { FLUSH_ENTRIES_MAX, REMEMBERED_PUSHES_MAX, UNCOMMITTED_BYTES_MAX } from '../limits/log';
import { ANSWER_MS_MAX } from '../limits/connections';
import type { LogMessage } from './messages/LogMessage';
import { MiB } from '../limits/bytes';

/**
 * Of the time between two responses of a quorum to the leader, at most this many ms count towards the TTL of
 * renewable pairs. QUORUM_GAP_HEARTBEATS_MAX may raise this limit.
 */
const QUORUM_GAP_MS_MAX = 150;

/**
 * QUORUM_GAP_MS_MAX is raised to this many heartbeats, if that is longer. An idle leader hears from a quorum
 * every second heartbeat.
 */
const QUORUM_GAP_HEARTBEATS_MAX = 3;

/**
 * Uncommitted entries above which a leader makes no more entries of pushes, which then wait. This is many
 * times the number in flight at full speed, and few enough to commit all of them at once without blocking the
 * event loop for long.
 */
const UNCOMMITTED_ENTRIES_MAX = 8192;

/**
 * Recent entries kept in memory. A leader makes 4,000 entries between two collections of V8's young
 * generation. Keeping that many would move them to the old generation, and cost 50 MB.
 */
const RECENT_ENTRIES_MAX = 1500;

/**
 * Entries that one step reads from the store after a start, to rebuild the remembered pushes. A step must not
 * delay heartbeats.
 */
const REMEMBER_STEP_ENTRIES = 256;

/**
 * A store without room still accepts deletes of pairs while fewer than this many logs follow its floor, since
 * a trim would not help then. These deletes take about a MiB at most.
 */
const DELETES_AFTER_TRIM = 1024;

/** Entries or pairs that a node adds to its index of pairs at a time: a few ms of work. */
const PAIR_STEP_ENTRIES = 1024;

/**
 * Memory, in bytes, for the unanswered pushes of one node. Further pushes are refused (BUSY). A program that
 * imports a table pushes all rows at once: 200,000 rows of 100 bytes fit, and a node with 512 MiB survives
 * that.
 */
export const PUSHES_WAITING_BYTES_MAX = 256 * MiB;

/**
 * Committed entries that a follower searches for its own pushes at a time. They may have to be read from
 * disk.
 */
const ANSWER_STEP_ENTRIES = 512;

/** How long, in ms, a read that found nothing locally waits for the leader's confirmation. */
const READ_DEADLINE_MS = 10_000;

/**
 * Unanswered append messages to one follower: enough to keep the link busy during one round trip and one
 * sync.
 */
export const APPENDS_IN_FLIGHT_MAX = 8;

/**
 * While logs keep coming, a follower that is not needed for a quorum, and has no waiting user, gets them this
 * often, ms. So it wakes and syncs once for many of them. A person does not notice this time.
 */
const LATE_SEND_MS = 50;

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
const BUSY_TICK_ENTRIES = 64;

/**
 * The services that all parts of a node share. It holds no part of the node, so any part may depend on it.
 */
export interface NodeContext {
  /** A monotonic clock. */
  readonly clock: Clock;
  readonly outbox: Outbox;
  readonly limits: LogLimits;
  readonly flushes: FlushRequests;
}

/** A clock, ms: `performance` where time must not go back, `Date` for times that people read. */
export interface Clock {
  now(): number;
}

/** Sends messages to other members. */
export interface Outbox {
  /** Sends a message to a peer. The message may be lost. Returns at once and does not throw. */
  send(peer: string, message: LogMessage): void;
  /** Whether the release of a peer knows a message. Other messages must not be sent to it. */
  supports(peer: string, type: LogMessage['type']): boolean;
}

/** Lets the parts of a node request a flush. */
export interface FlushRequests {
  /** Requests a flush soon. All requests in one turn of the event loop cause a single flush. */
  schedule(): void;
}

/**
 * The limits of the log and its pushes that can be set at the start of a node. A simulation makes them small,
 * so that it reaches them within seconds.
 */
export const LOG_LIMITS = {
  ANSWER_STEP_ENTRIES,
  APPENDS_IN_FLIGHT_MAX,
  APPEND_ENTRIES_MAX,
  APPEND_RESEND_MS,
  CHECKPOINT_AFTER_BYTES,
  CLOCK_JUMP_REST_MS,
  COPY_BYTES_MAX,
  DELETES_AFTER_TRIM,
  FLUSH_ENTRIES_MAX,
  FORWARDS_IN_FLIGHT_MAX,
  FORWARDS_WAITING_MAX,
  FORWARD_BYTES_IN_FLIGHT_MAX,
  FORWARD_PUSHES_MAX,
  BUSY_TICK_ENTRIES,
  LATE_BYTES_MAX,
  LATE_ENTRIES_MAX,
  LATE_SEND_MS,
  PAIRS_MAX,
  PAIR_BYTES_MAX,
  PAIR_STEP_ENTRIES,
  PUSHES_WAITING_BYTES_MAX,
  PUSH_RETRY_MS,
  QUORUM_GAP_MS_MAX,
  READ_DEADLINE_MS,
  RECENT_ENTRIES_MAX,
  RECORDS_MAX,
  RECORD_BYTES_MAX,
  REMEMBERED_PUSHES_MAX,
  REMEMBER_STEP_ENTRIES,
  UNCOMMITTED_BYTES_MAX,
  UNCOMMITTED_ENTRIES_MAX,
};

export type LogLimits = Readonly<typeof LOG_LIMITS>;

/**
 * The limits of a cluster with this heartbeat, ms. Members that are far apart have a long heartbeat, and so
 * get longer timeouts.
 */
export function limitsFor(heartbeat: number, given: Partial<LogLimits>): LogLimits {
  const answerMs = Math.min(ANSWER_HEARTBEATS * heartbeat, ANSWER_MS_MAX);
  return {
    ...LOG_LIMITS,
    APPEND_RESEND_MS: Math.max(APPEND_RESEND_MS, answerMs),
    PUSH_RETRY_MS: Math.max(PUSH_RETRY_MS, answerMs),
    QUORUM_GAP_MS_MAX: Math.max(QUORUM_GAP_MS_MAX, QUORUM_GAP_HEARTBEATS_MAX * heartbeat),
    ...given,
  };
}
