import type { ConsumerList } from './shared/consumers/consumerStatus';
import type { Reached, Ticket, WorkAnswer, WorkRequest } from './shared/consumers/work';
import type {
  Erased,
  ErasingMember,
  KeyOptions,
  LogHistory,
  LogPage as ClientPage,
  MemberProgram,
  NodeInfo,
  NodePair as Pair,
  PairPage,
  Trimmed,
} from './shared/contract';
import type { Receipts } from './entry/Receipts';
import type { Entry, LogEntry } from './entry/Entry';
import type { PairWrite } from './entry/payload';
import type { EntryExtent } from './entry/EntryExtent';
import type { LogPoint } from './entry/LogPoint';
import type { RequestError, TrimmedError } from './shared/requestErrors';

export type {
  KeyOptions,
  LogHistory,
  MemberProgram,
  Membership,
  NodeInfo,
  NodePair as Pair,
  PairPage,
  PassedConsumers,
  PeerInfo,
  Trimmed,
} from './shared/contract';
import type { ChangeAction, ChangeRequests, ChangeResults } from './shared/consumers/changes';

/**
 * One member of the cluster, as this node sees it. Some fields are known only to the leader, and a follower
 * fetches them from there.
 */
export interface MemberStatus extends MemberProgram {
  /** The member's number in the cluster: its setting INDEX. */
  readonly node: number;
  readonly address: string;
  readonly role: 'leader' | 'follower' | 'candidate' | 'unknown';
  /** Whether this node has a link to the member; true for the node itself. */
  readonly reachable: boolean;
  /** Why the member is not reachable, if known. */
  readonly reason?: string;
  /** How many entries the member lacks of the leader's log; null while no leader answers. */
  readonly behind: number | null;
  /** True while the member loads its pairs after its start, and so is not ready; else absent. */
  readonly loadsPairs?: boolean;
  /** Set while the member is not done with an erasure, as far as the leader has reported. */
  readonly erasing?: ErasingMember['state'];
  /**
   * The member's wall clock minus this node's, ms, as exact as one packet's travel time. null while the
   * member is not reachable, or has sent nothing yet.
   */
  readonly clockOffset: number | null;
}

/** Options of a push. All may be omitted. */
export interface PushOptions {
  /**
   * Identifies the push together with its nonce; 16 hex digits. With a session, and a different nonce for
   * each push, a caller can retry a push even after its own restart, and the log is stored once. Without a
   * nonce the session is ignored: pushing again stores the log again.
   */
  readonly session?: string;
  /**
   * How long the node retries the push, ms from now. `Infinity`: for ever. 0: a single try, which may take a
   * second.
   *
   * By default a push fails after 10,000 ms, but only if no other push of this node was answered in the last
   * 10,000 ms. So a program may push a whole table at once: each row waits for its turn, however slow the
   * disks are.
   */
  readonly deadline?: number;
  /**
   * The value that `logApi.since` had, on any node, before the push was first made. It needs a `session`.
   * With it a retried push is never appended twice, however late the retry comes. If the push is not found,
   * and the log is trimmed past this `since` or is another cluster's, the push fails with STALE_NONCE.
   */
  readonly since?: string;
  /**
   * Appends only if the last log has this index; 0: only if there is no log yet. Otherwise the push fails
   * with CONDITION_FAILED.
   */
  readonly ifLast?: number;
  /**
   * Appends only if the last log of the same key has this index; 0: only if the key has no log yet. Otherwise
   * the push fails with CONDITION_FAILED and the index of the key's last log.
   *
   * In a trimmed log the last log of the key may be gone. Then the push fails with TRIMMED (a TrimmedError);
   * pass that error's `floor` here to append nevertheless. Cannot be combined with `ifLast`.
   */
  readonly ifKeyLast?: number;
  /**
   * @internal Makes the log put or delete the pair of its key. The value of a delete must be empty. The push
   * fails with CHANGE_REFUSED while a member does not support pairs. A put fails with STORE_FULL at the
   * limits of pairs.
   */
  readonly kv?: PairWrite;
  /**
   * @internal Puts or deletes only if the pair has this index; 0: only if there is no pair. Otherwise the
   * push fails with CONDITION_FAILED, and the pair's index or 0. A put or delete takes neither `ifLast` nor
   * `ifKeyLast`.
   */
  readonly ifIndex?: number;
  /**
   * @internal Only for a put or a delete: the identity of the cluster that `ifIndex` was read from. Any other
   * cluster refuses the push with POSITION_FOREIGN.
   */
  readonly identity?: string;
  /**
   * @internal Only for a put: the pair's TTL, ms. The push fails with CHANGE_REFUSED while a member does not
   * support TTLs.
   */
  readonly ttlMs?: number;
  /** @internal Instead of `ifIndex`: writes only if the pair exists, with any index. */
  readonly ifPresent?: true;
}

