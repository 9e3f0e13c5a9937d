import type { ClusterOfFile } from '../../../src/config/members/clusterFingerprint';
import { StartError } from '../../../src/shared/errors';
import type { Entry } from '../../../src/entry/Entry';
import type { LogPoint } from '../../../src/entry/LogPoint';
import type { RestoredEnd } from '../../../src/entry/RestoredEnd';
import { wholeLength } from '../../../src/entry/run';
import type { Membership } from '../../../src/api';
import { firstOfKey } from '../../../src/storage/firstOfKey';
import type {
  ErasureStep,
  HardState,
  LogPart,
  LogStore,
  OnDurable,
  Room,
  Space,
  StoredErasure,
  StoredNames,
  StoredReceipts,
  StoreSearch,
} from '../../../src/storage/LogStore';
import type { MemberRegister } from '../../../src/storage/MemberRegister';
import type { Receipts } from '../../../src/entry/Receipts';
import { MemoryLogStore, type StoreSnapshot } from '../../../src/storage/MemoryLogStore';
import { applyWrite, syncsOf, type DiskWrite } from './DiskWrite';
import { foundAfterCrash } from './checks/foundAfterCrash';
import type { SimulatedStore } from './SimulatedStore';
import { withStep } from '../../../src/storage/ObservedStore';

/** µs that a step of an erasure takes: a few fit into a node's turn, so that faults come between them. */
const ERASURE_STEP_TIME = 400;

/** How long writes take, and which of them fail. */
export interface DiskHealth {
  /** µs that the next write takes. */
  writeTime(): number;
  /** µs that a sync beside the thread takes. */
  syncTime(): number;
  /** µs after which an append is reported to be on disk; 0: in its call. */
  reportDelay(): number;
  /** Of `count` appends that are not reported yet, the number of last ones that a crash undoes. */
  undoneOf(count: number): number;
  /** Whether the next write fails. */
  failsNext(): boolean;
  /** Called when a crash has left what none may leave. */
  violated(message: string): void;
}

/** How far the writes to the store that users run had come at some moment of an event. */
interface Progress {
  /** See {@link SimulatedStore.steps}. */
  readonly steps: number;
  /** How many writes of the journal were begun, and how many had returned or were reported. */
  readonly begun: number;
  readonly certain: number;
}

/** An append that waits for its report. */
interface Unreported {
  readonly write: DiskWrite;
  readonly onDurable: OnDurable;
}

/**
 * The disk of a node: a MemoryLogStore that outlives processes, and a journal of the writes that a crash may
 * undo. A write counts as done when its call returns, and an append when it is reported. A crash in the
 * middle of an event cuts the journal.
 *
 * With a {@link SimulatedStore} the process has the store that users run. The one in memory is then the model
 * that it must be like after each crash. That store reports its appends itself, when its syncs end.
 */
export class SimulatedDisk implements LogStore {
  clusterFile: ClusterOfFile | null = null;
  readonly place = 'a simulated disk';
  readonly archiveProblem = null;
  readonly keepsRuns = true;
  /** The room for its logs, bytes. */
  logBytesMax = Infinity;
  private givenRoom: Room = 'some';
  /** The bytes of its logs; null: not counted since the last write. */
  private logBytes: number | null = null;
  /** The bytes of logs with which its disk is full, while another file takes the rest. */
  private logBytesEnd = Infinity;
  private isInspected = false;
  private store = new MemoryLogStore();
  private base: StoreSnapshot | null = null;
  private journal: DiskWrite[] = [];
  /**
   * How many of them, from the first on, no crash undoes but one in the middle of the event that made them.
   */
  private certain = 0;
  /** The first write that threw since the last crash. */
  private failed: DiskWrite | null = null;
  /** Appends that are not reported yet, in their order. */
  private unreported: Unreported[] = [];
  /** The write whose call has not returned. */
  private inCall: DiskWrite | null = null;
  /** One for each call of {@link onProgress} in this event. */
  private progress: Progress[] = [];
  /** Called before each write. */
  onWrite: (write: DiskWrite) => void = () => undefined;
  /**
   * Called after each write, with the µs that it took, and before a late report of the store that users run.
   */
  onProgress: (takes: number) => void = () => undefined;
  /** Lets the process handle the disk’s report, `after` µs from the process's present time. */
  onReport: (after: number, report: () => void) => void = () => undefined;

  /** For planted bugs: how many of the writes in the journal a crash keeps in truth. */
  keptInCrash: (kept: number) => number = (kept) => kept;

  constructor(
    private readonly health: DiskHealth,
    readonly durable: SimulatedStore | null,
  ) {}

  get hardState(): HardState {
    return this.visible.hardState;
  }

  get membership(): Membership {
    return this.visible.membership;
  }

  get identity(): string | null {
    return this.visible.identity;
  }

