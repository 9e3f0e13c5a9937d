/** The state of consumers, as a node reports it. docs/consumer-operations.md describes it. */

/** The first waiting event of a consumer. */
export interface OldestEvent {
  readonly index: number;
  readonly key: string;
  /** The time since the leader appended it, ms, less `minAgeMs`; or since the end of its pause. */
  readonly ageMs: number;
}

/** An event whose last attempt has failed. */
export interface FailingEvent {
  readonly index: number;
  /** null if the event is trimmed, or the token may not read it. */
  readonly key: string | null;
  readonly attempts: number;
  readonly error: string;
}

/** An event that waits for the end of a `RetryLater`. */
export interface PausedEvent extends Pick<FailingEvent, 'index' | 'key'> {
  /** The end of its pause, ms since 1970. */
  readonly until: number;
  readonly allKeys: boolean;
}

/** An event that was given up, and runs again only after a retry. */
export interface DeadEvent extends FailingEvent {
  /** ms since 1970 */
  readonly diedAt: number;
  /** Whether a retry has been asked for. The event stays listed until it has succeeded. */
  readonly isRevived: boolean;
}

/** A running instance of a consumer. */
export interface WorkerStatus {
  /** As `host:pid`. */
  readonly instance: string;
  /** The number of events that it has; null if the leader has not said that in time. */
  readonly events: number | null;
  /** Whether it only waits to take over, since it or an older worker is not `shared`. */
  readonly isStandby: boolean;
}

/** A consumer, as of its last save. */
export interface ConsumerStatus {
  readonly name: string;
  /** null if the control record cannot be used. */
  readonly keyPrefix: string | null;
  /** The instance that has worked longest, as `host:pid`; null if none runs. */
  readonly instance: string | null;
  /** The oldest is first. Nodes of 0.8.0 leave this out, and instances of 0.8.0 are not listed. */
  readonly workers?: readonly WorkerStatus[] | undefined;
  /**
   * The consumer's events that are due and not done, up to 10,000; null if that is not known. Those of paused
   * keys are not due. While the node scans further logs, a count above 0 may be up to two minutes old.
   */
  readonly waiting: number | null;
  /** Whether the count has ended at its limit. */
  readonly hasMoreWaiting: boolean;
  /** null if no waiting event is known. */
  readonly oldest: OldestEvent | null;
  readonly failingKeys: number;
  /** The keys that wait for the end of a `RetryLater`. */
  readonly pausedKeys: number;
  /** The end of a `RetryLater` that lets no call start, ms since 1970; null if there is none. */
  readonly allKeysUntil: number | null;
  readonly deadEvents: number;
  /** Since when an operator has paused it, ms since 1970; null if it is not paused. */
  readonly pausedAt: number | null;
  /**
   * Whether it takes no new events, because the cluster's records are full, or too many keys have stopped.
   */
  readonly isAtLimit: boolean;
  /** The first log that trims must keep, which may be a dead event; null if the records name none. */
  readonly needed: number | null;
  /** Whether a trim has removed logs that it needs. */
  readonly isPassedByTrim: boolean;
  /** Whether `retain.days`, `logs` or `prefixes` would remove logs that it needs, beyond its `minAgeMs`. */
  readonly holdsRetention: boolean;
  /** Why its records cannot be used, such as `progress is malformed`; null if they can. */
  readonly fault: string | null;
  /** For people: each trouble, as `what has happened: what to do`. Each continues the consumer's name. */
  readonly problems: readonly string[];
  /** Only a request for one name has these. Each has up to 1,000 events after the index `after`, in order. */
  readonly failing?: readonly FailingEvent[] | undefined;
  readonly paused?: readonly PausedEvent[] | undefined;
  readonly dead?: readonly DeadEvent[] | undefined;
}

/** The consumers that a token may see, in the order of their keys. */
export interface ConsumerList {
  readonly consumers: readonly ConsumerStatus[];
  /** The number of consumers beyond the list's limit. Trims wait for those too. */
  readonly unlisted: number;
}
