import { keyTextOf } from '../../entry/payload';
import { Deque } from '../../collections/Deque';
import { PrefixMap } from '../../collections/PrefixMap';
import { entryTransaction, KEY_AT, keyEnd, type Entry } from '../../entry/Entry';
import { RequestError } from '../../shared/requestErrors';
import type { FollowedLogs } from './FollowedPages';
import type { KeyFilter } from './keyFilter';
import { WaitingReaders } from './WaitingReaders';
import { KiB } from '../../limits/bytes';

/**
 * Logs that a node matches without a break against the keys and prefixes of live readers: about a ms of work,
 * even from disk.
 */
export const LOOKUP_STEP_ENTRIES_MAX = 4096;

/** Bytes of the logs that a node matches without a break against the keys and prefixes of live readers. */
export const LOOKUP_STEP_BYTES_MAX = 1024 * KiB;

/**
 * Ranges of matching logs that are kept for one key or prefix of live readers. Each range takes 50 bytes. A
 * reader that is further behind also reads the logs between the older ranges.
 */
export const MATCHED_RANGES_MAX = 32;

/** A range of log numbers, with both ends included. */
interface Range {
  first: number;
  last: number;
}

export interface FollowedFilters {
  /** A counter that rises whenever a key or prefix gets its first reader. */
  readonly additions: number;
  list(): KeyFilter[];
}

/** The ranges of logs that may match one key or prefix. All live readers of that key or prefix share them. */
export class Matches {
  readerCount = 0;
  readonly waiting = new WaitingReaders();
  /** Sorted ranges that contain every matching log that was looked up. They may contain other logs too. */
  private readonly ranges = new Deque<Range>();

  /**
   * @param unknownTo logs up to this number count as possible matches, because they may not have been looked
   * up for this filter
   */
  constructor(
    readonly filter: KeyFilter,
    unknownTo: number,
  ) {
    this.add(0, unknownTo);
  }

  /**
   * Adds a range of logs that may match, and wakes their readers. It must not begin before a range that was
   * added earlier.
   */
  add(first: number, last: number): void {
    const { ranges } = this;
    const newest = ranges.at(ranges.length - 1);
    if (newest !== undefined && newest.last >= first - 1) newest.last = Math.max(newest.last, last);
    else ranges.push({ first, last });
    if (ranges.length > MATCHED_RANGES_MAX) this.joinOldest();
    this.waiting.wakeFor(last);
  }

  /**
   * The number of the first log from this one on that may match; null if none of those that were looked up
   * does.
   */
  firstFrom(logNumber: number): number | null {
    let found: number | null = null;
    for (let at = this.ranges.length - 1; at >= 0; at--) {
      const range = this.ranges.at(at);
      if (range === undefined || range.last < logNumber) break;
      found = Math.max(range.first, logNumber);
    }
    return found;
  }

  private joinOldest(): void {
    const oldest = this.ranges.shift();
    const second = this.ranges.at(0);
    if (oldest !== undefined && second !== undefined) second.first = oldest.first;
  }
}

/**
 * The keys and prefixes that readers follow. Each committed log is looked up here once, and wakes only the
 * readers that it matches. Readers skip all other logs without reading them. Without such readers, nothing is
 * looked up.
 */
export class FilterIndex implements FollowedFilters {
  additions = 0;
  private readonly all = new Set<Matches>();
  private readonly keys = new Map<string, Matches>();
  private readonly prefixes = new PrefixMap<Matches>();
  private next = 1;
  /** The last log that was looked up, or the end of its transaction. */
  private runEnd = 0;
  private isStepDue = false;

  /** @param onStep called with the count of logs that a step has looked up */
  constructor(
    private readonly logs: Pick<FollowedLogs, 'readFrom' | 'committedLogNumber'>,
    private readonly onStep: (count: number) => void,
  ) {}

  /** The number of the first committed log that is still to be looked up; null if there is none. */
  get pendingFrom(): number | null {
    return this.all.size > 0 && this.next <= this.logs.committedLogNumber ? this.next : null;
  }

  list(): KeyFilter[] {
    return Array.from(this.all, ({ filter }) => filter);
  }

  /** Adds a reader of a filter, until {@link leave} is called with the result. */
  join(filter: KeyFilter): Matches {
    if (this.all.size === 0) this.next = this.logs.committedLogNumber + 1;
    const [byKeyText, keyText] = this.placeOf(filter);
    const matches = byKeyText.get(keyText) ?? new Matches(filter, Math.max(this.next - 1, this.runEnd));
    byKeyText.set(keyText, matches);
    this.all.add(matches);
    if (matches.readerCount++ === 0) this.additions++;
    return matches;
  }

  leave(matches: Matches): void {
    if (--matches.readerCount > 0) return;
    const [byKeyText, keyText] = this.placeOf(matches.filter);
    byKeyText.delete(keyText);
    this.all.delete(matches);
  }

  /** The log number to which a reader at `logNumber` can skip without missing a match. */
  skip(matches: Matches, logNumber: number): number {
    return matches.firstFrom(logNumber) ?? Math.max(logNumber, this.next);
  }

  /** Looks up some of the newly committed logs. Steps in later turns of the event loop do the rest. */
  step(): void {
    const from = this.pendingFrom;
    if (from === null) return;
    const entries = this.read(from);
    for (const entry of entries) this.lookUp(entry);
    if (entries.length === 0) this.giveUp();
    this.onStep(entries.length);
    if (this.pendingFrom !== null) this.scheduleStep();
  }

  private scheduleStep(): void {
    if (this.isStepDue) return;
    this.isStepDue = true;
    setImmediate(() => {
      this.isStepDue = false;
      this.step();
    });
  }

  /** Reads the logs of one step; an empty list if they cannot be read. */
  private read(from: number): Entry[] {
    try {
      return this.logs.readFrom(from, LOOKUP_STEP_BYTES_MAX, LOOKUP_STEP_ENTRIES_MAX);
    } catch (thrown) {
      if (thrown instanceof RequestError) return [];
      throw thrown;
    }
  }

  /**
   * Records a log for each key and prefix that it matches. A match extends to the end of the log's
   * transaction. So readers learn at once that they have all matching logs of that transaction.
   */
  private lookUp(entry: Entry): void {
    const { bytes, logNumber } = entry;
    const keyText = bytes.toString('latin1', KEY_AT, keyEnd(bytes));
    const last = entryTransaction(entry)?.last ?? logNumber;
    this.keys.get(keyText)?.add(logNumber, last);
    this.prefixes.forPrefixesOf(keyText, (matches) => matches.add(logNumber, last));
    this.runEnd = last;
    this.next = logNumber + 1;
  }

  /**
   * Marks all pending logs as possible matches of every filter, because they cannot be read. Each reader then
   * tries to read them, and gets the error.
   */
  private giveUp(): void {
    const last = this.logs.committedLogNumber;
    for (const matches of this.all) matches.add(this.next, last);
    this.next = last + 1;
  }

  private placeOf({ bytes, isPrefix }: KeyFilter): [Map<string, Matches> | PrefixMap<Matches>, string] {
    return [isPrefix ? this.prefixes : this.keys, keyTextOf(bytes)];
  }
}