/** Appends logs. This is the type of a node's `logApi`, as in mokka's tutorial. */
export interface PushApi {
  /**
   * Appends a log, on any node, and resolves with the committed entry. Before `connect` it waits for
   * `connect`.
   *
   * The node retries until the deadline, with the same session and nonce, so the log is never stored twice.
   * Without a nonce the node picks one, in a session of its own. The answer contains that nonce, but it
   * cannot be used for a retry.
   *
   * @throws RequestError
   * - Nothing was stored: NO_LEADER; BUSY (too many pushes wait on this node or its leader); STORE_FULL (no
   *   quorum has room on its disk); NODE_UNREACHABLE (this node has stopped, or was not connected in time).
   * - It may be stored: UNKNOWN_OUTCOME.
   * - The push was refused: TOO_LARGE, BAD_ARGUMENT, STALE_NONCE, NONCE_REUSED, CONDITION_FAILED (a
   *   ConditionFailedError with the index of the last log), TRIMMED (see {@link PushOptions.ifKeyLast}).
   */
  push(key: string, value: { value: string; nonce?: number }, options?: PushOptions): Promise<LogEntry>;
}

/** The part of a node's `logApi` that makes late retries safe. */
export interface PushMarks {
  /**
   * A text that records the log's present position. Pass it as {@link PushOptions.since} to pushes that are
   * first made from now on. null before the cluster has formed.
   */
  readonly since: string | null;
}

/** One write of a transaction. The value of a delete is empty. */
export interface TransactionLog {
  readonly key: string;
  readonly value: string;
  readonly kv?: PairWrite | undefined;
  /** Only for a put: the pair expires after this time, ms. */
  readonly ttlMs?: number | undefined;
}

/**
 * A condition of a transaction. If the condition is false after the log has reached the index in the
 * condition, it stays false for ever.
 * - `ifIndex`: the key's pair has this index, above 0.
 * - `ifNoLogAfter`: the key has no log after this index, and the log is not trimmed past it.
 */
export type Condition =
  | { readonly key: string; readonly ifIndex: number }
  | { readonly key: string; readonly ifNoLogAfter: number };

/** Conditions that must all hold at one moment. */
export interface Conditions {
  readonly conditions: readonly Condition[];
  /**
   * The identity of the cluster that the conditions' indexes were read from. Any other cluster refuses them
   * with POSITION_FOREIGN.
   */
  readonly identity?: string | undefined;
}

/** Logs that are stored with consecutive indexes if all conditions hold, and otherwise not at all. */
export interface Transaction extends Conditions {
  /** The writes, in order; at least one. */
  readonly logs: readonly TransactionLog[];
}

/**
 * Options of a transaction. Like a push, it is identified by session and nonce, and retried until its
 * deadline.
 */
export interface TransactionOptions extends Pick<PushOptions, 'session' | 'since' | 'deadline'> {
  readonly nonce?: number | undefined;
}

/** Stores transactions. */
export interface TransactionApi {
  /**
   * Stores a transaction, and resolves with its committed logs.
   *
   * @throws RequestError as {@link PushApi.push}. CONDITION_FAILED is a TransactionRefusedError. Also
   * POSITION_FOREIGN, and CHANGE_REFUSED while a member does not support transactions.
   */
  transact(transaction: Transaction, options?: TransactionOptions): Promise<LogEntry[]>;
}