  get restored(): RestoredEnd | null {
    return this.visible.restored ?? null;
  }

  get level(): number {
    return this.visible.level ?? 0;
  }

  get memberRegister(): MemberRegister | null {
    return this.visible.memberRegister ?? null;
  }

  get commitIndex(): number {
    return this.visible.commitIndex;
  }

  get floor(): LogPoint {
    return this.visible.floor;
  }

  get last(): Entry | null {
    return this.visible.last;
  }

  /** As it was set, or less, where its logs take all that they may, or its files nearly the whole disk. */
  get room(): Room {
    if (this.givenRoom !== 'some') return this.givenRoom;
    if (this.logBytesMax === Infinity) return this.visible.room;
    return (this.logBytes ??= bytesOf(this.store)) < this.logBytesMax ? 'some' : 'full';
  }

  set room(room: Room) {
    this.givenRoom = room;
  }

  get spaceOnDisk(): Space | undefined {
    if (this.logBytesEnd === Infinity) return this.visible.spaceOnDisk;
    this.logBytes ??= bytesOf(this.store);
    return { freeBytes: Math.max(0, this.logBytesEnd - this.logBytes), keptBytes: 0, isFreeing: false };
  }

  /** Another file takes the disk, except for this many bytes. With Infinity it is gone. */
  leaveFree(bytes: number): void {
    this.logBytesEnd = bytesOf(this.store) + bytes;
  }

  get fill(): number {
    return this.room === 'some' ? 0 : 1;
  }

  setMembership(membership: Membership): void {
    this.write({ kind: 'membership', membership });
  }

  setIdentity(identity: string): void {
    this.write({ kind: 'identity', identity });
  }

  setLevel(level: number): void {
    this.write({ kind: 'level', level });
  }

  setMemberRegister(register: MemberRegister): void {
    this.write({ kind: 'members', register });
  }

  saveHardState(hardState: HardState): void {
    this.write({ kind: 'hardState', hardState });
  }

  append(entries: readonly Entry[], commitIndex: number, onDurable?: OnDurable): void {
    const write = { kind: 'append', entries: [...entries], commitIndex } as const;
    if (onDurable === undefined) this.write(write);
    else if (this.durable === null) this.appendInMemory(write, onDurable);
    else this.appendDurably(write, onDurable);
  }

  private appendInMemory(write: DiskWrite, onDurable: OnDurable): void {
    const delay = this.health.reportDelay();
    const isLate = delay > 0 || this.unreported.length > 0;
    if (isLate) this.unreported.push({ write, onDurable });
    this.write(write);
    if (isLate) this.onReport(delay, () => this.report(write));
    else onDurable(null);
  }

  private appendDurably(write: DiskWrite & { readonly kind: 'append' }, onDurable: OnDurable): void {
    const append = { write, onDurable };
    const reportsInCall: (StartError | null)[] = [];
    const onReport: OnDurable = (failure) => {
      if (this.inCall === write) reportsInCall.push(failure);
      else this.reportedLate(append, failure);
    };
    this.unreported.push(append);
    this.write(write, (store) => {
      store.append(write.entries, write.commitIndex, onReport);
      for (const failure of reportsInCall) this.reported(append, failure);
    });
    // The node goes on only when the model has the entries too.
    for (const failure of reportsInCall) onDurable(failure);
  }

  seal(): void {
    if (this.durable !== null) this.write({ kind: 'seal' });
  }

  trimTo(floor: LogPoint): void {
    this.write({ kind: 'trim', floor });
  }

  beginAt(floor: LogPoint, entries: readonly Entry[], receipts: Receipts | null = null): void {
    this.write({ kind: 'begin', floor, entries: [...entries], receipts });
  }

  get receipts(): StoredReceipts | undefined {
    return this.visible.receipts;
  }

  get pairs(): LogStore['pairs'] {
    return this.visible.pairs;
  }

  readonly erasure: StoredErasure = withStep(
    () => this.visible.erasure,
    () => this.erase(),
  );

  /** A step of the store that users run writes nothing that the model must know. */
  private erase(): ErasureStep {
    let result: ErasureStep = 'worked';
    if (this.durable === null) this.write({ kind: 'erase' });
    else
      try {
        this.durable.write((store) => (result = store.erasure.step()), this.health.failsNext());
      } finally {
        this.progressed(ERASURE_STEP_TIME);
      }
    return result;
  }

  /** Whether any file has these bytes, now or after a crash. */
  has(bytes: Buffer): boolean {
    return this.durable?.has(bytes) ?? this.snapshot().entries.some((entry) => entry.bytes.includes(bytes));
  }

  /** The entries above the floor, in their stored form; none after a failed write. */
  get readable(): Entry[] {
    return this.durable?.hasFailed === true ? [] : this.read(this.floor.index + 1, Infinity, Infinity);
  }

