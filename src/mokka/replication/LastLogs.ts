import { EntryKind, KEY_AT, keyEnd } from '../../entry/Entry';
import { keyTextOf, payloadKey } from '../../entry/payload';
import type { LocalLog } from '../log/LocalLog';

/**
 * The steps of searches for keys in one flush. A step may read from disk, and heartbeats wait meanwhile. With
 * fewer, few conditional pushes would share a sync.
 */
export const KEY_STEPS_A_FLUSH = 64;

/** This many steps that find a key to have no log count as one. Such a step rarely reads from disk. */
export const NEW_KEYS_A_STEP = 8;

interface Push {
  readonly payload: Buffer;
}

/** The search for the last log of one push's key. */
interface Search {
  readonly key: Buffer;
  readonly keyText: string;
  /** The number of the key's last log among the entries up to `searchedTo`; 0 if there is none. */
  last: number;
  searchedTo: number;
  /** The pass that runs backwards from `top` to `searchedTo`. It continues under `below`. */
  pass: { readonly top: number; below: number } | null;
}

/**
 * On a leader, for one term: finds the last logs of the keys that conditions name.
 *
 * The store is searched backwards, in steps. If that takes several flushes, the store grows meanwhile, and a
 * further pass searches the new entries. In its term, a leader replaces no entry.
 */
export class LastLogs {
  private readonly searches = new WeakMap<Push, Search>();
  private stepsLeft = KEY_STEPS_A_FLUSH;
  /** The last log number of each key among the staged entries after `stagedAfter`, up to `stagedTo`. */
  private readonly staged = new Map<string, number>();
  private stagedAfter = 0;
  private stagedTo = 0;

  constructor(
    private readonly log: Pick<
      LocalLog,
      'floor' | 'lastIndex' | 'writtenIndex' | 'entryAt' | 'lastStoredOfKey'
    >,
  ) {}

  /** Call it before the proposals of each flush. */
  beginFlush(): void {
    this.stepsLeft = KEY_STEPS_A_FLUSH;
  }

  /**
   * The number of the last log of a push's key, which may be trimmed; 0 if none is found. Returns null if the
   * steps of this flush are used up. A later call continues the search.
   */
  of(push: Push): number | null {
    const { log } = this;
    const search = this.searches.getOrInsertComputed(push, newSearch);
    const staged = this.stagedOf(search.keyText);
    if (staged > 0) return staged;
    while (search.searchedTo < log.writtenIndex && log.floor.index < log.writtenIndex) {
      if (this.stepsLeft <= 0) return null;
      const pass = (search.pass ??= { top: log.writtenIndex, below: log.writtenIndex + 1 });
      const found = log.lastStoredOfKey(search.key, pass.below);
      if (typeof found !== 'number') search.last = found.logNumber;
      else pass.below = found;
      const isDone = typeof found !== 'number' || found <= Math.max(log.floor.index, search.searchedTo) + 1;
      this.stepsLeft -= isDone && search.last === 0 ? 1 / NEW_KEYS_A_STEP : 1;
      if (!isDone) continue;
      search.searchedTo = pass.top;
      search.pass = null;
    }
    return search.last;
  }

  /** The number of a key's last log that is not in the store yet; 0 if there is none. */
  stagedOf(keyText: string): number {
    const { log, staged } = this;
    if (this.stagedAfter !== log.writtenIndex) {
      staged.clear();
      this.stagedAfter = this.stagedTo = log.writtenIndex;
    }
    while (this.stagedTo < log.lastIndex) {
      const entry = log.entryAt(++this.stagedTo);
      if (entry?.kind === EntryKind.Log)
        staged.set(entry.bytes.toString('latin1', KEY_AT, keyEnd(entry.bytes)), entry.logNumber);
    }
    return staged.get(keyText) ?? 0;
  }
}

function newSearch({ payload }: Push): Search {
  const key = payloadKey(payload);
  return { key, keyText: keyTextOf(key), last: 0, searchedTo: 0, pass: null };
}
