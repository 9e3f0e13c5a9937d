/** Reads consumers from their pairs, for operators and for nodes. Any token may have written the values. */
import type { NodePair } from '../contract';
import { BEHIND_KEYS_MAX, ERROR_LENGTH_MAX, INSTANCE_LENGTH_MAX, WORKERS_MAX } from './recordLimits';
import { keyHashOf } from './keyHash';
import {
  isControl,
  isFailure,
  isLock,
  MISSING_PROGRESS,
  neededIn,
  parseProgress,
  parseRecord,
  parseRecordKey,
  type Control,
  type Failure,
  type Progress,
  type RecordFault,
} from './records';
import { shortened } from './shortened';
import { workerPairOf, type WorkerPair } from './workerPairs';
import { countsIn, type WaitingRecord } from './eventRecords';

/** About the length of one key in a progress. */
const BEHIND_KEY_LENGTH = 25;

type RecordPair = Pick<NodePair, 'key' | 'value' | 'index'>;

/** A consumer as of its last save, with the later requests of operators. Only this class sets its fields. */
export class SavedConsumer {
  /** These two are null if the record cannot be used. `fault` then says why. */
  readonly control: Control | null = null;
  progress: Progress | null = null;
  fault: RecordFault | null = MISSING_PROGRESS;
  /** The first log that may be an unfinished event. Even a progress that cannot be used may name it. */
  unfinishedFrom: number | null = null;
  /** The first dead event that is not trimmed. The reader of the records sets it. */
  firstDead = Infinity;
  /** The instance of a release before 0.9.0 that has the lock; null if none has. */
  lockedBy: string | null = null;
  /** Whether a leader has the lock, for the workers. */
  isLockedByLeader = false;
  /** The oldest is first. */
  readonly workers: WorkerPair[] = [];
  /** The failures that a release before 0.9.0 has saved, by the rising indexes of their events. */
  readonly failures = new Map<number, Failure>();
  readonly skipped: ReadonlySet<number>;
  /** The length of the records that this object keeps in memory. */
  length: number;
  private readonly failurePairs = new Map<number, Failure>();
  private firstListed: number | null = null;
  private hashOf: ((key: string) => string) | null = null;

  constructor(
    readonly name: string,
    controlValue: string,
    readonly controlIndex = 0,
  ) {
    const control = parseRecord(controlValue, isControl);
    if (typeof control === 'string') this.fault = { record: 'control', flaw: control };
    else this.control = control;
    this.skipped = new Set(this.control?.skipped);
    this.length = controlValue.length;
  }

  /** Yields the consumers of some pairs, which come in the order of their keys. */
  static async *allOf(
    pairs: AsyncIterable<RecordPair> | Iterable<RecordPair>,
  ): AsyncGenerator<SavedConsumer, void, undefined> {
    let consumer: SavedConsumer | null = null;
    for await (const { key, value, index } of pairs) {
      const record = parseRecordKey(key);
      // A name's keys begin with control, and its failures come before its progress.
      if (record?.kind === 'control') {
        if (consumer !== null) yield consumer;
        consumer = new SavedConsumer(record.name, value, index);
      } else if (consumer === null || record?.name !== consumer.name) continue;
      else if (record.kind === 'failing') consumer.takeFailure(record.index, value);
      else if (record.kind === 'lock') consumer.takeLock(value);
      else if (record.kind === 'worker') consumer.takeWorker({ key, value, index });
      else if (record.kind === 'progress') consumer.takeProgress(value, index);
    }
    if (consumer !== null) yield consumer;
  }

  /** The instance that has worked longest; null if none runs. */
  get instance(): string | null {
    return this.lockedBy ?? this.workers[0]?.instance ?? null;
  }

  /** The first log that trims must keep. */
  get needed(): number | null {
    return this.unfinishedFrom && Math.min(this.unfinishedFrom, this.firstDead);
  }

