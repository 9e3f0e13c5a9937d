/** The types of `log.kv`, which docs/pairs.md describes. */
import type { RequestError } from '../shared/requestErrors';
import type { AppendOptions, RequestOptions } from './contract';
import type { LogEntry } from '../shared/contract';

/** Converts values to strings, and back. The global `JSON` is a codec. */
export interface Codec<Value> {
  parse(text: string): Value;
  stringify(value: Value): string;
}

/** A key with the value of its last put. */
export interface Pair<Value = string> {
  /** The key, without the prefix that `kv` was given. */
  readonly key: string;
  readonly value: Value;
  /**
   * The index of the pair's last put. That log may be trimmed. Pass it as `ifIndex` to write only if the pair
   * is unchanged.
   */
  readonly index: number;
  /** The pair's TTL, ms. Missing if the pair does not expire. */
  readonly ttlMs?: number;
  /**
   * Only if the pair expires: when it was put, by the leader's clock, ms since 1970. A renewal does not
   * change it.
   */
  readonly createdAt?: number;
}

/**
 * One item of {@link Pairs.watch}.
 * - `put`: a pair that exists, or has just been put.
 * - `delete`: a pair is gone. If the delete's log is trimmed, the item has the index of the next `ready`, and
 *   no `expired`.
 * - `ready`: the items so far add up to the pairs as they were after the log with this `index`.
 *
 * A change with `more` belongs together with the next item, as the changes of one transaction do.
 */
export type PairChange<Value = string> =
  | ({ readonly type: 'put'; readonly more?: true } & Pair<Value>)
  | {
      readonly type: 'delete';
      readonly key: string;
      readonly index: number;
      /** Set if the pair was deleted because its TTL was over. */
      readonly expired?: true;
      readonly more?: true;
    }
  | { readonly type: 'ready'; readonly index: number; readonly more?: never };

/** The condition and TTL of a put or a delete, and the options that make it safe to repeat. */
export interface PutOptions extends Omit<AppendOptions, 'ifLast' | 'ifKeyLast'> {
  /**
   * Writes only if the pair has this index; 0: only if there is no pair. Otherwise the call fails with a
   * ConditionFailedError, whose `lastIndex` is the pair's index, or 0.
   */
  readonly ifIndex?: number;
  /**
   * The cluster that `ifIndex` was read from: the result of `log.clusterIdentity()` from before that read. In
   * any other cluster, as after a restore, the call fails with POSITION_FOREIGN. By default, the cluster that
   * this client has met first.
   */
  readonly identity?: string | null | undefined;
  /**
   * Only for a put: the pair is deleted after this many ms, from 1,000 to ten years. A later put replaces the
   * TTL, or removes it.
   */
  readonly ttlMs?: number | undefined;
}

/** The TTL of a lock, and how long {@link Pairs.hold} waits for the lock. */
export interface HoldOptions {
  /** The lock expires this many ms after its last renewal: 1,000 to 300,000. */
  readonly ttlMs: number;
  /** Ends the wait for the lock. It has no effect once `hold` has returned the lock. */
  readonly signal?: AbortSignal | undefined;
  /**
   * How long to wait, ms. By default there is no limit, whatever `connect` was given. 0 takes the lock only
   * if it is free. After any other deadline, a last try may take a second more.
   */
  readonly deadline?: number | undefined;
}

/** The TTL of the lock of `keepHolding`, how that call stops, and where it reports. */
export interface KeepHoldingOptions {
  /** The lock expires this many ms after its last renewal: 1,000 to 300,000. */
  readonly ttlMs: number;
  /** Stops the call, as `log.close()` does. */
  readonly signal?: AbortSignal | undefined;
  /** How long a stop waits for the work, ms; 10,000 by default. The lock is then left to expire. */
  readonly graceMs?: number | undefined;
  /**
   * Gets each loss of the lock as a LOCK_LOST error, and the work's errors after a loss or a stop. By default
   * they go to `console.warn`. If it throws or rejects, the call stops, and rejects with that error.
   */
  readonly onError?: ((error: unknown) => unknown) | undefined;
}

