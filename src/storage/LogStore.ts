import type { Membership } from '../api';
import type { ClusterOfFile } from '../config/members/clusterFingerprint';
import type { Entry } from '../entry/Entry';
import type { EntryExtent } from '../entry/EntryExtent';
import type { LogPoint } from '../entry/LogPoint';
import type { Receipts } from '../entry/Receipts';
import type { RestoredEnd } from '../entry/RestoredEnd';
import type { StartError } from '../shared/errors';
import type { MemberRegister } from './MemberRegister';
import { type NameList } from './NameList';

/** The level of a cluster that has pairs. A store saves it before its first put, delete or copy. */
export const PAIRS_LEVEL = 2;

/** The level of a cluster that has transactions. A store saves it before their first entry. */
export const TRANSACTIONS_LEVEL = 3;

/** The level of a cluster that erases values. A store saves it before its first order or erased entry. */
export const ERASURE_LEVEL = 5;

/** The state that a node must never lose (Raft, figure 2: persistent state). */
export interface HardState {
  /** The highest term that the node has seen. It never decreases. */
  readonly term: number;
  /** The public key of the node that this node voted for, or accepted as leader, in that term. */
  readonly votedFor: string | null;
}

/**
 * The kinds of entries for which a store has disk space:
 * - `some`: all entries.
 * - `full`: no more logs of users. Entries that free space, such as trims, can still be written.
 * - `none`: only indispensable writes, which do not even include a leader's own entries.
 */
export type Room = 'some' | 'full' | 'none';

/** The space on a store's disk, regardless of the limit in the store's settings. */
export interface Space {
  /** Bytes of entries that the disk can still take. */
  readonly freeBytes: number;
  /** Bytes of the present pairs in the store's first file. A trim must copy them before it frees anything. */
  readonly keptBytes: number;
  /** Whether trimmed files are still being removed, so that more space will become free. */
  readonly isFreeing: boolean;
}

/**
 * The callback of {@link LogStore.append}. It gets null when the appended entries are on disk, or the error
 * of a failed write. After a failure the entries may never reach the disk, and further calls of the store
 * throw that error.
 */
export type OnDurable = (failure: StartError | null) => void;

/** The result of one step of a search for a prefix. */
export interface Candidates {
  /** No log from the step's beginning to before this one has the prefix. */
  readonly first: number;
  /**
   * The number of logs from `first` on that may have it; 0: the search must go on at `first`. CANDIDATES_MAX
   * means that many or more.
   */
  readonly count: number;
  /** The bytes that the step has read from disk. If left out, 0. */
  readonly bytes?: number;
}

