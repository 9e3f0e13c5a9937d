import { invariant } from '../../shared/errors';
import { entryPushId, EntryKind, type Entry } from '../../entry/Entry';
import type { LogStore } from '../../storage/LogStore';
import type { LogLimits } from '../context';
import type { PendingTrims } from './PendingTrims';
import { firstRemembered, type IndexedEntries } from './PushEntries';
import type { RememberedPushes } from './RememberedPushes';
import { MiB } from '../../limits/bytes';

/** Bytes that one step reads from the store after a start, to rebuild the remembered pushes. */
const REMEMBER_STEP_BYTES = MiB;

/**
 * Entries that a leader reads at a time when it searches its log for trims that were not carried out before
 * its restart. Each may be a read from disk.
 */
const TRIM_SEARCH_STEP_ENTRIES = 16;

/**
 * Reads the Raft log backwards after a start, to find the pushes and the pending trims that this node's
 * previous process had in memory. It works in steps, so that a node with a long log serves at once.
 * A step comes with each tick, or with each turn of the event loop once a caller waits.
 */
export class ReadBack {
  /** Entries up to this index are from before this node's start, and may have trims that it has not seen. */
  private unseenTo: number;
  private isAwaited = false;

  constructor(
    private readonly log: IndexedEntries & { readonly writtenIndex: number; readonly limits: LogLimits },
    private readonly store: LogStore,
    private readonly pushes: RememberedPushes,
    private readonly trims: PendingTrims,
  ) {
    this.unseenTo = log.writtenIndex;
  }

  /**
   * Whether {@link pushes} has all pushes that it can remember, and older ones need not be read back any
   * more.
   */
  get remembersAll(): boolean {
    return this.pushes.isComplete;
  }

  /** Whether a caller waits for {@link rememberOlder}, so that its next step must not wait for a tick. */
  get isUrgent(): boolean {
    return this.isAwaited && !this.remembersAll;
  }

  /** Notes that a caller waits until all pushes are read back. */
  hurry(): void {
    this.isAwaited = true;
  }

  /** One step: reads some older pushes back from the store. */
  rememberOlder(): void {
    let bytes = 0;
    for (
      let count = 0;
      count < this.log.limits.REMEMBER_STEP_ENTRIES && bytes < REMEMBER_STEP_BYTES;
      count++
    ) {
      if (this.pushes.isComplete) return;
      const index = this.pushes.firstIndex - 1;
      if (index <= this.log.floor.index) {
        this.rememberTrimmed(index);
        return;
      }
      const entry = this.log.entryAt(index);
      invariant(entry !== null, () => `no entry at ${index}, last is ${this.log.lastIndex}`);
      this.pushes.addOlder(index, entryPushId(entry));
      this.trims.addOlder(entry);
      bytes += entry.bytes.length;
    }
  }

  /**
   * One step of the search for trims that an earlier process did not carry out. Returns whether all are
   * found. It skips users' logs, so it ends long before {@link rememberOlder}, and reaches further back.
   */
  findOlderTrims(): boolean {
    this.unseenTo = Math.min(this.unseenTo, this.pushes.firstIndex - 1, this.log.writtenIndex);
    for (let count = 0; count < TRIM_SEARCH_STEP_ENTRIES && this.unseenTo > this.log.floor.index; count++) {
      const entry = this.log.entryAt(this.unseenTo);
      invariant(entry !== null, () => `no entry at ${this.unseenTo}, last is ${this.log.lastIndex}`);
      this.trims.addOlder(entry);
      this.unseenTo = (entry.kind === EntryKind.Log ? firstOfLogs(this.store, entry) : entry.index) - 1;
    }
    return this.unseenTo <= this.log.floor.index;
  }

  /** Like {@link rememberOlder}, for trimmed entries from this index down. */
  private rememberTrimmed(last: number): void {
    const { store } = this;
    const from = Math.max(firstRemembered(this.store), last + 1 - this.log.limits.REMEMBER_STEP_ENTRIES);
    const receipts = store.receipts?.read(from, last + 1 - from);
    for (let index = last; index >= from && !this.pushes.isComplete; index--)
      this.pushes.addOlder(index, receipts?.at(index)?.push ?? null);
  }
}

/**
 * Returns the lowest index from which all entries up to the given one are of kind Log. It bisects, and reads
 * no entry.
 */
function firstOfLogs(store: LogStore, { index, logNumber }: Entry): number {
  const othersBefore = index - logNumber;
  let low = store.floor.logNumber + 1;
  let high = logNumber;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (store.indexOfLog(middle) === middle + othersBefore) high = middle;
    else low = middle + 1;
  }
  return low + othersBefore;
}
