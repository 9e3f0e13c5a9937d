/** The errors that only a client makes. */
import { RequestError, type RequestErrorCode } from '../shared/requestErrors';
import type { LogEntry } from '../shared/contract';
import type { NewLog } from './contract';

/**
 * `appendMany` has stopped. The first `stored` logs are stored, the next `uncertain` ones may be, and no
 * later one is.
 *
 * `cause` is one of these:
 * - the error of the failed log;
 * - the error that the iterable of logs threw, and then `code` is BAD_ARGUMENT;
 * - the signal's reason, and then `code` is UNKNOWN_OUTCOME.
 */
export class AppendManyError extends RequestError {
  override readonly name = 'AppendManyError';
  /** How many logs are certainly stored, counted from the first. */
  readonly stored: number;
  /** How many logs after the stored ones may be stored too. */
  readonly uncertain: number;
  /** The entry of the last stored log; null if there is none. */
  readonly last: LogEntry | null;
  /**
   * The logs that were taken from the iterable after the stored ones, in order. The first `uncertain` ones
   * may be stored.
   */
  declare readonly unconfirmed: readonly NewLog[];
  /**
   * If `appendMany` failed while it waited for its iterable, this resolves with the log that the iterable
   * yields afterwards. That log is not stored. Resolves with null if there is no such log.
   */
  declare readonly pending: Promise<NewLog | null>;

  constructor(
    code: RequestErrorCode,
    message: string,
    { stored, uncertain, last }: Pick<AppendManyError, 'stored' | 'uncertain' | 'last'>,
    cause: unknown,
    taken?: Pick<AppendManyError, 'unconfirmed' | 'pending'>,
  ) {
    super(code, message, { cause });
    // These two fields are not enumerable, so that a program which logs the error does not print thousands of
    // values.
    Object.defineProperties(this, {
      unconfirmed: { value: taken?.unconfirmed ?? [], writable: true, configurable: true },
      pending: { value: taken?.pending ?? Promise.resolve(null), writable: true, configurable: true },
    });
    this.stored = stored;
    this.uncertain = uncertain;
    this.last = last;
  }
}

/** One try failed, and another may succeed. */
export class Fault extends Error {
  override readonly name = 'Fault';
  /** @param mayBeDone whether the node may have done the request, or may yet */
  constructor(
    readonly error: RequestError,
    readonly mayBeDone: boolean,
    /** The shortest pause before the next try at the same address. */
    readonly retryAfterMs = 0,
  ) {
    super(error.message);
  }
}

/** The words for a request of which a try may have taken effect. */
export interface Doubt {
  readonly outcome: string;
  readonly advice: string;
}