/** The search indexes of a store (docs/storage.md). */
export interface StoreSearch {
  /**
   * One step of a search for the logs whose keys begin with a prefix (UTF-8, not empty). The search begins at
   * a stored log. All positions are log numbers, and those in the result may be uncommitted.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  candidates(prefix: Buffer, logNumber: number): Candidates;
  readonly indexing: IndexingWork;
}

/** The background work on a store's search indexes. The store does none of it by itself. */
export interface IndexingWork {
  /** The number of closed segments that are searched without such an index. */
  readonly lacking: number;
  /** The next step reads or removes a file (`files`), or continues a `build`. null means no work. */
  readonly work: 'files' | 'build' | null;
  /** Does a fraction of a ms of work. It never throws. */
  step(): void;
  /** Compares each index on disk with its segment's entries, and yields what is wrong with it, or null. */
  verify(): Iterable<string | null>;
  onProblem: (problem: IndexingProblem) => void;
}

export interface IndexingProblem {
  /**
   * - `unusable`: an index is damaged, foreign or unreadable, and will be built again.
   * - `damaged`: a segment is damaged, and gets no index.
   * - `failed`: a build got an error of the system, or a short disk made indexes go. They are built later.
   */
  readonly kind: 'unusable' | 'damaged' | 'failed';
  readonly error: Error;
}

/** The names of a store's entries, file by file (docs/storage.md, Names). */
export interface StoredNames {
  /** Whether a file has this entry. */
  has(index: number): boolean;
  /**
   * Reads the names of the file with an entry, in short steps. Returns null if it is trimmed meanwhile.
   *
   * @throws StartError DATA_DAMAGED
   */
  ofFile(index: number): Generator<void, { readonly names: NameList; readonly last: number } | null, void>;
  /** Saves the names of the files that no longer grow, so that the next start reads them quickly. */
  save(): void;
}

/** The smallest part of the Raft log that a trim can remove: a file. */
export interface LogPart {
  /** The index of the last entry in the file. */
  readonly last: number;
  readonly bytes: number;
}

/**
 * A store's receipts of trimmed entries. A receipt has the few fields of an entry by which a leader
 * recognises a retry of its push.
 */
export interface StoredReceipts {
  /** The lowest index whose receipt is kept. If none is kept, this is one above the floor's index. */
  readonly first: number;
  /**
   * Returns the stored receipts from the index `from` on, at most `maxCount`. The index must be between
   * {@link first} and the floor's index.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  read(from: number, maxCount: number): Receipts;
  /**
   * Prepares a trim to this floor, by reading a part of the entries that the trim will remove. Returns true
   * once all of them are read, so that the trim will be quick. A trim that was not prepared reads them all at
   * once.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  prepare(floor: LogPoint): boolean;
}

/** The saved checkpoint of a node's index of pairs. It is a cache, so a store may lose it. */
export interface StoredCheckpoint {
  readonly isWriting: boolean;
  /** Returns the last completely written checkpoint; null if there is none, or it is damaged. */
  read(): Buffer | null;
  /**
   * Replaces the checkpoint in the background. `pieces` yields the new content, and `bytes` is its total
   * size. Returns false if the store lacks the disk space.
   */
  write(pieces: Iterator<Buffer>, bytes: number): boolean;
  remove(): void;
}

/**
 * A store's erasing of values (docs/storage.md, Erasure). The store finds the orders among its entries, and
 * carries out those up to its commitIndex. It does none of that work by itself.
 */
export interface StoredErasure {
  /** The indexes of the entries of kind 4 above the floor, ascending. */
  readonly orders: readonly number[];
  /** The store has no value of any order up to this index, even after a crash. It may restart at 0. */
  readonly doneTo: number;
  /** Whether {@link step} has work left. */
  readonly isDue: boolean;
  /** Why the last try of the work has failed, such as `its disk is full`; null once one has succeeded. */
  readonly problem: string | null;
  /**
   * Does about a ms of work. Returns `wait` if the next step needs the disk first, and `failed` with a new
   * {@link problem}. A later step tries again.
   *
   * @throws StartError STORE_FAILED
   */
  step(): ErasureStep;
}

export type ErasureStep = 'worked' | 'wait' | 'failed';

/** A store's optional services for pairs. */
export interface PairSupport {
  /**
   * Reserves this many bytes of disk space for the copies of pairs that precede a trim. Writes of users may
   * not use that space. Each call replaces the previous amount.
   */
  keepRoom?(bytes: number): void;
  /** The saved checkpoint of the index of pairs. If left out, each start reads the whole log. */
  readonly checkpoint?: StoredCheckpoint;
}

/**
 * The durable part of a node: hard state and entries. Indexes are 1, 2, 3, … without gaps.
 *
 * When a call returns, its data and all earlier data are on disk. The exception is an `append` with
 * `onDurable`, whose entries are on disk when that callback reports success. After a call has thrown
 * {@link StartError} STORE_FAILED, the node must stop, since nobody knows which part of the data is on disk.
 *
 * Implementations: MemoryLogStore (tests, simulation) and DurableLogStore (users, simulation).
 */
export interface LogStore {
  /** The store's directory, for error messages. */
  readonly place: string;
  /** The last saved hard state; {term: 0, votedFor: null} at first. */
  readonly hardState: HardState;
  /** The last saved membership; 'none' at first. */
  readonly membership: Membership;
  /** Identifies the cluster, 32 hex digits; null until the node knows it. */
  readonly identity: string | null;
  /**
   * The end of the backup from which the log was restored. Only set until the node knows its cluster's
   * identity.
   */
  readonly restored?: RestoredEnd | null;
  /**
   * The cluster's level: a number that shows which features it has used (src/mokka/members/ClusterLevel.ts).
   * 0 at first. If left out, the node learns it from the other members after each start.
   */
  readonly level?: number;
  /** The members of the cluster; null until they first change. If left out, they cannot change. */
  readonly memberRegister?: MemberRegister | null;
  /**
   * The store's support for pairs. If left out, the cluster refuses puts and deletes. A store that sets it
   * must save the cluster's level, keep the bytes of entries unchanged, and count only entries of kind 1 as
   * logs.
   */
  readonly pairs?: PairSupport | undefined;
  /**
   * Whether the store supports transactions. If left out, the cluster refuses them.
   *
   * A store that sets it must have {@link pairs}, and must write atomically: of a transaction's entries in
   * one call of `append` or `beginAt`, a crash leaves all or none. A wrapper of another store may forward
   * this flag only if it never splits these calls.
   */
  readonly keepsRuns?: boolean | undefined;
  /**
   * Erases values. If left out, the cluster refuses to erase. It needs {@link keepsRuns}. A wrapper of
   * another store may forward it only if it keeps no values of its own.
   */
  readonly erasure?: StoredErasure | undefined;
  /**
   * @internal The cluster.json with which `openStore` opened the store; null for the demo cluster. It is not
   * saved.
   */
  readonly clusterFile?: ClusterOfFile | null;
  /** The commitIndex saved with the last append, which may be too low. 0 at first. */
  readonly commitIndex: number;
  /** The last trimmed entry: the log begins after it. {@link GENESIS} when nothing is trimmed. */
  readonly floor: LogPoint;
  /** The last entry; null when the log is empty. A trim never leaves the Raft log empty. */
  readonly last: Entry | null;

  /**
   * The kinds of entries for which the store has disk space. A caller may append others too: the store then
   * writes them or fails.
   */
  readonly room: Room;
  /** The used fraction of the disk space that the store may use: 0 to 1. */
  readonly fill: number;
  /**
   * Whether the disk is too full even for logs that this node must store so that the cluster has a quorum. It
   * applies while {@link room} is `none`, and defaults to false. A node reads it only from a program's own
   * store.
   */
  readonly isExhausted?: boolean;
  /** @internal The free and the reserved bytes on the store's disk. */
  readonly spaceOnDisk?: Space | undefined;

