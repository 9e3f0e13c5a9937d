import type { SavedConsumer } from '../client/consumers/SavedConsumer';
import { WAITING_EVENTS_MAX } from '../limits/consumers';

export interface ScannedEvent {
  readonly index: number;
  readonly key: string;
  readonly createdAt: number;
}

/** The waiting events of one consumer, as far as the scan has come. Only this class sets its fields. */
export class WaitingEvents {
  /** The first log that is not scanned. */
  next = 0;
  oldest: ScannedEvent | null = null;
  /** The first and the last log to scan. */
  private first = 0;
  private last = 0;
  /** The indexes of the events before `next`. The scan ends once they exceed the limit. */
  private readonly indexes: number[] = [];

  constructor(private consumer: SavedConsumer) {}

  get keyPrefix(): string {
    return this.consumer.control?.keyPrefix ?? '';
  }

  get hasMore(): boolean {
    return this.indexes.length > WAITING_EVENTS_MAX;
  }

  /** null until the scan is done. */
  get count(): number | null {
    return this.hasMore ? WAITING_EVENTS_MAX : this.next > this.last ? this.indexes.length : null;
  }

  /**
   * Takes the consumer's new records. Only the logs that their changes concern are scanned again. So a
   * stopped consumer costs one scan, and so does a key that has been failing for days.
   */
  update(consumer: SavedConsumer, floor: number, last: number): void {
    this.rescanFrom(firstChange(this.consumer, consumer));
    this.consumer = consumer;
    this.last = last;
    this.beginAfter(floor);
  }

  beginAfter(floor: number): void {
    const first = Math.max(floor + 1, this.consumer.needed ?? 0);
    if (first === this.first) return;
    this.rescanFrom(0);
    this.first = this.next = first;
  }

  /** Takes the scan's next event with the consumer's prefix. */
  take(event: ScannedEvent): void {
    if (event.index < this.next || !this.consumer.isWaiting(event.key, event.index)) return;
    this.oldest ??= event;
    this.indexes.push(event.index);
  }

  /** All events before this index were given to {@link take}. */
  passTo(next: number): void {
    this.next = Math.max(this.next, next);
  }

  private rescanFrom(index: number): void {
    const { indexes } = this;
    this.next = Math.max(this.first, Math.min(this.next, index));
    indexes.length = indexes.findLastIndex((each) => each < this.next) + 1;
    if (indexes.length === 0) this.oldest = null;
  }
}

/** The first log that may be a waiting event by one of these records, and not by the other. */
function firstChange(one: SavedConsumer, other: SavedConsumer): number {
  const fixed = ['generation', 'keyPrefix', 'order'] as const;
  if (fixed.some((field) => one.control?.[field] !== other.control?.[field])) return 0;
  return Math.min(firstOnlyIn(one, other), firstOnlyIn(other, one));
}

function firstOnlyIn({ progress, skipped }: SavedConsumer, other: SavedConsumer): number {
  if (progress === null || other.progress === null) return 0;
  const { next, behind } = other.progress;
  let first = progress.next === next ? Infinity : progress.next;
  for (const [hash, index] of Object.entries(progress.behind))
    if (behind[hash] !== index) first = Math.min(first, index);
  for (const index of skipped) if (!other.skipped.has(index)) first = Math.min(first, index);
  return first;
}
