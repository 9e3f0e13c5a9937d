import { TrimmedError } from '../../shared/requestErrors';
import type { Backlog } from '../backlog/Backlog';
import type { BehindKey } from '../backlog/BehindKey';
import type { EventReads } from '../backlog/EventReads';
import type { RecordStore } from '../records/RecordStore';

/** The keys whose first events were trimmed. They get no slot until an operator has accepted the loss. */
export class StoppedKeys {
  private readonly keys = new Set<BehindKey>();
  /** The highest floor that a read for these keys has met. */
  private floor = 0;
  private isSearching = false;

  constructor(
    private readonly parts: {
      readonly store: RecordStore;
      readonly backlog: Backlog;
      readonly reads: EventReads;
    },
    /** Gets those of the resumed keys that have more events. */
    private readonly onResumed: (keys: readonly BehindKey[]) => void,
  ) {}

  has(key: BehindKey): boolean {
    return this.keys.has(key);
  }

  add(key: BehindKey, floor: number): void {
    this.keys.add(key);
    this.floor = Math.max(this.floor, floor);
  }

  /** Moves each key to its first event after the skipped logs, if those include all trimmed ones. */
  async resume(): Promise<void> {
    const { store, backlog, reads } = this.parts;
    while (!this.isSearching && this.keys.size > 0 && store.skippedTo >= this.floor) {
      const keys = [...this.keys];
      this.isSearching = true;
      try {
        const firsts = await reads.findFirsts(keys, store.skippedTo + 1);
        for (const key of keys) this.keys.delete(key);
        this.onResumed(keys.filter((key) => backlog.resume(key, firsts.get(key.hash) ?? Infinity)));
      } catch (thrown) {
        if (!(thrown instanceof TrimmedError)) throw thrown;
        this.floor = Math.max(this.floor, thrown.floor);
      }
      this.isSearching = false;
    }
  }
}
