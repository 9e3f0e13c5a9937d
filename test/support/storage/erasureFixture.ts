import { buildEntry, EntryKind, type Entry } from '../../../src/entry/Entry';
import { encodeOrder, type ErasureOrder } from '../../../src/entry/order';

/** An order for all logs of a key, unless `more` says otherwise. */
export function orderOf(key: string, more: Partial<ErasureOrder> = {}): ErasureOrder {
  return {
    key,
    isPrefix: false,
    after: 0,
    to: 2 ** 40,
    keepsPuts: false,
    keptLogs: [],
    keptPrefixes: [],
    ...more,
  };
}

/** The entry of an order that covers the logs up to `last`. */
export function orderAfter(last: Entry, key: string, more: Partial<ErasureOrder> = {}): Entry {
  const content = encodeOrder(orderOf(key, { to: last.logNumber, ...more }));
  return buildEntry({ ...last, index: last.index + 1 }, content, last, undefined, EntryKind.Order);
}