  trimmable(): readonly LogPart[] {
    return this.visible.trimmable();
  }

  entryAt(index: number): Entry | null {
    const readsModel = this.isInspected && this.durable?.hasFailed === true;
    return (readsModel ? this.store : this.visible).entryAt(index);
  }

  /**
   * Runs a check that reads entries through the node. A store refuses reads after a failed sync, and its node
   * notices that only at its next call. The check then gets the entries of the model.
   */
  inspect(check: () => void): void {
    this.isInspected = true;
    try {
      check();
    } finally {
      this.isInspected = false;
    }
  }

  read(from: number, maxBytes: number, maxCount: number): Entry[] {
    return this.visible.read(from, maxBytes, maxCount);
  }

  indexOfLog(index: number): number | null {
    return this.visible.indexOfLog(index);
  }

  lastOfKey(key: Buffer, below: number): Entry | number {
    return this.visible.lastOfKey(key, below);
  }

  firstOfKey(key: Buffer, from: number): Entry | number {
    return firstOfKey(this.visible, key, from);
  }

  get prefixSearch(): StoreSearch | undefined {
    return this.visible.prefixSearch;
  }

  get names(): StoredNames | undefined {
    return this.visible.names;
  }

  /** µs that the next sync beside the thread takes. */
  syncTime(): number {
    return this.health.syncTime();
  }

  /** The next sync of the journal's appends: the µs that it takes, and whether it runs beside the thread. */
  nextJournalSync(): { readonly takes: number; readonly isLate: boolean } {
    const delay = this.health.reportDelay();
    return { takes: this.health.writeTime() + delay, isLate: delay > 0 };
  }

  close(): void {
    // The disk outlives the process.
  }

  /** What the disk holds, also if a planted bug has damaged its files. */
  get kept(): Pick<StoreSnapshot, 'membership' | 'memberRegister'> {
    return this.store;
  }

  snapshot(): StoreSnapshot {
    return this.store.snapshot();
  }

  /** Writes that a crash can still undo. */
  get unsynced(): readonly DiskWrite[] {
    return this.journal;
  }

  /** Those of them that are on disk for certain after the event. */
  get saved(): readonly DiskWrite[] {
    return this.journal.slice(0, this.certain);
  }

  /** The event is over: what is on disk for certain is safe from now on. */
  sync(): void {
    const { base, saved } = this;
    this.journal = this.journal.slice(this.certain);
    this.certain = 0;
    this.progress = [];
    if (base === null || this.journal.length === 0) this.base = null;
    else if (saved.length > 0) this.base = after(base, saved);
    this.durable?.settle();
  }

  /**
   * A crash before the last `undone` calls of {@link onProgress}. Of the write that it comes in, a part of
   * the entries may be on disk. A write that threw is the last one: nobody knows what of it is on disk.
   */
  crash(undone: number, partOfNext: (entries: number) => number): void {
    if (this.durable !== null) this.crashDurable(this.durable, this.progress.length - undone);
    else if (this.base !== null) {
      const kept = Math.min(this.journal.length - undone, this.failedAt);
      const inTruth = this.keptInCrash(kept - this.health.undoneOf(this.uncertainOf(kept)));
      const left = after(this.base, this.journal.slice(0, inTruth));
      this.store = MemoryLogStore.from(withPart(left, this.journal[inTruth], partOfNext));
    }
    this.restart();
  }

  /**
   * The process has ended by itself. The store that users run says itself which of its writes are in doubt.
   */
  crashInLastWrite(partOfNext: (entries: number) => number): void {
    this.crash(this.durable === null ? Math.min(1, this.journal.length) : 0, partOfNext);
  }

  /** The disk is replaced by an empty one; returns what was on it. */
  wipe(): StoreSnapshot {
    const lost = this.store.snapshot();
    this.durable?.wipe();
    this.replace(new MemoryLogStore().snapshot());
    return lost;
  }

  /** For planted bugs and restores: the disk holds something else. */
  replace(snapshot: StoreSnapshot): void {
    this.store = MemoryLogStore.from(snapshot);
    this.restart();
  }

  /** The process that waited for the reports is gone, and what the disk holds it holds for certain. */
  private restart(): void {
    this.unreported = [];
    this.failed = null;
    this.logBytes = null;
    this.certain = this.journal.length;
    this.sync();
  }

  /** The disk reports an append, and of those before it. */
  private report(write: DiskWrite): void {
    while (this.unreported.some((each) => each.write === write)) {
      const next = this.unreported.shift();
      if (next === undefined) return;
      this.certain = Math.max(this.certain, this.journal.indexOf(next.write) + 1);
      next.onDurable(null);
    }
  }

