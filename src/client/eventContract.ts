/** The types of `log.events`, which docs/client.md describes. */
import type { RequestError } from '../shared/requestErrors';
import type { AppendOptions, FollowOptions, RequestOptions, ScanOptions } from './contract';
import type { LogEntry } from '../shared/contract';

/** A plain append, with its parsed value. */
export interface LogEvent<Value = string> {
  /** The entry's hash. Use it as an idempotency key: unlike the index, no restore uses it again. */
  readonly id: string;
  /** The key, without the prefix that `events` was given. */
  readonly key: string;
  readonly value: Value;
  readonly index: number;
  readonly entry: LogEntry;
}

/** Selects the events to follow. Give `key` or `keyPrefix` without the prefix of `events`. */
export interface EventFollowOptions extends FollowOptions {
  /**
   * Is called for each value that the codec refuses or that is erased, with its key without the prefix. The
   * call then goes on without that event. A returned promise is awaited. If the function fails, the call
   * fails with that error.
   */
  readonly onInvalid?: ((key: string, error: RequestError, entry: LogEntry) => unknown) | undefined;
}

/** Selects the events to scan. */
export interface EventScanOptions extends EventFollowOptions, ScanOptions {}

/**
 * The events under one prefix. Each call works as that of the same name on `log`, but reads leave out puts
 * and deletes. If the codec fails, the code is BAD_ARGUMENT. A read of one key fails with ERASED at an erased
 * log, and a read of a prefix leaves that log out.
 */
export interface Events<Value = string> {
  /**
   * Appends an event, and resolves with its log. For `ifKeyLast`, pass the index of the key's last event.
   * That condition also counts the key's puts and deletes. If it may have any, use `tx.events`. Or after
   * CONDITION_FAILED read again, and pass the greater of that index and the error's `lastIndex`.
   */
  append(key: string, value: Value, options?: AppendOptions): Promise<LogEntry>;
  /**
   * The last event of a key; null if there is none. It reads back through the key's later puts and deletes.
   *
   * @throws TrimmedError if the log is trimmed and the key has no later event, unless `trimmedAsMissing`
   */
  latest(key: string, options?: RequestOptions): Promise<LogEvent<Value> | null>;
  /** Yields the existing events in order. To resume, pass the last event's index plus 1 as `from`. */
  scan(options?: EventScanOptions): AsyncGenerator<LogEvent<Value>, void, undefined>;
  /** Yields the existing events in order, then new ones. It ends with its signal, `return` or `close`. */
  follow(options?: EventFollowOptions): AsyncGenerator<LogEvent<Value>, void, undefined>;
}
