import type { TransactionLog } from '../../api';
import { Deque } from '../../collections/Deque';
import {
  FREE_RECORDS_SHARE,
  RECORDS_A_WRITE_MAX,
  REWRITE_BURST_BYTES,
  REWRITE_BYTES_A_SECOND,
  SAVE_INTERVAL_MS,
} from '../../limits/work';
import { formatWaiting, isPause, type Death } from '../../shared/consumers/eventRecords';
import { formatRecord } from '../../shared/consumers/records';
import { TransactionRefusedError } from '../../shared/requestErrors';
import type { RecordStore } from '../records/RecordStore';
import type { Backlog } from './Backlog';
import type { BehindKey } from './BehindKey';
import { ownerOf } from './Revivals';

const MS_A_BYTE = 1000 / REWRITE_BYTES_A_SECOND;

/** The transactions in flight. With one, a distant cluster would save few records a second. */
const WRITES_AT_ONCE = 4;

/** A key that has no turn until the death of this event is stored. */
interface Dying {
  readonly key: BehindKey;
  readonly index: number;
  /** The put of its record. */
  readonly log: TransactionLog;
  readonly onDead: () => void;
}

/**
 * Writes the records of single events: only those that have changed. A new wait of the same event has a
 * budget, because each write repeats its error, and a waiting event holds retention back.
 */
export class RecordWrites {
  /** When deferred records may be written, monotonic ms. Only this class sets it. */
  dueAt = Infinity;
  /** The keys that wait again, the one that was deferred first at the start. */
  readonly repeated = new Set<BehindKey>();
  readonly dying = new Set<Dying>();
  /** Whether the cluster had no room for a record, of each kind. */
  private readonly lacksRoom = { waiting: false, dead: false };
  /** The logs that the next progress relies on. Those of one key are stored together. */
  private readonly pending = new Deque<readonly TransactionLog[]>();
  /** The budget is used up until this time, monotonic ms. */
  private spentUntil = -Infinity;

  constructor(
    private readonly store: RecordStore,
    private readonly backlog: Backlog,
  ) {}

  get isFull(): boolean {
    return this.lacksRoom.waiting || this.lacksRoom.dead;
  }

  get hasWork(): boolean {
    return this.pending.length + this.backlog.changed.size > 0;
  }

  refillBudget(): void {
    this.spentUntil = -Infinity;
  }

  /** Deletes a pair that is of no use, before the next progress. */
  drop(key: string): void {
    this.pending.push([{ key, value: '', kv: 'delete' }]);
  }

  /** Takes the death of a key's first event, for the next save. */
  addDeath(key: BehindKey, death: Death, onDead: () => void): void {
    const index = key.first;
    const record = this.store.events.keyOf({ index, hash: ownerOf(key.hash) });
    this.dying.add({ key, index, log: { key: record, value: formatRecord(death), kv: 'put' }, onDead });
  }

  /** Stores each death with a mark, so no later event of its key can come first. Those without room stay. */
  async writeDeaths(): Promise<void> {
    const { store, backlog, dying } = this;
    for (;;) {
      const fits = this.roomFor('dead');
      const isOver = ({ key, index }: Dying): boolean =>
        store.isSkipped(index) || backlog.isDone(key.hash, index);
      // A revived event only replaces its record.
      const mayEnd = (each: Dying): boolean => isOver(each) || each.key.revived !== null || fits(each.log);
      const some = dying.values().filter(mayEnd).take(RECORDS_A_WRITE_MAX).toArray();
      if (some.length === 0) break;
      const dead = some.filter((each) => !isOver(each));
      const dropped = dead.length > 0 ? await this.storeDeaths(dead) : undefined;
      for (const each of dropped === undefined ? some : [dropped]) {
        dying.delete(each);
        each.onDead();
      }
    }
    this.lacksRoom.dead = dying.size > 0;
  }

