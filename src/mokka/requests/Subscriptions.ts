import { setMaxListeners } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { RequestError } from '../../shared/requestErrors';
import { READERS_MAX } from '../../limits/reads';
import type { FollowOptions, PageFollowOptions, StoredPages } from '../../api';
import { DecodedEntries } from '../../entry/DecodedEntries';
import type { Entry, LogEntry } from '../../entry/Entry';
import { wrongArgument } from '../pushes/checkPush';
import { checkIndex, checkObject } from './checkRead';
import { FilterIndex, type FollowedFilters, type Matches } from './FilterIndex';
import { FollowedPages, type FollowedLogs } from './FollowedPages';
import { isHiding, keyFilterOf, withoutReserved } from './keyFilter';
import { WaitingReaders, type WaitingReader } from './WaitingReaders';

/**
 * Each time this many logs were matched against the filters of live readers, one waiting reader is sent its
 * new position. Sending it takes as long as a few batched puts.
 */
export const LOOKUPS_A_POSITION = 100;

class Subscriber implements WaitingReader {
  next = 1;
  /** The logs that may match the reader's key or prefix; null if it reads all logs. */
  matches: Matches | null = null;
  /** The first log of the last page that the reader has not taken, if it wants the rest again. */
  unreadFrom: number | null = null;
  private hasReturned = false;
  /** Ends the reader's wait for a log; null while it does not wait. */
  private endWait: (() => void) | null = null;

  constructor(
    readonly options: PageFollowOptions,
    private readonly index: FilterIndex,
  ) {}

  get hasEnded(): boolean {
    return this.hasReturned || this.options.signal?.aborted === true;
  }

  /**
   * Moves the reader forward to this log number, past logs that its filter does not select, and calls
   * `onSkip`.
   */
  skipTo(next: number): void {
    if (next <= this.next) return;
    this.next = next;
    this.options.onSkip?.(next);
  }

  /** Skips the logs that the {@link FilterIndex} knows to be of other keys. */
  skipKnown(): void {
    if (this.matches !== null) this.skipTo(this.index.skip(this.matches, this.next));
  }

  /**
   * Brings a waiting reader's position up to date. A commit does not move the readers that it does not wake.
   */
  reportSkipped(): void {
    if (this.endWait !== null) this.skipKnown();
  }

  waitAmong(waiting: WaitingReaders): Promise<void> {
    return new Promise((resolve) => {
      this.endWait = () => {
        waiting.delete(this);
        resolve();
      };
      waiting.add(this);
    });
  }

  wake(): void {
    this.reportSkipped();
    this.endWait?.();
    this.endWait = null;
  }

  end(): void {
    this.hasReturned = true;
    this.wake();
  }
}

/**
 * Readers that follow the log: they read it from some log on, and then each log as it comes. A reader takes
 * one page at a time, when it asks for the next log. So a reader that stops holds only one page in memory,
 * and delays no append. A reader with a key or a prefix is woken only for its own logs: see
 * {@link FilterIndex}.
 */
export class Subscriptions {
  /** The number of live readers, including reserved slots. Only this class sets it. */
  count = 0;
  /** Replaced with each erasure. */
  private decoded = new DecodedEntries();
  private readonly running = new Set<Subscriber>();
  private readonly waitingForAll = new WaitingReaders();
  private readonly index: FilterIndex;
  private readonly pages: FollowedPages;
  /** The readers whose positions {@link reportPositions} has yet to update in its present round. */
  private readonly round = new Set<Subscriber>();
  /** Counts the logs that were looked up. Each LOOKUPS_A_POSITION of them update one reader's position. */
  private lookups = 0;
  private floor = 0;
  /** Running readers with a key or a prefix. */
  private filtered = 0;
  private lastTurn = Promise.resolve();

  constructor(logs: FollowedLogs) {
    this.pages = new FollowedPages(logs);
    this.index = new FilterIndex(logs, (count) => this.reportPositions(count));
  }

  /**
   * The keys and prefixes of the running readers; null if no reader runs, or if any reader has neither a key
   * nor a prefix.
   */
  get filters(): FollowedFilters | null {
    return this.filtered > 0 && this.filtered === this.running.size ? this.index : null;
  }

  /**
   * The number of the first committed log that was not matched against the readers' filters yet; null if
   * there is none. A trim of such logs would end readers that have missed nothing.
   */
  get pendingFrom(): number | null {
    return this.index.pendingFrom;
  }

  /** Yields committed logs in order, and waits for new ones: see {@link LogReader.follow}. */
  follow(options: FollowOptions = {}): AsyncGenerator<LogEntry, void, undefined> {
    const subscriber = new Subscriber(options, this.index);
    return interruptible(this.logsOf(subscriber), subscriber);
  }

  /**
   * Yields pages of committed entries without decoding them, and waits for new ones: see
   * {@link StoredLogs.follow}.
   */
  followPages(options: PageFollowOptions = {}): StoredPages {
    const subscriber = new Subscriber(options, this.index);
    const pages = interruptible(this.pagesOf(subscriber), subscriber);
    return Object.assign(pages, { reportSkipped: () => subscriber.reportSkipped() });
  }

  /**
   * Reserves a slot for a live reader, and returns a function that releases it: see
   * {@link StoredLogs.takePlace}.
   */
  reserve(): () => void {
    if (this.count >= READERS_MAX)
      throw new RequestError(
        'BUSY',
        `${READERS_MAX} readers already follow the log at this node, which is the limit: close some of them`,
      );
    this.count++;
    return () => this.count--;
  }

