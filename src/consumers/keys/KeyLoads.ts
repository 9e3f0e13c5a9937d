import { KEY_LOADS_MAX } from '../../limits/work';
import { TrimmedError } from '../../shared/requestErrors';
import type { Backlog } from '../backlog/Backlog';
import type { BehindKey } from '../backlog/BehindKey';
import type { EventReads } from '../backlog/EventReads';
import type { Saves } from '../backlog/Saves';
import type { RecordStore } from '../records/RecordStore';
import { trimmedEvents, trimmedKey } from '../records/workErrors';
import type { Notices } from './Notices';
import { StoppedKeys } from './StoppedKeys';

export interface LoadParts {
  readonly store: RecordStore;
  readonly backlog: Backlog;
  readonly reads: EventReads;
  readonly saves: Saves;
  readonly notices: Notices;
  /** Ends the work with an error. */
  readonly fail: (thrown: unknown) => void;
}

/** Reads the events of keys that have none in memory. A key whose first event is trimmed stops. */
export class KeyLoads {
  private count = 0;
  private readonly stopped: StoppedKeys;

  constructor(
    private readonly parts: LoadParts,
    /** Gets each key that may go on, and null when one has stopped. */
    private readonly onLoaded: (key: BehindKey | null) => void,
    private readonly onStopped: (key: BehindKey) => void,
  ) {
    this.stopped = new StoppedKeys(parts, (resumed) => {
      parts.saves.progressChanged();
      for (const key of resumed) onLoaded(key);
    });
  }

  get isFull(): boolean {
    return this.count >= KEY_LOADS_MAX;
  }

  hasStopped(key: BehindKey): boolean {
    return this.stopped.has(key);
  }

  add(key: BehindKey): void {
    this.count++;
    this.load(key).then((isLoaded) => {
      this.count--;
      this.onLoaded(isLoaded ? key : null);
    }, this.parts.fail);
  }

  /** Lets the stopped keys go on, if an operator has accepted their loss. */
  resume(): void {
    this.stopped.resume().catch(this.parts.fail);
  }

  private async load(key: BehindKey): Promise<boolean> {
    const { store, backlog, reads, saves, notices } = this.parts;
    try {
      await reads.load(key);
      return true;
    } catch (thrown) {
      if (!(thrown instanceof TrimmedError)) throw thrown;
      const isAccepted = await store.acceptsTrim(thrown.floor);
      if (backlog.isInLogOrder && !isAccepted) throw trimmedEvents(store.name, key.first, thrown.floor);
      this.onStopped(key);
      backlog.failures.delete(key.first);
      saves.progressChanged();
      this.stopped.add(key, thrown.floor);
      this.resume();
      if (!isAccepted)
        notices.add(trimmedKey(store.name, key.name, key.first, thrown.floor), () => this.hasStopped(key));
      return false;
    }
  }
}