/** The result of a search for the last log of a key. */
export interface LatestLog {
  /** The key's last log. null: the key has no log. A TrimmedError: the key has no log after the floor. */
  readonly found: Entry | TrimmedError | null;
  /**
   * The result is as of the log with this index. No log that was committed before the call has a higher
   * index.
   */
  readonly index: number;
}

/** Transactions, and the reads that only they need. */
export interface NodeTransactions extends TransactionApi {
  /**
   * Checks conditions by a linearizable read. Resolves with the index of a log after which all of them held.
   *
   * @throws RequestError CONDITION_FAILED (a TransactionRefusedError), POSITION_FOREIGN, and those of
   * {@link PairReader}
   */
  check(conditions: Conditions): Promise<{ readonly index: number }>;
  /**
   * Finds the last log of a key, like `latest` of {@link Db}. A TrimmedError is returned in the result, not
   * thrown.
   */
  latest(key: string): Promise<LatestLog>;
}

/** @internal Stores pushes in the order of their calls. */
export interface OrderedPushes {
  /**
   * Begins a sequence of pushes. Each is stored only if all earlier ones are in the log before it. After a
   * failure the later ones fail with BUSY, or with UNKNOWN_OUTCOME if the failed push had that code.
   *
   * @param skipsConflicts whether the sequence continues after a conflict: a push whose condition has failed
   * for good, because a committed log is past the required index
   */
  sequence(skipsConflicts?: boolean): PushApi & TransactionApi;
}

/**
 * Reads single logs and the node's state. This is the result of a node's `getDb()`, as in mokka's tutorial.
 */
export interface Db {
  /** The methods that read committed logs. */
  getEntry(): {
    /**
     * The committed log with this index, or null when there is none. Never stale: the leader confirms a miss
     * with a quorum. Before `connect` a miss waits for `connect`.
     *
     * @throws RequestError NO_LEADER when a miss cannot be confirmed in time; BUSY when too many reads wait
     * for that; NODE_UNREACHABLE when this node has stopped, or was not connected in time; TRIMMED (a
     * TrimmedError) when the log is trimmed; BAD_ARGUMENT when the index is not a number.
     */
    get(index: number): Promise<LogEntry | null>;
    /**
     * The last committed log of a key, or null when there is none. Never stale: the leader first confirms
     * with a quorum what is committed, then this node searches its own log.
     *
     * @throws RequestError as `get`, and TOO_LARGE. TRIMMED: the log was trimmed, and has no log of this key
     * any more. Before `connect` it fails at once with NODE_UNREACHABLE.
     */
    latest(key: string): Promise<LogEntry | null>;
    /** The last committed logs of a key, the latest first; never stale. @throws RequestError as `latest` */
    history(key: string, options?: HistoryOptions): Promise<LogHistory>;
  };
  /** The methods that report on this node and the other members. */
  getState(): {
    /**
     * The state of this node. The call waits briefly until the node holds every log that it has acknowledged,
     * so that a caller sees its own pushes. On a stopped node it resolves with the last info, and `problem`
     * says that the node has stopped.
     */
    getInfo(): Promise<NodeInfo>;
    /**
     * All members, in the order of their numbers. Waits as `getInfo` does. On a stopped node: the last
     * status.
     */
    getStatus(): Promise<readonly MemberStatus[]>;
  };
}

/** Selects logs of a key. */
export interface HistoryOptions {
  /** Only logs before the one with this index. By default all. */
  readonly before?: number;
  /** The most logs to return, 1 to 1000; 1000 by default. */
  readonly limit?: number;
}

/** For the package's own readers. */
export interface WithReserved {
  /** @internal Keeps the keys under `_mokka/`, although no key or prefix names them. */
  readonly withReserved?: boolean | undefined;
}

/** Selects the logs to follow. */
export interface FollowOptions extends KeyOptions {
  /** Index of the first log; 1 by default. That log need not exist yet. */
  readonly from?: number;
  /** Aborting this signal ends the iteration. */
  readonly signal?: AbortSignal;
}

