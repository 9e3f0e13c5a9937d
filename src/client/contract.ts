/**
 * The types of the client's arguments and results. They are those of the HTTP interface, which docs/http.md
 * describes. A node imports the types of its results from here too.
 */

/** Marks a log that puts or deletes the pair of its key. */
export type PairWrite = 'put' | 'delete';

/** The indexes of a transaction's first and last log. */
export interface TransactionRange {
  readonly first: number;
  readonly last: number;
}

/**
 * One committed entry of the log, also called "a log". It never changes. Its shape is that of mokka's
 * tutorial.
 */
export interface LogEntry {
  /** The position in the log, from 1 and without gaps. */
  readonly index: number;
  /** The Raft term of the leader that made the log. */
  readonly term: number;
  /** A hash that covers this log and all before it; 64 hex digits. */
  readonly hash: string;
  /** When the leader made the log, by its clock, ms since 1970. */
  readonly createdAt: number;
  /** The appended data: the key is `log.key`, and the value is `log.value.value`. */
  readonly log: {
    readonly key: string;
    /** The value, and the nonce that identified the append within its session. */
    readonly value: { readonly value: string; readonly nonce: number };
  };
  /** Only in a log that puts or deletes a pair. The value of a delete is empty. */
  readonly kv?: PairWrite;
  /** Only in a put with a TTL: its pair expires after this many ms. */
  readonly ttlMs?: number;
  /** Only in a delete that the leader has made, because the pair's TTL was over. */
  readonly expired?: true;
  /** Only in a log of a transaction: the indexes of its first and last log. */
  readonly transaction?: TransactionRange;
}

/** Some logs of one key, the latest first. */
export interface LogHistory {
  /** At most `limit` logs and 1 MiB of entries, but at least one log if there is one. */
  readonly logs: readonly LogEntry[];
  /** Pass this as `before` to get the next logs; null: there are no more. */
  readonly next: number | null;
  /**
   * Index of the last trimmed log; missing if nothing is trimmed. The key may have had logs up to there.
   */
  readonly floor?: number;
}

/** Some logs in order: all selected ones from `from` to `next`. */
export interface LogPage {
  /**
   * At most `limit` logs and 1 MiB of entries, but at least one log if there is one. With `key` or
   * `keyPrefix`, a long search may return fewer, or none: continue until `upToDate`.
   */
  readonly logs: readonly LogEntry[];
  /** Pass this as `from` to get the next logs. It moves on over logs of other keys. */
  readonly next: number;
  /** Whether the page reaches `to`, or the end of the log as a quorum confirmed. */
  readonly upToDate: boolean;
  /**
   * The identity of the cluster that these logs come from; null if the node has not sent it. Save it with
   * `next`, and pass both to the next call. It is only present if the call has the option `identity`, even as
   * null or undefined.
   */
  readonly identity?: string | null;
}

/** A key with the value of its last put, as a node returns it. No prefix is removed from the key. */
export interface NodePair {
  readonly key: string;
  readonly value: string;
  /** The index of the pair's last put. That log may be trimmed. */
  readonly index: number;
  /** When the leader made the pair's last put, ms since 1970. */
  readonly createdAt: number;
  /** The TTL that the put gave the pair, ms. Missing if the pair does not expire. */
  readonly ttlMs?: number;
}

/** Some pairs, sorted by the UTF-8 bytes of their keys. */
export interface PairPage {
  /** At most `limit` pairs and 1 MiB of keys and values, but at least one pair if there is one. */
  readonly pairs: readonly NodePair[];
  /** Pass this as `after` to get the next pairs; null: there are no more. */
  readonly next: string | null;
  /**
   * The page shows the pairs as they were after the log with this index. No log that was committed before the
   * call has a higher index.
   */
  readonly index: number;
}

/** Options of `trim`. */
export interface TrimOptions extends RequestOptions {
  /** Also removes logs that a consumer still needs. */
  readonly force?: boolean | undefined;
}

/** The result of a trim. */
export interface Trimmed {
  /** Index of the last trimmed log: the log begins after it. */
  readonly floor: number;
  /**
   * Missing if the trim has passed no consumer. null: the node could not
   * read the consumers.
   */
  readonly passed?: PassedConsumers | null;
}

/** The consumers that, by their last saves, need logs up to the index of a trim. */
export interface PassedConsumers {
  readonly count: number;
  /** At most ten names, beginning with the consumer that is furthest back. */
  readonly names: readonly string[];
  /** Index of the first log that one of them needs. */
  readonly needed: number;
}

/**
 * Whether a node counts in its cluster (docs/architecture.md, Words):
 * - `none`: it has never voted and has no data, or it lost its disk. It cannot know which.
 * - `rejoining`: it lost its disk and is catching up. It neither votes nor counts towards a commit.
 * - `voter`: a full member.
 */
