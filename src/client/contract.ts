/** The types of the client's options. */

import type { LogEntry, LogPage, PairWrite } from '../shared/contract';

/** Options of `trim`. */
export interface TrimOptions extends RequestOptions {
  /** Also removes logs that a consumer still needs. */
  readonly force?: boolean | undefined;
}

/** Options of `erase`. It needs either a `key`, or a `keyPrefix` that is not empty. */
export interface EraseOptions extends RequestOptions, KeyOptions {}

/** How to reach a cluster. */
export interface ConnectOptions {
  /**
   * The nodes' addresses, like `http://127.0.0.1:2100`. One is enough. With all of them, the client can use
   * any node that works.
   */
  readonly endpoints: readonly string[];
  /** The bearer token for the nodes' HTTP interface: see docs/tokens.md. */
  readonly token?: string;
  /**
   * Any text that, together with a `nonce`, identifies an append for retries. Programs with the same text
   * share the session. With a session, each append needs its own `nonce` and `since`. An `idempotencyKey` is
   * simpler.
   */
  readonly session?: string;
  /** How long each request is retried, ms; 60,000 by default. Infinity: until its signal ends it. */
  readonly deadline?: number;
  /** A connection on which nothing comes for this time, ms, is closed; 20,000 by default. */
  readonly idle?: number;
  /**
   * The most requests in flight at once; 64 by default. Further requests wait. Appends, streams and long
   * polls do not count.
   */
  readonly underWay?: number;
  /**
   * Sends all requests, for instance in a test, or to trust your own certificates. By default Node.js uses
   * `node:http`.
   */
  readonly fetch?: typeof fetch;
  /**
   * Treats trimmed logs as missing; false by default. A read without `from` begins at the first log that
   * exists. A key with no log after the floor has no latest log, and an empty history. So a key's events may
   * lack their beginning.
   *
   * A given position that is trimmed still fails with a TrimmedError. So do a reader that a trim overtakes,
   * and `ifKeyLast: 0`. The option does not change where consumers, watches and locks read.  See
   * docs/client.md.
   */
  readonly trimmedAsMissing?: boolean | undefined;
}

/**
 * {@link ConnectOptions} whose `endpoints` may also be one text: an address, or several with commas between
 * them.
 */
export type ConnectArguments = Omit<ConnectOptions, 'endpoints'> & {
  readonly endpoints: readonly string[] | string;
};

/** The deadline and the abort signal of a call. */
export interface RequestOptions {
  /**
   * Ends the request: it rejects with the signal's reason. An append may still have been stored, or a log
   * trimmed.
   */
  readonly signal?: AbortSignal;
  /** How long this call is retried, ms. By default, the `deadline` that `connect` was given. */
  readonly deadline?: number;
}

/** The conditions of an append, and the options that make it safe to repeat. */
export interface AppendOptions extends RequestOptions {
  /**
   * Appends only if the last log has this index; 0: only if there is no log yet. Otherwise it fails with a
   * ConditionFailedError.
   */
  readonly ifLast?: number;
  /**
   * Appends only if the last log of the same key has this index; 0: only if the key has no log yet. Otherwise
   * it fails with a ConditionFailedError, which has the index of the key's last log. If the log was trimmed
   * and the key has no log left, it fails with a TrimmedError. Pass that error's `floor` here to append
   * nevertheless. Only a pair keeps a key unique for ever.
   */
  readonly ifKeyLast?: number;
  /**
   * Identifies the append, for instance by a UUID or the id of a row: up to 255 bytes, with no control
   * character, and no space at either end. Repeating the append with this idempotency key, from any program,
   * returns the entry of the first, for as long as that log is kept.
   */
  readonly idempotencyKey?: string;
  /**
   * Identifies the append within the `session` of `connect`, which it needs: a whole number, a different one
   * for each append.
   */
  readonly nonce?: number;
  /**
   * With `idempotencyKey` or `nonce`: the result of `since()` from before the first try, the same for each
   * try. Once the log is trimmed past it, an append that is not found fails with STALE_NONCE, even a new one.
   */
  readonly since?: string;
}

/** One log of {@link LogClient.appendMany}. */
export interface NewLog extends Omit<AppendOptions, keyof RequestOptions> {
  readonly key: string;
  readonly value: string;
  /** The log puts or deletes the pair of its key. The value of a delete must be empty. */
  readonly kv?: PairWrite | undefined;
  /**
   * Puts or deletes only if the pair has this index; 0: only if there is no pair. A log with `kv` takes no
   * other condition.
   */
  readonly ifIndex?: number;
  /**
   * Only with `kv`: the result of `log.clusterIdentity()` from before `ifIndex` was read. In any other
   * cluster, the log fails with POSITION_FOREIGN.
   */
  readonly identity?: string | null | undefined;
  /** Only with `kv: 'put'`: the pair expires after this many ms. */
  readonly ttlMs?: number | undefined;
}

/**
 * Options of {@link LogClient.appendMany}. `deadline` applies to each log, from when it is taken from the
 * iterable.
 */
export interface AppendManyOptions extends RequestOptions {
  /** The `since` of the logs that have an `idempotencyKey` or a `nonce`, and no `since` of their own. */
  readonly since?: string;
}

/** The result of {@link LogClient.appendMany}. */
export interface Appended {
  /** How many logs are stored. */
  readonly count: number;
  /** The entry of the last stored log; null if there was none. */
  readonly last: LogEntry | null;
}

/** Selects logs by their keys. Give `key` or `keyPrefix`, not both. Neither may be undefined. */
export interface KeyOptions {
  /** Only the logs of this key. */
  readonly key?: string;
  /** Only the logs whose keys begin with this text. */
  readonly keyPrefix?: string;
}

/** Selects the logs to follow. */
export interface FollowOptions extends RequestOptions, KeyOptions {
  /** Where reading begins: at an index, which need not exist yet, at `'end'`, or at a Date. 1 by default. */
  readonly from?: LogStart;
  /**
   * The cluster's identity when the logs before `from` were read, as `info()` returned it. If the identity
   * has changed, following ends with POSITION_FOREIGN: the data were restored or removed, so the logs before
   * `from` may differ. By default, the cluster that this client has met first.
   */
  readonly identity?: string | null | undefined;
}

/** Selects the logs that {@link LogClient.history} returns. */
export interface HistoryOptions extends RequestOptions {
  /** Only logs before the one with this index. By default all. */
  readonly before?: number;
  /** The most logs to return, 1 to 1000; 100 by default. */
  readonly limit?: number;
}

/**
 * Where reading begins: at an index, after the present end of the log, or with the first log whose
 * `createdAt` is not before a Date.
 */
export type LogStart = number | 'end' | Date;

/** Selects the logs to scan. */
export interface ScanOptions extends FollowOptions {
  /** Index of the last log to read. That log need not exist. */
  readonly to?: number | undefined;
}

/** Selects the logs of a page. */
export interface EntriesOptions extends ScanOptions {
  /** The most logs to return, up to 1000; 100 by default. */
  readonly limit?: number;
  /**
   * If there is no selected log yet, waits this many ms for one, rounded up to whole seconds. Then the page
   * may be empty. The time is added to the deadline.
   */
  readonly wait?: number;
}

/** The result of {@link LogClient.entries}. */
export interface EntriesPage extends LogPage {
  /**
   * The identity of the cluster that these logs come from; null if no node has sent it. Save it with `next`,
   * and pass both to the next call.
   */
  readonly identity: string | null;
}
