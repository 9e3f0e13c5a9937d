import { entryHash } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import { Receipts } from '../../entry/Receipts';

/**
 * The receipts that a follower gets from its leader before its log begins at the leader's floor. Without them this node
 * would not recognise the retry of a push whose entry is trimmed. Once it leads, it would store that push twice.
 */
export class FetchedReceipts {
  /** Runs of receipts, without a gap between them. */
  private runs: Receipts[] = [];
  private hasEnded = false;

  /**
   * Returns the index from which on receipts must be requested next, so that the last `window` entries up to a floor
   * are known. Returns null if none are missing, or the leader has no more.
   */
  wantedFrom(floor: LogPoint, window: number): number | null {
    const last = this.runs.at(-1)?.last ?? 0;
    if (this.hasEnded || last >= floor.index) return null;
    return Math.max(last, floor.index - window) + 1;
  }

  /** Adds the leader's answer. null: the leader has no receipts from the requested index on. */
  add(receipts: Receipts | null): void {
    const held = this.runs.at(-1);
    if (receipts === null) this.hasEnded = true;
    else if (held === undefined || receipts.first > held.last + 1) this.runs = [receipts];
    else if (receipts.first === held.last + 1 && receipts.previousHash.equals(held.lastHash))
      this.runs.push(receipts);
  }

  /** Returns the receipts of the entries up to a floor; null if they do not reach it or are from another log. */
  upTo(floor: LogPoint): Receipts | null {
    const [first, ...rest] = this.runs;
    if (first === undefined) return null;
    const all = Receipts.join([first, ...rest]);
    const atFloor = all.at(floor.index);
    return atFloor?.bytes.equals(entryHash(floor)) === true ? all.slice(all.first, floor.index) : null;
  }
}
