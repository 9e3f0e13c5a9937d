import type { LogEntry } from '../../shared/contract';
import { EVENT_OVERHEAD_LENGTH } from './consumerLimits';

/**
 * The unfinished events of one key, up to the main reader's position. The first ones may be in memory. The
 * others are only in the log, from `unread` on. So each event is in exactly one of these two parts.
 */
export class BehindKey {
  /** null until this instance has read an event of the key. Only this class sets it, and `lastLength`. */
  key: string | null = null;
  /** The length of the key's last event that was read, as the budget counts it. */
  lastLength = EVENT_OVERHEAD_LENGTH;
  /** An event's index and length are copied, since a handler may change its entry. */
  private events: { readonly event: LogEntry; readonly index: number; readonly length: number }[] = [];
  /** The length of all `events`. */
  private length = 0;
  /** The first event that the main reader has passed since {@link beginRead}; Infinity: none. */
  private passed = Infinity;

  constructor(
    readonly hash: string,
    /** The index of the first unfinished event that is not in memory; Infinity: none. */
    private unread = Infinity,
  ) {}

  /** The index of the first unfinished event; Infinity when the key has caught up. */
  get first(): number {
    return this.events[0]?.index ?? this.unread;
  }

  /** The first unfinished event; undefined if it must be read first. */
  get event(): LogEntry | undefined {
    return this.events[0]?.event;
  }

  /** Takes the key's next event. It stays in memory if it is the first, or fits the budget. */
  add(event: LogEntry, budget: number): void {
    this.key = event.log.key;
    const length = (this.lastLength = lengthOf(event));
    if (this.unread < Infinity) this.passed = Math.min(this.passed, event.index);
    else if (this.length + length > budget && this.events.length > 0) this.unread = event.index;
    else {
      this.events.push({ event, index: event.index, length });
      this.length += length;
    }
  }

  /** Removes the first event, which is done. */
  shift(): void {
    this.length -= this.events.shift()?.length ?? 0;
  }

  /** Frees the memory of all events. They are read again when they are needed. */
  unload(): void {
    this.unread = this.first;
    this.events = [];
    this.length = 0;
  }

  /** Call it when a read begins that ends at the main reader's present position. */
  beginRead(): void {
    this.passed = Infinity;
  }

  /**
   * Takes the result of that read.
   *
   * @param following the index of the next event within the read's range; Infinity if there is none
   */
  endRead(events: readonly LogEntry[], following: number, budget: number): void {
    const rest = Math.min(following, this.passed);
    this.unread = Infinity;
    for (const event of events) this.add(event, budget);
    this.unread = Math.min(this.unread, rest);
  }
}

function lengthOf({ log }: LogEntry): number {
  return EVENT_OVERHEAD_LENGTH + log.key.length + log.value.value.length;
}
