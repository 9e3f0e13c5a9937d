import { Deque } from '../../collections/Deque';
import { type PushId, isName } from '../../entry/payload';
import { KnownNames } from '../log/KnownNames';
import type { ReadableLog } from '../log/LocalLog';
import type { PendingPush } from './PendingPushes';
import { PushIndex } from './PushIndex';
import { PushSearches, type SearchResults, type Wanted } from './PushSearches';

/**
 * Distinct values of `since` for which a node counts searches, to decide whether to build an index of push
 * ids. With more values, the counts begin again.
 */
const OLD_SINCES_MAX = 1024;

/**
 * A part of the index of push ids is freed when it was unused for one to two times this period, ms. A client
 * that tries other nodes is back by then.
 */
export const INDEX_IDLE_MS = 60_000;

/**
 * Entries that the index of push ids reads, or pushes that it looks up, in one turn of the event loop: a few
 * ms of work. It reads faster than a leader appends.
 */
const INDEX_TURN_ENTRIES = 1024;

/**
 * A search for a push that is too old to be remembered goes through the log forwards, in ranges. Its first
 * range has REMEMBERED_PUSHES_MAX entries divided by this number.
 */
const SEARCH_RANGES_A_WINDOW = 8;

/**
 * A node builds an index of push ids once its searches for pushes with the same `since` exceed this share of
 * REMEMBERED_PUSHES_MAX, which is 64 searches. So single late retries cost no memory.
 */
const INDEX_AFTER_SHARE = 1 / 2048;

/**
 * One part of the index of push ids covers this many times REMEMBERED_PUSHES_MAX entries: 786,432 entries in
 * 4 MiB.
 */
export const INDEX_PART_WINDOWS = 6;

/**
 * Entries that look-ups in the index of push ids may read in one turn of the event loop. A long entry counts
 * once more for each KEY_STEP_BYTES.
 */
const INDEX_TURN_STEPS = 128;

/** The part of a node's log that {@link OldPushes} uses. */
export type SearchedLog = Pick<ReadableLog, 'commitIndex' | 'floor' | 'lastOfKey' | 'entryAt'> & {
  readonly names: Pick<KnownNames, 'isComplete' | 'hurry' | 'find'>;
};

/** A push that waits to be looked up in the {@link PushIndex}. */
interface Lookup {
  readonly push: PendingPush;
  /** The commitIndex when the search for the push began. */
  readonly until: number;
  /** The search for the same push by its key; null if the PushIndex is nearly complete. */
  readonly wanted: Wanted | null;
}

/** The pushes with one `since` that wait to be looked up in the {@link PushIndex}. */
interface Load {
  readonly lookups: Deque<Lookup>;
  /** Whether enough pushes had this `since` to be worth building the PushIndex. */
  isShared: boolean;
  /**
   * The entry up to which the PushIndex is still built after pushes have ended without a result. Their
   * retries will need it.
   */
  buildTo: number;
}

/**
 * Finds out whether pushes are in this node's committed log, if their `since` is older than the pushes that
 * the leader remembers.
 *
 * A few pushes are found fastest among the logs of their keys (PushSearches). For many with one `since`, that
 * would read the same logs again and again. So the log after that `since` is also read once into a PushIndex.
 * Both searches go on in each turn of the event loop, and the first result counts. Entries for which the
 * index has no memory are searched by key.
 *
 * A name needs no search, since the log knows all its names.
 */
export class OldPushes {
  private readonly byKey: PushSearches;
  private readonly index: PushIndex;
  /** The waiting pushes by their `since`, in the order in which {@link step} serves them. */
  private readonly loads = new Map<number, Load>();
  /** How many pushes with each `since` were searched for. */
  private readonly counts = new Map<number, number>();
  private readonly named = new Deque<{ readonly push: PendingPush; readonly since: number }>();
  private dropAt = 0;

  /** @param window the number of entries whose pushes a leader remembers */
  constructor(
    private readonly log: SearchedLog,
    private readonly window: number,
    seed: number,
    private readonly results: SearchResults,
  ) {
    this.byKey = new PushSearches(log, Math.ceil(window / SEARCH_RANGES_A_WINDOW), results);
    this.index = new PushIndex(log, INDEX_PART_WINDOWS * window, seed);
  }

  /** Whether {@link step} has something to do. */
  get hasWork(): boolean {
    return this.loads.size > 0 || this.byKey.hasWork || (this.named.length > 0 && this.log.names.isComplete);
  }

