/** The types of `consume` and `consumeBatches`, which docs/consumers.md describes. */
import type { RequestError } from '../shared/requestErrors';
import type { LogStart, RequestOptions } from './contract';
import type { LogEntry } from '../shared/contract';
import type { Codec } from './pairContract';
import type { Transaction } from './transactionContract';
import type { LogEvent } from './eventContract';

/** A plain append, as a consumer's handler gets it. */
export interface ConsumedEvent<Value = string> extends LogEvent<Value> {
  /** The whole key, with its prefix. */
  readonly key: string;
}

/** The second argument of a handler. */
export interface HandlerContext {
  /** Its writes are stored exactly once, when the handler returns. A conflict runs the handler again. */
  readonly tx: Transaction;
  /** Aborts after `timeoutMs`, at a lost lock, a skip or a reset, and at the deadline of a stop. */
  readonly signal: AbortSignal;
  /**
   * 1, and one more after each failure of this event, at whichever instance. A new instance tries the
   * failing events before their pauses are over, and such a call repeats the last number.
   */
  readonly attempt: number;
}

/**
 * Handles an event. The event is done when the handler returns, and fails when it throws. Each call begins in
 * the `AsyncLocalStorage` context of `consume`, and so does `onError`.
 */
export type EventHandler<Value = string> = (event: ConsumedEvent<Value>, context: HandlerContext) => unknown;

/** The second argument of a batch's handler. */
export interface BatchContext extends Pick<HandlerContext, 'signal'> {
  /** 1, and one more after each failure of the first event alone, at whichever instance. */
  readonly attempt: number;
  /** The identity of the cluster that has these events. A restore changes it, and uses indexes again. */
  readonly identity: string;
  /**
   * The index after the last event that the handler has finished, as far as the consumer knows. A database
   * whose own position is lower has lost events. It is null before the first such event, after a reset, and
   * after an event that `consume` or release 0.7.0 has finished.
   */
  readonly finishedBefore: number | null;
}

/** Handles one or more events, which are in the log's order. All are done when the handler returns. */
export type BatchHandler<Value = string> = (events: ConsumedEvent<Value>[], context: BatchContext) => unknown;

/** An event that has failed, as `onError` gets it. */
export interface FailedEvent extends Omit<ConsumedEvent, 'value'> {
  readonly attempt: number;
  /** Whether that was its last attempt, or the handler has thrown `GiveUp`. */
  readonly isDead: boolean;
}

/** Which events a consumer handles, and how. */
export interface HandlingOptions<Value = string> {
  /** Only the events whose keys begin with this text. A consumer keeps it for ever. */
  readonly keyPrefix?: string;
  /** `key`, the default, keeps the order of each key; `log` that of all events. A consumer keeps it too. */
  readonly order?: 'key' | 'log' | undefined;
  /**
   * Where a new consumer begins. An existing one ignores it. By default it begins at the first log that
   * exists, and follows trims until its first save.
   *
   * A consumer exists once the leader has answered an instance. If the first instance ends before that,
   * `'end'` finds a later end.
   */
  readonly from?: LogStart | undefined;
  /** Parses the values, as `JSON` does. A returned promise is awaited. */
  readonly codec?: Codec<Value> | { parse(text: string): Value | PromiseLike<Value> } | undefined;
  /**
   * An event runs only when its `createdAt` is this old, ms, by the leader's clock. A date in the future
   * counts as the time when a leader first knew of that index. The newest instance's value counts.
   */
  readonly minAgeMs?: number | undefined;
  /**
   * Lets all instances with this name work, each with its own `concurrency`. A key's events still run in
   * order, at one instance at a time. Without it, one instance works, and the others wait to take over.
   */
  readonly shared?: boolean | undefined;
  /**
   * The most calls of the handler at once in this instance; 16 by default. Retries take at most half of them,
   * rounded up. Those with the fewest attempts usually come first.
   */
  readonly concurrency?: number | undefined;
  /** A call fails after this time, ms; 60,000 by default. The reads and the commit of `tx` do not count. */
  readonly timeoutMs?: number | undefined;
  /**
   * The pause after an event's first failure, ms. It doubles with each further failure. Two numbers also set
   * the longest pause; `[1000, 300_000]` by default. Pauses vary by up to 10 %. The newest instance's value
   * counts.
   */
  readonly retryMs?: number | readonly [first: number, longest: number] | undefined;
  /** An event is dead after this many failures, and its key goes on. Without it, it is tried for ever. */
  readonly maxAttempts?: number | undefined;
  /** Its events go to other instances this long after a crash, ms: 1,000 to 300,000; 5,000 by default. */
  readonly ttlMs?: number | undefined;
  /** Runs instead of the handler for a value that the codec refuses. The event is done when it returns. */
  readonly onInvalid?: ((key: string, error: RequestError, entry: LogEntry) => unknown) | undefined;
  /**
   * Gets the error of each failed event, with that event. By default it goes to `console.warn`, at a bounded
   * rate. Unless there is an `onTrouble`, it also gets the consumer's own trouble, without an event.
   */
  readonly onError?: ((error: unknown, event?: FailedEvent) => unknown) | undefined;
  /**
   * Gets the consumer's own trouble, such as a lost lock. Without it, that is printed even with `onError`.
   */
  readonly onTrouble?: ((error: unknown) => unknown) | undefined;
}

/** One instance of a consumer. */
export interface Consumer {
  /** Resolves after `stop` or `log.close()`. Rejects only for what a person must mend. */
  readonly done: Promise<void>;
  /**
   * Finishes the running calls, saves the progress, and hands over to another instance. Calls that still run
   * at the deadline are aborted, and their events are repeated. Errors of the consumer go to `done` only.
   *
   * After the deadline, it waits up to 4 s for aborted calls to return. If one runs on, its key waits until
   * the instance's lock expires. If no node answers, it resolves up to 4.5 s after the deadline, and the
   * process may live on for `ttlMs`.
   *
   * @param options the deadline, ms; 10,000 by default
   */
  readonly stop: (options?: { readonly deadline?: number | undefined }) => Promise<void>;
  /**
   * Waits until all events of the consumer up to this index are done, at whichever instance.
   *
   * @throws RequestError, with BUSY if an event is not done at the deadline; the signal's reason; the error
   * of `done`
   */
  readonly handled: (index: number, options?: RequestOptions) => Promise<void>;
}
