/**
 * The types of the client's arguments and results. They are those of the HTTP interface, which docs/http.md
 * describes. A node imports its results from here too.
 */

/** Marks a log that puts or deletes the pair of its key. */
export type PairWrite = 'put' | 'delete';

/** The indexes of a transaction's first and last log. */
export interface TransactionRange {
  readonly first: number;
  readonly last: number;
}

/** A committed log, in the tutorial's shape. It never changes. */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  /** Covers this log and all before it; 64 hex digits. */
  readonly hash: string;
  /** When the leader made the log, by its clock, ms since 1970. */
  readonly createdAt: number;
  readonly log: {
    readonly key: string;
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
   * Only if the log is trimmed: index of the last trimmed log. The key may have had logs up to there. Releases before 0.4.0
   * do not report it.
   */
  readonly floor?: number;
}

/** Some logs in order: all selected ones from `from` to `next`. */
export interface LogPage {
  /**
   * At most `limit` logs and 1 MiB of entries, but at least one log if there is one. With `key` or `keyPrefix`,
   * a long search may return fewer, or none: continue until `upToDate`.
   */
  readonly logs: readonly LogEntry[];
  /** Pass this as `from` to get the next logs. It moves on over logs of other keys. */
  readonly next: number;
  /** Whether the page reaches `to`, or the end of the log as a quorum confirmed. */
  readonly upToDate: boolean;
  /**
   * Only if the call has the option `identity`, even as null or undefined: the cluster of these logs. Save it with `next`,
   * and pass both to the next call. null: the node has not named it.
   */
  readonly identity?: string | null;
}

/** The result of a trim. */
export interface Trimmed {
  /** Index of the last trimmed log: the log begins after it. */
  readonly floor: number;
}

/**
 * Whether a node counts in its cluster (docs/architecture.md, Words):
 * - `none`: it has never voted and has no data, or it lost its disk. It cannot know which.
 * - `rejoining`: it lost its disk and is catching up. It neither votes nor counts towards a commit.
 * - `voter`: a full member.
 */
export type Membership = 'none' | 'rejoining' | 'voter';

/**
 * The program of a member, by its own last report, even if the member has been down since. The fields
 * are missing in answers of release 0.2.0.
 */
export interface MemberProgram {
  /** The release of mokka-cluster. null: not known, since this node has not heard the member since its start. */
  readonly version?: string | null;
}

/**
 * The result of `info`: the tutorial's five fields, which describe the last log that this node holds, then fields of
 * the node itself.
 */
export interface NodeInfo extends MemberProgram {
  /** Index of the last log; 0 when there is none. */
  readonly index: number;
  /**
   * Hash of the last log; zeros when there is none. If that log is trimmed, this is the hash of the last trimmed
   * entry.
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
  /** This node's INDEX. */
  readonly node: number;
  readonly state: 'leader' | 'follower' | 'candidate';
  /** The leader's INDEX, or null when none is known. */
  readonly leader: number | null;
  /** The term of the election, which may be higher than that of the last log. */
  readonly currentTerm: number;
  /** `voter`: a full member; `rejoining`: it lost its data and is catching up; `none`: it waits for its cluster. */
  readonly membership: Membership;
  /**
   * Identifies the cluster, 32 hex digits. It is drawn again when a cluster forms without data, and after a restore,
   * even with the same keys. null: the node does not know it yet.
   */
  readonly identity?: string | null;
  /**
   * The cluster's level, as this node has saved it. 0 until the cluster first uses a feature that earlier releases do
   * not know. It is missing in answers of release 0.2.0, whose level is 0.
   */
  readonly level?: number;
  /** The number of pairs that this node knows. It is missing until the cluster's first put or delete, as the next field is. */
  readonly pairs?: number;
  /** The bytes of their keys and values. */
  readonly pairBytes?: number;
  readonly peers: readonly PeerInfo[];
  /**
   * One short text: why nothing can be committed now, or what this node lacks, and what to do. null when all is well.
   */
  readonly problem: string | null;
  /** True while a sync of this node has not ended for 2 s; else absent. The node then counts as neither live nor ready. */
  readonly diskHangs?: boolean;
  /** Only over HTTP, for a token with prefixes: it may use the keys that begin with one of these. */
  readonly prefixes?: readonly string[];
}

/** One of the other members, as this node sees it. */
export interface PeerInfo extends MemberProgram {
  readonly node: number;
  readonly address: string;
  readonly connected: boolean;
  /** Why it is not connected, if known. */
  readonly reason?: string;
  /** On the leader only: index of the last log that the peer is known to hold. */
  readonly matchIndex?: number;
}

/** How to reach a cluster. */
export interface ConnectOptions {
  /**
   * The nodes' addresses, like `http://127.0.0.1:2100`. One is enough. With all of them, the client can use any node
   * that works.
   */
  readonly endpoints: readonly string[];
  readonly token?: string;
  /**
   * Names the session of the appends, with any text. Programs with the same text share the session. Then each append
   * needs its own `nonce` and `since`. An `idempotencyKey` is simpler.
   */
  readonly session?: string;
  /** How long each request is retried, ms; 60,000 by default. Infinity: until its signal ends it. */
  readonly deadline?: number;
  /** A connection on which nothing comes for this time, ms, is closed; 20,000 by default. */
  readonly idle?: number;
  /** Requests other than appends, streams and waits that are in flight at once; 64 by default. Further requests wait. */
  readonly underWay?: number;
  /** Sends all requests, for instance in a test, or to trust your own certificates. By default Node.js uses `node:http`. */
  readonly fetch?: typeof fetch;
}

