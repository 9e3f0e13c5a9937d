import { mix } from '../../storage/keys/KeyHash';

/** The share of a full table's slots that are used. A miss then reads five neighbouring slots on average. */
const FILL_MAX = 2 / 3;

/** The first table takes this share of the names that a table can cover: 65,536 names in 480 KiB. */
const FIRST_SHARE = 1 / 32;

/** A table has room for this many times the names of the one before. So few names take little memory. */
const GROWTH = 4;

/**
 * A hash table with open addressing. The low bits of a slot count the entries from `first` on. The others
 * are of the name's hash.
 */
interface Table {
  readonly first: number;
  readonly slots: Int32Array;
  /** One more byte of the hash for each slot; 0 if it is free. A miss seldom reads more than this array. */
  readonly tags: Uint8Array;
  last: number;
  count: number;
}

/**
 * Leads from a name, which is given as the two halves of its session, to its entry. A name takes 7.5 bytes in
 * a full table. So a table is sometimes wrong about an entry, but never misses one.
 */
export class NameTables {
  private tables: Table[] = [];
  private readonly mask: number;

  /**
   * @param span the number of entries that a table covers at most
   * @param seed random, so that nobody can choose names that collide
   */
  constructor(
    private readonly span: number,
    private readonly seed: number,
  ) {
    this.mask = -1 >>> Math.clz32(span - 1);
  }

  add(high: number, low: number, index: number): void {
    const table = this.tableFor(index);
    const { slots, tags } = table;
    const hash = this.hashOf(high, low);
    let slot = homeOf(this.hashOf(low, high), tags);
    while (tags[slot] !== 0) slot = slot + 1 === tags.length ? 0 : slot + 1;
    tags[slot] = tagOf(hash);
    slots[slot] = (hash & ~this.mask) | (index + 1 - table.first);
    table.last = Math.max(table.last, index);
    table.count++;
  }

  /** Returns the highest index that may have a name, and that `hasName` confirms; 0 if there is none. */
  find(high: number, low: number, hasName: (index: number) => boolean): number {
    const { mask } = this;
    const hash = this.hashOf(high, low);
    const place = this.hashOf(low, high);
    const tag = tagOf(hash);
    let found = 0;
    for (const { first, slots, tags } of this.tables)
      for (let slot = homeOf(place, tags); tags[slot] !== 0; slot = slot + 1 === tags.length ? 0 : slot + 1) {
        if (tags[slot] !== tag) continue;
        const held = slots[slot] ?? 0;
        const index = first + (held & mask) - 1;
        if (((held ^ hash) & ~mask) === 0 && index > found && hasName(index)) found = index;
      }
    return found;
  }

  /** Drops the tables whose entries are all below an index. */
  removeBelow(index: number): void {
    this.tables = this.tables.filter(({ last }) => last >= index);
  }

  private tableFor(index: number): Table {
    const { span, tables } = this;
    const last = tables.at(-1);
    const covers = last !== undefined && index >= last.first && index + 1 - last.first < span;
    if (covers && last.count + 1 <= FILL_MAX * last.slots.length) return last;
    const names = Math.min(span, Math.max(FIRST_SHARE * span, GROWTH * (last?.count ?? 0), 1));
    const tags = new Uint8Array(Math.ceil(names / FILL_MAX));
    const table = { first: index, last: index, count: 0, tags, slots: new Int32Array(tags.length) };
    tables.push(table);
    return table;
  }

  private hashOf(one: number, other: number): number {
    return mix(mix(mix(one ^ this.seed) + other));
  }
}

function homeOf(hash: number, { length }: Uint8Array): number {
  return Math.floor((hash >>> 1) * (length / 2 ** 31));
}

function tagOf(hash: number): number {
  return hash & 0xff || 1;
}