  /**
   * Whether a `since` is too old for every leader, and an index has the entries that a leader no longer
   * remembers.
   */
  covers(id: PushId, since: number): boolean {
    const oldest = this.log.commitIndex - this.window;
    if (since >= oldest || since < this.log.floor.index) return false;
    return isName(id) || (this.isShared(since) && this.index.reach(since) >= oldest);
  }

  /** Begins to search for a push among the entries after `since`. */
  add(push: PendingPush, since: number): void {
    if (isName(push.id)) {
      this.log.names.hurry();
      this.named.push({ push, since });
      return;
    }
    const { counts, loads } = this;
    if (counts.size >= OLD_SINCES_MAX) counts.clear();
    counts.set(since, (counts.get(since) ?? 0) + 1);
    let load = loads.get(since);
    if (load === undefined) loads.set(since, (load = { lookups: new Deque(), isShared: false, buildTo: 0 }));
    load.isShared ||= this.isShared(since);
    const wanted = this.covers(push.id, since) ? null : this.byKey.add(push, since);
    load.lookups.push({ push, until: this.log.commitIndex, wanted });
  }

  /** Does the work of one turn of the event loop. `steps` limits the steps of the searches by key. */
  step(steps: number): void {
    this.lookUpNames();
    for (const [since, load] of this.loads) {
      this.loads.delete(since);
      if (!load.isShared) continue;
      const isFull = !this.build(since, load);
      this.lookUp(since, load, isFull);
      if (load.lookups.length > 0 || load.buildTo > 0) this.loads.set(since, load);
      // Pushes of one key share a search only if they begin it together.
      if (isFull && load.lookups.length > 0) return;
      break;
    }
    this.byKey.step(steps);
  }

  /** Frees the memory of the parts of the PushIndex that are no longer used. @param now monotonic ms */
  tick(now: number): void {
    if (now < this.dropAt) return;
    this.dropAt = now + INDEX_IDLE_MS;
    this.index.dropUnused();
  }

  private lookUpNames(): void {
    const { log, results } = this;
    for (let count = 0; count < INDEX_TURN_STEPS && log.names.isComplete; count++) {
      const next = this.named.shift();
      if (next === undefined) return;
      const { push, since } = next;
      if (push.ended) continue;
      const index = log.names.find(push.id.session) ?? Infinity;
      const entry = index <= log.commitIndex ? log.entryAt(index) : null;
      if (entry !== null) results.found(push, entry);
      else results.missing(push, log.floor.index > since ? null : log.commitIndex);
    }
  }

  private isShared(since: number): boolean {
    return (this.counts.get(since) ?? 0) > Math.ceil(INDEX_AFTER_SHARE * this.window);
  }

  /**
   * Extends the PushIndex by one batch of entries, if the pushes of `load` need more. Returns false if they
   * do, but the PushIndex is at its memory limit.
   */
  private build(since: number, load: Load): boolean {
    const isBuilt = this.index.reach(since) >= Math.max(load.buildTo, load.lookups.at(0)?.until ?? 0);
    const grows = !isBuilt && this.index.extend(since, Math.min(INDEX_TURN_ENTRIES, this.window));
    if (!grows) load.buildTo = 0;
    return isBuilt || grows;
  }

  private lookUp(since: number, load: Load, isFull: boolean): void {
    const { index } = this;
    const reach = index.reach(since);
    const stepsMax = index.steps + INDEX_TURN_STEPS;
    for (let count = 0; count < INDEX_TURN_ENTRIES && index.steps < stepsMax; count++) {
      const first = load.lookups.at(0);
      if (first === undefined) return;
      const { push, until, wanted } = first;
      if (wanted?.isDone !== true && !push.isCommitted) {
        if (push.ended) load.buildTo = until;
        else if (reach >= until || isFull) this.decide(first, since, reach);
        else return;
      }
      load.lookups.shift();
    }
  }

  private decide({ push, until, wanted }: Lookup, since: number, reach: number): void {
    const entry = this.index.find(push, since);
    const isTrimmed = this.log.floor.index > since;
    if (wanted !== null) this.byKey.drop(wanted);
    if (entry !== null) this.results.found(push, entry);
    // After a trim, search from `since`. A search of only the entries after `reach` would not notice that the
    // push's entry may have been trimmed.
    else if (reach < until) this.byKey.add(push, since, isTrimmed ? since : reach);
    else this.results.missing(push, isTrimmed ? null : reach);
  }
}
