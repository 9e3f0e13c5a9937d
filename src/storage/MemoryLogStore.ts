import { invariant } from '../shared/errors';
import { KEY_STEP_ENTRIES } from '../limits/reads';
import { EmptyEntries } from './EmptyEntries';
import { entryHash, entryHashHex, EntryKind, hasKey, parseEntry, type Entry } from '../entry/Entry';
import { GENESIS, IDENTITY_BYTES, type LogPoint } from '../entry/LogPoint';
import { Receipts } from '../entry/Receipts';
import type { RestoredEnd } from '../entry/RestoredEnd';
import type { Membership } from '../api';
import {
  type HardState,
  type LogPart,
  type LogStore,
  type PairSupport,
  type Room,
  type StoredReceipts,
  type OnDurable,
  type StoredErasure,
} from './LogStore';
import type { MemberRegister } from './MemberRegister';
import { RECEIPTS_MAX } from './StoreLimits';
import {
  checkAppend,
  checkBegin,
  checkHardState,
  checkIdentity,
  checkLevel,
  checkMemberRegister,
  checkMembership,
  checkTrim,
  commitIndexAfter,
  lastIndex,
} from './storeRules';
import { MemoryErasure } from './MemoryErasure';

/** The whole content of a store. A simulator may cut `entries` to model a disk that lost its last writes. */
export interface StoreSnapshot {
  readonly hardState: HardState;
  readonly membership: Membership;
  readonly identity: string | null;
  /** The end of the backup from which the log was restored. If left out, null. */
  readonly restored?: RestoredEnd | null;
  /** The cluster's level. If left out, 0. */
  readonly level?: number;
  /** The members of the cluster, once they have changed. If left out, null. */
  readonly memberRegister?: MemberRegister | null;
  readonly commitIndex: number;
  readonly floor: LogPoint;
  /** Receipts of entries up to the floor; null: none are kept. */
  readonly receipts?: Receipts | null;
  readonly entries: readonly Entry[];
}

/**
 * A LogStore for tests and simulation. It behaves like a real one, but its data only survive in a
 * {@link snapshot}.
 */
export class MemoryLogStore implements LogStore {
  readonly place = 'memory';
  readonly archiveProblem = null;
  readonly pairs: PairSupport = {};
  /**
   * Whether the store supports transactions. False in a subclass that overrides `append` or `beginAt`,
   * because it might save only a part of a transaction. A subclass that saves them atomically must set this
   * itself.
   */
  readonly keepsRuns: boolean =
    this.append === MemoryLogStore.prototype.append && this.beginAt === MemoryLogStore.prototype.beginAt;
  /**
   * The kinds of entries for which the store reports space. Tests and simulators set it to simulate a full
   * disk.
   */
  room: Room = 'some';
  isExhausted = false;
  private state: Omit<StoreSnapshot, 'entries'> = {
    hardState: { term: 0, votedFor: null },
    membership: 'none',
    identity: null,
    commitIndex: 0,
    floor: GENESIS,
    receipts: null,
  };
  private readonly entries: Entry[] = [];
  private readonly erasing = new MemoryErasure(this, this.entries);
  /** Left out in the same subclasses as {@link keepsRuns}, because they may keep values elsewhere. */
  readonly erasure: StoredErasure | undefined = this.keepsRuns ? this.erasing : undefined;
  private readonly empties = new EmptyEntries();
  private closed = false;

  /** A store with the content of a snapshot, like one that a restarted node opens. */
  static from(snapshot: StoreSnapshot | EarlierSnapshot): MemoryLogStore {
    const { entries, ...state } = isEarlier(snapshot) ? upgraded(snapshot) : snapshot;
    const store = new MemoryLogStore();
    store.state = state;
    store.empties.trimTo(state.floor);
    store.erasing.indexes.beginAt(state.floor.index);
    store.add(entries);
    return store;
  }

  /** The store's content, also after it was closed. This copies one array of references. */
  snapshot(): StoreSnapshot {
    return { ...this.state, entries: [...this.entries] };
  }

  get hardState(): HardState {
    return this.state.hardState;
  }

  get membership(): Membership {
    return this.state.membership;
  }

  get identity(): string | null {
    return this.state.identity;
  }

  get restored(): RestoredEnd | null {
    return this.state.restored ?? null;
  }

  get level(): number {
    return this.state.level ?? 0;
  }

  get memberRegister(): MemberRegister | null {
    return this.state.memberRegister ?? null;
  }

  get commitIndex(): number {
    return this.state.commitIndex;
  }

  get floor(): LogPoint {
    return this.state.floor;
  }

  get last(): Entry | null {
    return this.entries.at(-1) ?? null;
  }

  get fill(): number {
    return this.room === 'some' ? 0 : 1;
  }

  setMembership(membership: Membership): void {
    this.checkOpen();
    checkMembership(this, membership);
    this.state = { ...this.state, membership };
  }

  setIdentity(identity: string): void {
    this.checkOpen();
    checkIdentity(this, identity);
    this.state = { ...this.state, identity, restored: null };
  }

  setLevel(level: number): void {
    this.checkOpen();
    checkLevel(this, level);
    this.state = { ...this.state, level };
  }

  setMemberRegister(memberRegister: MemberRegister): void {
    this.checkOpen();
    checkMemberRegister(this, memberRegister);
    this.state = { ...this.state, memberRegister };
  }

