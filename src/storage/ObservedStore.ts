import type { ClusterOfFile } from '../config/members/clusterFingerprint';
import type { Entry } from '../entry/Entry';
import type { EntryExtent } from '../entry/EntryExtent';
import type { LogPoint } from '../entry/LogPoint';
import type { Receipts } from '../entry/Receipts';
import type { RestoredEnd } from '../entry/RestoredEnd';
import type { Membership } from '../api';
import { firstOfKey } from './firstOfKey';
import type {
  ErasureStep,
  HardState,
  LogPart,
  LogStore,
  OnDurable,
  PairSupport,
  Room,
  Space,
  StoredErasure,
  StoredNames,
  StoredReceipts,
  StoreSearch,
} from './LogStore';
import type { MemberRegister } from './MemberRegister';

/** The kind of a write. `close` writes everything that is left. */
export type WriteKind =
  | 'membership'
  | 'identity'
  | 'level'
  | 'members'
  | 'hardState'
  | 'append'
  | 'seal'
  | 'trim'
  | 'erase'
  | 'close';

/** Hooks around a store's writes, to measure how long they take or to notice one that hangs. */
export interface WriteObserver {
  /**
   * Must run `write` once. `write` returns true for an append that is still in flight: its `onDurable` has
   * not been called yet.
   */
  call(kind: WriteKind, write: () => boolean): void;
  /** Called when the oldest append in flight has ended, just before its `onDurable`. */
  reported(): void;
}

/** Passes each write of a store through an observer. Everything else is unchanged. */
export class ObservedStore implements LogStore {
  /** The cluster's level, for a store that does not save it. */
  private levelInMemory = 0;
  /**
   * Saves the members of the cluster. Undefined if the wrapped store lacks this method, so that no caller
   * wrongly assumes that a register was saved.
   */
  readonly setMemberRegister?: (register: MemberRegister) => void;
  readonly erasure: StoredErasure | undefined;
  private readonly store: LogStore;
  private readonly observer: WriteObserver;

  /** A store that is observed already gets no second layer, since each append reads it dozens of times. */
  constructor(given: LogStore, observer: WriteObserver) {
    const isObserved = given instanceof ObservedStore;
    const store = (this.store = isObserved ? given.store : given);
    this.observer = isObserved ? nested(observer, given.observer) : observer;
    if (store.setMemberRegister !== undefined)
      this.setMemberRegister = (register) =>
        this.observe('members', () => store.setMemberRegister?.(register));
    const { erasure } = store;
    const stored = (): StoredErasure | undefined => erasure;
    this.erasure = erasure && withStep(stored, () => this.erase(erasure));
  }

  get place(): string {
    return this.store.place;
  }

  get hardState(): HardState {
    return this.store.hardState;
  }

  get membership(): Membership {
    return this.store.membership;
  }

  get identity(): string | null {
    return this.store.identity;
  }

  get restored(): RestoredEnd | null {
    return this.store.restored ?? null;
  }

  get level(): number {
    return this.store.level ?? this.levelInMemory;
  }

  get pairs(): PairSupport | undefined {
    return this.store.setLevel === undefined ? undefined : this.store.pairs;
  }

  get keepsRuns(): boolean {
    return this.pairs !== undefined && this.store.keepsRuns === true;
  }

  get memberRegister(): MemberRegister | null {
    return this.store.memberRegister ?? null;
  }

  /** @internal */
  get clusterFile(): ClusterOfFile | null {
    return this.store.clusterFile ?? null;
  }

  get commitIndex(): number {
    return this.store.commitIndex;
  }

  get floor(): LogPoint {
    return this.store.floor;
  }

  get last(): Entry | null {
    return this.store.last;
  }

  get archiveProblem(): string | null {
    return this.store.archiveProblem;
  }

  /** @internal */
  get failedWrite(): Error | null {
    return this.store.failedWrite ?? null;
  }

  get room(): Room {
    return this.store.room;
  }

  get fill(): number {
    return this.store.fill;
  }