/** {@link ConnectOptions} whose `endpoints` may also be one text: an address, or several with commas between them. */
export type ConnectArguments = Omit<ConnectOptions, 'endpoints'> & {
  readonly endpoints: readonly string[] | string;
};

/** When a request ends without an answer. */
export interface RequestOptions {
  /**
   * Ends the request: it rejects with the signal's reason. An append may still have been stored, or a log trimmed.
   */
  readonly signal?: AbortSignal;
  /** Replaces the deadline of `connect`, ms. */
  readonly deadline?: number;
}

/** The condition of an append, and its identity for retries. */
export interface AppendOptions extends RequestOptions {
  /**
   * Appends only if the last log has this index; 0: only if there is no log yet. Otherwise it fails with a
   * ConditionFailedError.
   */
  readonly ifLast?: number;
  /**
   * Appends only if the last log of the same key has this index; 0: only if the key has no log yet. Otherwise it
   * fails with a ConditionFailedError, which has the index of the key's last log. If the log was trimmed and the key
   * has no log left, it fails with a TrimmedError. Pass that error's `floor` here to append nevertheless.
   */
  readonly ifKeyLast?: number;
  /**
   * Names the append, for instance by a UUID or the id of a row: up to 255 bytes. Another append with this name, by any program,
   * returns the entry of the first.
   */
  readonly idempotencyKey?: string;
  /** Only with a `session` of `connect`: a whole number, a different one for each append of the session. */
  readonly nonce?: number;
  /**
   * With `idempotencyKey` or `nonce`: the result of `since()` from before the first try, the same for each try. Without it an
   * idempotency key is remembered for 131,072 logs.
   */
  readonly since?: string;
}

/** For earlier releases: a program's object may have a field `identity` of its own, with another type. */
export type OrOwnIdentity<Fields> = Fields | Omit<Fields, 'identity'>;

/** One log of {@link LogClient.appendMany}. */
export interface NewLog extends Omit<AppendOptions, keyof RequestOptions> {
  readonly key: string;
  readonly value: string;
  /** The log puts or deletes the pair of its key. The value of a delete must be empty. */
  readonly kv?: PairWrite | undefined;
  /** The only condition of a log with `kv`: the pair has this index; 0: there is none. */
  readonly ifIndex?: number;
  /** Only with `ifIndex`: the cluster that this index is of. In any other, the log fails with POSITION_FOREIGN. */
  readonly identity?: string | null | undefined;
  /** Only with `kv: 'put'`: the pair expires after this many ms. */
  readonly ttlMs?: number | undefined;
}

/** `deadline` counts for each log, from when it is taken from its source. */
export interface AppendManyOptions extends RequestOptions {
  /** The `since` of the logs that have an `idempotencyKey` or a `nonce`, and no `since` of their own. */
  readonly since?: string;
}

/** The result of {@link LogClient.appendMany}. */
export interface Appended {
  /** How many logs are stored. */
  readonly count: number;
  /** The entry of the last one; null if there was none. */
  readonly last: LogEntry | null;
}

/** Selects logs by their keys. At most one of the two may be given. */
export interface KeyOptions {
  /** Only the logs of this key. Nodes find them by an index. */
  readonly key?: string | undefined;
  /** Only the logs whose keys begin with this text. Nodes scan the log for them. */
  readonly keyPrefix?: string | undefined;
}

/** Selects the logs to follow, or to scan. */
export interface FollowOptions extends RequestOptions, KeyOptions {
  /** Index of the first log; 1 by default. That log need not exist yet. */
  readonly from?: number;
  /**
   * The cluster's identity when the logs before `from` were read, as `info()` returned it. If the identity has
   * changed, following ends with POSITION_FOREIGN: the data were restored or removed, so the logs before `from` may
   * differ.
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

/** Selects the logs of a page. */
export interface EntriesOptions extends RequestOptions, KeyOptions {
  /** Index of the first log; 1 by default. */
  readonly from?: number;
  /** As in {@link FollowOptions}: if the identity has changed, the request fails with POSITION_FOREIGN. */
  readonly identity?: string | null | undefined;
  /** The most logs to return, up to 1000; 100 by default. */
  readonly limit?: number;
  /**
   * If there is no selected log yet, waits this long for one, ms, rounded up to whole seconds. Then the page may be empty.
   * The time is added to the deadline.
   */
  readonly wait?: number;
}

/**
 * Where reading begins: at an index, after the present end of the log, or with the first log whose `createdAt` is not before
 * a Date.
 */
export type LogStart = number | 'end' | Date;

// For earlier releases: programs read `from` of FollowOptions and EntriesOptions as a number, and may extend them by a `to` of
// their own. So those two types stay as they are.

/** All options of {@link LogClient.follow}. */
export interface StreamOptions extends Omit<FollowOptions, 'from'> {
  /** 1 by default. */
  readonly from?: LogStart;
}

/** All options of {@link LogClient.scan}. */
export interface ScanOptions extends StreamOptions {
  /** Index of the last log to read. That log need not exist. */
  readonly to?: number | undefined;
}

/** All options of {@link LogClient.entries}. */
export interface PageOptions extends ScanOptions, Pick<EntriesOptions, 'limit' | 'wait'> {}
