import { Deque } from '../../collections/Deque';
import { REVIVED, type DeadRecord } from '../../shared/consumers/eventRecords';
import { BehindKey, type EventMemory } from './BehindKey';

/**
 * The dead events that run again. Those of one key form a key of their own, whose hash ends with REVIVED. No
 * progress lists it: such an event is unfinished for as long as its dead record is there.
 */
export class Revivals {
  /** By their hashes. Only this class changes it. */
  readonly keys = new Map<string, BehindKey>();

  constructor(private readonly memory: EventMemory) {}

  /** Returns the event's key, if that is new. */
  add(record: DeadRecord): BehindKey | null {
    const hash = record.hash + REVIVED;
    const known = this.keys.get(hash);
    known?.revived?.push(record);
    if (known !== undefined) return null;
    const key = new BehindKey(hash, this.memory, record.index);
    key.revived = new Deque([record]);
    this.keys.set(hash, key);
    return key;
  }

  /** Lets an event go first that an earlier leader has begun. Returns whether it is there. */
  prefer(key: BehindKey, index: number): boolean {
    const { revived } = key;
    if (index === key.first) return true;
    const at = revived?.list().findIndex((each) => each.index === index) ?? -1;
    const record = revived?.at(at);
    if (revived === null || record === undefined) return false;
    revived.remove(at);
    revived.insert(0, record);
    return true;
  }

  /** One of a key's events is done, is dropped, or is dead again. */
  finish(key: BehindKey, index: number): void {
    const { revived, first } = key;
    if (revived === null || index < first) return;
    // An earlier leader may have handed out a later one.
    const at = index === first ? 0 : revived.list().findIndex((each) => each.index === index);
    if (at >= 0) revived.remove(at);
    if (at === 0) key.unload(revived.at(0)?.index ?? Infinity);
    if (revived.length === 0) this.keys.delete(key.hash);
  }
}

/** The hash of the log's key, also for its revived events. */
export function ownerOf(hash: string): string {
  return hash.endsWith(REVIVED) ? hash.slice(0, -REVIVED.length) : hash;
}
