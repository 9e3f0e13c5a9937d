import type { StoredWork } from '../../api';
import { OPEN_WAIT_MS, SAVE_INTERVAL_MS } from '../../limits/work';
import type { ConsumerNode } from '../../mokka/requests/ConsumerNode';
import { ASKS_FOR_LEVEL, formatRecord } from '../../shared/consumers/records';
import type { Ticket, WorkRequest } from '../../shared/consumers/work';
import { RENEWABLE_MS_MAX } from '../../shared/limits';
import { ConditionFailedError, RequestError } from '../../shared/requestErrors';
import { waitAtMost } from '../../system/waitAtMost';
import { LiveRecords, type RecordListener } from '../records/LiveRecords';
import type { Holder } from '../records/RecordStore';
import { lostWorker, otherOption, unusableRecord } from '../records/workErrors';
import { ConsumerWork } from './ConsumerWork';
import { createRecords, openRecords } from './openRecords';

/**
 * The lock outlasts any election, since an instance of 0.8.0 would take it while workers have events. It has
 * a TTL only for a cluster that goes back to that release.
 */
const LOCK_TTL_MS = RENEWABLE_MS_MAX;
const LOCK_RENEWAL_MS = LOCK_TTL_MS / 5;
const LOCK = formatRecord({ ...ASKS_FOR_LEVEL, instance: 'the leader, for its workers', isOfLeader: true });

export interface ActiveParts {
  readonly node: ConsumerNode;
  /** The memory that one consumer may use now, in bytes. */
  readonly budget: () => number;
  /** Whether it takes the lock even without workers, to finish erased events. */
  readonly hasErased: boolean;
  /** Called once, with the error if one has ended it. */
  readonly onEnd: (thrown: unknown) => void;
}

/**
 * A leader's hold on a consumer that has workers. It takes the consumer's lock, opens its work, and follows
 * its records. After the last worker it saves, and deletes the lock. Every error has the same remedy: a new
 * hold.
 */
export class ActiveConsumer implements Holder {
  readonly node: ConsumerNode;
  readonly records: LiveRecords;
  /** Only this class sets these two. */
  lock = 0;
  work: ConsumerWork | null = null;
  /** The control pair that was last opened or obeyed, and why its records cannot be used. */
  private controlIndex = 0;
  private fault: RequestError | null = null;
  private creating: Promise<void> | null = null;
  /** Whether this hold has begun the consumer at the first log. */
  private beginsAtFloor = false;
  /** The two steps after the last worker. */
  private isSaving = false;
  private isReleasing = false;
  private endedBy: unknown = null;
  private changed = Promise.withResolvers<void>();
  private readonly ending = new AbortController();
  private readonly renewals = setInterval(() => this.renewLock(), LOCK_RENEWAL_MS);

  constructor(
    name: string,
    private readonly parts: ActiveParts,
  ) {
    this.node = parts.node;
    this.records = new LiveRecords(name, parts.node.reads);
    this.follow().catch(this.end);
  }

  private get hasEnded(): boolean {
    return this.ending.signal.aborted;
  }

  knows({ id, index }: Ticket): boolean {
    return this.records.workers.get(this.records.keys.worker + id)?.index === index;
  }

  /**
   * Returns null if the request must be made again. Its worker's pair must be committed.
   *
   * @throws RequestError
   */
  async serve(request: WorkRequest, signal: AbortSignal): Promise<StoredWork | null> {
    const endsAt = performance.now() + Math.max(OPEN_WAIT_MS, request.waitMs);
    while (!this.hasEnded) {
      const { promise: changed } = this.changed;
      const work = this.workFor(request);
      if (work !== null) return work.serve(request, signal);
      if (this.creating === null && this.needsRecords && this.knows(request.worker))
        await this.create(request);
      else if (performance.now() >= endsAt || signal.aborted) return noEvents(request.worker);
      else await waitAtMost(Math.ceil(endsAt - performance.now()), changed);
    }
    if (this.endedBy instanceof RequestError && this.endedBy.code === 'STORE_FULL') throw this.endedBy;
    return null;
  }

  async readControl(): Promise<void> {
    const { node, records } = this;
    const { results, index } = await node.reads.pairs.getMany([records.keys.control]);
    const [pair = null] = results;
    const isKnown = (): boolean =>
      pair === null || pair instanceof RequestError
        ? records.control === null || records.position >= index
        : this.controlIndex >= pair.index;
    while (!this.hasEnded && !isKnown()) await this.changed.promise;
  }

  readonly end = (thrown?: unknown): void => {
    if (this.hasEnded) return;
    this.endedBy = thrown;
    this.ending.abort();
    clearInterval(this.renewals);
    this.closeWork();
    this.changed.resolve();
    this.parts.onEnd(thrown);
  };

  private get holdsLock(): boolean {
    return this.records.lock?.index === this.lock && !this.isReleasing;
  }

  private get needsRecords(): boolean {
    return this.holdsLock && this.records.control === null;
  }

