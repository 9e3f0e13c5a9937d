import { entryHash, type Entry } from '../../entry/Entry';
import { GENESIS, type LogPoint } from '../../entry/LogPoint';
import { RECEIPT_BYTES, Receipts } from '../../entry/Receipts';
import { errorOf } from '../../system/systemErrors';
import type { StoredReceipts, LogStore } from '../LogStore';
import type { Segments } from '../segments/Segments';
import { RECEIPT_PACE, RECEIPT_STEP_BYTES, RECEIPTS_MAX, type StoreLimits } from '../StoreLimits';
import { isDiskFull } from '../storeErrors';
import type { ReceiptFiles } from './ReceiptFiles';

/** The entries in segments, trimmed or not. */
interface HeldEntries {
  /** The entries from `from` to `to` at most. `after`: the point before the first one; null: not known. */
  read(from: number, to: number, maxBytes: number, maxCount: number, after: LogPoint | null): Entry[];
}

/**
 * The receipts of a store's trimmed entries. While a segment still has an entry, its receipt is made from the
 * entry. Before a segment is removed, the receipts of its entries are collected here incrementally, and
 * written to a file.
 *
 * Example: segments have the entries 1 to 5000, 5001 to 9000, and 9001 on. After a trim to 6000, the receipts
 * of 1 to 5000 are in a file. Those of 5001 to 6000 are made from the second segment.
 */
export class KeptReceipts implements StoredReceipts {
  /** Receipts of the last entries before the first segment; null: none are kept. */
  private written: Receipts | null;
  /**
   * Receipts of entries that are still in segments, as far as {@link prepare} has collected them, without
   * gaps.
   */
  private collected: Receipts[] = [];
  /**
   * The floor of the trim whose receipts {@link prepare} has only partly collected; null if there is none.
   */
  private preparing: LogPoint | null = null;
  /** Receipts that are not on disk, because the disk is or was full. */
  private unwritten: Receipts | null = null;
  private writing = 0;

  /** @throws StartError DATA_DAMAGED */
  constructor(
    private readonly files: ReceiptFiles,
    private readonly segments: Segments,
    private readonly entries: HeldEntries,
    private readonly log: Pick<LogStore, 'floor' | 'commitIndex'>,
    private readonly hasRoomFor: (bytes: number) => boolean,
    private readonly limits: StoreLimits,
  ) {
    this.written = lastOf(files.readAll(), segments.firstIndex - 1);
  }

  get first(): number {
    return Math.min(this.firstKnown, this.log.floor.index + 1);
  }

  /** Whether receipts are being written. The `done` of each write is called when it ends. */
  get isWriting(): boolean {
    return this.writing > 0;
  }

  read(from: number, maxCount: number): Receipts {
    const to = Math.min(from + maxCount - 1, this.log.floor.index);
    const { written } = this;
    if (written === null || from > written.last) return this.ofHeld(from, to);
    const first = written.slice(from, to);
    return to <= written.last ? first : Receipts.join([first, this.ofHeld(written.last + 1, to)]);
  }

  prepare(floor: LogPoint, maxBytes = this.limits.RECEIPT_STEP_BYTES ?? RECEIPT_STEP_BYTES): boolean {
    this.preparing = null;
    const last = this.segments.lastBelow(floor.index);
    this.dropOutdated();
    const next = Math.max(this.firstKnown, this.firstNeeded, this.lastMade + 1);
    if (next > last) return true;
    this.collected.push(this.ofHeld(next, last, maxBytes));
    if (this.collected.at(-1)?.last !== last) this.preparing = floor;
    return this.preparing === null;
  }

  /**
   * Continues an unfinished {@link prepare}, in proportion to the bytes that were just written to segments.
   * If that fails, the next `prepare` reports it.
   */
  keepPace(writtenBytes: number): void {
    const { preparing } = this;
    if (preparing !== null && writtenBytes > 0)
      errorOf(() => this.prepare(preparing, RECEIPT_PACE * writtenBytes));
  }

  /**
   * Writes the receipts that {@link prepare} has collected, and then calls `done`. Call this when their
   * segments are trimmed. If the disk is full, the receipts stay in memory, and {@link writeAgain} retries.
   * `done` gets any other error, and the segments must then not be removed.
   */
  save(done: (error: Error | null) => void): void {
    const batch = this.takeCollected();
    if (batch === null) done(errorOf(() => this.files.removeBelow(this.first)));
    else this.write(batch, done);
  }

  /**
   * Writes the collected receipts synchronously, for a start. If the disk is full, they stay in memory.
   * Throws other errors.
   */
  saveNow(): void {
    const batch = this.takeCollected();
    if (batch !== null) this.writeNow(batch);
  }