/** Selects the logs to read. */
export interface PageOptions extends KeyOptions {
  /** Index of the first log; 1 by default. */
  readonly from?: number;
  /** The most logs to return, 1 to 1000; 1000 by default. */
  readonly limit?: number;
}

/** Some logs in order: all selected ones from `from` to `next`. */
export type LogPage = Omit<ClientPage, 'identity'>;

/** Reads committed logs in order. A committed log never changes. */
export interface LogReader {
  /**
   * Yields the selected logs from an index on, each once and in order, then new logs as they are committed.
   * It ends when `signal` is aborted. Logs are read in pages, on demand: a reader that pauses costs one page
   * of memory.
   *
   * @throws RequestError for the first log: BAD_ARGUMENT, BUSY (too many readers follow); for any log:
   * NODE_UNREACHABLE (this node has stopped, or is not connected yet), TRIMMED (a TrimmedError),
   * HISTORIES_DIFFER.
   */
  follow(options?: FollowOptions): AsyncGenerator<LogEntry, void, undefined>;

  /**
   * Returns one page of logs. It lacks no log that was committed before the call.
   *
   * @throws RequestError NO_LEADER when the end of the log cannot be confirmed in time; TRIMMED (a
   * TrimmedError), BAD_ARGUMENT, BUSY, NODE_UNREACHABLE, HISTORIES_DIFFER.
   */
  entries(options?: PageOptions): Promise<LogPage>;
}

/** A {@link LogPage} whose logs are in their stored form. */
export interface StoredPage extends Omit<LogPage, 'logs'> {
  readonly entries: readonly Entry[];
}

/** A {@link LogHistory} whose logs are in their stored form. */
export interface StoredHistory extends Omit<LogHistory, 'logs'> {
  readonly entries: readonly Entry[];
}

/** How pages of stored logs are followed. */
export interface PageFollowOptions extends FollowOptions, WithReserved {
  /**
   * The caller has already called {@link StoredLogs.takePlace}. Otherwise one of the node's slots for live
   * readers is taken while the generator runs.
   */
  readonly hasPlace?: boolean;
  /**
   * Called when logs of other keys were skipped: all selected logs before `next` have been yielded. While the
   * reader waits for a log, this callback is called only now and then, before `onTrim`, and when the wait
   * ends.
   */
  readonly onSkip?: (next: number) => void;
  /** Called when the log was trimmed up to this index, before the trim is answered. */
  readonly onTrim?: (floor: number) => void;
}

/** The pages that {@link StoredLogs.follow} yields. Each has at least one log. */
export interface StoredPages extends AsyncGenerator<readonly Entry[], void, undefined> {
  /** Calls `onSkip` now, if logs were skipped while the reader waits. */
  reportSkipped?(): void;
}

/**
 * Committed logs in their stored form, for code that sends them on: a long log is not decoded to text. Limits
 * and errors are those of {@link LogReader} and {@link Db}.
 */
export interface StoredLogs {
  get(index: number): Promise<Entry | null>;
  page(options?: PageOptions & WithReserved): Promise<StoredPage>;
  history(key: string, options?: HistoryOptions): Promise<StoredHistory>;
  follow(options?: PageFollowOptions): StoredPages;
  /**
   * Reserves one of the slots for readers that follow, for a caller that ends one `follow` and begins the
   * next. Returns a function that releases the slot; call it once.
   *
   * @throws RequestError BUSY when all slots are taken.
   */
  takePlace(): () => void;
}

/** A request to restart the TTLs of some pairs. */
export interface Renewal {
  /** The pairs to renew; at most 1000. */
  readonly pairs: readonly Pick<Pair, 'key' | 'index'>[];
  /**
   * The identity of the cluster that the pairs' indexes were read from. Any other cluster refuses the renewal
   * with POSITION_FOREIGN.
   */
  readonly identity?: string | undefined;
}

/**
 * The result of a renewal for one pair.
 * - `renewed`: the pair does not expire within its `ttlMs` from the call.
 * - `changed`: the key has no pair, or one with another index.
 * - `unrenewable`: the pair has no TTL, or a TTL of more than 5 minutes.
 */
