import type { Entry } from '../../entry/Entry';
import { EVENT_BYTES_OWN } from '../../limits/work';
import type { Deque } from '../../collections/Deque';
import type { DeadRecord, WaitKind } from '../../shared/consumers/eventRecords';

/** Counts the memory of one consumer's events. */
export interface EventMemory {
  bytes: number;
}

/** Why a key's first event waits, or has waited. It lasts until that event is done, or waits again. */
export class Wait {
  /** Its place in a queue. Only the queues set these three. */
  isQueued = false;
  round = 0;
  turn = 0;
  /** Whether the call that has failed took long. */
  wasSlow = false;
  /** Whether its next call comes before the end of its pause, and so is no new attempt. */
  isEarly = false;

  constructor(
    readonly key: BehindKey,
    readonly kind: WaitKind,
    /** The number of the event's failures. */
    readonly attempts: number,
    /** ms since 1970 */
    public dueAt: number,
    /** The last error, until it is saved. */
    public error = '',
  ) {}
}

const NONE: Entry[] = [];
const FORGOTTEN = Buffer.alloc(0);

/**
 * The unfinished events of one key, up to the main reader's position. The first ones may be in memory. The
 * others are only in the log, from `unread` on. So each event is in exactly one of these two parts.
 */
export class BehindKey {
  /** null until this leader has read an event of the key. */
  name: string | null = null;
  /** The first events. Only this class changes them, and `bytes`. */
  events = NONE;
  bytes = 0;
  wait: Wait | null = null;
  /** The end of the key of its waiting record; null if it has none. */
  record: string | null = null;
  /** Set if this is no key of the log, but the revived events of one. They run in this order. */
  revived: Deque<DeadRecord> | null = null;
  /** The first event that the main reader has passed since {@link beginRead}; Infinity: none. */
  private passed = Infinity;
  /** Whether `unread` is known to be the key's only unfinished event. */
  private isUnreadOnly = false;

  constructor(
    readonly hash: string,
    private readonly memory: EventMemory,
    /** The index of the first unfinished event that is not in memory; Infinity: none. */
    private unread = Infinity,
  ) {}

  /** The index of the first unfinished event; Infinity when the key has caught up. */
  get first(): number {
    return this.events.length === 0 ? this.unread : (this.events[0]?.logNumber ?? 0);
  }

  /** The number of failures of the first event. */
  get attempts(): number {
    return this.wait === null ? 0 : this.wait.attempts;
  }

  /** Whether the key is known to have exactly one unfinished event. */
  get hasOnlyOne(): boolean {
    return this.events.length === 0 ? this.isUnreadOnly : this.events.length === 1 && this.isWhole;
  }

  get isWhole(): boolean {
    return this.unread === Infinity;
  }

  /** Takes the key's next event. It stays in memory if it is the first, or fits the budget. */
  add(event: Entry, budget: number): void {
    this.isUnreadOnly = false;
    if (this.unread < Infinity) this.passed = Math.min(this.passed, event.logNumber);
    else if (this.bytes + bytesOf(event) > budget && this.events.length > 0) this.unread = event.logNumber;
    else {
      // An empty array would grow to 17 elements, and most keys have one event.
      if (this.events.length === 0) this.events = [event];
      else this.events.push(event);
      this.count(bytesOf(event));
    }
  }

  /** Removes the events in memory up to an index, which are done. */
  dropTo(index: number): void {
    const { events } = this;
    let count = 0;
    for (const event of events) {
      if (event.logNumber > index) break;
      this.count(-bytesOf(event));
      count++;
    }
    this.events = count === events.length ? NONE : events.slice(count);
  }

  /** Frees the memory of all events. They are read again when they are needed. */
  unload(first = this.first, isOnly = first === this.first && this.hasOnlyOne): void {
    this.isUnreadOnly = isOnly;
    this.unread = first;
    this.events = NONE;
    this.count(-this.bytes);
  }

  /** Keeps only the indexes of the events up to this one, which a worker has. */
  forgetTo(index: number): void {
    this.events = this.events.map((event) => {
      if (event.logNumber > index) return event;
      this.count(-event.bytes.length);
      return { ...event, bytes: FORGOTTEN };
    });
  }

  /** Call it when no worker has the key any more. */
  returned(): void {
    if (this.events[0]?.bytes === FORGOTTEN) this.unload();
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
  endRead(events: readonly Entry[], following: number): void {
    const rest = Math.min(following, this.passed);
    this.unread = Infinity;
    this.isUnreadOnly = false;
    for (const event of events) this.add(event, Infinity);
    this.unread = rest;
  }

  private count(bytes: number): void {
    this.bytes += bytes;
    this.memory.bytes += bytes;
  }
}

export function bytesOf({ bytes }: Entry): number {
  return EVENT_BYTES_OWN + bytes.length;
}
