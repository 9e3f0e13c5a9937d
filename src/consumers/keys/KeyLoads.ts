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

interface LoadListener {
  add(key: BehindKey): void;
  /** Passes over the key's first event. */
  drop(key: BehindKey): void;
  endTurn(key: BehindKey): void;
  onReady(): void;
  loadEnded(): void;
}

/** Reads the events of keys that have none in memory. A key whose first event is trimmed stops. */
export class KeyLoads {
  /** The reads in progress. Only this class sets it. */
  count = 0;
  private readonly stopped: StoppedKeys;

  constructor(
    private readonly parts: LoadParts,
    private readonly queue: LoadListener,
  ) {
    this.stopped = new StoppedKeys(parts, (resumed) => {
      parts.saves.progressChanged();
      for (const key of resumed) queue.add(key);
      queue.onReady();
    });
  }

  get isFull(): boolean {
    return this.count >= KEY_LOADS_MAX;
  }

  hasStopped(key: BehindKey): boolean {
    return this.stopped.has(key);
  }

  /** @param place gets the key, unless that stops */
  add(key: BehindKey, place: (key: BehindKey) => void): void {
    this.count++;
    this.load(key).then((isLoaded) => {
      this.count--;
      if (isLoaded) place(key);
      this.queue.loadEnded();
    }, this.parts.fail);
  }

  /** Lets the stopped keys go on, if an operator has accepted their loss. */
  resume(): void {
    this.stopped.resume().catch(this.parts.fail);
  }

  private async load(key: BehindKey): Promise<boolean> {
    const { store, backlog, reads, saves, notices } = this.parts;
    const record = key.revived?.at(0);
    if (record !== undefined) {
      // The control pair lists a skip only for a while, so the record decides.
      const isDropped = (await store.events.deadAt(record.index))?.pair !== record.pair;
      if (key.revived?.at(0) !== record) return true;
      if (isDropped) {
        this.queue.drop(key);
        return false;
      }
    }
    try {
      await reads.load(key);
      return true;
    } catch (thrown) {
      if (!(thrown instanceof TrimmedError)) throw thrown;
      // The dead record of a trimmed event stays until an operator drops it.
      if (key.revived !== null) {
        this.queue.drop(key);
        return false;
      }
      const isAccepted = await store.acceptsTrim(thrown.floor);
      if (backlog.isInLogOrder && !isAccepted) throw trimmedEvents(store.name, key.first, thrown.floor);
      this.queue.endTurn(key);
      key.wait = null;
      saves.waitChanged(key);
      this.stopped.add(key, thrown.floor);
      this.resume();
      if (!isAccepted)
        notices.add(trimmedKey(store.name, key.name, key.first, thrown.floor), () => this.hasStopped(key));
      return false;
    }
  }
}
