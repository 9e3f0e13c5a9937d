import { entryPairs, entryPairWrite, erasedPairKeys, KEY_AT, keyEnd, type Entry } from '../entry/Entry';
import { keyTextOf } from '../entry/payload';
import { MISSING_PAIRS_MAX } from '../limits/backups';

/**
 * Finds the pairs that a Raft log lacks at its end because their values are erased. No order covers a present
 * pair. So such a log ends before the order, and before the put or delete that replaced the value.
 */
export class MissingPairs {
  /** Whether keys were left out to bound the memory. Only this class sets it. */
  isIncomplete = false;
  private readonly keyTexts = new Set<string>();

  add(entry: Entry): void {
    const { keyTexts } = this;
    for (const key of erasedPairKeys(entry)) {
      if (keyTexts.size < MISSING_PAIRS_MAX) keyTexts.add(keyTextOf(key));
      else this.isIncomplete = true;
    }
    if (keyTexts.size === 0) return;
    const { bytes } = entry;
    if (entryPairWrite(entry) !== null) keyTexts.delete(keyTextOf(bytes.subarray(KEY_AT, keyEnd(bytes))));
    else for (const { key } of entryPairs(entry)) keyTexts.delete(keyTextOf(key));
  }

  get keys(): string[] {
    return Array.from(this.keyTexts, (text) => Buffer.from(text, 'latin1').toString());
  }
}
