import { entryPushId, nameOffset, type Entry } from '../../entry/Entry';
import { halvesOf, isName, SESSION_BYTES, type PushId } from '../../entry/payload';
import { MiB } from '../../limits/bytes';
import { StartError } from '../../shared/errors';
import { NAME_BYTES, type NameList } from '../../storage/NameList';
import type { LogStore } from '../../storage/LogStore';
import { inSteps, type Steps } from '../../storage/search/steps';
import type { LogLimits } from '../context';
import { NameTables } from './NameTables';
import { firstRemembered, type IndexedEntries } from './PushEntries';

/**
 * A table covers this many times REMEMBERED_PUSHES_MAX entries: 2 million, in up to 15 MiB. A look-up misses
 * the processor's cache once for each table, and reads a wrong entry once in 100,000 tables.
 */
const TABLE_WINDOWS = 16;

/** The names of a file that one step puts into tables: a few ms of work. */
const STEP_NAMES = 16_384;

/**
 * Knows the name of every entry and receipt of a node's log (docs/consensus.md, Names). New entries pass
 * here. The names from before a start are loaded in steps: one with each tick, or with each turn of the event
 * loop once a push waits.
 *
 * No name is ever removed from a table. The entry decides: if it was replaced, it has no longer that name.
 */
export class KnownNames {
  private readonly added: NameTables;
  private readonly loaded: NameTables;
  /** The entries from `next` to `loadTo` are still to be loaded. */
  private next = 1;
  private loadTo = 0;
  private loading: Steps<void> | null = null;
  private isAwaited = false;
  /** Set if names are loaded only for a push: the store is slow, or has damage that would stop the node. */
  private waitsForPush: boolean;

  constructor(
    private readonly log: IndexedEntries & { readonly writtenIndex: number; readonly limits: LogLimits },
    private readonly store: LogStore,
    seed: number,
  ) {
    const span = TABLE_WINDOWS * log.limits.REMEMBERED_PUSHES_MAX;
    this.added = new NameTables(span, seed);
    this.loaded = new NameTables(span, seed);
    this.waitsForPush = store.names === undefined;
  }

  /** Whether a name that {@link find} does not find is certainly in no entry or receipt. */
  get isComplete(): boolean {
    return this.next > Math.min(this.loadTo, this.log.writtenIndex);
  }

  /** Whether {@link step} has something to load. */
  get isLoading(): boolean {
    return !this.isComplete && (this.isAwaited || !this.waitsForPush);
  }

  /** Whether the next step must not wait for a tick. */
  get isUrgent(): boolean {
    return this.isAwaited && !this.isComplete;
  }

  /** Notes that a push waits until all names are loaded. */
  hurry(): void {
    this.isAwaited = true;
  }

  /** Begins to load the names of the store's receipts and entries up to an index. */
  load(to: number): void {
    this.next = 1;
    this.loadTo = to;
    this.loading = null;
  }

  /** Takes a new entry, and returns whether it has a name. */
  add({ index, bytes }: Entry): boolean {
    const at = nameOffset(bytes, 0, bytes.length);
    if (at >= 0) this.added.add(bytes.readInt32BE(at), bytes.readInt32BE(at + 4), index);
    return at >= 0;
  }

  /** The index of the last entry or receipt with this session and the nonce 0. */
  find(session: string): number | undefined {
    const { high, low } = halvesOf(session);
    const hasName = (index: number): boolean => {
      const id = this.idAt(index);
      return id?.session === session && isName(id);
    };
    return this.added.find(high, low, hasName) || this.loaded.find(high, low, hasName) || undefined;
  }

  /** Frees the tables of the names that have neither an entry nor a receipt. */
  trim(): void {
    for (const tables of [this.added, this.loaded]) tables.removeBelow(firstRemembered(this.store));
  }

  step(): void {
    if (!this.isLoading) return;
    try {
      if ((this.loading ??= this.loadNext()).next().done === true) this.loading = null;
    } catch (thrown) {
      if (this.isAwaited || !(thrown instanceof StartError) || thrown.code !== 'DATA_DAMAGED') throw thrown;
      this.loading = null;
      this.waitsForPush = true;
    }
  }

  private idAt(index: number): PushId | null {
    const { log, store } = this;
    if (index < firstRemembered(store)) return null;
    if (index <= log.floor.index) return store.receipts?.read(index, 1).at(index)?.push ?? null;
    const entry = log.entryAt(index);
    return entry && entryPushId(entry);
  }

  /** Loads some receipts, the rest of a file, or some entries. */
  private *loadNext(): Steps<void> {
    const { log, store } = this;
    const from = (this.next = Math.max(this.next, firstRemembered(store)));
    const count = log.limits.REMEMBER_STEP_ENTRIES;
    if (from <= log.floor.index && store.receipts !== undefined) {
      const receipts = store.receipts.read(from, count);
      for (; this.next <= receipts.last; this.next++) this.keep(receipts.at(this.next)?.push ?? null);
    } else if (store.names?.has(from) === true) {
      const file = yield* store.names.ofFile(from);
      if (file !== null) yield* this.loadFile(file.names, file.last);
    } else
      for (const entry of store.read(from, MiB, count)) {
        this.keep(entryPushId(entry));
        this.next++;
      }
  }

  private keep(id: PushId | null): void {
    if (id === null || !isName(id)) return;
    const { high, low } = halvesOf(id.session);
    this.loaded.add(high, low, this.next);
  }

  private *loadFile({ first, bytes }: NameList, last: number): Steps<void> {
    yield* inSteps(bytes.length, STEP_NAMES * NAME_BYTES, (from, to) => {
      for (let at = from; at < to; at += NAME_BYTES) {
        const index = first + bytes.readUInt32BE(at + SESSION_BYTES);
        if (index >= this.next) this.loaded.add(bytes.readInt32BE(at), bytes.readInt32BE(at + 4), index);
      }
    });
    this.next = last + 1;
  }
}
