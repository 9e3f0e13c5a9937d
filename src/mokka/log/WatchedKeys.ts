import { WATCHED_KEYS_MAX } from '../../limits/pushes';
import { EntryKind, hasKey, KEY_AT, keyEnd, type Entry } from '../../entry/Entry';
import { keyTextOf, payloadKey } from '../../entry/payload';
import type { LogStore } from '../../storage/LogStore';
import { Deque } from '../../collections/Deque';

/**
 * On a leader, this many steps that find no log of a condition's key count as one. Such a step mostly reads
 * nothing from disk. The pushes whose searches end in one turn of the event loop share a sync.
 */
export const NEW_KEYS_A_STEP = 16;

/** A key whose last log is known or searched for. */
interface WatchedKey {
  readonly keyText: string;
  readonly key: Buffer;
  /** The search continues below this index. From here up to the start of the watch, the key has no log. */
  below: number;
  /**
   * The number of the key's last log, 0 if none was found; null while the search runs. The log may have been
   * trimmed since.
   */
  last: number | null;
  /** The watch may be dropped for another one. */
  isEvictable: boolean;
}

/**
 * The last logs of the keys that conditional pushes name, on a leader. Before such a push is proposed, the
 * store is searched in steps. Entries that are appended meanwhile are checked here. So the condition is
 * checked without a read from disk.
 *
 * Example: a push requires that log 41 is the last of its key. When the watch begins, the store has the
 * entries up to 900, and 901 is staged. The store is searched below 901, some steps in each turn of the event
 * loop. Entry 901 and all later ones are checked here. If one of them has the key, it is the key's last log,
 * and the search ends.
 */
export class WatchedKeys {
  private readonly watched = new Map<string, WatchedKey>();
  private searches = new Deque<WatchedKey>();
  /** The steps that the last call of {@link search} has not used. */
  private stepsLeft = 0;

  constructor(private readonly store: Pick<LogStore, 'lastOfKey' | 'last' | 'floor'>) {}

  /** Whether the last log of some key is searched for. */
  get isSearching(): boolean {
    return this.searches.length > 0;
  }

  /**
   * Returns the number of the last log of a push's key, 0 if there is none, or null if it is not known yet.
   * If the Raft log has been trimmed, and the key has no log after the floor, returns `trimmed`.
   */
  lastOf(payload: Buffer): number | 'trimmed' | null {
    const last = this.watched.get(keyTextOf(payloadKey(payload)))?.last ?? null;
    const { logNumber: floor } = this.store.floor;
    return last !== null && floor > 0 && last <= floor ? 'trimmed' : last;
  }

  /**
   * Returns whether the last log of a push's key is known. If not, a search for it begins.
   *
   * @param staged the entries that are not in the store yet
   * @param isNext whether the push is the next one to be proposed. Then its key is searched for first. If the
   * limit of watches is reached, the oldest watch is dropped.
   */
  watch(payload: Buffer, staged: readonly Entry[], isNext: boolean): boolean {
    const key = payloadKey(payload);
    const keyText = keyTextOf(key);
    const known = this.watched.get(keyText);
    if (known !== undefined) {
      known.isEvictable = false;
      return known.last !== null;
    }
    if (!this.evict(isNext)) return false;
    // This is a copy, because the payload may be a piece of a larger buffer.
    const watch = {
      keyText,
      key: Buffer.from(key),
      below: (this.store.last?.index ?? 0) + 1,
      last: null,
      isEvictable: false,
    };
    this.watched.set(keyText, watch);
    if (isNext) this.searches.insert(0, watch);
    else this.searches.push(watch);
    for (const entry of staged) if (hasKey(entry, key)) this.staged(entry);
    // In a burst beyond the limit of watches, each push would otherwise wait a turn, and take its own sync.
    if (isNext) this.search(this.stepsLeft);
    return this.lastOf(payload) !== null;
  }

  /** A push's condition was checked, so the watch of its key may be dropped. */
  checked(payload: Buffer): void {
    const watch = this.watched.get(keyTextOf(payloadKey(payload)));
    if (watch !== undefined) watch.isEvictable = true;
  }

  /** An entry was appended. */
  staged({ kind, bytes, logNumber }: Entry): void {
    if (this.watched.size === 0 || kind !== EntryKind.Log) return;
    const watch = this.watched.get(bytes.toString('latin1', KEY_AT, keyEnd(bytes)));
    if (watch !== undefined) watch.last = logNumber;
  }

  /** Searches the store, for this number of steps. One that finds that a key has no log counts for less. */
  search(steps: number): void {
    for (this.stepsLeft = steps; this.stepsLeft > 0;) {
      const watch = this.searches.at(0);
      if (watch === undefined) return;
      if (watch.last !== null || this.watched.get(watch.keyText) !== watch) {
        this.searches.shift();
        continue;
      }
      const found = this.store.lastOfKey(watch.key, watch.below);
      if (typeof found !== 'number') watch.last = found.logNumber;
      else if (found > this.store.floor.index + 1) watch.below = found;
      else watch.last = 0;
      this.stepsLeft -= watch.last === 0 ? 1 / NEW_KEYS_A_STEP : 1;
    }
  }

  /** Drops all watches: this node no longer leads, or leads in another term. */
  clear(): void {
    this.watched.clear();
    this.searches = new Deque();
  }

  private evict(isNext: boolean): boolean {
    if (this.watched.size < WATCHED_KEYS_MAX) return true;
    // A watch is dropped too if no push has used it between two of these loops, because its push may have
    // ended.
    for (const watch of this.watched.values())
      if (watch.isEvictable) this.watched.delete(watch.keyText);
      else watch.isEvictable = true;
    if (this.watched.size < WATCHED_KEYS_MAX) return true;
    const [oldest] = this.watched.keys();
    if (!isNext || oldest === undefined) return false;
    this.watched.delete(oldest);
    return true;
  }
}
