import { keyHashOf } from '../../shared/consumers/keyHash';
import type { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { EARLIER_COUNT_MS_MAX, WAITING_EVENTS_MAX } from '../../limits/consumers';
import { hasAge } from './hasAge';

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
  /** The first unfinished event that is not due. The scan ends there, as the consumer's reader does. */
  private notDue = Infinity;
  /** The indexes of the events before `next`. The scan ends once they exceed the limit. */
  private readonly indexes: number[] = [];
  /** The {@link numberOf} each one's key. With it, a new progress shows which are done, without a read. */
  private readonly keys: number[] = [];
  private hashOf: (key: string) => string = () => '';
  private updatedAt = -Infinity;
  /** The number of events that the last complete scan found, and when it was asked for. */
  private earlier: { readonly length: number; readonly at: number } | null = null;

  constructor(
    private consumer: SavedConsumer,
    private readonly eventAt: (index: number) => ScannedEvent | null,
  ) {}

  get keyPrefix(): string {
    return this.consumer.control?.keyPrefix ?? '';
  }

  get isScanned(): boolean {
    return this.next > this.last || this.next === this.notDue || this.indexes.length > WAITING_EVENTS_MAX;
  }

  get hasMore(): boolean {
    return (this.length ?? 0) > WAITING_EVENTS_MAX;
  }

  /** null while it is unknown. */
  get count(): number | null {
    const { length } = this;
    return length === null ? null : Math.min(length, WAITING_EVENTS_MAX);
  }

  /**
   * While the scan reads further logs, the earlier count is reported. That needs an event that is known to
   * wait, because programs and alerts rely on the difference between none and some.
   */
  private get length(): number | null {
    const { earlier, indexes } = this;
    if (this.isScanned) return indexes.length;
    if (earlier === null || indexes.length === 0) return null;
    return this.updatedAt - earlier.at > EARLIER_COUNT_MS_MAX
      ? null
      : Math.max(earlier.length, indexes.length);
  }

  /** Takes the consumer's new records. No log is scanned twice, unless they go back, as after a reset. */
  update(consumer: SavedConsumer, floor: number, last: number, now: number): void {
    const before = this.consumer;
    if (this.isScanned) this.earlier = { length: this.indexes.length, at: this.updatedAt };
    this.updatedAt = now;
    this.consumer = consumer;
    this.last = last;
    this.notDue = Infinity;
    if (consumer.control !== null) this.hashOf = keyHashOf(consumer.control);
    this.rescanFrom(firstOnlyIn(consumer, before));
    if (firstOnlyIn(before, consumer) < this.next) this.dropDone();
    this.beginAfter(floor);
  }

  beginAfter(floor: number): void {
    const before = this.first;
    const first = (this.first = Math.max(floor + 1, this.consumer.waitingFrom));
    if (first < before) this.rescanFrom(first);
    if (first > before) this.keepOnly((index) => index >= first);
    this.passTo(first);
    const [index] = this.indexes;
    if (index !== this.oldest?.index) this.oldest = index === undefined ? null : this.eventAt(index);
  }

  /** Some logs up to this one have been erased. If any may be counted, the scan begins again. */
  erasedTo(to: number): void {
    if ((this.indexes[0] ?? Infinity) > to) return;
    this.rescanFrom(ALL);
    this.oldest = null;
  }

  /** Takes the scan's next event with the consumer's prefix. */
  take(event: ScannedEvent): void {
    const { index, key } = event;
    if (index < this.next || index >= this.notDue || !this.consumer.isWaiting(key, index)) return;
    if (!hasAge(event, this.consumer.minAgeMs)) {
      this.notDue = index;
      return;
    }
    if (this.indexes.length === 0) this.oldest = event;
    this.indexes.push(index);
    this.keys.push(numberOf(this.hashOf(key)));
  }

  /** All events before this index were given to {@link take}. */
  passTo(next: number): void {
    this.next = Math.max(this.next, Math.min(next, this.notDue));
  }

  private rescanFrom(from: number): void {
    if (from >= this.next) return;
    if (from === ALL) this.earlier = null;
    this.next = from;
    this.keepOnly((index) => index < from);
  }

  /** Applies the rule of `SavedConsumer.isWaiting` to the counted events. */
  private dropDone(): void {
    const { consumer } = this;
    const { next = Infinity, behind = {} } = consumer.progress ?? {};
    const firsts = new Map(Object.entries(behind).map(([hash, index]) => [numberOf(hash), index]));
    this.keepOnly(
      (index, key) => !consumer.isSkipped(index) && (index >= next || index >= (firsts.get(key) ?? next)),
    );
  }

  private keepOnly(isKept: (index: number, key: number) => boolean): void {
    const { indexes, keys } = this;
    let kept = 0;
    indexes.forEach((index, at) => {
      const key = keys[at] ?? 0;
      if (!isKept(index, key)) return;
      indexes[kept] = index;
      keys[kept++] = key;
    });
    indexes.length = keys.length = kept;
  }
}

/** An index before all logs: the two records have nothing in common. */
const ALL = 0;

/** The first log that may be a waiting event by the first records, and not by the other ones. */
function firstOnlyIn(one: SavedConsumer, other: SavedConsumer): number {
  const fixed = ['generation', 'keyPrefix', 'order'] as const;
  if (fixed.some((field) => one.control?.[field] !== other.control?.[field])) return ALL;
  if (one.progress === null || other.progress === null || one.minAgeMs !== other.minAgeMs) return ALL;
  const { next, behind } = other.progress;
  let first = one.progress.next < next ? one.progress.next : Infinity;
  for (const [hash, index] of Object.entries(one.progress.behind))
    if (index < (behind[hash] ?? next)) first = Math.min(first, index);
  for (const index of other.skipped) if (!one.skipped.has(index)) first = Math.min(first, index);
  return first;
}

/** The hash of a key in 45 bits, which take a fifth of a text's memory. A collision only alters a count. */
function numberOf(hash: string): number {
  let number = 0;
  for (let at = 0; at < hash.length; at++) number = (number * 131 + hash.charCodeAt(at)) % 2 ** 45;
  return number;
}