export type RenewalResult = 'renewed' | 'changed' | 'unrenewable';

/** Restarts the TTLs of pairs. A renewal writes no log, and is safe to repeat. */
export interface RenewalApi {
  /**
   * Resolves with a result for each pair, once a quorum has confirmed the leader.
   *
   * @throws RequestError BAD_ARGUMENT, TOO_LARGE, POSITION_FOREIGN, CHANGE_REFUSED, NO_LEADER, BUSY,
   * NODE_UNREACHABLE
   */
  renew(renewal: Renewal): Promise<RenewalResult[]>;
}

/** Selects pairs. */
export interface PairPageOptions extends WithReserved {
  /** Only the pairs whose keys begin with this text. */
  readonly keyPrefix?: string | undefined;
  /** Only the pairs whose keys come after this one. */
  readonly after?: string | undefined;
  /** The most pairs to return, 1 to 1000; 1000 by default. */
  readonly limit?: number | undefined;
}

/** The pairs of some keys. */
export interface PairsOfKeys {
  /**
   * For each key: its pair, null if it has none, or the error that refuses the key. The list ends early after
   * 1 MiB, but always has the result of the first key.
   */
  readonly results: readonly (Pair | null | RequestError)[];
  /**
   * The results show the pairs as they were after the log with this index. No log that was committed before
   * the call has a higher index.
   */
  readonly index: number;
}

/** The reads of pairs at a node. */
export interface NodePairs extends PairReader {
  /** Reads all keys as of one index. */
  getMany(keys: readonly string[]): Promise<PairsOfKeys>;
}

/**
 * Linearizable reads of pairs. They fail with BAD_ARGUMENT, TOO_LARGE, NO_LEADER, BUSY, NODE_UNREACHABLE or
 * HISTORIES_DIFFER, and never with TRIMMED.
 */
export interface PairReader {
  get(key: string): Promise<Pair | null>;
  page(options?: PairPageOptions): Promise<PairPage>;
}

/** The committed part of a node's log. */
export interface CommittedRange {
  /** The last trimmed entry: the log begins after it. */
  readonly floor: LogPoint;
  readonly last: Entry;
  /** Identifies the cluster, 32 hex digits; null: the node does not know it yet. */
  readonly identity: string | null;
  /** Set once the cluster's level includes pairs. */
  readonly hasPairs?: true;
  /** Set once the cluster's level includes transactions. */
  readonly hasTransactions?: true;
  /** Set once the cluster's level includes erasures. */
  readonly hasErasures?: true;
  /** Set while this node's files may have values of committed orders. Reads return none of them. */
  readonly isErasing?: true;
}

/** The committed log in its stored form, with the leaders' empty entries. Backups copy it. */
export interface CommittedLog {
  /**
   * The committed entries that this node holds; null when there are none. `confirmed`: the leader first
   * confirms with a quorum, so that no entry is missing that was committed before the call.
   *
   * @throws RequestError NO_LEADER when the leader cannot confirm in time.
   */
  head(confirmed: boolean): Promise<CommittedRange | null>;
  /**
   * Committed entries from an index on. This is Raft's index, which counts empty entries too. Returns as many
   * entries as the limits of a backup's page allow, but at least one if there is one.
   *
   * @throws TrimmedError when the entries are trimmed.
   */
  read(from: number): Promise<Entry[]>;
  /**
   * @internal Where a file has the entries from an index on, for a caller that checks their hashes itself.
   * Returns null where only {@link read} works.
   */
  readonly locate?: (from: number) => Promise<EntryExtent | null>;
  /**
   * Some receipts of trimmed entries, from an index on; null when none are kept there. A receipt lets a node
   * recognise the retry of a trimmed push.
   */
  receipts(from: number): Promise<Receipts | null>;
  /**
   * @internal A view of this log that also has the entries which this node does not know to be committed. A
   * leader may still replace those.
   */
  readonly whole?: CommittedLog;
}

/** @internal What a backup copies: the committed log, and the fingerprint of its cluster. */
export interface BackedUpLog {
  readonly log: CommittedLog;
  readonly clusterId: string;
}

