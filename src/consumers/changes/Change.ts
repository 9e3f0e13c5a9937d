import type { Condition, TransactionLog } from '../../api';
import type { Entry } from '../../entry/Entry';
import { PUSH_DEADLINE_MS } from '../../limits/pushes';
import type { ConsumerNode } from '../../mokka/requests/ConsumerNode';
import { unusable } from '../../shared/consumers/consumerWords';
import { countsIn, isFailing, type WaitingRecord } from '../../shared/consumers/eventRecords';
import { keyHashOf } from '../../shared/consumers/keyHash';
import { formatControl, recordKeysOf, type Control, type Progress } from '../../shared/consumers/records';
import type { SavedConsumer } from '../../shared/consumers/SavedConsumer';
import { nameOf } from '../backlog/Backlog';
import { EventRecords } from '../records/EventRecords';

/** The records of this many keys are read one by one, in one turn. For more, all records are read. */
const SINGLE_READS_MAX = 256;

interface FirstEvent {
  readonly index: number;
  readonly isFailing: boolean;
}

/** One try to change a consumer, from its records as they were read. */
export class Change {
  readonly name: string;

  constructor(
    readonly node: ConsumerNode,
    readonly consumer: SavedConsumer,
    /** Those of the request's token. */
    readonly prefixes: readonly string[] | undefined,
  ) {
    this.name = consumer.name;
  }

  /** These three throw CHANGE_REFUSED if their record cannot be used. */
  get control(): Control {
    if (this.consumer.control === null) throw unusable(this.consumer);
    return this.consumer.control;
  }

  get progress(): Progress {
    if (this.consumer.progress === null) throw unusable(this.consumer);
    return this.consumer.progress;
  }

  get events(): EventRecords {
    return new EventRecords(this.node.reads.pairs, this.name, this.progress.generation);
  }

  /** undefined if the log is trimmed, or does not exist. */
  logAt(index: number): Entry | undefined {
    const { reads } = this.node;
    return index > reads.floor.logNumber && index <= reads.committedLogNumber
      ? reads.readFrom(index, 1, 1)[0]
      : undefined;
  }

  /**
   * Returns the function that finds the first unfinished event of an event's key, as far as that is saved.
   *
   * @param events the only ones that it will get; null for any
   */
  async firstsOf(events: readonly Entry[] | null): Promise<(event: Entry) => FirstEvent> {
    const { progress, consumer } = this;
    const hashOfName = keyHashOf(this.control);
    const hashOf = (event: Entry): string => hashOfName(nameOf(event));
    const firsts = new Map<string, FirstEvent>();
    const take = (record: WaitingRecord): void => {
      if (countsIn(progress, record))
        firsts.set(record.hash, { index: record.index, isFailing: isFailing(record) });
    };
    await Promise.all(
      (events?.map(hashOf) ?? [undefined]).map((hash) => this.events.eachWaiting(take, hash)),
    );
    return (event) => {
      const hash = hashOf(event);
      const index = progress.behind[hash] ?? progress.next;
      return firsts.get(hash) ?? { index, isFailing: consumer.failures.has(index) };
    };
  }

  /** The skipped events that the leader has not yet saved as done. */
  async pendingSkips(): Promise<number[]> {
    const skipped = (this.control.skipped ?? []).filter((index) => index >= this.progress.needed);
    if (skipped.length === 0) return [];
    const firsts = await this.firstsOf(
      skipped.length <= SINGLE_READS_MAX ? skipped.flatMap((index) => this.logAt(index) ?? []) : null,
    );
    const pending = [];
    for (const [at, index] of skipped.entries()) {
      if (at % SINGLE_READS_MAX === 0) await this.node.reads.turn();
      const event = this.logAt(index);
      if (event === undefined || index >= firsts(event).index) pending.push(index);
    }
    return pending;
  }

  /**
   * Puts the control pair, which is a condition of each write of the leader and the workers.
   *
   * @throws TransactionRefusedError if it has changed since the read; RequestError
   */
  async put(control: Control, more: readonly TransactionLog[] = []): Promise<void> {
    await this.write([
      { key: recordKeysOf(this.name).control, value: formatControl(control), kv: 'put' },
      ...more,
    ]);
  }

  /** As {@link put}, for other records. */
  async write(logs: readonly TransactionLog[]): Promise<void> {
    const conditions: Condition[] = [
      { key: recordKeysOf(this.name).control, ifIndex: this.consumer.controlIndex },
    ];
    await this.node.logApi.transact({ logs, conditions }, { deadline: PUSH_DEADLINE_MS });
  }
}
