import type { Condition, TransactionLog } from '../../api';
import { logParts } from '../../entry/Entry';
import type { ConsumerNode } from '../../mokka/requests/ConsumerNode';
import {
  formatRecord,
  isFailure,
  isMark,
  parseRecord,
  type Control,
  type Failure,
  type MarkedEvent,
  type RecordKeys,
} from '../../shared/consumers/records';
import { TrimmedError } from '../../shared/requestErrors';
import type { Shape } from '../../shared/shapes';
import type { LiveRecords } from './LiveRecords';
import { pairsUnder } from './readConsumers';
import { EventRecords } from './EventRecords';

/** The leader's hold on one consumer. */
export interface Holder {
  readonly node: ConsumerNode;
  readonly records: LiveRecords;
  /** The index of this leader's put of the lock. */
  readonly lock: number;
  /** Resolves when the control pair is known as it was at the call, or the hold has ended. */
  readControl(): Promise<void>;
}

/** The position of the control pair among the conditions of each write. The lock is before it. */
export const CONTROL_CONDITION = 1;

/** The records of one generation, for the leader that has their lock. */
export class RecordStore {
  readonly name: string;
  readonly keys: RecordKeys;
  readonly events: EventRecords;
  /** The unfinished events that are known to be erased. They count as skipped. */
  readonly erased = new Set<number>();
  /** Only this class sets these two. */
  control: Control;
  controlIndex: number;
  private skipped: ReadonlySet<number>;

  constructor(
    private readonly holder: Holder,
    control: Control,
    index: number,
  ) {
    this.name = holder.records.name;
    this.keys = holder.records.keys;
    this.events = new EventRecords(holder.node.reads.pairs, this.name, control.generation);
    this.control = control;
    this.controlIndex = index;
    this.skipped = new Set(control.skipped);
  }

  /** Those of the whole cluster. */
  get allRecords(): ConsumerNode['reads']['pairs']['records'] {
    return this.holder.node.reads.pairs.records;
  }

  get generation(): string {
    return this.control.generation;
  }

  get skippedTo(): number {
    return this.control.skippedTo ?? 0;
  }

  /** All marks up to this index have been read. */
  get position(): number {
    return this.holder.records.position;
  }

  /** Takes a later control record of this generation. */
  takeControl(control: Control, index: number): void {
    this.control = control;
    this.controlIndex = index;
    this.skipped = new Set(control.skipped);
  }

  readControl(): Promise<void> {
    return this.holder.readControl();
  }

  isSkipped(index: number): boolean {
    if (this.erased.size > 0 && this.erased.has(index)) return true;
    return index <= this.skippedTo || (this.skipped.size > 0 && this.skipped.has(index));
  }

  /** Whether an operator has accepted the loss of the logs up to a floor. That may have come a moment ago. */
  async acceptsTrim(floor: number): Promise<boolean> {
    if (floor > this.skippedTo) await this.readControl();
    return floor <= this.skippedTo;
  }

  /**
   * Reads the marks up to {@link position}. Returns the floor of a trim that has hidden some; 0 if none has.
   */
  async readMarks(first: number, take: (event: MarkedEvent, at: number) => void): Promise<number> {
    const { reads } = this.holder.node;
    const key = Buffer.from(this.keys.marks);
    let floor = 0;
    for (let from = first; from <= this.position;)
      try {
        if (from > first) await reads.turn();
        const { entries, next } = reads.readOfKey(key, from);
        for (const entry of entries.filter(({ logNumber }) => logNumber <= this.position))
          for (const event of this.eventsOfMark(logParts(entry).value.toString()))
            take(event, entry.logNumber);
        from = next;
      } catch (thrown) {
        if (!(thrown instanceof TrimmedError)) throw thrown;
        ({ floor } = thrown);
        from = floor + 1;
      }
    return floor;
  }

  eventsOfMark(value: string): readonly MarkedEvent[] {
    return this.ofGeneration(value, isMark)?.done ?? [];
  }

  /**
   * The failures that a release before 0.9.0 has saved, by the indexes of their events; null for a pair that
   * is of no use.
   */
  async readFailures(): Promise<Map<number, Failure | null>> {
    const { failing } = this.keys;
    const failures = new Map<number, Failure | null>();
    for await (const { key, value } of pairsUnder(this.holder.node.reads, failing))
      if (/^[1-9]\d*$/.test(key.slice(failing.length)))
        failures.set(Number(key.slice(failing.length)), this.ofGeneration(value, isFailure));
    return failures;
  }

  markOf(done: readonly MarkedEvent[]): TransactionLog {
    return { key: this.keys.marks, value: formatRecord({ generation: this.generation, done }) };
  }

  /**
   * Stores logs, if this leader still has the lock, and the control pair is the known one. So no write of a
   * deposed leader comes after its successor's lock.
   *
   * @throws TransactionRefusedError; RequestError
   */
  async write(logs: readonly TransactionLog[], more: readonly Condition[] = []): Promise<void> {
    const { node, lock } = this.holder;
    const conditions = [
      { key: this.keys.lock, ifIndex: lock },
      { key: this.keys.control, ifIndex: this.controlIndex },
      ...more,
    ];
    await node.logApi.transact({ logs, conditions }, { deadline: Infinity });
  }

  private ofGeneration<Fields extends Pick<Control, 'generation'>>(
    value: string,
    shape: Shape<Fields>,
  ): Fields | null {
    const record = parseRecord(value, shape);
    return typeof record === 'object' && record.generation === this.generation ? record : null;
  }
}
