import { setMaxListeners } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { RequestError } from '../../errors';
import {
  FOLLOWERS_MAX,
  FOLLOW_PAGE_BYTES_MAX,
  FOLLOW_PAGE_ENTRIES_MAX,
  FOLLOW_SHARED_BYTES_MAX,
  FOLLOW_SHARED_PAGES_MAX,
  FOLLOW_TURN_BYTES_MAX,
  FOLLOW_TURN_PAGES_MAX,
} from '../../limits';
import type { FollowOptions, PageFollowOptions } from '../../api';
import { DecodedEntries } from '../../entry/DecodedEntries';
import { hasKeyPrefix, type Entry, type LogEntry } from '../../entry/Entry';
import { Deque } from '../../collections/Deque';
import { RecentValues } from '../../collections/RecentValues';
import { badArgument } from '../pushes/checkPush';
import { checkIndex, checkObject } from './checkRead';
import { keyFilterOf, type KeyFilter, type Selected } from './keyFilter';

/** One reader that follows. */
interface Subscriber {
  /** It was ended by `return`. */
  ended: boolean;
  /** While it waits: the number of the log that it waits for. */
  waitsFor: number;
  wake: () => void;
}

const AWAKE = (): void => undefined;

/**
 * Readers that follow the log: they read it from some log on, and then each log as it comes. A reader takes one page at a
 * time, when it asks for the next log. So a reader that stops costs one page, and the log waits for nobody.
 */
export class Subscriptions {
  private readonly decoded = new DecodedEntries();
  private readonly waiting = new Set<Subscriber>();
  private readonly trimListeners = new Map<Subscriber, (floor: number) => void>();
  private floor = 0;
  private subscribers = 0;
  private lastTurn = Promise.resolve();
  private readonly pages: FollowedPages;

  constructor(logs: FollowedLogs) {
    this.pages = new FollowedPages(logs);
  }

  /** How many there are. */
  get count(): number {
    return this.subscribers;
  }

  /** See {@link LogReader.follow}. */
  follow(options: FollowOptions = {}): AsyncGenerator<LogEntry, void, undefined> {
    const subscriber: Subscriber = { ended: false, waitsFor: 0, wake: AWAKE };
    return interruptible(this.logsOf(options, subscriber), subscriber);
  }

  /** See {@link StoredLogs.follow}. */
  followPages(options: PageFollowOptions = {}): AsyncGenerator<readonly Entry[], void, undefined> {
    const subscriber: Subscriber = { ended: false, waitsFor: 0, wake: AWAKE };
    return interruptible(this.pagesOf(options, subscriber), subscriber);
  }

  /** See {@link StoredLogs.takePlace}. */
  reserve(): () => void {
    if (this.subscribers >= FOLLOWERS_MAX)
      throw new RequestError(
        'BUSY',
        `${FOLLOWERS_MAX} readers already follow the log at this node, which is the limit: close some of them`,
      );
    this.subscribers++;
    return () => this.subscribers--;
  }

  /** The log with this number and all before it are committed. */
  committedTo(logNumber: number): void {
    for (const subscriber of this.waiting) if (subscriber.waitsFor <= logNumber) subscriber.wake();
  }

  /** Called every few ms, with the number of the last trimmed log. */
  trimmedTo(floor: number): void {
    if (floor === this.floor) return;
    this.floor = floor;
    for (const listener of this.trimListeners.values()) listener(floor);
  }

  /** No more logs come: the node has stopped, or histories differ. Each reader gets the reason when it reads. */
  readAgain(): void {
    this.committedTo(Infinity);
  }

  private async *logsOf(
    options: FollowOptions,
    subscriber: Subscriber,
  ): AsyncGenerator<LogEntry, void, undefined> {
    for await (const page of this.pagesOf(options, subscriber))
      for (const entry of page) {
        yield this.decoded.logOf(entry);
        if (hasEnded(options, subscriber)) return;
      }
  }

  private async *pagesOf(
    options: PageFollowOptions,
    subscriber: Subscriber,
  ): AsyncGenerator<readonly Entry[], void, undefined> {
    checkObject(options);
    const { from = 1, signal, hasPlace = false, onSkip, onTrim } = options;
    checkIndex('from', from);
    checkSignal(signal);
    const filter = keyFilterOf(options);
    const leave = hasPlace ? null : this.reserve();
    const wake = (): void => subscriber.wake();
    if (signal !== undefined) setMaxListeners(0, signal);
    signal?.addEventListener('abort', wake);
    if (onTrim !== undefined) this.trimListeners.set(subscriber, onTrim);
    try {
      let next = from;
      for (;;) {
        const turn = this.pages.turn();
        if (turn !== null) await turn;
        if (hasEnded(options, subscriber)) {
          this.pages.pass();
          return;
        }
        const { entries, next: after } = this.pages.select(next, filter);
        if (after === next) await this.committed(next, subscriber);
        if (entries.length > 0) yield entries;
        const afterYielded = (entries.at(-1)?.logNumber ?? next - 1) + 1;
        next = after;
        if (after === afterYielded) continue;
        onSkip?.(after);
        // No slow reader limits a scan, so it takes one step in a turn.
        await nextTurn();
      }
    } finally {
      signal?.removeEventListener('abort', wake);
      this.trimListeners.delete(subscriber);
      leave?.();
    }
  }

