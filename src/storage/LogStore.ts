import type { Membership } from '../api';
import type { ClusterOfFile } from '../config/members/clusterFingerprint';
import type { Entry } from '../entry/Entry';
import type { LogPoint } from '../entry/LogPoint';
import type { Receipts } from '../entry/Receipts';
import type { RestoredEnd } from '../entry/RestoredEnd';
import type { StartError } from '../errors';
import type { MemberRegister } from './MemberRegister';

/** The level of a cluster that has pairs. A store saves it before its first put, delete or copy. */
export const PAIRS_LEVEL = 2;

/** The level of a cluster that has transactions. A store saves it before their first entry. */
export const TRANSACTIONS_LEVEL = 3;

/** The state that a node must never lose (Raft, figure 2: persistent state). */
export interface HardState {
  /** The highest term that the node has seen. It never decreases. */
  readonly term: number;
  /** The public key of the node that this node voted for, or accepted as leader, in that term. */
  readonly votedFor: string | null;
}

/**
 * Which entries a store has room for:
 * - `some`: all.
 * - `full`: no more logs of users. Entries that free space, such as trims, can still be written.
 * - `none`: only what is indispensable: not even a leader's own entries.
 */
export type Room = 'some' | 'full' | 'none';

/** The space on a store's disk, whatever its settings allow. */
export interface Space {
  /** Bytes of entries that the disk can still take. */
  readonly freeBytes: number;
  /** Bytes of the present pairs in the store's first file. A trim must copy them before it frees anything. */
  readonly keptBytes: number;
  /** Whether the space of trimmed files is still to come. */
  readonly isFreeing: boolean;
}

/**
 * Called when appended entries are on disk, or with the failure because of which they may never be. After a failure
 * every other call throws it.
 */
export type OnDurable = (failure: StartError | null) => void;

/** @internal The key of a store's {@link Space}. A program's own store may have a member named `space`. */
export const SPACE = Symbol('space');

/** The smallest part of a log that a trim can remove: a file. */
export interface LogPart {
  /** The index of the last entry in the file. */
  readonly last: number;
  readonly bytes: number;
}

/** Receipts of trimmed entries. */
export interface StoredReceipts {
  /** The lowest index whose receipt is kept. If none is kept, this is one above the floor's index. */
  readonly first: number;
  /**
   * Returns receipts from an index on: all that are there, but at most `maxCount`. The index must be between
   * {@link first} and the floor's.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  read(from: number, maxCount: number): Receipts;
  /**
   * Prepares a trim to this floor, by reading a part of the entries that the trim will remove. Returns whether all
   * are read; then the trim is short. A trim that was not prepared reads them all at once.
   *
   * @throws StartError DATA_DAMAGED as {@link read}
   */
  prepare(floor: LogPoint): boolean;
}

/** The saved checkpoint of a node's index of pairs. It is a cache, so a store may lose it. */
export interface StoredCheckpoint {
  readonly isWriting: boolean;
  /** The pieces of the last complete write, joined; null if there is none, or it is damaged. */
  read(): Buffer | null;
  /** Replaces the checkpoint in the background, by pieces with this many bytes. Returns false if there is no room for them. */
  write(pieces: Iterator<Buffer>, bytes: number): boolean;
  remove(): void;
}

/** A store's optional services for pairs. */
export interface PairSupport {
  /** From now on the store keeps this many bytes from users, so that a trim has room for its copies. */
  keepRoom?(bytes: number): void;
  /** If left out, each start reads the whole log. */
  readonly checkpoint?: StoredCheckpoint;
}

/**
 * The durable part of a node: hard state and entries. When a call returns, its data and all earlier data are on disk.
 * For appended entries that is true when `onDurable` is called. After a call has thrown {@link StartError} STORE_FAILED,
 * the node must end, since nobody knows which part of the data is on disk. Indexes are 1, 2, 3, … without gaps.
 *
 * Implementations: MemoryLogStore (tests, simulation) and DurableLogStore (users, simulation).
 */
export interface LogStore {
  /** The store's directory, for messages. */
  readonly place: string;
  /** The last saved hard state; {term: 0, votedFor: null} at first. */
  readonly hardState: HardState;
  /** The last saved membership; 'none' at first. */
  readonly membership: Membership;
  /** Identifies the cluster, 32 hex digits; null until the node knows it. */
  readonly identity: string | null;
  /** Set if the log was restored from a backup, until the node knows its cluster's identity. */
  readonly restored?: RestoredEnd | null;
  /**
   * The cluster's level: a number that shows which features it has used (src/mokka/members/ClusterLevel.ts). 0 at first. If left
   * out, the node learns it from the other members after each start.
   */
  readonly level?: number;
  /** The members of the cluster; null until they first change. If left out, they cannot change. */
  readonly memberRegister?: MemberRegister | null;
  /**
   * Set by a store that can keep pairs: it saves its level, keeps the bytes of entries unchanged, and counts only entries of kind
   * 1 as logs. If left out, the cluster refuses puts and deletes.
   */
  readonly pairs?: PairSupport | undefined;
  /**
   * Set by a store that can keep transactions: it has {@link pairs}, and after a crash it has all or none of the entries that one
   * `append` or `beginAt` got of a transaction. If left out, the cluster refuses transactions. A wrapper may pass this on only if
   * it passes on each of these calls in one piece.
   */
  readonly keepsRuns?: boolean | undefined;
  /** @internal The cluster.json with which `openStore` opened the store; null for the demo cluster. It is not saved. */
  readonly clusterFile?: ClusterOfFile | null;
  /** The commitIndex saved with the last append, which may be too low. 0 at first. */
  readonly commitIndex: number;
  /** The last trimmed entry: the log begins after it. {@link GENESIS} when nothing is trimmed. */
  readonly floor: LogPoint;
  /** The last entry; null when the log is empty. An empty log was never trimmed. */
  readonly last: Entry | null;