/** A lock from {@link Pairs.hold}: a pair with a TTL, which the client keeps renewing. See docs/locks.md. */
export interface Lock {
  /** The lock's key, without the prefix that `kv` was given. */
  readonly key: string;
  /**
   * The index of the put that took the lock. It rises from holder to holder, until the cluster is restored.
   */
  readonly index: number;
  /**
   * Aborts when the lock ends: before its pair can expire, before it is released, or when the pair is found
   * changed. The reason has the code LOCK_LOST.
   *
   * This signal reads the clock, so it shows a loss right after a pause. A copy from `AbortSignal.any` aborts
   * only later. Outside Node.js, setting the clock forward may abort it.
   */
  readonly signal: AbortSignal;
  /**
   * Aborts the signal, and deletes the pair. It sends nothing for a lost lock. It never rejects: the pair
   * expires in any case. If no node answers, it gives up after `ttlMs` or the client's `deadline`.
   */
  release(): Promise<void>;
  /** Releases the lock at the end of an `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The options that `list` and `watch` share. */
interface ManyPairsOptions extends RequestOptions {
  /**
   * Is called for each value that the codec refuses, with its key without the prefix. The call then goes on
   * without that value, so a watcher keeps the last valid one. A returned promise is awaited. If the function
   * fails, the call fails with that error.
   */
  readonly onInvalid?: ((key: string, error: RequestError) => unknown) | undefined;
}

/** Which pairs are listed. */
export interface ListOptions extends ManyPairsOptions {
  /** Only the pairs whose keys come after this key. Give it without the prefix. The key need not exist. */
  readonly after?: string | null | undefined;
  /** The most pairs to yield in all, from 1 on. By default there is no limit. */
  readonly limit?: number | undefined;
}

/** Which pairs are watched. */
export interface WatchOptions extends ManyPairsOptions {
  /** Only the pair of this key, which is without the prefix. By default, all pairs under the prefix. */
  readonly key?: string;
}

/**
 * The pairs under one prefix. A pair stays until it is put again, is deleted or expires, whatever is trimmed.
 * Calls fail with a RequestError, or with their signal's reason. If the codec fails, the code is
 * BAD_ARGUMENT.
 */
export interface Pairs<Value = string> {
  /**
   * Sets the value of a key, and resolves with the put's log. The put is stored once, in order with the
   * client's appends.
   */
  put(key: string, value: Value, options?: PutOptions): Promise<LogEntry>;
  /**
   * The pair of a key; null if there is none. Either result is confirmed by a majority, so it is never stale.
   */
  get(key: string, options?: RequestOptions): Promise<Pair<Value> | null>;
  /**
   * Removes the pair of a key, and resolves with the delete's log, as `put` does. A missing pair is no error.
   */
  delete(key: string, options?: PutOptions): Promise<LogEntry>;
  /**
   * Takes a lock: waits until the key has no pair, and puts one. The client renews that pair until `release`
   * or `close`.
   *
   * @throws ConditionFailedError if the key still has a pair at the deadline
   */
  hold(key: string, value: Value, options: HoldOptions): Promise<Lock>;
  /**
   * Yields the pairs, sorted by the UTF-8 bytes of their keys. Each page of up to 1000 pairs and 1 MiB shows
   * the state at the time of its own request. So a pair that changes during the loop comes in its old or its
   * new state.
   *
   * Later pages also have the pairs that the loop itself has put. A loop that puts new keys under the listed
   * prefix must skip them, or collect the pairs before it writes. Otherwise it may never end.
   */
  list(options?: RequestOptions | ListOptions): AsyncGenerator<Pair<Value>, void, undefined>;
  /**
   * Yields each present pair, then `ready`, then each change. If changes are trimmed before the watch has
   * read them, it yields the differences to the present pairs, and `ready` again. It ends with its signal,
   * with `return`, or with `close`. After a restore it fails with POSITION_FOREIGN.
   */
  watch(options?: RequestOptions | WatchOptions): AsyncGenerator<PairChange<Value>, void, undefined>;
}
