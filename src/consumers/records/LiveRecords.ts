import { entryPairWrite, logParts, type Entry } from '../../entry/Entry';
import type { ConsumerNode } from '../../mokka/requests/ConsumerNode';
import {
  isControl,
  isLeadersLock,
  parseRecord,
  parseRecordKey,
  recordKeysOf,
  recordPrefixOf,
  type Control,
  type Flaw,
  type RecordKeys,
} from '../../shared/consumers/records';
import { workerPairOf, type WorkerPair } from '../../shared/consumers/workerPairs';
import { pairsUnder } from './readConsumers';

/** Gets the records that are no mere state, in the order of the log. */
export interface RecordListener {
  mark(value: string, at: number): void;
  workerEnded(pair: WorkerPair): void;
}

/**
 * A consumer's control pair, lock and workers, as of one position in the log. One reader brings them and the
 * marks, so the end of a worker is never known before that worker's last mark. Only this class sets its
 * fields.
 */
export class LiveRecords {
  readonly keys: RecordKeys;
  /** The index of the last record that was read. */
  position = 0;
  control: { readonly index: number; readonly record: Control | Flaw } | null = null;
  lock: { readonly index: number; readonly isOfLeader: boolean } | null = null;
  /** By their keys. */
  readonly workers = new Map<string, WorkerPair>();
  private haveWorkersChanged = false;

  constructor(
    readonly name: string,
    private readonly reads: ConsumerNode['reads'],
  ) {
    this.keys = recordKeysOf(name);
  }

  /** Reads the pairs, and then their changes. After each step, it yields whether the workers have changed. */
  async *follow(listener: RecordListener, signal: AbortSignal): AsyncGenerator<boolean, void, undefined> {
    await this.readPairs(listener);
    yield true;
    const options = { from: this.position + 1, keyPrefix: recordPrefixOf(this.name), signal, hasPlace: true };
    for await (const entries of this.reads.storedLogs.follow(options)) {
      this.haveWorkersChanged = false;
      for (const entry of entries) if (!signal.aborted) this.take(entry, listener);
      yield this.haveWorkersChanged;
    }
  }

  private async readPairs(listener: RecordListener): Promise<void> {
    const { reads, keys } = this;
    const { index } = await reads.pairs.getMany([keys.lock]);
    // These pairs may be newer than that index. Their earlier changes are then read too, and ignored.
    for (const key of [keys.control, keys.lock]) {
      const pair = await reads.pairs.get(key);
      if (pair !== null) this.change(key, pair.value, pair.index, listener);
    }
    for await (const { key, value, index: at } of pairsUnder(reads, keys.worker))
      this.change(key, value, at, listener);
    this.position = index;
  }

  private take(entry: Entry, listener: RecordListener): void {
    const { key, value } = logParts(entry);
    const write = entryPairWrite(entry);
    const { keys } = this;
    this.position = entry.logNumber;
    if (write === null && key === keys.marks) listener.mark(value.toString(), entry.logNumber);
    else if (write !== null && key !== keys.progress)
      this.change(key, write === 'put' ? value.toString() : null, entry.logNumber, listener);
  }

  /** @param value null for a delete */
  private change(key: string, value: string | null, index: number, listener: RecordListener): void {
    const kind = parseRecordKey(key)?.kind;
    const worker = this.workers.get(key);
    if (kind === 'control' && index > (this.control?.index ?? 0))
      this.control = value === null ? null : { index, record: parseRecord(value, isControl) };
    else if (kind === 'lock' && index > (this.lock?.index ?? 0))
      this.lock = value === null ? null : { index, isOfLeader: isLeadersLock(value) };
    else if (kind === 'worker' && index > (worker?.index ?? 0)) {
      this.haveWorkersChanged = true;
      if (value === null) this.workers.delete(key);
      else this.workers.set(key, workerPairOf({ key, value, index }));
      if (worker !== undefined) listener.workerEnded(worker);
    }
  }
}
