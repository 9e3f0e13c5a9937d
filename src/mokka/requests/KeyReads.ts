import { RequestError, TrimmedError } from '../../shared/requestErrors';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import {
  KEY_PAGES_MAX,
  KEY_READS_MAX,
  KEY_STEP_BYTES,
  KEY_STEPS_A_TURN,
  LIST_BYTES_MAX,
} from '../../limits/reads';
import type { HistoryOptions, LatestLog, StoredHistory, StoredPage } from '../../api';
import type { Entry } from '../../entry/Entry';
import { keyBytes } from '../../entry/payload';
import type { LogPoint } from '../../entry/LogPoint';
import { checkIndex, checkLimit, checkObject } from './checkRead';
import { searchPrefix, withoutReserved, type KeyFilter, type Selected } from './keyFilter';
import type { FollowedLogs } from './FollowedPages';
import { KiB } from '../../limits/bytes';

/**
 * Entries that a page with a `keyPrefix` scans in one turn of the event loop: a tenth of a ms of work. A
 * concurrent write takes several turns, and the scan delays each.
 */
export const SCAN_TURN_ENTRIES_MAX = 48;

/** Bytes of entries that a page with a `keyPrefix` scans in one turn of the event loop. */
const SCAN_TURN_BYTES_MAX = 16 * KiB;

/**
 * How long a page with a filter is searched, ms. Then it is returned with the logs found so far, long before
 * a client or a proxy gives up.
 */
export const FILTERED_PAGE_MS_MAX = 1000;

export interface SearchedLogs extends FollowedLogs {
  /**
   * Resolves when this node knows all that was committed before the call.
   *
   * @throws RequestError NO_LEADER, BUSY, NODE_UNREACHABLE, HISTORIES_DIFFER
   */
  confirmed(): Promise<void>;
  /** Resolves in a later turn of the event loop, in which no other request reads a page. */
  turn(): Promise<void>;
  /** The last trimmed entry. */
  readonly floor: LogPoint;
  /** Raft's index of the log with this number. If there is none, the index after the last committed entry. */
  entryIndexOf(logNumber: number): number;
  /** A step of a search among committed logs: see {@link LogStore.lastOfKey}. @throws RequestError */
  lastOfKey(key: Buffer, below: number): Entry | number;
}

/** The result of a search, and the number of the last committed log when it began. */
interface Searched {
  readonly found: StoredHistory;
  readonly index: number;
}

export interface PageRequest {
  readonly from: number;
  readonly limit: number;
  /** Whether the logs under `_mokka/` are left out. */
  readonly hides: boolean;
}

interface PageBounds extends PageRequest {
  /** The number of the last log that was committed before the request. */
  readonly end: number;
  /** The time at which the search for the page stops, monotonic ms. */
  readonly endsAt: number;
}

/**
 * Reads by key, as fresh as a read by number. The leader confirms with a quorum what is committed, and then
 * this node's log is searched up to there. The search runs in steps, so that heartbeats are sent in time
 * however long the log is.
 */
export class KeyReads {
  private inFlight = 0;
  private pages = 0;
  private readonly waiting: (() => void)[] = [];

  constructor(private readonly logs: SearchedLogs) {}

  /**
   * The last log of a key, or null when there is none.
   *
   * @throws TrimmedError where it may have been trimmed
   */
  async latest(key: string): Promise<Entry | null> {
    const { entries } = await this.history(key, { limit: 1 });
    return entries[0] ?? null;
  }

  /**
   * The last log of a key, with the log number as of which it was read: see {@link NodeTransactions.latest}.
   */
  async latestAsOf(key: string): Promise<LatestLog> {
    const bytes = keyBytes(key);
    return this.withinReadLimit(async () => {
      await this.logs.confirmed();
      const { found, index } = await this.lastLogs(bytes, Infinity, 1);
      return { found: found.entries[0] ?? this.trimmedOf(undefined), index };
    });
  }

  /**
   * The last logs of a key that are not trimmed, the latest first.
   *
   * @throws TrimmedError when no log is found, but one may have been trimmed. With `before`, it is thrown
   * only if all earlier logs are trimmed, as when a trim comes between two pages.
   */
  async history(key: string, options: HistoryOptions = {}): Promise<StoredHistory> {
    const bytes = keyBytes(key);
    checkObject(options);
    const { limit = PAGE_LOGS_MAX, before } = options;
    checkLimit(limit);
    if (before !== undefined) checkIndex('before', before);
    return this.withinReadLimit(async () => {
      // All logs before a known committed log are known too.
      if (before === undefined || before > this.logs.committedLogNumber) await this.logs.confirmed();
      const search = (): Promise<Searched> => this.lastLogs(bytes, before ?? Infinity, limit);
      const { found } = await (limit === 1 ? search() : this.withinPageLimit(search));
      const trimmed = found.entries.length === 0 ? this.trimmedOf(before) : null;
      if (trimmed !== null) throw trimmed;
      return found;
    });
  }

  /**
   * A page of the logs that a filter selects, the oldest first.
   *
   * @throws TrimmedError where `from` is trimmed
   */
  page(filter: KeyFilter, request: PageRequest): Promise<StoredPage> {
    return this.withinReadLimit(async () => {
      await this.logs.confirmed();
      // The page's time limit includes its wait for other pages, so that long scans do not add up.
      const endsAt = performance.now() + FILTERED_PAGE_MS_MAX;
      const end = this.logs.committedLogNumber;
      return this.withinPageLimit(() => this.firstLogs(filter, { ...request, end, endsAt }));
    });
  }