  /** The bytes that must be trimmed to keep the store below the limit in its settings. If left out, 0. */
  readonly excess?: number;

  /**
   * Saves the node's membership, which never returns to 'none'. The first call marks the store as this
   * node's, on disk, before any other data of the node are saved.
   */
  setMembership(membership: Membership): void;

  /** Saves the cluster's identity, which can never change. The membership must not be 'none'. */
  setIdentity(identity: string): void;

  /** Saves the cluster's level, which only rises. The membership must not be 'none'. */
  setLevel?(level: number): void;

  /**
   * Saves the members of the cluster. The register must be newer than the saved one, the level must be at
   * least 1, and the membership must not be 'none'.
   */
  setMemberRegister?(register: MemberRegister): void;

  /** Saves term and vote. The membership must not be 'none'. */
  saveHardState(hardState: HardState): void;

  /**
   * Appends entries and saves commitIndex with them. Stored entries at the first one's index and after it are
   * replaced. The first index must be from 1 to last + 1, and the others must follow without a gap. An empty
   * list only saves commitIndex. The caller must have checked the hashes.
   *
   * A crash must never leave the new commitIndex without its entries. It may leave only the first entries of
   * a long append, but see {@link keepsRuns}.
   *
   * The entries can be read at once. `onDurable` is called when they are on disk: during this call, or in a
   * later turn of the event loop. Callbacks are called in the order of their appends, and never after
   * `close`. Without `onDurable`, the entries are on disk on return.
   */
  append(entries: readonly Entry[], commitIndex: number, onDurable?: OnDurable): void;

  /**
   * Marks the last write as complete. Later damage to it is then reported, and not mistaken for a write that
   * a crash interrupted. Call this about once a second, since the next write, which has the same effect, may
   * not come for a long time.
   */
  seal(): void;

  /**
   * Removes the entries up to and including the floor. The floor must be saved as committed and must not be
   * the last entry. A file is removed when all its entries are trimmed. The {@link receipts} of trimmed
   * entries are kept.
   */
  trimTo(floor: LogPoint): void;

  /**
   * Replaces the whole log by one that begins after `floor` with these entries, at least one. The floor must
   * be above all committed entries of the store. The floor's index is saved as commitIndex. If the floor is
   * inside a transaction, the index of that transaction's last entry may be saved instead.
   *
   * @param receipts the receipts of the entries up to the floor, as far as they are known
   */
  beginAt(floor: LogPoint, entries: readonly Entry[], receipts?: Receipts | null): void;

  /** Receipts of trimmed entries. A store without them cannot know which pushes made its trimmed entries. */
  readonly receipts?: StoredReceipts | undefined;

  /** The files that a trim can remove, the oldest first. The file that still grows is not included. */
  trimmable(): readonly LogPart[];

  /**
   * Why trimmed files could not be archived, in a sentence that says what to do; null when there is no
   * problem.
   */
  readonly archiveProblem: string | null;

  /**
   * @internal The error of a failed write, which may have run in the background; null if none has failed. All
   * later calls throw it.
   */
  readonly failedWrite?: Error | null;

  /**
   * The entry at an index; null when there is none, or it is trimmed. Its hash has been checked.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  entryAt(index: number): Entry | null;

  /**
   * Entries from an index on, which must be above the floor. Returns as many as fit into `maxBytes` and
   * `maxCount`, but at least one if there is one. Their hashes have been checked.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  read(from: number, maxBytes: number, maxCount: number): Entry[];

  /**
   * @internal Where about `maxBytes` of committed entries are, from an index on; null if no segment has
   * the first one.
   */
  locateEntries?(from: number, maxBytes: number): EntryExtent | null;

  /** The index of the log with this number; null when there is none, or it is trimmed. */
  indexOfLog(logNumber: number): number | null;

  /**
   * One step of a search for the last log with a key (UTF-8) below an index. Returns the log, with its hash
   * checked, or the index below which the search must go on. If that is the floor's index + 1, the key has no
   * such log. A step takes little more work than reading one log from disk.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  lastOfKey(key: Buffer, below: number): Entry | number;

  /**
   * One step of a forward search for the first log with a key (UTF-8). The search begins at `from`, which
   * must be the index of a stored entry. Returns the log, or the index from which the search must go on. A
   * store without an index by key leaves this method out, and the node then scans its log.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  firstOfKey?(key: Buffer, from: number): Entry | number;

  /** @internal If left out, a search for a prefix scans the log. */
  readonly prefixSearch?: StoreSearch | undefined;

  /** @internal If left out, the first push with a name after a start waits until the whole log is read. */
  readonly names?: StoredNames | undefined;

  /**
   * Closes the files and releases the lock. Only `close` may be called afterwards, and then does nothing.
   *
   * @throws StartError STORE_FAILED when a last write fails. The data of earlier calls are on disk.
   */
  close(): void;
}