/**
 * How much of its log a cluster keeps. A log is trimmed when one of these settings no longer keeps it.
 * Trimming removes whole files.
 */
export interface Retain {
  /** Keeps this number of logs, the latest. */
  readonly logs?: number;
  /** Keeps this number of bytes of files, and at most one file (16 MiB) more. */
  readonly bytes?: number;
  /** Keeps the logs of this number of days. */
  readonly days?: number;
  /** Erases the values of appends after some days, by the longest prefix of their keys. It trims nothing. */
  readonly prefixes?: Readonly<Record<string, { readonly days: number }>>;
}

/** The logs to erase. It needs a `key`, or a `keyPrefix` that is not empty. */
export interface ErasureRequest extends KeyOptions {
  /**
   * The last log to cover; by default the last committed one. A caller that repeats its request must give
   * it: a late first try could otherwise erase logs from after the answer.
   */
  readonly to?: number | undefined;
}

export interface ErasureApi {
  /**
   * Erases the values of logs on every node, for ever. A prefix leaves out the keys under `_mokka/`, unless
   * it names those with error texts. The present pair of a key, and present records, keep their values.
   *
   * It resolves when no member is `working` any more, but ERASURE_WAIT_MS after the call at the latest. A
   * repeat with the same `to` goes on waiting.
   *
   * @throws RequestError Nothing was erased: BAD_ARGUMENT, TOO_LARGE, NOT_FOUND (there is no log `to` yet),
   * NO_LEADER, BUSY, NODE_UNREACHABLE, CHANGE_REFUSED (the prefix has a pair, or a member cannot erase). It
   * may be erased: UNKNOWN_OUTCOME.
   */
  erase(request: ErasureRequest): Promise<Erased>;
}

/** Trims the log. */
export interface TrimApi {
  /**
   * Removes the logs up to and including this index, on every node and for ever. Resolves when this node has
   * done it. Later requests for these logs fail with TRIMMED. Trimming them again does nothing.
   *
   * @throws RequestError Nothing was trimmed: BAD_ARGUMENT, NOT_FOUND (there is no such log yet), NO_LEADER,
   * BUSY, NODE_UNREACHABLE, CHANGE_REFUSED (a consumer needs some of these logs, and `force` is not set). It
   * may be trimmed: UNKNOWN_OUTCOME.
   */
  trim(index: number, options?: { readonly force?: boolean | undefined }): Promise<Trimmed>;
}

/** @internal Selects consumers. */
export interface ConsumerSelection {
  /** Only this consumer, with its failing, paused and dead events after the index `after`. */
  readonly name?: string | undefined;
  readonly after?: number | undefined;
  /** A token's prefixes: only the names that begin with one, and nothing about the events of other keys. */
  readonly prefixes?: readonly string[] | undefined;
}

/** @internal A worker's request. Without a ticket, the worker gets a pair with these fields. */
export interface WorkCall extends Omit<WorkRequest, 'worker'> {
  readonly worker: Ticket | undefined;
  readonly pair: { readonly instance: string; readonly shared: boolean; readonly ttlMs: number };
}

/** @internal An answer whose events are in their stored form. */
export interface StoredWork {
  readonly content: Omit<WorkAnswer, 'events'>;
  readonly entries: readonly Entry[];
}

/** @internal Reports the consumers of a cluster, and serves their workers. */
export interface ConsumerApi {
  /** Reads them after a confirmed read. @throws RequestError NOT_FOUND for a name; as {@link PairReader} */
  list(selection?: ConsumerSelection): Promise<ConsumerList>;
  /** The last known list, for metrics and `status`. It comes quickly, even without a leader. */
  recent(selection?: Pick<ConsumerSelection, 'prefixes'>): Promise<ConsumerList>;
  /** Carries out an operator's change. @param prefixes those of a token @throws RequestError */
  change<Action extends ChangeAction>(
    action: Action,
    request: ChangeRequests[Action],
    prefixes?: readonly string[],
  ): Promise<ChangeResults[Action]>;
  /** Takes a worker's results, and returns its next events. @param signal ends the wait for them */
  work(call: WorkCall, signal: AbortSignal): Promise<StoredWork>;
  /** How far a consumer is, also by its unsaved results; null if there is none. */
  reached(name: string, signal: AbortSignal): Promise<Reached | null>;
}

