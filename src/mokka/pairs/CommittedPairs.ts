import {
  EntryKind,
  entryPairs,
  entryPairWrite,
  entryTtlMs,
  erasedPairKeys,
  isErased,
  KEY_AT,
  keyEnd,
  valueEnd,
  type Entry,
} from '../../entry/Entry';
import { keyTextOf } from '../../entry/payload';
import { PAIRS_LEVEL, type LogStore } from '../../storage/LogStore';
import type { LocalLog } from '../log/LocalLog';
import { Checkpoints, type Loading } from './Checkpoints';
import { PairIndex, type PairTtl } from './PairIndex';
import { KiB } from '../../limits/bytes';

/** Bytes of entries that a node reads for its index of pairs at a time: a few ms of work. */
const PAIR_STEP_BYTES = 128 * KiB;

/**
 * The pairs of this node: the result of its committed entries from the floor to `indexedTo`
 * (docs/consensus.md, Pairs). Entries are indexed in steps, so that a node with a long log serves other
 * requests meanwhile. No step ends inside a run. Only this class sets its fields.
 */
export class CommittedPairs {
  index = new PairIndex();
  indexedTo: number;
  /**
   * How often the floor has passed entries that the index needed, or an entry had erased pairs. Pairs may be
   * missing then, until that floor's trim or that entry's order is indexed.
   */
  gaps = 0;
  /** The index of the last indexed copy; 0 if there was none. */
  lastCopy = 0;

  private readonly checkpoints: Checkpoints;
  private loading: Loading | null = null;

  constructor(
    private readonly log: LocalLog,
    private readonly store: LogStore,
    /** Gets the pair's slot after each put or delete that was indexed. */
    private readonly onWrite?: (slot: number) => void,
  ) {
    this.checkpoints = new Checkpoints(log, store);
    this.indexedTo = log.commitIndex;
    if (this.isUsed) this.beginAtFloor();
  }

  /** Whether the log may have puts, deletes or copies. */
  get isUsed(): boolean {
    return (this.store.level ?? 0) >= PAIRS_LEVEL;
  }

  /** Whether {@link step} has something to do. */
  get isBehind(): boolean {
    return this.loading !== null || this.indexedTo < this.log.commitIndex;
  }

  /** The number of committed entries that must still be read. */
  get unread(): number {
    return this.log.commitIndex - (this.loading?.point.index ?? this.indexedTo);
  }

  /** The key of the pair that a trim copies first; null if there is none. */
  get firstKey(): string | null {
    const { firstEntryIndex } = this.index;
    const entry = firstEntryIndex === Infinity ? null : this.log.entryAt(firstEntryIndex);
    const pairs = entry === null ? [] : entryPairs(entry);
    return (
      pairs
        .find(({ key }) => this.index.get(keyTextOf(key))?.entryIndex === firstEntryIndex)
        ?.key.toString() ?? null
    );
  }

  /**
   * Indexes some more entries. Call this whenever commitIndex or the floor has risen, and while
   * {@link isBehind}.
   */
  step(): void {
    const { floor, commitIndex } = this.log;
    if (floor.index > this.indexedTo || floor.index >= this.index.firstEntryIndex) {
      this.gaps++;
      this.beginAtFloor();
    }
    if (!this.isUsed) {
      this.indexedTo = commitIndex;
      return;
    }
    if (this.loading === null) this.readEntries();
    else this.load(this.loading);
    if (floor.index >= this.index.firstFileEnd) this.findFirstFile();
    this.keepRoom();
  }

  /** Called every few ms. */
  tick(): void {
    if (!this.isUsed || this.loading !== null) return;
    this.findFirstFile();
    this.keepRoom();
    this.checkpoints.tick(this.index, this.indexedTo);
  }

  /**
   * Makes the store reserve disk space for copying the pairs of its oldest file. That is enough, because the
   * trim of that file frees the space for the next file's copies.
   */
  private keepRoom(): void {
    this.store.pairs?.keepRoom?.(this.index.heldInFirstFile);
  }

  private findFirstFile(): void {
    this.index.setFirstFileEnd(this.store.trimmable()[0]?.last ?? Infinity);
  }

  private beginAtFloor(): void {
    this.index = new PairIndex();
    this.findFirstFile();
    this.indexedTo = this.log.floor.index;
    this.loading = this.isUsed ? this.checkpoints.load(this.index) : null;
  }

  private load({ point, steps }: Loading): void {
    if (steps.next().done !== true) return;
    this.loading = null;
    this.indexedTo = point.index;
  }

  private readEntries(): void {
    const { log } = this;
    const count = Math.min(log.limits.PAIR_STEP_ENTRIES, log.commitIndex - this.indexedTo);
    if (count <= 0) return;
    for (const entry of log.readRuns(this.indexedTo + 1, PAIR_STEP_BYTES, count)) {
      if (isErased(entry)) this.applyErased(entry);
      if (entry.kind === EntryKind.Copy) this.applyCopy(entry);
      else this.applyWrite(entry);
      this.indexedTo = entry.index;
      this.checkpoints.indexed(entry.bytes.length);
    }
  }

  private applyWrite(entry: Entry): void {
    const write = entryPairWrite(entry);
    if (write === null) return;
    const { index: entryIndex, logNumber, createdAt, bytes } = entry;
    const keyText = bytes.toString('latin1', KEY_AT, keyEnd(bytes));
    const slot =
      write === 'delete'
        ? this.index.delete(keyText)
        : this.index.set(
            keyText,
            { entryIndex, logNumber, bytes: valueEnd(bytes) - KEY_AT },
            ttlOf(logNumber, createdAt, entryTtlMs(entry)),
          );
    if (slot !== undefined) this.onWrite?.(slot);
  }

  /** An erased pair counts as deleted. A later entry before the order deletes or replaces it anyway. */
  private applyErased(entry: Entry): void {
    for (const key of erasedPairKeys(entry)) {
      this.gaps++;
      const slot = this.index.delete(keyTextOf(key));
      if (slot !== undefined) this.onWrite?.(slot);
    }
  }

  private applyCopy(entry: Entry): void {
    this.lastCopy = entry.index;
    for (const { key, value, logNumber, createdAt, ttlMs } of entryPairs(entry)) {
      const location = { entryIndex: entry.index, logNumber, bytes: key.length + value.length };
      this.index.set(keyTextOf(key), location, ttlOf(logNumber, createdAt, ttlMs));
    }
  }
}

function ttlOf(logNumber: number, createdAt: number, ttlMs: number | null): PairTtl | null {
  return ttlMs === null ? null : { logNumber, createdAt, ttlMs };
}
