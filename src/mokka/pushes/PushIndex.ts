import { entryPushId, hasKey, type Entry } from '../../entry/Entry';
import { payloadKey, type PushId } from '../../entry/payload';
import { KEY_STEP_BYTES } from '../../limits/reads';
import type { ReadableLog } from '../log/LocalLog';
import type { StagedPush } from '../log/PushEntries';
import { MiB } from '../../limits/bytes';

/**
 * Parts of the index of push ids. They cover 12 million entries in 64 MiB, which a node with 512 MiB can
 * spare. Later entries are searched by key.
 */
export const INDEX_PARTS_MAX = 16;

/** Bytes of entries that are read to build the index of push ids in one turn of the event loop. */
const INDEX_TURN_BYTES = MiB;

/** The push ids of the entries after `from`, up to `to`. */
interface Part {
  readonly from: number;
  to: number;
  /**
   * A hash table with open addressing. The low bits of a bucket are an entry's distance from `from`, and 0 if
   * the bucket is free. The high bits are those of the id's hash.
   */
  readonly table: Int32Array;
  wasUsed: boolean;
}

/** The highest load factor of a hash table. A miss then probes about eight buckets. */
const FILL_MAX = 0.75;

/**
 * Maps the id of a push to its committed entry, for the parts of the log that searches need. It is built from
 * the node's own log, and is only in memory. Committed entries never change, so it holds under every leader.
 *
 * It keeps only a few bits of each id's hash, so each candidate entry is read and compared. It never misses
 * an entry that it covers.
 */
export class PushIndex {
  /** The work of all calls of {@link find}, in steps of a search by key. Only this class sets it. */
  steps = 0;
  /** Part n may have the entries after n * partEntries. */
  private readonly parts = new Map<number, Part>();
  private readonly mask: number;

  /** @param seed a random seed for the hash, so that callers cannot choose ids that collide */
  constructor(
    private readonly log: Pick<ReadableLog, 'commitIndex' | 'floor' | 'entryAt'>,
    private readonly partEntries: number,
    private readonly seed: number,
  ) {
    this.mask = 2 ** Math.ceil(Math.log2(partEntries / FILL_MAX)) - 1;
  }

  /** Returns the index up to which all entries after `since` are covered or trimmed. */
  reach(since: number): number {
    for (let at = Math.max(since, this.log.floor.index); ;) {
      const part = this.parts.get(this.numberAfter(at));
      if (part === undefined || part.from > at) return at;
      part.wasUsed = true;
      if (part.to <= at) return at;
      at = part.to;
    }
  }

  /**
   * Reads at most `count` entries, to raise the {@link reach}. Returns false if there is no memory for them.
   */
  extend(since: number, count: number): boolean {
    const { log, mask } = this;
    const reach = this.reach(since);
    const part = this.partAfter(reach);
    if (part === null) return false;
    const { table } = part;
    part.to = Math.max(part.to, log.floor.index);
    const end = Math.min(log.commitIndex, part.to + count, (this.numberAfter(reach) + 1) * this.partEntries);
    for (let bytes = 0; part.to < end && bytes < INDEX_TURN_BYTES; part.to++) {
      const entry = log.entryAt(part.to + 1);
      bytes += entry?.bytes.length ?? 0;
      const id = entry && entryPushId(entry);
      if (id === null) continue;
      const hash = hashOf(id, this.seed);
      let bucket = hash & mask;
      while (table[bucket] !== 0) bucket = (bucket + 1) & mask;
      table[bucket] = (hash & ~mask) | (part.to + 1 - part.from);
    }
    return true;
  }

  /**
   * Returns the first entry after `since` with the id and the key of a push. null: there is none up to the
   * {@link reach}.
   */
  find(push: StagedPush, since: number): Entry | null {
    const { mask } = this;
    const hash = hashOf(push.id, this.seed);
    for (let number = this.numberAfter(Math.max(since, this.log.floor.index)); ; number++) {
      const part = this.parts.get(number);
      if (part === undefined) return null;
      for (let bucket = hash & mask; part.table[bucket] !== 0; bucket = (bucket + 1) & mask) {
        const held = part.table[bucket] ?? 0;
        const index = part.from + (held & mask);
        const entry = ((held ^ hash) & ~mask) === 0 && index > since ? this.entryOf(push, index) : null;
        if (entry !== null) return entry;
      }
    }
  }

  /** Frees the parts that no search has needed since the last call. */
  dropUnused(): void {
    for (const [number, part] of this.parts)
      if (part.wasUsed) part.wasUsed = false;
      else this.parts.delete(number);
  }

  private entryOf({ id, payload }: StagedPush, index: number): Entry | null {
    const entry = this.log.entryAt(index);
    if (entry === null) return null;
    this.steps += 1 + Math.floor(entry.bytes.length / KEY_STEP_BYTES);
    const stored = entryPushId(entry);
    const hasId = stored?.session === id.session && stored.nonce === id.nonce;
    return hasId && hasKey(entry, payloadKey(payload)) ? entry : null;
  }

  private partAfter(index: number): Part | null {
    const number = this.numberAfter(index);
    const known = this.parts.get(number);
    if (known !== undefined && known.from <= index) return known;
    if (known === undefined && this.parts.size >= INDEX_PARTS_MAX) return null;
    // A part that begins after `index` is rebuilt. It then begins at the start of its range, so this happens
    // once.
    const from = known === undefined ? index : number * this.partEntries;
    const part = { from, to: from, table: new Int32Array(this.mask + 1), wasUsed: true };
    this.parts.set(number, part);
    return part;
  }

  private numberAfter(index: number): number {
    return Math.floor(index / this.partEntries);
  }
}

function hashOf({ session, nonce }: PushId, seed: number): number {
  let hash = seed;
  for (let at = 0; at < session.length; at++) hash = mix(hash ^ session.charCodeAt(at));
  return mix(mix(mix(hash ^ nonce) ^ (nonce / 2 ** 32)));
}

/** Spreads 32 bits. The factor is the fractional part of the golden ratio. */
function mix(bits: number): number {
  const product = Math.imul(bits, 0x9e3779b1);
  return product ^ (product >>> 15);
}
