import { Deque } from '../../collections/Deque';
import { RecentValues } from '../../collections/RecentValues';
import type { Entry } from '../../entry/Entry';
import { FOLLOW_SHARED_BYTES_MAX, FOLLOW_SHARED_PAGES_MAX, FOLLOW_TURN_BYTES_MAX } from '../../limits/reads';
import type { Candidates } from '../../storage/LogStore';
import { searchPrefix, type KeyFilter, type Selected } from './keyFilter';
import { KiB } from '../../limits/bytes';

/**
 * Bytes of entries in one page for a live reader. A stalled reader keeps only one page in memory, and there
 * may be thousands of readers.
 */
export const FOLLOW_PAGE_BYTES_MAX = 8 * KiB;

/** Entries in one page for a live reader. This bounds the memory of a stalled reader. */
export const FOLLOW_PAGE_ENTRIES_MAX = 512;

/** Pages that all live readers together get in one turn of the event loop: a few ms of work at most. */
export const FOLLOW_TURN_PAGES_MAX = 64;

/** The committed logs of a node, as far as reads may return them. */
export interface FollowedLogs {
  /** How many committed logs this node knows. */
  readonly committedLogNumber: number;
  /**
   * Returns the logs from this number on: as many as the limits allow, but at least one if this node knows
   * one.
   *
   * @throws RequestError NODE_UNREACHABLE, HISTORIES_DIFFER
   */
  readFrom(logNumber: number, maxBytes: number, maxCount: number): Entry[];
  /**
   * One step of a search for the logs of a key from this number on. `next` is `logNumber` only if this node
   * knows no such log yet. The errors are those of {@link readFrom}.
   */
  readOfKey(key: Buffer, logNumber: number): Selected;
  /**
   * One step of a search for a prefix among the committed logs: see {@link StoreSearch.candidates}. The
   * errors are those of {@link readFrom}.
   */
  candidates(prefix: Buffer, logNumber: number): Candidates;
}

/**
 * Reads pages for the readers that follow the log. Readers at the same position get the same array, so that
 * HTTP encodes it once for all. In a turn of the event loop only some pages are returned, so that adds and
 * heartbeats go on. Other readers wait, in the order in which they came.
 */
export class FollowedPages {
  /** The pages that were read last, by the number of their first log. */
  private shared = newPageCache();
  private bytesLeft = FOLLOW_TURN_BYTES_MAX;
  private isRefillDue = false;
  private readonly waiting = new Deque<() => void>();

  constructor(private readonly logs: Omit<FollowedLogs, 'committedLogNumber'>) {}

  /**
   * Returns null if the caller may read now, or else a promise that resolves when it may. The caller must
   * then call {@link select} or {@link pass}.
   */
  turn(): Promise<void> | null {
    if (this.waiting.length === 0 && this.bytesLeft > 0) return null;
    return new Promise((resolve) => this.waiting.push(resolve));
  }

  /** Returns the next selected logs from this one on. `next` is `from` if there is no such log yet. */
  select(from: number, filter: KeyFilter | null): Selected {
    try {
      if (filter !== null)
        return filter.isPrefix ? this.ofPrefix(filter.bytes, from) : this.ofKey(filter.bytes, from);
      const entries = this.read(from);
      return { entries, next: from + entries.length };
    } finally {
      this.pass();
    }
  }

  /** Wakes the next waiting reader, if the byte budget of this turn of the event loop allows. */
  pass(): void {
    if (this.bytesLeft > 0) this.waiting.shift()?.();
  }

  /** Drops all cached pages, because some of their values may be erased. */
  forget(): void {
    this.shared = newPageCache();
  }

  private read(from: number): readonly Entry[] {
    const known = this.shared.get(from);
    // Read one entry even for a cached page, which checks that its logs may still be read.
    const read = this.logs.readFrom(from, FOLLOW_PAGE_BYTES_MAX, known ? 1 : FOLLOW_PAGE_ENTRIES_MAX);
    if (read.length === 0) return read;
    const cost = costOf(known ?? read);
    if (known === undefined) this.shared.add(from, read, cost);
    this.spend(cost);
    return known ?? read;
  }

  private ofPrefix(prefix: Buffer, from: number): Selected {
    const { bytesLeft } = this;
    const found = searchPrefix(this.logs, prefix, from, (first) => this.read(first));
    // A scanned page is paid for already. The steps of a search take as long as a page.
    if (found.next > from && this.bytesLeft === bytesLeft) this.spend(costOf(found.entries));
    return found;
  }

  private ofKey(key: Buffer, from: number): Selected {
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

function newPageCache(): RecentValues<number, readonly Entry[]> {
  return new RecentValues(FOLLOW_SHARED_PAGES_MAX, FOLLOW_SHARED_BYTES_MAX);
}

/**
 * The bytes that a page takes from the budget of one turn of the event loop. There is a minimum, because even
 * a short page takes time to send.
 */
function costOf(page: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of page) bytes += entry.bytes.length;
  return Math.max(bytes, FOLLOW_TURN_BYTES_MAX / FOLLOW_TURN_PAGES_MAX);
}
