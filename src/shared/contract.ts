/** What a node returns, in the library and over HTTP. docs/http.md describes it. */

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
  /** Only in a log whose value is erased. The value is empty, and a put has lost `kv` and `ttlMs`. */
  readonly erased?: true;
  /** Only in a log of a transaction: the indexes of its first and last log. */
  readonly transaction?: TransactionRange;
}

/** The state of an erasure that the cluster has committed. */
export interface Erased {
  /** The erasure covers the logs up to and including this index. */
  readonly to: number;
  /** The members whose files may still have the values. Each goes on by itself. */
  readonly notDone: readonly ErasingMember[];
}

/** A member that is not done with an erasure. */
export interface ErasingMember {
  readonly node: number;
  /**
   * - `working`: it rewrites its files, or catches up first.
   * - `blocked`: it cannot go on, as with a full disk. Its `info` says why.
   * - `unreachable`: the leader has no link to it.
   */
  readonly state: 'working' | 'blocked' | 'unreachable';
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
  /** Index of the last log before the latest erasure: no later one is erased. Missing if there is none. */
  readonly erasedTo?: number;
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

/** Selects logs by their keys. Give `key` or `keyPrefix`, not both. */
export interface KeyOptions {
  /** Only the logs of this key. Nodes find them by an index. */
  readonly key?: string | undefined;
  /** Only the logs whose keys begin with this text. Nodes find them by an index. */
  readonly keyPrefix?: string | undefined;
}

/** The form of a cluster's identity. */
export const IDENTITY = /^[0-9a-f]{32}$/;

/** The media type of a backup's entries. */
export const ENTRIES_TYPE = 'application/vnd.mokka-cluster.entries';
