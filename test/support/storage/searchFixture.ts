import { EntryKind, hasKeyPrefix } from '../../../src/entry/Entry';
import { searchPrefix } from '../../../src/mokka/requests/keyFilter';
import type { DurableLogStore } from '../../../src/storage/durable/DurableLogStore';

/** Does the background work on a store's search indexes, for at most this number of steps. */
export function workOn(store: DurableLogStore, steps = Infinity): void {
  const { indexing } = store.prefixSearch;
  for (let left = steps; left > 0 && indexing.work !== null; left--) indexing.step();
}

/** One turn of a node's search for a prefix, as if all logs were committed. `read` counts the logs. */
export function prefixTurn(store: DurableLogStore, prefix: Buffer, from: number) {
  const end = (store.last?.logNumber ?? 0) + 1;
  let read = 0;
  const readFrom = (logNumber: number, maxBytes: number, maxCount: number) => {
    const entries = store.read(store.indexOfLog(logNumber) ?? Infinity, maxBytes, maxCount);
    read += entries.length;
    return entries.filter(({ kind }) => kind === EntryKind.Log);
  };
  const candidates = (bytes: Buffer, logNumber: number) =>
    logNumber >= end ? { first: end, count: 0 } : store.prefixSearch.candidates(bytes, logNumber);
  const { entries, next } = searchPrefix({ candidates, readFrom }, prefix, from, (first) =>
    readFrom(first, 1000, 8),
  );
  if (next <= from) throw new Error(`a turn from ${from} leads to ${next}`);
  return { numbers: entries.map(({ logNumber }) => logNumber), next, read };
}

/** The numbers of all logs with a prefix, and how many logs the search has read. */
export function searchedPrefix(
  store: DurableLogStore,
  prefix: Buffer | string,
  from = store.floor.logNumber + 1,
) {
  const found = { numbers: [] as number[], read: 0 };
  for (let at = from; at <= (store.last?.logNumber ?? 0);) {
    const { numbers, next, read } = prefixTurn(store, Buffer.from(prefix), at);
    found.numbers.push(...numbers);
    found.read += read;
    at = next;
  }
  return found;
}

/** The numbers of all logs with a prefix, by a plain scan. */
export function scannedPrefix(store: DurableLogStore, prefix: Buffer | string): number[] {
  const entries = store.read(store.floor.index + 1, Infinity, Infinity);
  return entries
    .filter((entry) => hasKeyPrefix(entry, Buffer.from(prefix)))
    .map(({ logNumber }) => logNumber);
}