  /** The entries for which there is room. A caller may ignore this: the store then writes the entries or fails. */
  readonly room: Room;
  /** The used part of the disk space that the store may use: 0 to 1. */
  readonly fill: number;
  /**
   * With room `none`: whether the disk has no space even for logs that the cluster needs on this node to have a
   * quorum. If left out, it has. A node reads this only from a program's own store.
   */
  readonly isExhausted?: boolean;
  /** @internal The free and the reserved bytes on the store's disk. */
  readonly [SPACE]?: Space | undefined;

  /** Bytes to remove so that the store stays below the limit in its settings. If left out, none. */
  readonly excess?: number;

  /**
   * Saves the membership. When a node leaves 'none', this writes the marker to disk, before any other data of the
   * node.
   */
  setMembership(membership: Membership): void;

  /** Saves the cluster's identity, which can never change. Only in a marked store. */
  setIdentity(identity: string): void;

  /** Saves the cluster's level, which only rises. Only in a marked store. */
  setLevel?(level: number): void;

  /** Saves the members of the cluster. Only newer registers replace others, and only in a marked store with a level. */
  setMemberRegister?(register: MemberRegister): void;

  /** Saves term and vote. Only in a marked store (membership is not 'none'). */
  saveHardState(hardState: HardState): void;

  /**
   * Appends entries and saves commitIndex with them, in one transaction. Entries at the first one's index and after
   * it are replaced. The first index must be from 1 to last + 1, and the others must follow without a gap. An empty
   * list only saves commitIndex. The caller must have checked the hashes.
   *
   * The entries can be read at once. `onDurable` is called when they are on disk: during this call, or in a later turn of
   * the event loop. The order is that of the calls. After a close it is not called. Without `onDurable` they are on disk on return.
   */
  append(entries: readonly Entry[], commitIndex: number, onDurable?: OnDurable): void;

  /**
   * Marks the last write as complete. Later damage to it is then reported, and not mistaken for a write that a crash
   * interrupted. Call this about once a second, since the last write may stay the last for long.
   */
  seal(): void;

  /**
   * Removes the entries up to and including the floor. The floor must be saved as committed and must not be the last
   * entry. A file is removed when all its entries are trimmed. Their receipts are kept.
   */
  trimTo(floor: LogPoint): void;

  /**
   * Replaces the whole log: it then begins after a floor, with these entries, at least one. The floor must be above
   * all committed entries of the store. Its index is saved as commitIndex. If it is inside a transaction, the index of that
   * transaction's last entry may be saved instead.
   *
   * @param receipts of the entries up to the floor, as far as they are known
   */
  beginAt(floor: LogPoint, entries: readonly Entry[], receipts?: Receipts | null): void;

  /** Receipts of trimmed entries. A store without them cannot know which pushes made its trimmed entries. */
  readonly receipts?: StoredReceipts | undefined;

  /** The files that a trim can remove, the oldest first. The file that still grows is not included. */
  trimmable(): readonly LogPart[];

  /** Why trimmed files could not be archived, in a sentence that says what to do; null when none waits for that. */
  readonly archiveProblem: string | null;

  /** @internal The error that all calls throw since a write has failed, perhaps in the background; else null. */
  readonly failedWrite?: Error | null;

  /**
   * The entry at an index; null when there is none, or it is trimmed. Its hash has been checked.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  entryAt(index: number): Entry | null;

  /**
   * Entries from an index on, which must be above the floor. Returns as many as fit into `maxBytes` and `maxCount`,
   * but at least one if there is one. Their hashes have been checked.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  read(from: number, maxBytes: number, maxCount: number): Entry[];

  /** The index of the log with this number; null when there is none, or it is trimmed. */
  indexOfLog(logNumber: number): number | null;

  /**
   * One step of a search for the last log with a key (UTF-8) below an index. Returns the log, with its hash checked,
   * or the index below which the search must go on. If that is the floor's index + 1, the key has no such log. A step
   * takes little more work than reading one log from disk.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  lastOfKey(key: Buffer, below: number): Entry | number;

  /**
   * The same forwards: one step of a search for the first log with a key from an index on, which must be an entry's. Returns the
   * log, or the index from which the search must go on. A store without an index by key leaves this out. Its log is scanned.
   *
   * @throws StartError DATA_DAMAGED when data on disk have a wrong hash.
   */
  firstOfKey?(key: Buffer, from: number): Entry | number;

  /**
   * Closes the files and releases the lock. Only `close` may be called afterwards, and then does nothing.
   *
   * @throws StartError STORE_FAILED when a last write fails. The data of earlier calls are on disk.
   */
  close(): void;
}