  /** Returns null while the request must wait. @throws RequestError if it is refused */
  private workFor(request: WorkRequest): ConsumerWork | null {
    const { control, position, name } = this.records;
    if (!this.knows(request.worker) && position >= request.worker.index) throw lostWorker(name);
    if (control === null || position < request.worker.index) return null;
    const { record } = control;
    if (typeof record === 'string') throw unusableRecord(name, { record: 'control', flaw: record });
    for (const option of ['keyPrefix', 'order'] as const)
      if (request[option] !== record[option]) throw otherOption(request, option, record);
    if (this.fault !== null && this.controlIndex === control.index) throw this.fault;
    return this.work;
  }

  private async create(request: WorkRequest): Promise<void> {
    this.beginsAtFloor = request.from === 'first';
    const creating = createRecords(this, request).then(() => this.readControl());
    this.creating = creating;
    try {
      await creating;
    } catch (thrown) {
      // Another hold reads the records anew.
      if (!(thrown instanceof ConditionFailedError)) throw thrown;
      this.end();
    } finally {
      this.creating = null;
      this.notify();
    }
  }

  private async follow(): Promise<void> {
    const listener: RecordListener = {
      mark: (value, at) => this.work?.takeMark(value, at),
      workerEnded: (pair) => this.work?.workerEnded(pair),
    };
    for await (const hasWorkersChanged of this.records.follow(listener, this.ending.signal)) {
      if (this.hasEnded) return;
      if (hasWorkersChanged) this.work?.workersChanged();
      await this.step();
      this.notify();
    }
  }

  /** Follows the records. No further one is read meanwhile. */
  private async step(): Promise<void> {
    const { lock, workers, position } = this.records;
    if (this.lock === 0) {
      const isNeeded = workers.size > 0 || (lock?.isOfLeader ?? this.parts.hasErased);
      if (!isNeeded) this.end();
      else if (lock?.isOfLeader !== false) await this.takeLock(lock?.index ?? 0);
    } else if (lock?.index === this.lock) {
      await this.followControl();
      if (workers.size === 0 && !this.isSaving && !this.isReleasing) this.release().catch(this.end);
    } else if (position >= this.lock) this.end();
  }

  private async takeLock(ifIndex: number): Promise<void> {
    const options = { kv: 'put', ifIndex, ttlMs: LOCK_TTL_MS } as const;
    this.lock = (await this.node.logApi.push(this.records.keys.lock, { value: LOCK }, options)).index;
  }

  private renewLock(): void {
    const pairs = [{ key: this.records.keys.lock, index: this.lock }];
    if (this.holdsLock) this.node.renewals.renew({ pairs }).catch(this.end);
  }

  private async followControl(): Promise<void> {
    const { node, records, work, end } = this;
    const { index = 0, record = 'missing' } = records.control ?? {};
    if (index === this.controlIndex || this.isReleasing) return;
    const { generation } = work?.parts.store ?? {};
    if (typeof record === 'object' && work?.failure === null && record.generation === generation)
      await work.obey(record, index);
    else {
      this.closeWork();
      this.fault = null;
      const opened =
        typeof record === 'string'
          ? null
          : await openRecords(this, { record, index }, this.parts.budget).catch(this.refuse);
      const followsTrims = this.beginsAtFloor;
      this.beginsAtFloor = false;
      if (opened !== null && !this.hasEnded)
        this.work = new ConsumerWork({
          ...opened,
          node,
          records,
          epoch: records.position,
          followsTrims,
          end,
        });
    }
    this.controlIndex = index;
  }

  private readonly refuse = (thrown: unknown): null => {
    if (!(thrown instanceof RequestError && thrown.code === 'BAD_ARGUMENT')) throw thrown;
    this.fault = thrown;
    return null;
  };

  /** Saves, and deletes the lock, unless a worker comes first. */
  private async release(): Promise<void> {
    const { records } = this;
    const isIdle = (): boolean => records.workers.size === 0 && !this.hasEnded;
    this.isSaving = true;
    while (isIdle() && this.work !== null) {
      const { erasedEvents, parts } = this.work;
      if (erasedEvents.running !== null) await erasedEvents.running;
      else if (parts.saves.isClean) break;
      else if (!(await parts.saves.now())) await waitAtMost(SAVE_INTERVAL_MS);
    }
    this.isSaving = false;
    if (!isIdle()) return;
    this.isReleasing = true;
    this.closeWork();
    await this.node.logApi.push(records.keys.lock, { value: '' }, { kv: 'delete', ifIndex: this.lock });
    this.end();
  }

  private closeWork(): void {
    this.work?.close();
    this.work = null;
  }

  private notify(): void {
    this.changed.resolve();
    if (!this.hasEnded) this.changed = Promise.withResolvers();
  }
}

/** The answer while the consumer is not open, as when an instance of 0.8.0 has its lock. */
function noEvents(ticket: Ticket): StoredWork | null {
  // A worker of an earlier epoch may have results, and would take an answer as their receipt.
  if (ticket.epoch > 0) return null;
  const worker = { ...ticket, number: ticket.number + 1 };
  return { content: { worker, attempts: [], abort: [], notices: [], control: 0, savedTo: 0 }, entries: [] };
}
