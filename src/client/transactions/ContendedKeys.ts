import type { LogEntry } from '../../shared/contract';
import { inBackground } from '../waits';
import { KeyTurns } from './KeyTurns';
import type { Condition } from './Read';

/**
 * The keys on which one client's transactions take turns. Few keys can be busy at once. On further keys,
 * transactions retry after a pause.
 */
export const CLIENT_CONTENDED_KEYS_MAX = 1_024;

/** A contended key is forgotten, with its last value, when it was not read for one to two such times, ms. */
export const CLIENT_CONTENDED_MS = 5_000;

/**
 * The keys on which the transactions of one client take turns. A key is contended from a conflict of a
 * transaction that changes it, until it is no longer read.
 */
export class ContendedKeys {
  private readonly keys = new Map<string, { readonly turns: KeyTurns; wasUsed: boolean }>();

  /** The turns of a key that is about to be read; null if it has none now. */
  turnsOf(key: string): KeyTurns | null {
    const known = this.keys.get(key);
    if (known === undefined) return null;
    known.wasUsed = true;
    return known.turns.isOpen ? known.turns : null;
  }

  /** A transaction that changes this key had a conflict on it. Returns whether the key has turns now. */
  conflicted(key: string): boolean {
    const { keys } = this;
    if (keys.size === 0) inBackground(CLIENT_CONTENDED_MS, this.forgetUnused);
    if (!keys.has(key) && keys.size < CLIENT_CONTENDED_KEYS_MAX)
      keys.set(key, { turns: new KeyTurns(), wasUsed: true });
    return keys.get(key)?.turns.open() ?? false;
  }

  /** A commit of this client is confirmed, with a turn or without. Commits are reported in their order. */
  committed(conditions: readonly Condition[], logs: readonly LogEntry[]): void {
    if (this.keys.size === 0) return;
    for (const condition of conditions) {
      const readIndex = 'ifIndex' in condition ? condition.ifIndex : 0;
      this.keys.get(condition.key)?.turns.noteCommit(readIndex, logs.at(-1)?.index ?? 0);
    }
  }

  private readonly forgetUnused = (): void => {
    for (const [key, known] of this.keys)
      if (known.wasUsed || known.turns.holder !== null) known.wasUsed = false;
      else this.keys.delete(key);
    if (this.keys.size > 0) inBackground(CLIENT_CONTENDED_MS, this.forgetUnused);
  };
}