  /** The log with this number and all before it are committed. */
  committedTo(logNumber: number): void {
    this.waitingForAll.wakeFor(logNumber);
    this.index.step();
  }

  /** Drops all cached logs, because some of their values may be erased. */
  forget(): void {
    this.decoded = new DecodedEntries();
    this.pages.forget();
  }

  /** Called every few ms, with the number of the last trimmed log. */
  trimmedTo(floor: number): void {
    if (floor === this.floor) return;
    this.floor = floor;
    for (const subscriber of this.running) {
      subscriber.reportSkipped();
      subscriber.options.onTrim?.(floor);
    }
  }

  /**
   * Wakes all readers, because the node has stopped or its committed entries differ from other members'. Each
   * reader gets the error from its next read.
   */
  readAgain(): void {
    for (const subscriber of this.running) subscriber.wake();
  }

  /**
   * Updates the positions of waiting readers round-robin, one for each LOOKUPS_A_POSITION logs. So the cost
   * of a log does not depend on the number of readers.
   */
  private reportPositions(lookups: number): void {
    for (this.lookups += lookups; this.lookups >= LOOKUPS_A_POSITION; this.lookups -= LOOKUPS_A_POSITION) {
      if (this.round.size === 0) for (const subscriber of this.running) this.round.add(subscriber);
      const [subscriber] = this.round;
      if (subscriber === undefined) continue;
      this.round.delete(subscriber);
      subscriber.reportSkipped();
    }
  }

  private async *logsOf(subscriber: Subscriber): AsyncGenerator<LogEntry, void, undefined> {
    for await (const page of this.pagesOf(subscriber)) {
      const { decoded } = this;
      for (const entry of page) {
        // A reader may pause for long. After an erasure, the rest of its page is read again.
        if (decoded !== this.decoded) {
          subscriber.unreadFrom = entry.logNumber;
          break;
        }
        yield decoded.logOf(entry);
        if (subscriber.hasEnded) return;
      }
    }
  }

  private async *pagesOf(subscriber: Subscriber): AsyncGenerator<readonly Entry[], void, undefined> {
    const leave = this.join(subscriber);
    const { matches } = subscriber;
    const hides = isHiding(subscriber.options);
    try {
      for (let isFirst = true; ; isFirst = false) {
        const turn = this.pages.turn();
        if (turn !== null) await turn;
        if (subscriber.hasEnded) {
          this.pages.pass();
          return;
        }
        // A trimmed `from` is refused, whatever the FilterIndex knows from other readers.
        if (!isFirst) subscriber.skipKnown();
        const selected = this.pages.select(subscriber.next, matches?.filter ?? null);
        const { entries, next } = hides ? withoutReserved(selected) : selected;
        const last = entries.at(-1);
        if (last !== undefined) {
          yield entries;
          subscriber.next = subscriber.unreadFrom ?? last.logNumber + 1;
          subscriber.unreadFrom = null;
          if (subscriber.next <= last.logNumber) continue;
        }
        const hasScanned = next > subscriber.next;
        subscriber.skipTo(next);
        // Wait only directly after a read, with no yield in between. Otherwise the reader could miss
        // `readAgain`.
        if (last === undefined && (!hasScanned || matches?.firstFrom(next) === null))
          await subscriber.waitAmong(matches?.waiting ?? this.waitingForAll);
        // Skipping logs has no back pressure from the reader, so take only one step in each turn of the event
        // loop.
        else if (hasScanned) await nextTurn();
      }
    } finally {
      leave();
    }
  }

  /** Checks a subscriber's options, and adds it. Returns a function that removes it. @throws RequestError */
  private join(subscriber: Subscriber): () => void {
    const { options } = subscriber;
    checkObject(options);
    const { from = 1, signal, hasPlace = false } = options;
    checkIndex('from', from);
    checkSignal(signal);
    const filter = keyFilterOf(options);
    const release = hasPlace ? null : this.reserve();
    const matches = filter === null ? null : this.index.join(filter);
    subscriber.next = from;
    subscriber.matches = matches;
    this.running.add(subscriber);
    if (matches !== null) this.filtered++;
    const wake = (): void => subscriber.wake();
    if (signal !== undefined) setMaxListeners(0, signal);
    signal?.addEventListener('abort', wake);
    return () => {
      signal?.removeEventListener('abort', wake);
      this.running.delete(subscriber);
      this.round.delete(subscriber);
      release?.();
      if (matches === null) return;
      this.filtered--;
      this.index.leave(matches);
    };
  }

  turn(): Promise<void> {
    this.lastTurn = this.lastTurn.then(() => nextTurn());
    return this.lastTurn;
  }
}

/**
 * Makes the generator's `return` wake its reader. Otherwise `return` would not take effect until the next log
 * came.
 */
function interruptible<T>(
  generator: AsyncGenerator<T, void, undefined>,
  subscriber: Subscriber,
): AsyncGenerator<T, void, undefined> {
  const end = generator.return.bind(generator);
  generator.return = (value) => {
    subscriber.end();
    return end(value);
  };
  return generator;
}

function checkSignal(signal: unknown): void {
  if (signal !== undefined && !(signal instanceof AbortSignal))
    throw wrongArgument('signal must be an AbortSignal', signal);
}
