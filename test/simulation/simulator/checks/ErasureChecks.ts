import type { KeyOptions } from '../../../../src/api';
import { encodeCopy, type StoredPair } from '../../../../src/entry/copy';
import {
  buildErased,
  contentOf,
  EntryKind,
  entryOrder,
  entryPairs,
  entryPairWrite,
  isErased,
  logParts,
  toLogEntry,
  type Entry,
  type LogEntry,
} from '../../../../src/entry/Entry';
import type { ErasureOrder } from '../../../../src/entry/order';
import type { HeldPairs } from '../pairs/heldPairs';
import type { SimulatedDisk } from '../SimulatedDisk';
import type { SimulatedProcess } from '../SimulatedProcess';

type CommittedOrder = ErasureOrder & { readonly index: number };

/** A value in a committed entry, and bytes by which a search finds it in a file. */
interface Value {
  readonly key: string;
  readonly logNumber: number;
  readonly isPut: boolean;
  readonly trace: Buffer;
}

/**
 * The rules of erasure (docs/consensus.md, Erasure): a member that is done has no erased value, and no other
 * value is lost. The model decides by itself what an order covers.
 */
export class ErasureChecks {
  private readonly orders: CommittedOrder[] = [];
  private readonly requests: KeyOptions[] = [];
  /** For each process: the last order whose values were searched for on its disk. */
  private readonly searched = new WeakMap<SimulatedProcess, number>();

  constructor(
    private readonly world: {
      machine(node: number): { readonly disk: Pick<SimulatedDisk, 'has' | 'readable'> };
      violated(message: string): void;
    },
    private readonly committed: readonly { readonly entry: Entry }[],
  ) {}

  /** The index of the last committed order; 0 if there is none. */
  get lastIndex(): number {
    return this.orders.at(-1)?.index ?? 0;
  }

  requested(keys: KeyOptions): void {
    this.requests.push(keys);
  }

  /** The next entry is committed. An order covers no present pair, and only keys that a user has named. */
  add(entry: Entry, present: HeldPairs, isRestored: boolean): void {
    if (isErased(entry)) this.world.violated(`the entry ${entry.index} is erased before its commit`);
    if (entry.kind !== EntryKind.Order) return;
    const order = { ...entryOrder(entry), index: entry.index };
    this.orders.push(order);
    if (!isRestored && !order.keepsPuts && !this.requests.some((keys) => isOrderOf(keys, order)))
      this.world.violated(`nobody has asked for the order at ${order.index}`);
    for (const { key, index } of present.values())
      if (covers(order, { key, logNumber: index, isPut: true }))
        this.world.violated(`the order at ${order.index} covers the present pair ${key}`);
  }

  /** Whether a committed order covers a put. */
  coversPut(key: string, logNumber: number): boolean {
    return this.isCovered({ key, logNumber, isPut: true });
  }

  /** After an event of a process, when its writes are settled. */
  check(process: SimulatedProcess): void {
    if (this.orders.length === 0) return;
    const { erasedTo } = process.mokka['erasure'].eraser;
    const done = this.orders.filter(({ index }) => index <= erasedTo);
    const last = done.at(-1)?.index ?? 0;
    if (last <= (this.searched.get(process) ?? 0)) return;
    this.searched.set(process, last);
    this.expectNoTrace(process.node, done);
    this.checkDisk(process.node);
  }

  /** Checks a node that an answer to a user calls done. */
  expectDone(node: number, keys: KeyOptions, to: number): void {
    const order = this.orders.find((each) => isOrderOf(keys, each) && each.to === to);
    if (order !== undefined) this.expectNoTrace(node, [order]);
    else if (to > 0) this.world.violated(`an erasure up to ${to} is answered without its order`);
  }

  /** Each erased entry of a node has lost only covered values, and fits only after its predecessor. */
  checkDisk(node: number): void {
    if (this.orders.length === 0) return;
    for (const entry of this.world.machine(node).disk.readable.filter(isErased)) {
      const original = this.committed[entry.index - 1]?.entry;
      const kept = valuesOf(entry);
      const lost = (original === undefined ? [] : valuesOf(original)).find(
        (value) => !this.isCovered(value) && !kept.some(({ trace }) => trace.equals(value.trace)),
      );
      if (original === undefined || lost !== undefined)
        this.world.violated(`node ${node} has lost a value at ${entry.index} that no order covers`);
      const previous = this.committed[entry.index - 2]?.entry ?? null;
      if (!buildErased(entry, contentOf(entry.bytes), previous).bytes.equals(entry.bytes))
        this.world.violated(`node ${node} has an erased entry at ${entry.index} that fits into any history`);
    }
  }

  /**
   * Checks a log that a node has returned, and gives it its value back for the clients' history.
   *
   * @param knownTo the node's commitIndex when the read began
   */
  restored(log: LogEntry, knownTo: number): LogEntry {
    const original = this.committed.find(({ entry }) => entry.logNumber === log.index)?.entry;
    if (this.orders.length === 0 || original === undefined) return log;
    const order = this.orders.find((each) => valuesOf(original).some((value) => covers(each, value)));
    if (log.erased === true && (order === undefined || log.log.value.value !== '' || 'kv' in log))
      this.world.violated(`log ${log.index} is wrongly returned as erased`);
    if (log.erased === undefined && (order?.index ?? Infinity) <= knownTo)
      this.world.violated(`log ${log.index} is returned with its erased value`);
    return log.erased === true ? { ...toLogEntry(original), hash: log.hash } : log;
  }

  private isCovered(value: Omit<Value, 'trace'>): boolean {
    return this.orders.some((order) => covers(order, value));
  }

  private expectNoTrace(node: number, orders: readonly CommittedOrder[]): void {
    const { disk } = this.world.machine(node);
    for (const { entry } of this.committed)
      for (const value of valuesOf(entry))
        if (orders.some((order) => covers(order, value)) && disk.has(value.trace))
          this.world.violated(`node ${node} is done, and has the value of ${value.key} at ${entry.index}`);
  }
}

function isOrderOf({ key, keyPrefix }: KeyOptions, order: ErasureOrder): boolean {
  return order.key === (order.isPrefix ? keyPrefix : key);
}

function covers(order: ErasureOrder, { key, logNumber, isPut }: Omit<Value, 'trace'>): boolean {
  if (order.isPrefix ? !key.startsWith(order.key) : key !== order.key) return false;
  if (isPut && (order.keepsPuts || order.keptLogs.includes(logNumber))) return false;
  return (
    logNumber > order.after &&
    logNumber <= order.to &&
    !order.keptPrefixes.some((kept) => key.startsWith(kept))
  );
}

function valuesOf(entry: Entry): Value[] {
  if (entry.kind === EntryKind.Copy) return entryPairs(entry).map(valueOfCopied);
  const write = entryPairWrite(entry);
  if (entry.kind !== EntryKind.Log || isErased(entry) || write === 'delete') return [];
  const { key, value } = logParts(entry);
  // Without a value, the erased form has the same payload. The header shows the difference.
  const trace = value.length === 0 ? entry.bytes : contentOf(entry.bytes);
  return [{ key, logNumber: entry.logNumber, isPut: write === 'put', trace }];
}

function valueOfCopied(pair: StoredPair): Value {
  return { key: pair.key.toString(), logNumber: pair.logNumber, isPut: true, trace: encodeCopy([pair]) };
}
