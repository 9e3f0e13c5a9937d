/** The types of `log.transaction`, which docs/transactions.md describes. */
import type { RequestOptions } from './contract';
import type { LogEntry } from '../shared/contract';
import type { LogEvent } from './eventContract';
import type { Codec, Lock, Pair, PutOptions } from './pairContract';

/**
 * The `tx` through which a transaction's function reads and writes. Writes are buffered until the function
 * ends. Its later reads see them, with the index 0. A key that is read again gives the same result. After the
 * function has ended, each call fails with BAD_COMMAND.
 */
export interface Transaction {
  /** Adds a log. @throws RequestError BAD_ARGUMENT; TOO_LARGE */
  append(key: string, value: string): void;
  /**
   * The last log of a key; null if there is none.
   *
   * @throws TrimmedError as `log.latest` does. The key then still counts as read.
   */
  latest(key: string): Promise<LogEntry | null>;
  /** The pairs whose keys begin with this prefix, as with `log.kv`. */
  kv(...prefix: [] | [prefix: string]): TransactionPairs;
  /** The pairs whose keys begin with this prefix. The codec, such as `JSON`, converts their values. */
  kv<Value>(prefix: string, codec: Codec<Value>): TransactionPairs<Value>;
  /** The events whose keys begin with this prefix, as with `log.events`. */
  events(...prefix: [] | [prefix: string]): TransactionEvents;
  /** The events whose keys begin with this prefix. The codec, such as `JSON`, converts their values. */
  events<Value>(prefix: string, codec: Codec<Value>): TransactionEvents<Value>;
}

/** The events under one prefix, in a transaction. */
export interface TransactionEvents<Value = string> {
  /** Adds an event. @throws RequestError BAD_ARGUMENT; TOO_LARGE */
  append(key: string, value: Value): void;
  /**
   * The last event of a key; null if there is none. One of this transaction has an empty `id`. Any new log of
   * the key causes a conflict, also a put or delete.
   *
   * @throws TrimmedError as `latest` of `log.events` does. The key then still counts as read.
   */
  latest(key: string): Promise<LogEvent<Value> | null>;
}

/** The pairs under one prefix, in a transaction. */
export interface TransactionPairs<Value = string> {
  /** The pair of a key; null if there is none. */
  get(key: string): Promise<Pair<Value> | null>;
  /** Sets the value of a key. @throws RequestError BAD_ARGUMENT; TOO_LARGE */
  put(key: string, value: Value, options?: Pick<PutOptions, 'ttlMs'>): void;
  /** Removes the pair of a key. A missing pair is no error. */
  delete(key: string): void;
}

/** Options of `log.transaction`. `signal` and `deadline` cover all attempts together. */
export interface TransactionOptions extends RequestOptions {
  /**
   * The transaction succeeds only while this lock is held. Otherwise it fails with LOCK_LOST, and is not run
   * again.
   *
   * In an outage, the commit is retried until its deadline, even after a loss of the lock.
   * `signal: lock.signal` ends it sooner, but leaves its outcome unknown.
   */
  readonly holding?: Lock;
}

/** A transaction that is committed. */
export interface TransactionResult<Result> {
  /** The value that the function returned in its last attempt. */
  readonly result: Result;
  /** One entry for each write of the transaction, in their order. */
  readonly logs: readonly LogEntry[];
}