  get isExhausted(): boolean {
    return this.store.isExhausted === true;
  }

  /** @internal */
  get spaceOnDisk(): Space | undefined {
    return this.store.spaceOnDisk;
  }

  get excess(): number {
    return this.store.excess ?? 0;
  }

  setMembership(membership: Membership): void {
    this.observe('membership', () => this.store.setMembership(membership));
  }

  setIdentity(identity: string): void {
    this.observe('identity', () => this.store.setIdentity(identity));
  }

  setLevel(level: number): void {
    this.levelInMemory = level;
    this.observe('level', () => this.store.setLevel?.(level));
  }

  saveHardState(hardState: HardState): void {
    this.observe('hardState', () => this.store.saveHardState(hardState));
  }

  append(entries: readonly Entry[], commitIndex: number, onDurable?: OnDurable): void {
    if (onDurable === undefined) {
      this.observe('append', () => this.store.append(entries, commitIndex));
      return;
    }
    const append = { isReported: false, hasReturned: false };
    this.observer.call('append', () => {
      this.store.append(entries, commitIndex, (failure) => {
        if (append.hasReturned && !append.isReported) this.observer.reported();
        append.isReported = true;
        onDurable(failure);
      });
      append.hasReturned = true;
      return !append.isReported;
    });
  }

  seal(): void {
    this.observe('seal', () => this.store.seal());
  }

  trimTo(floor: LogPoint): void {
    this.observe('trim', () => this.store.trimTo(floor));
  }

  beginAt(floor: LogPoint, entries: readonly Entry[], receipts?: Receipts | null): void {
    this.observe('append', () => this.store.beginAt(floor, entries, receipts));
  }

  get receipts(): StoredReceipts | undefined {
    return this.store.receipts;
  }

  trimmable(): readonly LogPart[] {
    return this.store.trimmable();
  }

  entryAt(index: number): Entry | null {
    return this.store.entryAt(index);
  }

  read(from: number, maxBytes: number, maxCount: number): Entry[] {
    return this.store.read(from, maxBytes, maxCount);
  }

  /** @internal */
  locateEntries(from: number, maxBytes: number): EntryExtent | null {
    return this.store.locateEntries?.(from, maxBytes) ?? null;
  }

  indexOfLog(logNumber: number): number | null {
    return this.store.indexOfLog(logNumber);
  }

  lastOfKey(key: Buffer, below: number): Entry | number {
    return this.store.lastOfKey(key, below);
  }

  firstOfKey(key: Buffer, from: number): Entry | number {
    return firstOfKey(this.store, key, from);
  }

  /** @internal */
  get prefixSearch(): StoreSearch | undefined {
    return this.store.prefixSearch;
  }

  /** @internal */
  get names(): StoredNames | undefined {
    return this.store.names;
  }

  close(): void {
    this.observe('close', () => this.store.close());
  }

  private erase(erasure: StoredErasure): ErasureStep {
    let result: ErasureStep = 'wait';
    this.observe('erase', () => (result = erasure.step()));
    return result;
  }

  private observe(kind: WriteKind, write: () => void): void {
    this.observer.call(kind, () => {
      write();
      return false;
    });
  }
}

function nested(outer: WriteObserver, inner: WriteObserver): WriteObserver {
  return {
    call: (kind, write) =>
      outer.call(kind, () => {
        let isInFlight = false;
        inner.call(kind, () => (isInFlight = write()));
        return isInFlight;
      }),
    reported: () => {
      inner.reported();
      outer.reported();
    },
  };
}

/** A view of a store's erasure, with another `step`. */
export function withStep(erasure: () => StoredErasure | undefined, step: () => ErasureStep): StoredErasure {
  return {
    get orders() {
      return erasure()?.orders ?? [];
    },
    get doneTo() {
      return erasure()?.doneTo ?? 0;
    },
    get isDue() {
      return erasure()?.isDue ?? false;
    },
    get problem() {
      return erasure()?.problem ?? null;
    },
    step,
  };
}
