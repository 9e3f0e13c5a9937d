import { contentOf, EntryKind, entryOrder, type Entry } from '../../entry/Entry';
import type { LogPoint } from '../../entry/LogPoint';
import { encodeOrder, type ErasureOrder } from '../../entry/order';
import { OrderSet } from '../../entry/OrderSet';
import { sha256OfBytes } from '../../entry/sha256';
import { DONE_ORDERS_KEPT } from '../../limits/erasure';

interface KnownOrder {
  readonly index: number;
  readonly logNumber: number;
  readonly digest: string;
  /** null once the store has carried it out. */
  order: ErasureOrder | null;
}

/**
 * The orders to erase in a node's Raft log. From its commit until the store has carried it out, an order
 * hides its values from every read.
 */
export class KnownOrders {
  /** The index of the last committed order that this process knows; 0 if there is none. */
  lastCommitted = 0;
  /** The number of the last log before that order. */
  erasedTo = 0;
  /** Called when orders are committed, with those orders. */
  onCommit: (orders: readonly ErasureOrder[]) => void = () => undefined;
  /** Ascending. The done ones come first, and the uncommitted ones last. */
  private readonly list: KnownOrder[] = [];
  private hiding: OrderSet | null = null;
  private doneTo = 0;

  /** Whether {@link hide} may change an entry. */
  get isHiding(): boolean {
    return this.hiding !== null;
  }

  /** Adds the log's next entry, if it is an order. */
  add(entry: Entry): void {
    if (entry.kind !== EntryKind.Order) return;
    const digest = sha256OfBytes(contentOf(entry.bytes));
    this.list.push({ index: entry.index, logNumber: entry.logNumber, digest, order: entryOrder(entry) });
  }

  /** The log's entries from an index on were removed. */
  truncateFrom(from: number): void {
    while ((this.list.at(-1)?.index ?? 0) >= from) this.list.pop();
  }

  commitTo(commitIndex: number): void {
    const { list, lastCommitted } = this;
    if (list.length === 0 || (list.at(-1)?.index ?? 0) <= lastCommitted) return;
    const uncommitted = list.slice(list.findLastIndex(({ index }) => index <= lastCommitted) + 1);
    const committed = uncommitted.filter(({ index }) => index <= commitIndex);
    const last = committed.at(-1);
    if (last === undefined) return;
    this.lastCommitted = last.index;
    this.erasedTo = last.logNumber;
    for (const order of ordersOf(committed)) (this.hiding ??= new OrderSet()).add(order);
    this.onCommit(ordersOf(committed));
  }

  /** The store has carried out the orders up to an index. Returns whether that is new. */
  done(doneTo: number): boolean {
    if (doneTo <= this.doneTo) return false;
    this.doneTo = doneTo;
    const done = this.list.filter(({ index }) => index <= doneTo);
    for (const known of done) known.order = null;
    this.list.splice(0, done.length - DONE_ORDERS_KEPT);
    const left = ordersOf(this.list.filter(({ index }) => index <= this.lastCommitted));
    this.hiding = left.length === 0 ? null : new OrderSet(left);
    return true;
  }

  /** The indexes of the known orders that equal this one. */
  indexesOf(order: ErasureOrder): number[] {
    const digest = sha256OfBytes(encodeOrder(order));
    return this.list.flatMap((known) => (known.digest === digest ? [known.index] : []));
  }

  /** Returns an entry as it will be when all committed orders are carried out. Its hash must be checked. */
  hide(entry: Entry, previous: () => LogPoint | null): Entry {
    return this.hiding?.covers(entry.bytes) === true ? this.hiding.erase(entry, previous()) : entry;
  }
}

function ordersOf(list: readonly KnownOrder[]): ErasureOrder[] {
  return list.flatMap(({ order }) => order ?? []);
}