  saveHardState(hardState: HardState): void {
    this.checkOpen();
    checkHardState(this, hardState);
    this.state = { ...this.state, hardState };
  }

  append(entries: readonly Entry[], commitIndex: number, onDurable?: OnDurable): void {
    this.checkOpen();
    checkAppend(this, entries, commitIndex);
    const first = entries[0]?.index;
    if (first !== undefined && first <= lastIndex(this)) {
      this.entries.length = this.slotOf(first);
      this.empties.cutFrom(first);
    }
    this.add(entries);
    this.state = { ...this.state, commitIndex };
    onDurable?.(null);
  }

  /** Does nothing: memory is never damaged. */
  seal(): void {
    this.checkOpen();
  }

  trimTo(floor: LogPoint): void {
    this.checkOpen();
    checkTrim(this, floor);
    const before = this.floor;
    const trimmed = Receipts.of(this.entries.splice(0, this.slotOf(floor.index + 1)), entryHash(before));
    const { receipts = null } = this.state;
    this.empties.trimTo(floor);
    const all = receipts === null ? trimmed : Receipts.join([receipts, trimmed]);
    this.state = { ...this.state, floor, receipts: all.slice(floor.index - RECEIPTS_MAX + 1, floor.index) };
  }

  beginAt(floor: LogPoint, entries: readonly Entry[], receipts: Receipts | null = null): void {
    this.checkOpen();
    checkBegin(this, floor, entries);
    this.entries.length = 0;
    this.erasing.indexes.beginAt(floor.index);
    this.empties.cutFrom(1);
    this.empties.trimTo(floor);
    this.state = { ...this.state, floor, commitIndex: commitIndexAfter(floor, entries), receipts };
    this.add(entries);
  }

  get receipts(): StoredReceipts {
    const { receipts = null, floor } = this.state;
    return {
      first: receipts?.first ?? floor.index + 1,
      prepare: () => true,
      read: (from, maxCount) => {
        invariant(receipts !== null, () => `no receipts from ${from} on`);
        return receipts.slice(from, from + maxCount - 1);
      },
    };
  }

  /** Returns an empty list, because this store has no files. */
  trimmable(): readonly LogPart[] {
    return [];
  }

  entryAt(index: number): Entry | null {
    this.checkOpen();
    return this.entries[this.slotOf(index)] ?? null;
  }

  read(from: number, maxBytes: number, maxCount: number): Entry[] {
    this.checkOpen();
    invariant(from > this.floor.index, () => `read from position ${from}, floor ${this.floor.index}`);
    const entries: Entry[] = [];
    let bytes = 0;
    for (let index = from; ; index += 1) {
      const entry = this.entries[this.slotOf(index)];
      if (entry === undefined) return entries;
      bytes += entry.bytes.length;
      if (entries.length > 0 && (bytes > maxBytes || entries.length >= maxCount)) return entries;
      entries.push(entry);
    }
  }

  indexOfLog(logNumber: number): number | null {
    this.checkOpen();
    if (logNumber <= this.floor.logNumber || logNumber > (this.last?.logNumber ?? 0)) return null;
    return this.empties.indexOfLog(logNumber);
  }

  lastOfKey(key: Buffer, below: number): Entry | number {
    this.checkOpen();
    const end = Math.min(below, lastIndex(this) + 1);
    const searchedTo = Math.max(this.floor.index + 1, end - KEY_STEP_ENTRIES);
    const searched = this.entries.slice(this.slotOf(searchedTo), Math.max(0, this.slotOf(end)));
    return searched.findLast((entry) => hasKey(entry, key)) ?? searchedTo;
  }

  close(): void {
    this.closed = true;
  }

  private add(entries: readonly Entry[]): void {
    this.erasing.indexes.append(entries);
    for (const entry of entries) {
      this.entries.push(entry);
      if (entry.kind !== EntryKind.Log) this.empties.append(entry.index);
    }
  }

  private slotOf(index: number): number {
    return index - this.floor.index - 1;
  }

  private checkOpen(): void {
    invariant(!this.closed, () => 'call to a closed store');
  }
}

/**
 * For stored data: a snapshot from 0.1.0, whose logs were never trimmed and whose clusters had no
 * identity.
 */
export interface EarlierSnapshot extends Pick<StoreSnapshot, 'hardState' | 'membership' | 'commitIndex'> {
  /**
   * The entries of the log. Only their `bytes` are used, which contain every field. The other fields have
   * been renamed since 0.1.0.
   */
  readonly entries: readonly { readonly position: number; readonly bytes: Buffer }[];
}

function isEarlier(snapshot: StoreSnapshot | EarlierSnapshot): snapshot is EarlierSnapshot {
  return !('floor' in snapshot);
}

/**
 * Converts an earlier snapshot. Its cluster's identity is made of the hash of the first entry, which all
 * members have. Without an identity the Raft log is never trimmed.
 */
function upgraded({ hardState, membership, commitIndex, entries: earlier }: EarlierSnapshot): StoreSnapshot {
  const entries = earlier.map(({ bytes }) => parseEntry(bytes));
  const [first] = entries;
  const isNamed = first !== undefined && membership === 'voter';
  const identity = isNamed ? entryHashHex(first).slice(0, 2 * IDENTITY_BYTES) : null;
  return { hardState, membership, identity, commitIndex, floor: GENESIS, entries };
}