  /**
   * Makes the logs for the present state of the changed keys. From now on, the progress leaves out each key
   * that gets a record. Returns whether one does.
   */
  prepare(): boolean {
    const { backlog, repeated } = this;
    const now = performance.now();
    const { size } = backlog.recorded;
    const fits = this.roomFor('waiting');
    this.lacksRoom.waiting = false;
    for (const key of backlog.changed) {
      const put = this.putOf(key);
      // A key without room stays in the progress.
      if (put !== null && key.record === null && (this.lacksRoom.waiting ||= !fits(put.log))) continue;
      backlog.changed.delete(key);
      this.replace(key, put);
    }
    this.spentUntil = Math.max(this.spentUntil, now - REWRITE_BURST_BYTES * MS_A_BYTE);
    for (const key of repeated) {
      if (this.spentUntil > now) break;
      this.spentUntil += MS_A_BYTE * this.replace(key, this.putOf(key));
    }
    this.dueAt = this.isFull ? now + SAVE_INTERVAL_MS : repeated.size > 0 ? this.spentUntil : Infinity;
    return backlog.recorded.size > size;
  }

  /** Stores what is prepared. After an error, the next call repeats the last writes in their order. */
  async write(): Promise<void> {
    const { pending } = this;
    while (pending.length > 0) {
      const length = Math.min(pending.length, WRITES_AT_ONCE * RECORDS_A_WRITE_MAX);
      const records = Array.from({ length }, (_, at) => pending.at(at) ?? []);
      const writes = [];
      while (records.length > 0) writes.push(this.store.write(records.splice(0, RECORDS_A_WRITE_MAX).flat()));
      await Promise.all(writes);
      for (let left = length; left > 0; left--) pending.shift();
    }
  }

  /** Stores nothing if an operator has dropped the record of a revived one meanwhile. Returns that one. */
  private async storeDeaths(dead: readonly Dying[]): Promise<Dying | undefined> {
    const { store, backlog } = this;
    backlog.hasDead = true;
    const logs = dead.map(({ log }) => log);
    const mark = store.markOf(dead.map(({ key, index }) => ({ keyHash: key.hash, index })));
    const records = dead.flatMap(({ key }) => key.revived?.at(0) ?? []);
    try {
      await store.write(
        [mark, ...logs],
        records.map((record) => store.events.conditionOf(record)),
      );
      return undefined;
    } catch (thrown) {
      const refused = thrown instanceof TransactionRefusedError ? thrown.key : null;
      const dropped = dead.find(({ log }) => log.key === refused);
      if (dropped === undefined) throw thrown;
      return dropped;
    }
  }

  /** Returns null if the key needs no record. */
  private putOf(key: BehindKey): { end: string; log: TransactionLog } | null {
    const { hash, first, wait, record, revived } = key;
    const { kind = 'ready', attempts = 0, dueAt = 0, error = '' } = wait ?? {};
    if (first === Infinity || (kind === 'ready' && (record === null || revived !== null))) return null;
    // A later event changes that, and the error of a failure could not be written again.
    const isOnly = isPause({ kind }) && key.hasOnlyOne;
    const end = formatWaiting({ hash, index: first, kind, attempts, dueAt: Math.ceil(dueAt), isOnly });
    return {
      end,
      log: { key: this.store.events.keys.waiting + end, value: formatRecord({ error }), kv: 'put' },
    };
  }

  /** Returns the bytes that it adds to the log. */
  private replace(key: BehindKey, put: ReturnType<RecordWrites['putOf']>): number {
    this.repeated.delete(key);
    const isSameKey = key.record === (put?.end ?? null);
    if (isSameKey && (put === null || (key.wait?.error ?? '') === '')) return 0;
    const logs: TransactionLog[] = put === null ? [] : [put.log];
    if (key.record !== null && !isSameKey)
      logs.push({ key: this.store.events.keys.waiting + key.record, value: '', kv: 'delete' });
    this.pending.push(logs);
    if (key.wait !== null) key.wait.error = '';
    if (put === null) key.record = null;
    else this.backlog.record(key, put.end);
    return logs.reduce((sum, log) => sum + bytesOf(log), 0);
  }

  /** Returns a function that takes room for one more record, and says whether there was some. */
  private roomFor(kind: keyof typeof FREE_RECORDS_SHARE): (log: TransactionLog) => boolean {
    const { count, bytes, countMax, bytesMax } = this.store.allRecords;
    const share = 1 - FREE_RECORDS_SHARE[kind];
    const room = { count: share * countMax - count, bytes: share * bytesMax - bytes };
    return (log) => --room.count >= 0 && (room.bytes -= bytesOf(log)) >= 0;
  }
}

function bytesOf({ key, value }: TransactionLog): number {
  return Buffer.byteLength(key) + Buffer.byteLength(value);
}
