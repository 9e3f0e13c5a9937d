import { decodeCopy, encodeCopy, type StoredPair } from './copy';
import {
  buildErased,
  contentOf,
  EntryKind,
  isPutAt,
  KEY_AT,
  keyEnd,
  kindAt,
  valuedLogAt,
  type Entry,
} from './Entry';
import type { LogPoint } from './LogPoint';
import type { ErasureOrder } from './order';
import { withoutValue } from './payload';

/** An order, prepared for many tests. */
interface Order extends Omit<ErasureOrder, 'keptLogs' | 'keptPrefixes'> {
  readonly keptLogs: ReadonlySet<number>;
  readonly keptPrefixes: readonly Buffer[];
}

/** A node of a tree with one level for each byte of a key. It has the orders whose keys end there. */
interface Branch {
  readonly orders: Order[];
  readonly next: Map<number, Branch>;
}

const NO_VALUE = Buffer.alloc(0);

/** Some orders to erase. A test of an entry takes no longer with thousands of them, and makes no garbage. */
export class OrderSet {
  private readonly root: Branch = newBranch();

  constructor(orders: Iterable<ErasureOrder> = []) {
    for (const order of orders) this.add(order);
  }

  add(order: ErasureOrder): void {
    let branch = this.root;
    for (const byte of Buffer.from(order.key)) branch = branch.next.getOrInsertComputed(byte, newBranch);
    const keptPrefixes = order.keptPrefixes.map((prefix) => Buffer.from(prefix));
    branch.orders.push({ ...order, keptLogs: new Set(order.keptLogs), keptPrefixes });
  }

  /**
   * Whether the entry in a range of bytes has a value to erase.
   *
   * @throws MalformedEntryError for a damaged copy
   */
  covers(bytes: Buffer, start = 0, end = bytes.length): boolean {
    if (kindAt(bytes, start) === EntryKind.Copy)
      return decodeCopy(contentOf(bytes.subarray(start, end))).some((pair) => this.coversPair(pair));
    const logNumber = valuedLogAt(bytes, start);
    if (logNumber === 0) return false;
    return this.coversLog(bytes, start + KEY_AT, keyEnd(bytes, start), logNumber, isPutAt(bytes, start));
  }

  /**
   * The erased form of an entry that this set {@link covers}. Its hash must have been checked: the new
   * checksum would hide any damage.
   *
   * @param previous see {@link buildErased}
   */
  erase(entry: Entry, previous: Pick<LogPoint, 'bytes'> | null): Entry {
    const content = contentOf(entry.bytes);
    if (entry.kind === EntryKind.Log) return buildErased(entry, withoutValue(content), previous);
    const pairs = decodeCopy(content).map((pair): StoredPair =>
      this.coversPair(pair) ? { ...pair, value: NO_VALUE, ttlMs: null, erased: true } : pair,
    );
    return buildErased(entry, encodeCopy(pairs), previous);
  }

  private coversPair({ key, logNumber, erased }: StoredPair): boolean {
    return erased === undefined && this.coversLog(key, 0, key.length, logNumber, true);
  }

  private coversLog(bytes: Buffer, from: number, to: number, logNumber: number, isPut: boolean): boolean {
    let branch: Branch | undefined = this.root;
    for (let at = from; branch !== undefined; at++) {
      for (const order of branch.orders)
        if ((order.isPrefix || at === to) && takes(order, logNumber, isPut) && !keeps(order, bytes, from, to))
          return true;
      branch = at < to ? branch.next.get(bytes[at] ?? 0) : undefined;
    }
    return false;
  }
}

function newBranch(): Branch {
  return { orders: [], next: new Map() };
}

function takes(order: Order, logNumber: number, isPut: boolean): boolean {
  if (logNumber <= order.after || logNumber > order.to) return false;
  return !isPut || (!order.keepsPuts && !order.keptLogs.has(logNumber));
}

function keeps({ keptPrefixes }: Order, bytes: Buffer, from: number, to: number): boolean {
  for (const prefix of keptPrefixes)
    if (from + prefix.length <= to && prefix.every((byte, at) => bytes[from + at] === byte)) return true;
  return false;
}
