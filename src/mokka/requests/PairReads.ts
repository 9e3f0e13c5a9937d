import type { NodePairs, Pair, PairPage, PairPageOptions, PairsOfKeys } from '../../api';
import { RecentMap } from '../../collections/RecentMap';
import { entryPairs, isErased, type Entry } from '../../entry/Entry';
import { keyTextOf, keyBytes } from '../../entry/payload';
import { invariant } from '../../shared/errors';
import { RequestError } from '../../shared/requestErrors';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { LIST_BYTES_MAX } from '../../limits/reads';
import { CACHED_PAIR_BYTES_MAX } from '../../limits/pairs';
import type { PairLocation } from '../pairs/PairIndex';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import { checkLimit, checkObject } from './checkRead';
import type { KeyReads, SearchedLogs } from './KeyReads';
import { KiB } from '../../limits/bytes';
import { isReserved, RESERVED_PREFIX } from '../../shared/consumers/records';
import { isHiding } from './keyFilter';

/** Bytes that a page of pairs reads from the log in one turn of the event loop: about a ms of work. */
export const PAIR_TURN_BYTES_MAX = 64 * KiB;

/** The keys that `eachKey` passes in one turn: a few ms of work for its caller. */
const KEYS_A_TURN = 1024;

/** The estimated memory, in bytes, of a cached pair beside its key and value. */
const CACHED_PAIR_BYTES_OWN = 128;

/** Sorts right after all keys under `_mokka/`, since UTF-8 has no such byte. */
const AFTER_RESERVED = `${RESERVED_PREFIX}\xff`;

/** The parts of a node's reads that pairs need. */
export interface ConfirmedLogs extends Pick<SearchedLogs, 'confirmed' | 'turn'> {
  /** Runs a read of the store. @throws RequestError when the node has stopped, or the store is damaged */
  readNow<T>(read: () => T): T;
}

/** The pairs of a page, before their values are read. */
interface Selection {
  readonly locations: readonly PairLocation[];
  readonly hasMore: boolean;
  readonly index: number;
}

/** The locations for the first keys of a `getMany`, before their values are read. */
interface Located {
  /** For each key: the location of its pair, null if it has none, or the error if the key is invalid. */
  readonly found: (PairLocation | null | RequestError)[];
  readonly locations: readonly PairLocation[];
  readonly bytes: number;
  readonly index: number;
}

/**
 * Linearizable reads of pairs. This node's PairIndex locates them, and their values are read from its log.
 */
export class PairReads implements NodePairs {
  /** Bytes of entries that were read since a read last waited for a turn of the event loop. */
  private readBytes = 0;
  /** The pairs that were read last, by the numbers of their puts. Only an erasure changes a put. */
  private cached = new RecentMap<number, Pair>(CACHED_PAIR_BYTES_MAX);
  /** Caches the entry that was read last, because neighbouring pairs are often in the same copy. */
  private lastEntry: Entry | null = null;

  constructor(
    private readonly logs: ConfirmedLogs,
    private readonly log: Pick<ReplicatedLog, 'pairs' | 'localLog'>,
    private readonly slots: Pick<KeyReads, 'withinReadLimit' | 'withinPageLimit'>,
  ) {}

  async get(key: string): Promise<Pair | null> {
    const keyText = keyTextOf(keyBytes(key));
    const read = (): Pair | null | undefined => {
      const location = this.log.pairs.index.get(keyText);
      return location === undefined ? null : this.pairAt(location);
    };
    return this.slots.withinReadLimit(async () => {
      for (;;) {
        const pair = await this.whenComplete(read);
        if (pair !== undefined) return pair;
      }
    });
  }

  getMany(keys: readonly string[]): Promise<PairsOfKeys> {
    const keyTexts = keys.map(keyTextOrRefusal);
    return this.slots.withinReadLimit(async () => {
      // A trim or an erasure during the read can empty the result. The pairs are then located again.
      for (;;) {
        const { found, locations, bytes, index } = await this.whenComplete(() => this.locate(keyTexts));
        const read = (): Promise<Pair[]> => this.pairsAt(locations);
        const isShort = locations.length <= 1 || bytes <= PAIR_TURN_BYTES_MAX;
        const pairs = (await (isShort ? read() : this.slots.withinPageLimit(read))).values();
        const results: PairsOfKeys['results'][number][] = [];
        for (const each of found) {
          const result = each === null || each instanceof RequestError ? each : pairs.next().value;
          if (result === undefined) break;
          results.push(result);
        }
        if (results.length > 0 || keys.length === 0) return { results, index };
      }
    });
  }

