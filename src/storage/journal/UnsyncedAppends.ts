import { Deque } from '../../collections/Deque';
import type { Entry } from '../../entry/Entry';
import { framedBytes } from '../../entry/entryFrames';
import type { StartError } from '../../shared/errors';
import type { OnDurable } from '../LogStore';
import type { RunningSync } from '../StoreDisk';
import { UNSYNCED_BYTES_MAX, type StoreLimits } from '../StoreLimits';
import { entryRoomOf, type Journal, type JournalState } from './Journal';

/** The entries of some appends, which fit into one record, and the commitIndex of the last one. */
interface Batch {
  readonly entries: readonly Entry[];
  readonly commitIndex: number;
  readonly bytes: number;
  /** The number of appends. */
  readonly count: number;
}

/** The calls that {@link UnsyncedAppends} needs from the store that owns the journal. */
export interface AppendingStore {
  /**
   * Makes room in the journal for a record of these entries. Returns the state on disk before that record.
   */
  makeRoom(entries: readonly Entry[]): JournalState;
  /** Called when a record with this commitIndex is on disk. */
  synced(commitIndex: number): void;
  /**
   * Runs the work that follows a sync on another thread, unless the store has failed or is closed. Returns
   * the store's failure, or null.
   */
  inBackground(error: Error | null, work: () => void): StartError | null;
}

/**
 * The appends that a store has accepted, until they are on disk and their `onDurable` is called.
 *
 * Recovery allows only the last record of the journal to be incomplete. So a record is written only after the
 * previous one is synced. Appends that come during a sync wait here, and share the next record.
 *
 * Methods throw the system's errors.
 */
export class UnsyncedAppends {
  private readonly unwritten = new Deque<Batch>();
  /** The record that another thread syncs now. */
  private running: { readonly batch: Batch; readonly sync: RunningSync } | null = null;
  private bytes = 0;
  /** The number of appends so far. */
  private added = 0;
  /** The number of appends that are on disk. */
  private synced = 0;
  /** The pending callbacks. Each is called when `count` appends are on disk. */
  private readonly unreported = new Deque<{ readonly count: number; readonly onDurable: OnDurable }>();

  constructor(
    private readonly journal: Journal,
    private readonly store: AppendingStore,
    private readonly limits: StoreLimits,
  ) {}

  /** Queues entries that fit into one record. Call {@link begin} or {@link finish} next. */
  add(entries: readonly Entry[], commitIndex: number): void {
    const bytes = framedBytes(entries);
    this.unwritten.push({ entries: [...entries], commitIndex, bytes, count: 1 });
    this.bytes += bytes;
    this.added++;
  }

  /**
   * Begins to write the appends. Waits only while they exceed UNSYNCED_BYTES_MAX, or if the disk syncs on the
   * calling thread.
   */
  begin(): void {
    this.writeUntilSyncRuns();
    while (this.bytes > (this.limits.UNSYNCED_BYTES_MAX ?? UNSYNCED_BYTES_MAX)) {
      this.awaitSync();
      this.writeUntilSyncRuns();
    }
  }

  /** Calls `onDurable` when all appends so far are on disk, and after all earlier callbacks. */
  reportWhenSynced(onDurable: OnDurable): void {
    if (this.synced === this.added && this.unreported.length === 0) onDurable(null);
    else this.unreported.push({ count: this.added, onDurable });
  }

  /**
   * Puts all appends on disk. It calls no `onDurable`, because its caller is in the middle of other work. The
   * callback of the running sync does that later.
   */
  finish(): void {
    this.awaitSync();
    while (this.unwritten.length > 0) {
      const batch = this.takeBatch();
      this.journal.append(batch.entries, this.stateFor(batch));
      this.batchSynced(batch);
    }
  }

  /** Drops the pending callbacks without calling them. */
  close(): void {
    this.unreported.cut(0);
  }

  private writeUntilSyncRuns(): void {
    while (this.running === null && this.unwritten.length > 0) {
      const batch = this.takeBatchWithoutWait();
      const done = (error: Error | null): void => this.syncEnded(batch, error);
      const sync = this.journal.beginAppend(batch.entries, this.stateFor(batch), done);
      if (sync === null) this.batchSynced(batch);
      else this.running = { batch, sync };
    }
  }

  /**
   * Takes the next batch. If the journal would first block on the sync of a record that says which files may
   * be reused, this returns an empty batch, which serves as that record.
   */
  private takeBatchWithoutWait(): Batch {
    const batch = this.takeBatch();
    if (!this.journal.needsRecordBefore(batch.entries)) return batch;
    this.unwritten.insert(0, batch);
    return { entries: [], commitIndex: this.store.makeRoom([]).commitIndex, bytes: 0, count: 0 };
  }

  /** Takes the first appends: as many as fit into a record and follow each other. */
  private takeBatch(): Batch {
    const only = this.unwritten.length === 1 ? this.unwritten.shift() : undefined;
    if (only !== undefined) return only;
    const room = entryRoomOf(this.limits.JOURNAL_BYTES);
    const batch = { entries: new Array<Entry>(), commitIndex: 0, bytes: 0, count: 0 };
    for (let next = this.unwritten.at(0); next !== undefined; next = this.unwritten.at(0)) {
      if (batch.count > 0 && (batch.bytes + next.bytes > room || replaces(next.entries, batch.entries)))
        break;
      this.unwritten.shift();
      for (const entry of next.entries) batch.entries.push(entry);
      batch.commitIndex = next.commitIndex;
      batch.bytes += next.bytes;
      batch.count += next.count;
    }
    return batch;
  }

  private stateFor({ entries, commitIndex }: Batch): JournalState {
    const { hardState, floor, stored } = this.store.makeRoom(entries);
    return { hardState, commitIndex, floor, stored };
  }

  private awaitSync(): void {
    this.running?.sync.wait();
    this.endSync();
  }

  private endSync(): void {
    const { running } = this;
    if (running === null) return;
    this.running = null;
    this.journal.endAppend();
    this.batchSynced(running.batch);
  }

  private batchSynced({ commitIndex, bytes, count }: Batch): void {
    this.bytes -= bytes;
    this.synced += count;
    this.store.synced(commitIndex);
  }

  private syncEnded(batch: Batch, error: Error | null): void {
    const failure = this.store.inBackground(error, () => {
      if (this.running?.batch !== batch) return;
      this.endSync();
      this.writeUntilSyncRuns();
    });
    this.report(failure);
  }

  /**
   * Calls the callbacks of the appends that are on disk, or all callbacks after a failure. If one throws, the
   * others are still called.
   */
  private report(failure: StartError | null): void {
    const isDue = (): boolean => {
      const next = this.unreported.at(0);
      return next !== undefined && (failure !== null || next.count <= this.synced);
    };
    try {
      while (isDue()) this.unreported.shift()?.onDurable(failure);
    } finally {
      if (isDue()) this.report(failure);
    }
  }
}

/** Whether entries replace some of the earlier ones. */
function replaces([first]: readonly Entry[], earlier: readonly Entry[]): boolean {
  return first !== undefined && first.index <= (earlier.at(-1)?.index ?? 0);
}