  /** The first log for which {@link isWaiting} may hold. */
  get waitingFrom(): number {
    const { next = 0, behind = {} } = this.progress ?? {};
    return (this.firstListed ??= Math.max(
      this.unfinishedFrom ?? 0,
      Math.min(next, ...Object.values(behind)),
    ));
  }

  /** Whether it takes no new events until some keys have caught up. */
  get isAtLimit(): boolean {
    const behind = Object.keys(this.progress?.behind ?? {}).length;
    return this.progress?.waits?.isFull === true || behind >= BEHIND_KEYS_MAX;
  }

  /** The age at which its events are due, ms. */
  get minAgeMs(): number {
    return this.progress?.minAgeMs ?? 0;
  }

  /** Adds waiting records to the keys that are behind. A progress of version 2 does not list their keys. */
  addWaiting(records: readonly WaitingRecord[]): void {
    const { progress } = this;
    if (progress === null || records.length === 0) return;
    const behind = Object.assign(Object.create(null) as Record<string, number>, progress.behind);
    for (const record of records) if (countsIn(progress, record)) behind[record.hash] = record.index;
    this.progress = { ...progress, behind };
    this.firstListed = null;
    this.length += records.length * BEHIND_KEY_LENGTH;
  }

  /** Whether one of the consumer's events is neither done nor skipped. See {@link addWaiting}. */
  isWaiting(key: string, index: number): boolean {
    if (this.progress === null || this.isSkipped(index)) return false;
    return index >= this.progress.next || index >= this.firstOf(key);
  }

  /** The first unfinished event of a key that is behind; Infinity for any other key. */
  firstOf(key: string): number {
    if (this.control === null) return Infinity;
    return this.progress?.behind[(this.hashOf ??= keyHashOf(this.control))(key)] ?? Infinity;
  }

  isSkipped(index: number): boolean {
    return index <= (this.control?.skippedTo ?? 0) || this.skipped.has(index);
  }

  private takeFailure(index: number, value: string): void {
    if (this.failurePairs.size >= BEHIND_KEYS_MAX || this.isSkipped(index)) return;
    const failure = parseRecord(value, isFailure);
    if (typeof failure === 'string')
      this.failurePairs.set(index, { attempts: 1, error: `(the record is ${failure})` });
    else if (failure.generation === this.control?.generation)
      this.failurePairs.set(index, {
        attempts: failure.attempts,
        error: shortened(failure.error, ERROR_LENGTH_MAX),
      });
  }

  private takeLock(value: string): void {
    const lock = parseRecord(value, isLock);
    if (typeof lock === 'string') this.lockedBy = `(the record is ${lock})`;
    else if (lock.isOfLeader === true) this.isLockedByLeader = true;
    else this.lockedBy = shortened(lock.instance, INSTANCE_LENGTH_MAX);
  }

  private takeWorker(pair: RecordPair): void {
    if (this.workers.length >= WORKERS_MAX) return;
    const worker = workerPairOf(pair);
    const at = this.workers.findLastIndex(({ index }) => index < worker.index) + 1;
    this.workers.splice(at, 0, worker);
    this.length += worker.key.length + worker.instance.length;
  }

  private takeProgress(value: string, index: number): void {
    const progress = this.control && parseProgress({ value, index }, this.control);
    if (typeof progress === 'string') this.fault = { record: 'progress', flaw: progress };
    else if (progress !== null) {
      this.progress = progress;
      this.fault = null;
    }
    // This also protects a consumer that was reset between the reads of its two records.
    this.unfinishedFrom = this.progress?.needed ?? neededIn(value);
    this.length += value.length;
    const failing = Object.values(this.progress?.behind ?? {}).filter((at) => this.failurePairs.has(at));
    for (const index of failing.sort((a, b) => a - b)) {
      const failure = this.failurePairs.get(index);
      if (failure !== undefined) this.failures.set(index, failure);
      this.length += failure?.error.length ?? 0;
    }
    this.failurePairs.clear();
  }
}
