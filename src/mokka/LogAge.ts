import { CLOCK_APART_MS, RETAIN_PARTS_A_LOOK } from '../limits';
import type { LogPart, LogStore } from '../storage/LogStore';
import type { Clock } from './replication/Clock';
import type { ReadableLog } from './log/LocalLog';

/** Two leaders date entries by their own clocks up to this far apart: each may be CLOCK_APART_MS from the median. */
const LEADERS_APART_MS = 2 * CLOCK_APART_MS;

/**
 * The age of the parts of a log. An entry has the date of its leader's clock, which may have been wrong. But entries are in
 * the order in which they were made. So a date counts only if it is not in the future, and at most LEADERS_APART_MS before
 * the latest date that counts. An earlier date then counts as that latest one. If the last entry of a part has no such date,
 * the part is as old as the next part that has one. Only the first and the last entry of each part are read.
 */
export class LogAge {
  /** Dates of the first and last entries of parts, by their indexes. */
  private readonly dates = new Map<number, number>();

  constructor(
    private readonly log: Pick<ReadableLog, 'floor' | 'entryAt'>,
    private readonly store: Pick<LogStore, 'receipts'>,
    private readonly clock: Clock,
  ) {}

  /** The index up to which parts, the oldest first, hold only entries from before a time. 0 if the first part does not. */
  madeBefore(time: number, parts: readonly LogPart[]): number {
    const now = this.clock.now();
    const { index: floorIndex } = this.log.floor;
    for (const index of this.dates.keys()) if (index <= floorIndex) this.dates.delete(index);
    let counting = this.floorDate;
    if (counting > now) counting = 0;
    let madeBefore = 0;
    let reads = 0;
    let first = floorIndex + 1;
    for (const { last } of parts) {
      // The next look begins there.
      if (!this.dates.has(last) && ++reads > RETAIN_PARTS_A_LOOK) break;
      const begun = this.dateOf(first);
      if (begun <= now) counting = Math.max(counting, begun);
      first = last + 1;
      const date = this.dateOf(last);
      if (date > now || date < counting - LEADERS_APART_MS) continue;
      counting = Math.max(counting, date);
      if (counting >= time) break;
      madeBefore = last;
    }
    return madeBefore;
  }

  private dateOf(index: number): number {
    const date = this.dates.get(index) ?? this.log.entryAt(index)?.createdAt ?? Infinity;
    this.dates.set(index, date);
    return date;
  }

  /** When the last trimmed entry was made. 0 if that is not known. */
  private get floorDate(): number {
    const { index } = this.log.floor;
    const { receipts } = this.store;
    if (index === 0 || receipts === undefined || receipts.first > index) return 0;
    return receipts.read(index, 1).at(index)?.createdAt ?? 0;
  }
}