  async page(options: PairPageOptions = {}): Promise<PairPage> {
    checkObject(options);
    const { keyPrefix = '', after = '', limit = PAGE_LOGS_MAX } = options;
    checkLimit(limit);
    const prefix = keyTextOrEmpty(keyPrefix);
    const last = keyTextOrEmpty(after);
    return this.slots.withinReadLimit(async () => {
      // A trim or an erasure during the read can empty the page. The pairs are then selected again.
      for (;;) {
        const { locations, hasMore, index } = await this.whenComplete(() =>
          this.select(this.pairsAfter(prefix, last, isHiding(options)), limit),
        );
        const read = (): Promise<Pair[]> => this.pairsAt(locations);
        const pairs = await (locations.length <= 1 ? read() : this.slots.withinPageLimit(read));
        if (pairs.length === locations.length && !hasMore) return { pairs, next: null, index };
        const next = pairs.at(-1)?.key;
        if (next !== undefined) return { pairs, next, index };
      }
    });
  }

  /**
   * Calls `take` for each pair with this prefix, until it returns false. It reads no value, and gives way to
   * other work. `take` gets the rest of the key, which must be ASCII, and the pair's index.
   */
  async eachKey(keyPrefix: string, take: (end: string, index: number) => unknown): Promise<void> {
    const { pairs } = this.log;
    const prefix = keyTextOrEmpty(keyPrefix);
    let from = prefix;
    let { gaps } = pairs;
    const step = (): boolean => {
      let left = KEYS_A_TURN;
      ({ gaps } = pairs);
      pairs.index.each(from, (keyText, logNumber) => {
        if (!keyText.startsWith(prefix)) return false;
        from = keyText;
        return left-- > 0 && take(keyText.slice(prefix.length), logNumber) !== false;
      });
      return left < 0;
    };
    for (let hasMore = await this.whenComplete(step); hasMore;) {
      await this.turn();
      hasMore = pairs.gaps === gaps ? this.logs.readNow(step) : await this.whenComplete(step);
    }
  }

  /** Drops all cached values, because some may be erased. */
  forget(): void {
    this.cached = new RecentMap(CACHED_PAIR_BYTES_MAX);
    this.lastEntry = null;
  }

  /** The committed records of this package, and their limits. */
  get records(): Readonly<Record<'count' | 'bytes' | 'countMax' | 'bytesMax', number>> {
    const { RECORDS_MAX: countMax, RECORD_BYTES_MAX: bytesMax } = this.log.localLog.limits;
    return { ...this.log.pairs.index.records, countMax, bytesMax };
  }

  /** false if this node knows of no committed pair with this prefix. It asks no other node. */
  mayHave(keyPrefix: string): boolean {
    const { isUsed, isBehind, index } = this.log.pairs;
    if (!isUsed) return false;
    const prefix = keyTextOrEmpty(keyPrefix);
    const [first] = index.from(prefix);
    return isBehind || first?.[0].startsWith(prefix) === true;
  }

  /**
   * Runs a read when this node has all pairs, and all entries that were committed before the call. If the
   * floor passes entries that the index needs meanwhile (`CommittedPairs.gaps`), the leader must confirm
   * again. Its first confirmation may be older than the copies of the trimmed pairs.
   */
  async whenComplete<T>(read: () => T): Promise<T> {
    const { logs } = this;
    const { pairs, localLog } = this.log;
    const deadlineAt = performance.now() + localLog.limits.READ_DEADLINE_MS;
    do {
      const { gaps } = pairs;
      await logs.confirmed();
      const { commitIndex } = localLog;
      if (this.readBytes >= PAIR_TURN_BYTES_MAX) await this.turn();
      while (logs.readNow(() => pairs.indexedTo) < commitIndex && performance.now() < deadlineAt)
        await this.turn();
      if (pairs.gaps === gaps && pairs.indexedTo >= commitIndex) return logs.readNow(read);
    } while (performance.now() < deadlineAt);
    throw new RequestError(
      'BUSY',
      'this node is still reading its pairs from the log: try again, here or at another node',
    );
  }

