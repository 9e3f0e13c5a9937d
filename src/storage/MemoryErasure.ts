import { entryOrder, type Entry } from '../entry/Entry';
import { OrderSet } from '../entry/OrderSet';
import type { ErasureStep, LogStore, StoredErasure } from './LogStore';
import { OrderIndexes } from './OrderIndexes';

/** The erasing of a store whose entries are in an array. One step carries out all committed orders. */
export class MemoryErasure implements StoredErasure {
  readonly problem = null;
  readonly indexes = new OrderIndexes();
  doneTo = 0;

  /** @param entries the store's entries after its floor */
  constructor(
    private readonly store: Pick<LogStore, 'floor' | 'commitIndex' | 'level'>,
    private readonly entries: Entry[],
  ) {}

  get orders(): readonly number[] {
    return this.indexes.between(this.store.floor.index);
  }

  get isDue(): boolean {
    return this.dueTo > this.doneTo;
  }

  step(): ErasureStep {
    const { entries, dueTo } = this;
    const { floor } = this.store;
    const due = this.indexes.between(Math.max(this.doneTo, floor.index), dueTo);
    const orders = new OrderSet(
      due.flatMap((index) => entries[index - floor.index - 1] ?? []).map(entryOrder),
    );
    if (due.length > 0)
      for (const [slot, entry] of entries.entries())
        if (orders.covers(entry.bytes)) entries[slot] = orders.erase(entry, entries[slot - 1] ?? floor);
    this.doneTo = Math.max(this.doneTo, dueTo);
    this.indexes.dropTo(Math.min(dueTo, floor.index));
    return 'worked';
  }

  private get dueTo(): number {
    return this.indexes.dueTo(this.store);
  }
}