  /** Resolves when the log with this number is committed, or the subscriber is woken for another reason. */
  private committed(logNumber: number, subscriber: Subscriber): Promise<void> {
    return new Promise((resolve) => {
      subscriber.waitsFor = logNumber;
      subscriber.wake = () => {
        this.waiting.delete(subscriber);
        subscriber.wake = AWAKE;
        resolve();
      };
      this.waiting.add(subscriber);
    });
  }

  /** Resolves in a turn of the event loop in which no other request reads a page. */
  turn(): Promise<void> {
    this.lastTurn = this.lastTurn.then(() => nextTurn());
    return this.lastTurn;
  }
}

/** A generator by itself would end only when it no longer waits. */
function interruptible<T>(
  generator: AsyncGenerator<T, void, undefined>,
  subscriber: Subscriber,
): AsyncGenerator<T, void, undefined> {
  const end = generator.return.bind(generator);
  generator.return = (value) => {
    subscriber.ended = true;
    subscriber.wake();
    return end(value);
  };
  return generator;
}

function hasEnded({ signal }: FollowOptions, { ended }: Subscriber): boolean {
  return ended || signal?.aborted === true;
}

function checkSignal(signal: unknown): void {
  if (signal !== undefined && !(signal instanceof AbortSignal))
    throw badArgument('signal must be an AbortSignal', signal);
}

/** The committed logs of a node, as far as reads may return them. */
export interface FollowedLogs {
  /**
   * Returns the logs from this number on: as many as the limits allow, but at least one if this node knows one.
   *
   * @throws RequestError NODE_UNREACHABLE, HISTORIES_DIFFER
   */
  readFrom(logNumber: number, maxBytes: number, maxCount: number): Entry[];
  /**
   * One step of a search for the logs of a key from this number on. `next` is the same number only if this node knows no
   * such log yet. The errors are those of {@link readFrom}.
   */
  readOfKey(key: Buffer, logNumber: number): Selected;
}

/**
 * Reads pages for the readers that follow the log. Readers at the same position get the same array, so that HTTP encodes it
 * once for all. In a turn of the event loop only some pages are returned, so that adds and heartbeats go on. Other readers wait,
 * in the order in which they came.
 */
export class FollowedPages {
  /** The pages that were read last, by the number of their first log. */
  private readonly shared = new RecentValues<number, readonly Entry[]>(
    FOLLOW_SHARED_PAGES_MAX,
    FOLLOW_SHARED_BYTES_MAX,
  );
  private bytesLeft = FOLLOW_TURN_BYTES_MAX;
  private isRefillDue = false;
  private readonly waiting = new Deque<() => void>();

  constructor(private readonly logs: FollowedLogs) {}

  /** Null if the caller may read now; else resolves when it may. Then it must call {@link select} or {@link pass}. */
  turn(): Promise<void> | null {
    if (this.waiting.length === 0 && this.bytesLeft > 0) return null;
    return new Promise((resolve) => this.waiting.push(resolve));
  }

  /** Returns the next selected logs from this one on. `next` is `from` if there is no such log yet. */
  select(from: number, filter: KeyFilter | null): Selected {
    try {
      if (filter?.isPrefix === false) return this.search(filter.bytes, from);
      const page = this.read(from);
      const entries = filter === null ? page : page.filter((entry) => hasKeyPrefix(entry, filter.bytes));
      return { entries, next: from + page.length };
    } finally {
      this.pass();
    }
  }

  /** Lets the next reader go on. */
  pass(): void {
    if (this.bytesLeft > 0) this.waiting.shift()?.();
  }

  private read(from: number): readonly Entry[] {
    const known = this.shared.get(from);
    // A known page is returned only if its logs may still be read.
    const read = this.logs.readFrom(from, FOLLOW_PAGE_BYTES_MAX, known ? 1 : FOLLOW_PAGE_ENTRIES_MAX);
    if (read.length === 0) return read;
    const cost = costOf(known ?? read);
    if (known === undefined) this.shared.add(from, read, cost);
    this.spend(cost);
    return known ?? read;
  }

  private search(key: Buffer, from: number): Selected {
    const found = this.logs.readOfKey(key, from);
    // Logs that are far apart are read from the disk one by one, which takes as long as a page each.
    if (found.next > from) this.spend(costOf(found.entries) + found.entries.length * FOLLOW_PAGE_BYTES_MAX);
    return found;
  }

  private spend(bytes: number): void {
    this.bytesLeft -= bytes;
    if (this.isRefillDue) return;
    this.isRefillDue = true;
    setImmediate(() => {
      this.isRefillDue = false;
      this.bytesLeft = FOLLOW_TURN_BYTES_MAX;
      this.pass();
    });
  }
}

/** The bytes that a page counts as. To send even a short one takes time. */
function costOf(page: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of page) bytes += entry.bytes.length;
  return Math.max(bytes, FOLLOW_TURN_BYTES_MAX / FOLLOW_TURN_PAGES_MAX);
}