/** The part of a node that the commands use. */
export interface ClusterNode extends TrimApi {
  readonly logApi: PushApi;
  getDb(): Db;
}

/**
 * A change of the cluster's members. An address is `tcp://host:port/publicKey`, and `node` is a member's
 * number.
 */
export type MemberChange =
  | { readonly type: 'add'; readonly address: string }
  | { readonly type: 'remove'; readonly node: number }
  | { readonly type: 'replace'; readonly node: number; readonly address: string };

/** A member of the cluster, with its role in votes and commits. */
export interface ClusterMember extends Pick<
  MemberStatus,
  'node' | 'address' | 'reachable' | 'behind' | 'loadsPairs' | 'version'
> {
  /**
   * - `voter`: votes, and counts towards a commit.
   * - `learner`: receives the log, and becomes a voter when it has caught up.
   * - `leaving`: a voter that the leader removes as soon as possible.
   */
  readonly role: 'voter' | 'learner' | 'leaving';
  /** The number of the member that this learner replaces; null: none, or that member is removed already. */
  readonly replaces: number | null;
  /** Whether the member is the leader. */
  readonly leads: boolean;
}

/** The members of a cluster, and what a current cluster.json says of them. */
export interface ClusterMembers {
  readonly members: readonly ClusterMember[];
  /** Counts the changes since the cluster was founded. */
  readonly version: number;
  /**
   * A sentence that names the event that a running change waits for; null: no change is running. While the
   * answering node knows no leader, it says that the list may be old.
   */
  readonly waitsFor: string | null;
  /** The cluster's first members. They identify it for ever, whichever members it has later. */
  readonly founders: ClusterName;
}

/** Identifies a cluster by its founders: the members that it began with. */
export interface ClusterName {
  /** The number of founders. */
  readonly size: number;
  /** The fingerprint of the founders' public keys, 64 hex digits. */
  readonly fingerprint: string;
}

/** The additional content of a cluster.json that was written after the members changed. */
export interface ChangedCluster {
  readonly founders: ClusterName;
  /** {@link ClusterMembers.version} when the file was written. */
  readonly version: number;
  /** The number of each listed member, in the order of the list. */
  readonly numbers: readonly number[];
}

/** Lists and changes the members of the cluster. Any node accepts these calls, and contacts its leader. */
export interface MemberApi {
  /** Lists the members. @throws RequestError NODE_UNREACHABLE */
  getMembers(): Promise<ClusterMembers>;
  /**
   * Begins a change of members, and resolves when a quorum has saved the requested change. The leader then
   * carries it out step by step, and a later leader continues it. Repeating a change that is done or running
   * has no effect.
   *
   * @throws RequestError Nothing was changed: BAD_ARGUMENT, NOT_FOUND (there never was such a member),
   * CHANGE_REFUSED (with the reason), NO_LEADER, BUSY, NODE_UNREACHABLE. It may be changed: UNKNOWN_OUTCOME.
   */
  changeMembers(change: MemberChange): Promise<ClusterMembers>;
}

/** The part of a node that its servers use: HTTP and the command socket. */
export interface ServedNode extends ClusterNode {
  readonly logApi: PushApi & PushMarks;
  readonly storedLogs: StoredLogs;
  readonly memberApi: MemberApi;
  /** @internal */
  readonly pairs: NodePairs;
  /** @internal */
  readonly transactions: NodeTransactions;
  /** @internal */
  readonly renewals: RenewalApi;
  /** @internal */
  readonly erasures: ErasureApi;
  /** @internal */
  readonly consumers: ConsumerApi;
  /** @internal */
  readonly backedUpLog: () => BackedUpLog;
  /** @internal Stores pushes in order. */
  readonly orderedApi: OrderedPushes & { readonly leads: boolean };
}