  private locate(keyTexts: readonly (string | RequestError)[]): Located {
    const { pairs, localLog } = this.log;
    const found: Located['found'] = [];
    const locations: PairLocation[] = [];
    let bytes = 0;
    for (const keyText of keyTexts) {
      const location = typeof keyText === 'string' ? pairs.index.get(keyText) : undefined;
      if (location !== undefined) {
        if (locations.length > 0 && bytes + location.bytes > LIST_BYTES_MAX) break;
        bytes += location.bytes;
        locations.push(location);
      }
      found.push(typeof keyText === 'string' ? (location ?? null) : keyText);
    }
    return { found, locations, bytes, index: localLog.logNumberAt(pairs.indexedTo) };
  }

  private *pairsAfter(prefix: string, after: string, hides: boolean): Generator<PairLocation, void> {
    for (const [keyText, location] of this.log.pairs.index.from(after > prefix ? after : prefix)) {
      if (!keyText.startsWith(prefix)) return;
      if (hides && isReserved(keyText)) return yield* this.pairsAfter(prefix, AFTER_RESERVED, false);
      if (keyText !== after) yield location;
    }
  }

  private select(found: Iterable<PairLocation>, limit: number): Selection {
    const { pairs, localLog } = this.log;
    const index = localLog.logNumberAt(pairs.indexedTo);
    const locations: PairLocation[] = [];
    let bytes = 0;
    for (const location of found) {
      bytes += location.bytes;
      if (locations.length === limit || (locations.length > 0 && bytes > LIST_BYTES_MAX))
        return { locations, hasMore: true, index };
      locations.push(location);
    }
    return { locations, hasMore: false, index };
  }

  /**
   * Reads pairs, in several turns of the event loop. The result ends before the first pair whose entry was
   * trimmed or erased meanwhile.
   */
  private async pairsAt(locations: readonly PairLocation[]): Promise<Pair[]> {
    const pairs: Pair[] = [];
    for (const location of locations) {
      if (this.readBytes >= PAIR_TURN_BYTES_MAX) await this.turn();
      if (location.entryIndex <= this.log.localLog.floor.index) break;
      const pair = this.logs.readNow(() => this.pairAt(location));
      if (pair === undefined) break;
      pairs.push(pair);
    }
    return pairs;
  }

  /** Returns undefined if the value is erased. The index then gets a later put or delete of the key. */
  private pairAt(location: PairLocation): Pair | undefined {
    const { logNumber, bytes } = location;
    this.readBytes += bytes;
    const pair = this.cached.get(logNumber) ?? this.readFromLog(location);
    if (pair !== undefined) this.cached.set(logNumber, pair, CACHED_PAIR_BYTES_OWN + bytes);
    return pair;
  }

  private readFromLog({ entryIndex, logNumber }: PairLocation): Pair | undefined {
    if (this.lastEntry?.index !== entryIndex) {
      this.lastEntry = this.log.localLog.entryAt(entryIndex);
      this.readBytes += this.lastEntry?.bytes.length ?? 0;
    }
    const [pair] = this.lastEntry === null ? [] : entryPairs(this.lastEntry, logNumber);
    if (pair === undefined && this.lastEntry !== null && isErased(this.lastEntry)) return undefined;
    invariant(
      pair?.logNumber === logNumber,
      () => `the entry ${entryIndex} does not hold the put ${logNumber}`,
    );
    const { key, value, createdAt, ttlMs } = pair;
    const read = { key: key.toString(), value: value.toString(), index: logNumber, createdAt };
    return ttlMs === null ? read : { ...read, ttlMs };
  }

  private async turn(): Promise<void> {
    await this.logs.turn();
    this.readBytes = 0;
  }
}

function keyTextOrRefusal(key: string): string | RequestError {
  try {
    return keyTextOf(keyBytes(key));
  } catch (thrown) {
    if (thrown instanceof RequestError) return thrown;
    throw thrown;
  }
}

function keyTextOrEmpty(key: string): string {
  return key === '' ? '' : keyTextOf(keyBytes(key));
}
