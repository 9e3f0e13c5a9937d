import { entryOrder, type Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import type { ErasureOrder } from '../../entry/order';
import { MiB } from '../../limits/bytes';
import { toError } from '../../shared/errors';
import { errorOf } from '../../system/systemErrors';
import type { Journal, JournalState } from '../journal/Journal';
import { ERASURE_LEVEL, type ErasureStep, type LogStore, type StoredErasure } from '../LogStore';
import { OrderIndexes } from '../OrderIndexes';
import type { IndexedStore, SearchIndexes } from '../search/SearchIndexes';
import type { Segment } from '../segments/Segment';
import { SEGMENTS_FOLDER } from '../segments/Segments';
import { REWRITE_NAME, SegmentRewrite, type RewriteParts, type WaitingSteps } from './SegmentRewrite';
import { ValueSearch } from './ValueSearch';

/** The parts of the store whose files are erased. Its writes throw STORE_FAILED. */
export interface ErasedStore extends Omit<RewriteParts, 'checkRoom'> {
  readonly journal: Journal;
  readonly entries: IndexedStore['entries'];
  readonly indexes: SearchIndexes;
  readonly state: Pick<LogStore, 'floor' | 'commitIndex'> & {
    readonly level: number;
    readonly erasedTo: number;
  };
  /** @throws StartError STORE_FAILED if a write has failed */
  readonly checkUsable: () => void;
  /** The disk space that is left before the store is full. */
  readonly spareBytes: () => number;
  /** Writes the committed entries to the segments, and begins their sync. */
  readonly writeCommitted: () => void;
  /** Runs a write. If it fails, so does the store. */
  readonly write: <Result>(write: () => Result) => Result;
  /** Like `write`, for the journal. It first waits for all earlier appends. */
  readonly record: <Result>(write: (state: JournalState) => Result) => Result;
  /** Saves {@link StoredErasure.doneTo}. @throws the system's errors, and the store goes on */
  readonly saveDone: (index: number) => void;
}

/**
 * Removes the values of committed orders from all files of a store (docs/storage.md, Erasure). A pass takes
 * all orders that are due at its beginning. It can be repeated from the start at any moment, so a crash needs
 * no recovery, and a failure only a later try.
 */
export class FileErasure implements StoredErasure {
  readonly indexes: OrderIndexes;
  problem: string | null = null;
  private pass: WaitingSteps | null = null;
  /** The orders up to `to` have no values in these segments, so the next try of a pass skips them. */
  private cleared = { to: 0, segments: new WeakSet<Segment>() };
  private readonly rewriteParts: RewriteParts;

  /** @param tail the entries that are in no segment */
  constructor(
    private readonly store: ErasedStore,
    tail: readonly Entry[],
  ) {
    this.indexes = new OrderIndexes(
      store.segments.all.flatMap(({ orders }) => orders),
      store.state.floor.index,
    );
    this.indexes.append(tail);
    this.rewriteParts = { ...store, checkRoom: (bytes) => this.checkRoom(bytes) };
    if (store.state.level >= ERASURE_LEVEL) errorOf(() => store.disk.remove(REWRITE_NAME));
  }

  get orders(): readonly number[] {
    return this.indexes.between(this.store.state.floor.index);
  }

  get doneTo(): number {
    return this.store.state.erasedTo;
  }

  get isDue(): boolean {
    return this.dueTo > this.doneTo;
  }

  private get dueTo(): number {
    return this.indexes.dueTo(this.store.state);
  }

  step(): ErasureStep {
    this.store.checkUsable();
    if (!this.isDue) return 'wait';
    try {
      const { done = false, value } = (this.pass ??= this.newPass(this.dueTo)).next();
      if (done) this.pass = this.problem = null;
      return value ?? 'worked';
    } catch (thrown) {
      this.pass = null;
      this.store.checkUsable();
      this.problem = toError(thrown).message;
      return 'failed';
    }
  }

  /** The store's log begins anew after this floor. */
  beginAt(floor: LogPoint): void {
    this.close();
    this.indexes.beginAt(floor.index);
  }

  /** Ends a pass, and removes its unfinished file. */
  close(): void {
    const { pass } = this;
    // A write of the pass itself may have failed the store. A running generator cannot be ended.
    errorOf(() => pass?.return());
    this.pass = null;
  }

  private *newPass(to: number): WaitingSteps {
    const { disk, segments, journal, indexes, state } = this.store;
    if (this.cleared.to !== to) {
      this.cleared = { to, segments: new WeakSet() };
      journal.beginWipe();
    }
    yield* this.until(() => segments.stored.index >= to);
    const search = new ValueSearch(yield* this.readOrders(to), segments, indexes);
    // One damaged or large segment does not keep the values of the others.
    let failure: Error | null = null;
    for (const segment of segments.all.filter(({ first }) => first < to))
      try {
        if (!this.cleared.segments.has(segment)) yield* this.whileHeld(segment, this.erase(segment, search));
        this.cleared.segments.add(segment);
      } catch (thrown) {
        this.store.checkUsable();
        failure ??= toError(thrown);
      }
    yield* this.until(
      () => journal.isWiped,
      () => this.store.record((journaled) => journal.wipe(journaled)),
    );
    while (!segments.trimmed.isEmpty) {
      if (segments.trimmed.problem !== null) throw new Error('trimmed files wait for the archive');
      yield 'wait';
    }
    disk.remove(REWRITE_NAME);
    disk.syncNames(SEGMENTS_FOLDER);
    if (failure !== null) throw failure;
    this.store.saveDone(to);
    this.indexes.dropTo(Math.min(to, state.floor.index));
  }

  /** The orders that are not carried out. One that has left with its file covers nothing here. */
  private *readOrders(to: number): WaitingSteps<ErasureOrder[]> {
    const { segments, entries } = this.store;
    const orders: ErasureOrder[] = [];
    for (const index of this.indexes.between(this.doneTo, to)) {
      if (index > segments.firstIndex) orders.push(...entries.read(index, index, 0, 1).map(entryOrder));
      yield;
    }
    return orders;
  }

  private *erase(segment: Segment, search: ValueSearch): WaitingSteps {
    const { segments, journal } = this.store;
    const found = yield* search.find(segment);
    if (found === null) return;
    this.checkRoom(segment.bytes);
    this.store.write(() => segments.closeEarly(segment));
    yield* this.until(() => segments.stored.first > segment.first);
    if (journal.recordedFirst <= segment.first) this.store.record((state) => journal.saveHardState(state));
    yield* new SegmentRewrite(this.rewriteParts, segment, search.set, this.entryBefore(segment)).steps(found);
  }

  /** Runs the steps until a trim takes their segment. */
  private *whileHeld(segment: Segment, steps: WaitingSteps): WaitingSteps {
    try {
      while (segment.first >= this.store.segments.firstIndex) {
        const { done = false, value } = steps.next();
        if (done) return;
        yield value;
      }
    } finally {
      steps.return();
    }
  }

  /** Moves the committed entries into synced segments, until a condition holds. `work` comes first. */
  private *until(isReached: () => boolean, work = (): boolean => false): WaitingSteps {
    const { segments, write, writeCommitted } = this.store;
    while (!isReached()) {
      if (work()) yield;
      else if (write(() => segments.stepClosing())) yield;
      else {
        writeCommitted();
        yield 'wait';
      }
    }
  }

  private entryBefore({ first }: Segment): Pick<LogPoint, 'bytes'> | null {
    const { segments, state } = this.store;
    const hash = segments.segmentOf(first - 1)?.hash;
    if (hash !== undefined) return { bytes: Buffer.from(hash, 'hex') };
    return first === state.floor.index + 1 ? state.floor : null;
  }

  private checkRoom(bytes: number): void {
    const missing = bytes - this.store.spareBytes();
    if (missing > 0) throw new Error(`its disk lacks ${Math.ceil(missing / MiB)} MiB to rewrite a file`);
  }
}