export type Membership = 'none' | 'rejoining' | 'voter';

/**
 * The software that a member runs, by its own last report, even if the member has been down since.
 */
export interface MemberProgram {
  /**
   * The release of mokka-cluster. null: not known, since this node has not heard the member since its start.
   */
  readonly version?: string | null;
}

/**
 * The result of `info`: the last log that a node holds, as in mokka's tutorial, and the state of the node
 * itself.
 */
export interface NodeInfo extends MemberProgram {
  /** Index of the last log; 0 when there is none. */
  readonly index: number;
  /**
   * Hash of the last log; zeros when there is none. If that log is trimmed, this is the hash of the last
   * trimmed entry.
   */
  readonly hash: string;
  /** Term of the last log; 0 when there is none. */
  readonly term: number;
  /** When the leader made the last log, ms since 1970; 0 when there is none or it is trimmed. */
  readonly createdAt: number;
  /** Index of the last log that this node knows to be committed. */
  readonly committedIndex: number;
  /** Index of the last trimmed log: the log begins after it. 0 when nothing is trimmed. */
  readonly floor: number;
  /** This node's number in the cluster: its setting INDEX. */
  readonly node: number;
  /** This node's role in Raft. */
  readonly state: 'leader' | 'follower' | 'candidate';
  /** The leader's number in the cluster, or null when no leader is known. */
  readonly leader: number | null;
  /** The term of the election, which may be higher than that of the last log. */
  readonly currentTerm: number;
  /**
   * `voter`: a full member; `rejoining`: it lost its data and is catching up; `none`: it waits for its
   * cluster.
   */
  readonly membership: Membership;
  /**
   * Identifies the cluster, 32 hex digits. A cluster gets a new identity when it forms without data, and
   * after a restore, even with the same keys. null: the node does not know it yet.
   */
  readonly identity?: string | null;
  /**
   * The cluster's feature level, as this node has saved it. 0 until the cluster first uses a feature that
   * earlier releases do not know.
   */
  readonly level?: number;
  /** The number of key-value pairs that this node knows. Missing until the cluster's first put or delete. */
  readonly pairs?: number;
  /** The bytes of the keys and values of all pairs. Missing until the cluster's first put or delete. */
  readonly pairBytes?: number;
  /** The other members, as this node sees them. */
  readonly peers: readonly PeerInfo[];
  /**
   * One short text: why nothing can be committed now, or what this node lacks, and what to do. null when all
   * is well.
   */
  readonly problem: string | null;
  /**
   * True while a disk sync of this node has been running for 2 s or more; else absent. The node then counts
   * as neither live nor ready.
   */
  readonly diskHangs?: boolean;
  /**
   * The key prefixes that the request's token is limited to. Only present over HTTP, and only for such a
   * token.
   */
  readonly prefixes?: readonly string[];
}

/** One of the other members, as this node sees it. */
export interface PeerInfo extends MemberProgram {
  /** The peer's number in the cluster: its setting INDEX. */
  readonly node: number;
  readonly address: string;
  readonly connected: boolean;
  /** Why the peer is not connected, if known. */
  readonly reason?: string;
  /** On the leader only: index of the last log that the peer is known to hold. */
  readonly matchIndex?: number;
}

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
   * and `ifKeyLast: 0`. The option does not change where consumers, watches and locks read.  See docs/client.md.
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
   * returns the entry of the first.
   */
  readonly idempotencyKey?: string;
  /**
   * Identifies the append within the `session` of `connect`, which it needs: a whole number, a different one
   * for each append.
   */
  readonly nonce?: number;
  /**
   * With `idempotencyKey` or `nonce`: the result of `since()` from before the first try, the same for each
   * try. Without it an idempotency key is remembered only until 131,072 more logs are stored.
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
   * Only with `ifIndex`: the result of `log.clusterIdentity()` from before that index was read. In any other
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

/** Selects logs by their keys. Give `key` or `keyPrefix`, not both. */
export interface KeyOptions {
  /** Only the logs of this key. Nodes find them by an index. */
  readonly key?: string | undefined;
  /** Only the logs whose keys begin with this text. Nodes find them by an index. */
  readonly keyPrefix?: string | undefined;
}

/** Selects the logs to follow. */
export interface FollowOptions extends RequestOptions, KeyOptions {
  /** Where reading begins: at an index, which need not exist yet, at `'end'`, or at a Date. 1 by default. */
  readonly from?: LogStart;
  /**
   * The cluster's identity when the logs before `from` were read, as `info()` returned it. If the identity
   * has changed, following ends with POSITION_FOREIGN: the data were restored or removed, so the logs before
   * `from` may differ.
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
