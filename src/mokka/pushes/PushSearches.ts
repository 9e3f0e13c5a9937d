import { entryPushId, type Entry } from '../../entry/Entry';
import { UNFINISHED_SEARCHES_MAX } from '../../limits/pushes';
import { KEY_STEP_BYTES } from '../../limits/reads';
import type { ReadableLog } from '../log/LocalLog';
import { idTextOf, type PendingPush } from './PendingPushes';

/**
 * While a search for a push that is too old to be remembered finds no logs of its key, its range grows up to
 * this factor. A range then spans several files, and each file takes one step.
 */
const SEARCH_RANGE_GROWTH_MAX = 64;

/**
 * Keys whose logs a node searches at the same time for pushes that are too old to be remembered. The number
 * is that of KEY_PAGES_MAX. Other searches wait for their turn.
 */
export const PUSH_SEARCHES_MAX = 8;

/** Receives the result of each search. */
export interface SearchResults {
  /** A committed entry has the push's id. */
  found(push: PendingPush, entry: Entry): void;
  /**
   * The push is in no entry up to this index. null: that is not known, because some of these entries are
   * trimmed.
   */
  missing(push: PendingPush, searchedTo: number | null): void;
}

/** A push that is searched for after an index. */
export interface Wanted {
  readonly push: PendingPush;
  readonly after: number;
  /** Whether the search for the push has its result, or was dropped. */
  isDone: boolean;
  /** The running search that covers the push; null while the push is queued. */
  search: KeySearch | null;
}

/** One search through the logs of a key, range by range. The store searches each range backwards. */
interface KeySearch {
  readonly key: Buffer;
  /** The pushes that are searched for, by the texts of their ids. */
  readonly wanted: Map<string, Wanted>;
  /**
   * The present range has the entries after `from`, up to `to`. Those from `below` on have been searched
   * already.
   */
  from: number;
  to: number;
  below: number;
  /** The length of the next range. It grows while ranges have no log of the key. */
  span: number;
  /** Whether the range ends with the last entry that was committed when it began. */
  isLast: boolean;
  /** Entries up to this index were trimmed before the search reached them. */
  trimmedTo: number;
}

/** How far the search for a push had come when the push ended. */
interface Unfinished {
  readonly key: string;
  readonly since: number;
  readonly searchedTo: number;
}

/**
 * Searches this node's committed log for pushes whose `since` is older than the pushes that the leader
 * remembers. Only the logs of the push's key are read, a few in each step. Pushes of one key that wait
 * together share a search.
 *
 * The search goes forwards, because a first try is mostly stored soon after its `since`. If a push ends
 * before its search does, a retry on this node continues where that search stopped. So a key with more logs
 * than can be read within one deadline is searched to its end too.
 */
export class PushSearches {
  private readonly waiting = new Map<string, Wanted[]>();
  private readonly running: KeySearch[] = [];
  private readonly unfinished = new Map<string, Unfinished>();

  /** @param rangeEntries the length of the first range */
  constructor(
    private readonly log: Pick<ReadableLog, 'commitIndex' | 'floor' | 'lastOfKey'>,
    private readonly rangeEntries: number,
    private readonly results: SearchResults,
  ) {}

  /** Whether {@link step} has something to do. */
  get hasWork(): boolean {
    return this.running.length + this.waiting.size > 0;
  }

  /**
   * Begins to search for a push among the entries after `since`. Entries up to `knownTo` are known not to
   * have it, and are skipped.
   */
  add(push: PendingPush, since: number, knownTo = since): Wanted {
    const earlier = this.unfinished.size === 0 ? undefined : this.unfinished.get(idTextOf(push.id));
    const after = earlier?.key === push.key && earlier.since === since ? earlier.searchedTo : since;
    const wanted = { push, after: Math.max(after, knownTo), isDone: false, search: null };
    const others = this.waiting.get(push.key);
    if (others === undefined) this.waiting.set(push.key, [wanted]);
    else others.push(wanted);
    return wanted;
  }

  /** Ends the search for a push. */
  drop(wanted: Wanted): void {
    wanted.isDone = true;
    wanted.search?.wanted.delete(idTextOf(wanted.push.id));
  }

  /** Goes on with the searches in turn, for at most this number of steps. */
  step(steps: number): void {
    for (let left = steps; left > 0;) {
      this.begin();
      const search = this.running.shift();
      if (search === undefined) return;
      if (search.wanted.size > 0) left -= this.stepOf(search);
      if (search.wanted.size > 0) this.running.push(search);
    }
  }

  private begin(): void {
    for (const [key, all] of this.waiting) {
      if (this.running.length >= PUSH_SEARCHES_MAX) return;
      this.waiting.delete(key);
      const live = all.filter(({ push, isDone }) => !push.ended && !isDone);
      if (live.length === 0) continue;
      const wanted = new Map(live.map((each) => [idTextOf(each.push.id), each]));
      const to = live.reduce((lowest, { after }) => Math.min(lowest, after), Infinity);
      const search = {
        key: Buffer.from(key),
        wanted,
        from: to,
        to,
        below: 0,
        span: this.rangeEntries,
        isLast: false,
        trimmedTo: 0,
      };
      for (const each of live) each.search = search;
      this.nextRange(search);
      this.running.push(search);
    }
  }

  /** Advances a search by one read, and returns its cost in steps. A large entry counts as several. */
  private stepOf(search: KeySearch): number {
    if (search.below <= Math.max(search.from, this.log.floor.index) + 1) {
      this.endRange(search);
      return 1;
    }
    const found = this.log.lastOfKey(search.key, search.below);
    if (typeof found === 'number') {
      search.below = found;
      return 1;
    }
    search.below = found.index;
    if (found.index > search.from) search.span = this.rangeEntries;
    const id = entryPushId(found);
    const wanted = id === null ? undefined : search.wanted.get(idTextOf(id));
    if (wanted !== undefined) {
      this.drop(wanted);
      if (!wanted.push.ended) this.results.found(wanted.push, found);
    }
    return 1 + Math.floor(found.bytes.length / KEY_STEP_BYTES);
  }

  private endRange(search: KeySearch): void {
    const { floor } = this.log;
    if (floor.index > search.from) search.trimmedTo = floor.index;
    for (const [idText, wanted] of search.wanted) {
      const { push, after } = wanted;
      if (!push.ended && !search.isLast) continue;
      this.drop(wanted);
      const searchedTo = after < search.trimmedTo ? null : Math.max(after, search.to);
      if (!push.ended) this.results.missing(push, searchedTo);
      else if (searchedTo !== null) this.keepUnfinished(idText, push, searchedTo);
    }
    this.nextRange(search);
  }

  private nextRange(search: KeySearch): void {
    const { commitIndex, floor } = this.log;
    search.from = search.to;
    search.to = Math.min(commitIndex, Math.max(search.from, floor.index) + search.span);
    search.span = Math.min(2 * search.span, SEARCH_RANGE_GROWTH_MAX * this.rangeEntries);
    search.below = search.to + 1;
    search.isLast = search.to === commitIndex;
  }

  private keepUnfinished(idText: string, { key, since, isCommitted }: PendingPush, searchedTo: number): void {
    if (since === null || isCommitted) return;
    this.unfinished.delete(idText);
    this.unfinished.set(idText, { key, since, searchedTo });
    const [oldest] = this.unfinished.keys();
    if (oldest !== undefined && this.unfinished.size > UNFINISHED_SEARCHES_MAX)
      this.unfinished.delete(oldest);
  }
}
