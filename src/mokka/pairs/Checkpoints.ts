import { decodePoint, type LogPoint } from '../../entry/LogPoint';
import type { LogStore } from '../../storage/LogStore';
import { errorOf } from '../../system/systemErrors';
import type { LocalLog } from '../log/LocalLog';
import { checkpointBytes, encodeCheckpoint, loadCheckpoint } from './checkpointLayout';
import type { PairIndex } from './PairIndex';

/**
 * Entries or pairs that a node writes to a checkpoint in one turn of the event loop. An append waits for
 * several turns.
 */
const CHECKPOINT_STEP_LENGTH = 256;

/**
 * The entries between two checkpoints of the index of pairs have at least this many times the bytes of a
 * checkpoint.
 */
const CHECKPOINT_FACTOR = 3;

/**
 * A checkpoint that is being loaded. When `steps` is exhausted, the PairIndex covers the entries up to
 * `point`.
 */
export interface Loading {
  readonly point: LogPoint;
  readonly steps: Iterator<void>;
}

/**
 * Saves the index of pairs now and then, so that a start need not read the whole log. A checkpoint is only a
 * cache. So if a program's own store throws while it reads or writes one, the node goes on without it.
 */
export class Checkpoints {
  /**
   * Bytes of the entries that were indexed since the last checkpoint. It begins at Infinity, so that the
   * first checkpoint is due at once.
   */
  private indexedBytes = Infinity;
  /** The index of the last entry that the saved checkpoint covers; Infinity if none is saved. */
  private savedIndex = Infinity;
  /**
   * A checkpoint that is not written yet. It waits until the store's commitIndex has reached its last entry.
   */
  private waiting: {
    readonly index: number;
    readonly bytes: number;
    readonly pieces: Iterator<Buffer>;
  } | null = null;

  constructor(
    private readonly log: LocalLog,
    private readonly store: Pick<LogStore, 'pairs' | 'commitIndex'>,
  ) {}

  /**
   * Begins to fill an empty PairIndex from the saved checkpoint. Returns null unless the checkpoint matches
   * this node's Raft log, and no entry after the checkpoint is trimmed.
   */
  load(index: PairIndex): Loading | null {
    const saved = this.read();
    if (saved === null) return null;
    const { content, point } = saved;
    this.savedIndex = point.index;
    if (point.index > this.log.commitIndex || !this.log.isSameAt(point.index, point.bytes)) return null;
    this.indexedBytes = 0;
    const { floor, limits } = this.log;
    return { point, steps: loadCheckpoint(content, index, floor.index, limits.PAIR_STEP_ENTRIES) };
  }

  /** An entry with this many bytes was indexed. */
  indexed(bytes: number): void {
    this.indexedBytes += bytes;
  }

  /** Saves a checkpoint if one is due. The index has the entries up to `indexedTo`. */
  tick(index: PairIndex, indexedTo: number): void {
    const { log, store } = this;
    const file = store.pairs?.checkpoint;
    if (file === undefined || file.isWriting) return;
    if (this.savedIndex < log.floor.index) {
      errorOf(() => file.remove());
      this.savedIndex = Infinity;
    }
    const { waiting } = this;
    if (waiting === null) this.takeIfDue(index, indexedTo);
    else if (waiting.index <= store.commitIndex) {
      this.waiting = null;
      errorOf(() => {
        if (file.write(waiting.pieces, waiting.bytes)) this.savedIndex = waiting.index;
      });
    }
  }

  private read(): { readonly content: Buffer; readonly point: LogPoint } | null {
    try {
      const content = this.store.pairs?.checkpoint?.read() ?? null;
      return content === null ? null : { content, point: decodePoint(content) };
    } catch {
      return null;
    }
  }

  private takeIfDue(index: PairIndex, indexedTo: number): void {
    const { CHECKPOINT_AFTER_BYTES } = this.log.limits;
    const bytes = checkpointBytes(index);
    if (this.indexedBytes < Math.max(CHECKPOINT_AFTER_BYTES, CHECKPOINT_FACTOR * bytes)) return;
    const point = this.log.pointAt(indexedTo);
    if (point === null) return;
    this.indexedBytes = 0;
    this.waiting = {
      index: indexedTo,
      bytes,
      pieces: encodeCheckpoint(point, index.snapshot(), CHECKPOINT_STEP_LENGTH),
    };
  }
}
