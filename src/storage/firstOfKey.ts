import { hasKey, type Entry } from '../entry/Entry';
import { KEY_STEP_BYTES, KEY_STEP_ENTRIES } from '../limits/reads';
import type { LogStore } from './LogStore';

/**
 * One step of a forward search for a key, in any store. If the store lacks {@link LogStore.firstOfKey}, the
 * step scans the next few entries.
 */
export function firstOfKey(store: LogStore, key: Buffer, from: number): Entry | number {
  if (store.firstOfKey !== undefined) return store.firstOfKey(key, from);
  const entries = store.read(from, KEY_STEP_BYTES, KEY_STEP_ENTRIES);
  return entries.find((entry) => hasKey(entry, key)) ?? from + entries.length;
}