  /** Writes the receipts for which there was no space before. `done` is called as in {@link save}. */
  writeAgain(done: (error: Error | null) => void): void {
    const batch = this.unwritten;
    if (batch === null || !this.fits(batch)) return;
    this.unwritten = null;
    this.write(batch, done);
  }

  /**
   * Replaces all receipts, before the Raft log is replaced by one that begins after a new floor. These are
   * the receipts of the entries up to that floor. They are on disk on return, as with {@link saveNow}.
   */
  replace(receipts: Receipts | null): void {
    this.collected = [];
    this.preparing = null;
    this.unwritten = null;
    this.written = receipts;
    if (receipts !== null) this.writeNow(receipts);
  }

  /** The disk space that the receipts take, bytes. */
  get bytes(): number {
    return this.files.bytes;
  }

  close(): void {
    this.files.close();
  }

  /** The lowest index whose receipt can be made. A receipt needs the hash of the entry before. */
  private get firstKnown(): number {
    const { firstIndex } = this.segments;
    return this.written?.first ?? (firstIndex === 1 ? 1 : firstIndex + 1);
  }

  /**
   * The entry before the last RECEIPTS_MAX committed ones, whose first receipt needs its hash. Uncommitted
   * entries do not count: when they are truncated, the node remembers older pushes again.
   */
  private get firstNeeded(): number {
    return this.log.commitIndex - (this.limits.RECEIPTS_MAX ?? RECEIPTS_MAX);
  }

  /** The index of the last receipt that is written or collected; 0 if there is none. */
  private get lastMade(): number {
    return (this.collected.at(-1) ?? this.written)?.last ?? 0;
  }

  /** Drops all receipts if none is needed any more. The next ones would otherwise follow them after a gap. */
  private dropOutdated(): void {
    if (this.lastMade + 1 < this.firstNeeded) this.replace(null);
  }

  private takeCollected(): Receipts | null {
    const [first, ...rest] = this.collected;
    if (first === undefined) return null;
    this.collected = [];
    const batch = Receipts.join([first, ...rest]);
    this.written = this.lastWith(this.written, batch);
    return batch;
  }

  private writeNow(batch: Receipts): void {
    try {
      if (this.fits(batch)) {
        this.files.writeNow(batch, this.first);
        return;
      }
    } catch (error) {
      // The disk may have filled up since it was last measured. The receipts then stay in memory.
      if (!isDiskFull(error)) throw error;
    }
    this.unwritten = batch;
  }

  /**
   * Writes receipts in the background. If disk space is short, they stay in memory, because the remaining
   * space is needed for trims, which free some.
   */
  private write(batch: Receipts, done: (error: Error | null) => void): void {
    if (!this.fits(batch)) {
      this.unwritten = this.lastWith(this.unwritten, batch);
      done(null);
      return;
    }
    this.writing++;
    this.files.write(batch, this.first, (error) => {
      this.writing--;
      if (error !== null) this.unwritten = this.lastWith(this.unwritten, batch);
      done(isDiskFull(error) ? null : error);
    });
  }

  private fits({ first, last }: Receipts): boolean {
    return this.hasRoomFor((last - first + 1) * RECEIPT_BYTES);
  }

  /** Prepends to `batch` those earlier receipts that precede it without a gap and are still needed. */
  private lastWith(earlier: Receipts | null, batch: Receipts): Receipts {
    const all = following(earlier, batch);
    return all.slice(Math.min(this.firstNeeded, batch.first), batch.last);
  }

  private ofHeld(from: number, to: number, maxBytes = Infinity): Receipts {
    const before = this.pointBefore(from);
    return Receipts.of(this.entries.read(from, to, maxBytes, Infinity, before), entryHash(before));
  }

  private pointBefore(index: number): LogPoint {
    if (index === 1) return GENESIS;
    const { written } = this;
    const receipt = written?.at(index - 1) ?? null;
    if (receipt !== null) return receipt;
    const [before] = this.entries.read(index - 1, index - 1, Infinity, 1, null);
    return before ?? GENESIS;
  }
}

/** Joins two ranges of receipts if the second one continues the first. Otherwise returns the second one. */
function following(first: Receipts | null, second: Receipts): Receipts {
  return first?.last === second.first - 1 ? Receipts.join([first, second]) : second;
}

/**
 * Joins those of the sorted ranges of receipts that lead to the index `last` without a gap; null: none does.
 */
function lastOf(batches: readonly Receipts[], last: number): Receipts | null {
  let joined: Receipts | null = null;
  for (const batch of batches.toReversed()) {
    const end = joined === null ? last : joined.first - 1;
    if (batch.first > end || batch.last < end) continue;
    const piece = batch.slice(batch.first, end);
    if (joined !== null && !joined.previousHash.equals(piece.lastHash)) continue;
    joined = joined === null ? piece : Receipts.join([piece, joined]);
  }
  return joined;
}