  /** A page of the logs that this node knows, of all keys. No leader confirms its `upToDate`. */
  knownPage(request: PageRequest): Promise<StoredPage> {
    const endsAt = performance.now() + FILTERED_PAGE_MS_MAX;
    return this.firstLogs(null, { ...request, end: this.logs.committedLogNumber, endsAt });
  }

  /** Runs a read, or refuses it if KEY_READS_MAX are in flight. */
  async withinReadLimit<T>(read: () => Promise<T>): Promise<T> {
    if (this.inFlight >= KEY_READS_MAX)
      throw new RequestError(
        'BUSY',
        `${KEY_READS_MAX} reads by key are in flight: try again when some have finished`,
      );
    this.inFlight++;
    try {
      return await read();
    } finally {
      this.inFlight--;
    }
  }

  /** Collects a page as soon as fewer than KEY_PAGES_MAX others are collected. */
  async withinPageLimit<T>(collect: () => Promise<T>): Promise<T> {
    if (this.pages < KEY_PAGES_MAX) this.pages++;
    else await new Promise<void>((resolve) => this.waiting.push(resolve));
    try {
      return await collect();
    } finally {
      const next = this.waiting.shift();
      if (next === undefined) this.pages--;
      else next();
    }
  }

  /** Collects logs until the page is full, `endsAt` has passed, or the search has passed the log `end`. */
  private async firstLogs(filter: KeyFilter | null, bounds: PageBounds): Promise<StoredPage> {
    const { from, end, limit, hides, endsAt } = bounds;
    const entries: Entry[] = [];
    let bytes = 0;
    let next = from;
    do {
      await this.logs.turn();
      const read =
        filter === null
          ? this.ofAllKeys(next, LIST_BYTES_MAX - bytes, next === from ? limit : PAGE_LOGS_MAX)
          : this.ofFilter(filter, next);
      const step = hides ? withoutReserved(read) : read;
      for (const entry of step.entries) {
        bytes += entry.bytes.length;
        if (entries.length > 0 && bytes > LIST_BYTES_MAX)
          return { entries, next: entry.logNumber, upToDate: false };
        entries.push(entry);
        // The `next` of a full page is right after its last log, and not where the search stopped. So a full
        // page never changes.
        if (entries.length === limit) return { entries, next: entry.logNumber + 1, upToDate: false };
      }
      next = step.next;
      // Without a filter, only hidden logs are made up for.
      if (filter === null && step === read) break;
    } while (next <= end && performance.now() < endsAt);
    return { entries, next, upToDate: next > end };
  }

  private ofAllKeys(from: number, maxBytes: number, maxCount: number): Selected {
    const entries = this.logs.readFrom(from, maxBytes, maxCount);
    return { entries, next: from + entries.length };
  }

  private ofFilter({ bytes, isPrefix }: KeyFilter, from: number): Selected {
    const { logs } = this;
    if (!isPrefix) return logs.readOfKey(bytes, from);
    return searchPrefix(logs, bytes, from, (first) =>
      logs.readFrom(first, SCAN_TURN_BYTES_MAX, SCAN_TURN_ENTRIES_MAX),
    );
  }

  /** The answer when no log was found: null, or an error if there may have been one that is trimmed. */
  private trimmedOf(before: number | undefined): TrimmedError | null {
    const { logNumber: floor } = this.logs.floor;
    if (floor === 0) return null;
    if (before !== undefined) return before <= floor + 1 ? new TrimmedError(floor) : null;
    return new TrimmedError(
      floor,
      `the log was trimmed: from ${floor + 1} on there is no log of this key; earlier logs are only in backups and archives; if the key has a pair, read it with kv get`,
    );
  }

  /**
   * Finds the last logs of a key before a log number. If it finds none, and a trim came during the search, it
   * searches again, because the key may have a newer log. The second search covers only entries that came
   * meanwhile.
   */
  private async lastLogs(key: Buffer, before: number, limit: number): Promise<Searched> {
    for (let from = 0; ;) {
      const { floor, committedLogNumber: index } = this.logs;
      const below = this.logs.entryIndexOf(before);
      const found = await this.search(key, from, below, limit);
      if (found.entries.length > 0 || this.logs.floor.index === floor.index) return { found, index };
      from = below;
    }
  }

  /** Searches backwards for logs of a key, among the entries from the index `from` to before `below`. */
  private async search(key: Buffer, from: number, below: number, limit: number): Promise<StoredHistory> {
    const entries: Entry[] = [];
    let bytes = 0;
    let at = below;
    for (let left = 0; at > Math.max(from, this.logs.floor.index + 1) && entries.length < limit; left--) {
      if (left <= 0) {
        await this.logs.turn();
        left = KEY_STEPS_A_TURN;
      }
      const found = this.logs.lastOfKey(key, at);
      if (typeof found === 'number') {
        at = found;
        continue;
      }
      bytes += found.bytes.length;
      if (entries.length > 0 && bytes > LIST_BYTES_MAX) break;
      left -= Math.floor(found.bytes.length / KEY_STEP_BYTES);
      entries.push(found);
      at = found.index;
    }
    const { floor } = this.logs;
    const last = entries.at(-1)?.logNumber ?? 1;
    const next = at > floor.index + 1 && last > floor.logNumber + 1 ? last : null;
    return { entries, next, ...(floor.logNumber === 0 ? {} : { floor: floor.logNumber }) };
  }
}
