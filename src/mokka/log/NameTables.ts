import { mix } from '../../storage/keys/KeyHash';

/** The share of a full table's slots that are used. A miss then reads five neighbouring slots on average. */
const FILL_MAX = 2 / 3;

/** The first table takes this share of the names that a table can cover: 65,536 names in 384 KiB. */
const FIRST_SHARE = 1 / 32;

/** A table has room for this many times the names of the one before. So few names take little memory. */
const GROWTH = 4;

/**
 * A hash table with open addressing. The low bits of a slot count the entries from `first` on, and are 0 if
 * the slot is free. The others are of the name's hash.
 */
interface Table {
  readonly first: number;
  readonly slots: Int32Array;
  last: number;
  count: number;
}

/**
 * Leads from a name, which is given as the two halves of its session, to its entry. A name takes 6 bytes in a
 * full table. So a table is sometimes wrong about an entry, but never misses one.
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
    const { slots } = table;
    let slot = this.homeOf(high, low, slots);
    while (slots[slot] !== 0) slot = slot + 1 === slots.length ? 0 : slot + 1;
    slots[slot] = (this.hashOf(high, low) & ~this.mask) | (index + 1 - table.first);
    table.last = Math.max(table.last, index);
    table.count++;
  }

  /** Returns the highest index that may have a name, and that `hasName` confirms; 0 if there is none. */
  find(high: number, low: number, hasName: (index: number) => boolean): number {
    const { mask } = this;
    const hash = this.hashOf(high, low);
    let found = 0;
    for (const { first, slots } of this.tables)
      for (let slot = this.homeOf(high, low, slots); slots[slot] !== 0;) {
        const held = slots[slot] ?? 0;
        const index = first + (held & mask) - 1;
        if (((held ^ hash) & ~mask) === 0 && index > found && hasName(index)) found = index;
        slot = slot + 1 === slots.length ? 0 : slot + 1;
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
    const table = { first: index, last: index, count: 0, slots: new Int32Array(Math.ceil(names / FILL_MAX)) };
    tables.push(table);
    return table;
  }

  private homeOf(high: number, low: number, { length }: Int32Array): number {
    return Math.floor((this.hashOf(low, high) >>> 1) * (length / 2 ** 31));
  }

  private hashOf(one: number, other: number): number {
    return mix(mix(mix(one ^ this.seed) + other));
  }
}
