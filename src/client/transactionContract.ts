/** The types of `log.transaction`, which docs/transactions.md describes. */
import type { LogEntry, RequestOptions } from './contract';
import type { Codec, Lock, Pair, PutOptions } from './pairContract';

/**
 * What the function of a transaction reads and writes through. Writes are collected until it ends, and later reads see them, with
 * the index 0. A key that is read again gives the same result. After the function has ended, each call fails with BAD_COMMAND.
 */
export interface Transaction {
  /** Adds a log. @throws RequestError BAD_ARGUMENT; TOO_LARGE */
  append(key: string, value: string): void;
  /** The last log of a key; null if there is none. @throws TrimmedError as `log.latest` does, which counts as a read */
  latest(key: string): Promise<LogEntry | null>;
  /** The pairs whose keys begin with this prefix, as with `log.kv`. */
  kv(prefix?: string): TransactionPairs;
  kv<Value>(prefix: string, codec: Codec<Value>): TransactionPairs<Value>;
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

/** `signal` and `deadline` cover all runs of the function. */
export interface TransactionOptions extends RequestOptions {
  /** The transaction succeeds only while this lock is held. Otherwise it fails with LOCK_LOST, and is not run again. */
  readonly holding?: Lock | undefined;
}

/** A transaction that is committed. */
export interface TransactionResult<Result> {
  /** What the last run of the function has returned. */
  readonly result: Result;
  /** One entry for each of its writes, in their order. */
  readonly logs: readonly LogEntry[];
}
