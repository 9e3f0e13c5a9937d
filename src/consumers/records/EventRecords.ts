import type { GuardedNode } from '../../mokka/requests/KeptLogs';
import {
  eventKeysOf,
  formatDead,
  parseDead,
  parseWaiting,
  type DeadRecord,
  type EventKeys,
  type WaitingRecord,
} from '../../shared/consumers/eventRecords';

/** Reads the keys of the waiting and the dead events of one generation. Each read is confirmed. */
export class EventRecords {
  readonly keys: EventKeys;

  constructor(
    private readonly pairs: GuardedNode['reads']['pairs'],
    name: string,
    generation: string,
  ) {
    this.keys = eventKeysOf(name, generation);
  }

  /**
   * Goes through the waiting records of all keys, or of one. `take` also gets the end of each record's key.
   */
  async eachWaiting(
    take: (record: WaitingRecord, end: string, pair: number) => void,
    hash?: string,
  ): Promise<void> {
    const start = hash === undefined ? '' : `${hash}/`;
    await this.pairs.eachKey(this.keys.waiting + start, (rest, pair) => {
      const end = start + rest;
      const record = parseWaiting(end);
      if (record !== null) take(record, end, pair);
    });
  }

  /** Goes through the dead events in the log's order, until `take` returns false. */
  async eachDead(take: (record: DeadRecord) => unknown): Promise<void> {
    await this.pairs.eachKey(this.keys.dead, (end, pair) => {
      const record = parseDead(end, pair);
      return record === null || take(record);
    });
  }

  async deadAt(index: number): Promise<DeadRecord | null> {
    const start = formatDead(index);
    let found: DeadRecord | null = null;
    await this.pairs.eachKey(
      this.keys.dead + start,
      (hash, pair) => (found ??= parseDead(start + hash, pair)),
    );
    return found;
  }

  /** The condition that a dead record is still there, and is of the same death. */
  conditionOf(record: DeadRecord): { readonly key: string; readonly ifIndex: number } {
    return { key: this.keyOf(record), ifIndex: record.pair };
  }

  keyOf({ index, hash }: Pick<DeadRecord, 'index' | 'hash'>): string {
    return this.keys.dead + formatDead(index, hash);
  }
}
