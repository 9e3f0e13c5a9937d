import {
  ANSWER_HEARTBEATS,
  ANSWER_MS_MAX,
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
  QUORUM_GAP_HEARTBEATS_MAX,
  QUORUM_GAP_MS_MAX,
  READ_DEADLINE_MS,
  RECENT_ENTRIES_MAX,
  REMEMBERED_PUSHES_MAX,
  REMEMBER_STEP_ENTRIES,
  UNCOMMITTED_BYTES_MAX,
  UNCOMMITTED_ENTRIES_MAX,
} from '../limits';
import type { LogMessage } from './messages/LogMessage';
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