  /** The store that users run has called a `onDurable` outside the call of its append. */
  private reportedLate(append: Unreported, failure: StartError | null): void {
    if (this.inCall !== null)
      this.health.violated(`a store reports an append during another call, ${this.inCall.kind}`);
    this.reported(append, failure);
    this.progressed(0);
    append.onDurable(failure);
  }

  private reported(append: Unreported, failure: StartError | null): void {
    if (this.unreported.shift() !== append)
      this.health.violated('a store does not report its appends in the order of their calls');
    if (failure === null) this.acknowledged(append.write);
  }

  /**
   * The store says that a write is on disk, with all earlier ones. So only a later one may have a sync that
   * runs.
   */
  private acknowledged(write: DiskWrite): void {
    if (write === this.journal.at(-1) && this.durable?.isSyncing === true)
      this.health.violated(`a store acknowledges its last write (${write.kind}) while its journal syncs`);
    this.certain = Math.max(this.certain, this.journal.indexOf(write) + 1);
  }

  private progressed(takes: number): void {
    const { durable, journal, certain } = this;
    if (durable !== null) this.progress.push({ steps: durable.steps, begun: journal.length, certain });
    this.onProgress(takes);
  }

  /** The number of writes in the journal before the first one that threw; Infinity if none did. */
  private get failedAt(): number {
    const at = this.journal.findIndex((write) => write === this.failed);
    return at < 0 ? Infinity : at;
  }

  /**
   * How many of the last of the first `kept` writes in the journal may be undone though their event is over.
   */
  private uncertainOf(kept: number): number {
    const unreported = this.unreported.map(({ write }) => write);
    const written = this.journal.slice(0, kept);
    return written.length - 1 - written.findLastIndex((write) => !unreported.includes(write));
  }

  /**
   * A crash after the first `made` of {@link progress}. What it has left takes the model's place, if it may
   * be that.
   */
  private crashDurable(durable: SimulatedStore, made: number): void {
    const { journal } = this;
    const last = this.progress[made - 1] ?? { steps: 0, certain: 0 };
    const next = this.progress[made] ?? { steps: durable.steps, begun: journal.length };
    const before = after(this.base ?? this.store.snapshot(), journal.slice(0, last.certain));
    const uncertain = journal.slice(last.certain, Math.min(next.begun, this.failedAt + 1));
    let found: StoreSnapshot | null = null;
    try {
      durable.crash(last.steps, next.steps);
      found = foundAfterCrash(durable.store, before, uncertain);
    } catch (thrown) {
      if (!(thrown instanceof StartError)) throw thrown;
      this.health.violated(`after a crash a store cannot be read: ${thrown.message}`);
    }
    this.store = MemoryLogStore.from(found ?? before);
    if (found === null)
      this.health.violated('after a crash a store has not what was acknowledged, or what was not written');
  }

  /** The store that a process is answered by. */
  private get visible(): LogStore {
    return this.durable?.store ?? this.store;
  }

  private write(write: DiskWrite, call = (store: LogStore): void => applyWrite(store, write)): void {
    this.base ??= this.store.snapshot();
    this.journal.push(write);
    this.onWrite(write);
    const isReported = this.unreported.at(-1)?.write === write;
    const fails = this.health.failsNext();
    this.inCall = write;
    try {
      if (this.durable !== null) this.durable.write(call, fails);
      else if (fails) throw new StartError('STORE_FAILED', 'a simulated write failed');
      applyWrite(this.store, write);
      this.logBytes = null;
      if (!isReported) this.acknowledged(write);
    } catch (thrown) {
      this.failed ??= write;
      throw thrown;
    } finally {
      this.inCall = null;
      // The time of such an append is that of its sync, see nextJournalSync.
      this.progressed(isReported && this.durable !== null ? 0 : syncsOf(write) * this.health.writeTime());
    }
  }
}

function after(snapshot: StoreSnapshot, writes: readonly DiskWrite[]): StoreSnapshot {
  const store = MemoryLogStore.from(snapshot);
  for (const write of writes) applyWrite(store, write);
  return store.snapshot();
}

function bytesOf(store: LogStore): number {
  const entries = store.read(store.floor.index + 1, Infinity, Infinity);
  return entries.reduce((sum, { bytes }) => sum + bytes.length, 0);
}

function withPart(
  snapshot: StoreSnapshot,
  write: DiskWrite | undefined,
  partOf: (entries: number) => number,
): StoreSnapshot {
  const first = write?.kind === 'append' ? write.entries[0] : undefined;
  if (write?.kind !== 'append' || first === undefined) return snapshot;
  const part = wholeLength(write.entries.slice(0, partOf(write.entries.length)));
  if (part === 0) return snapshot;
  const entries = [
    ...snapshot.entries.slice(0, first.index - 1 - snapshot.floor.index),
    ...write.entries.slice(0, part),
  ];
  return { ...snapshot, entries };
}
