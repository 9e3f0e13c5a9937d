import type { HandlerContext } from '../consumerContract';
import type { LogEntry } from '../../shared/contract';
import { NOTHING, onAbort } from '../waits';
import type { Backlog } from './Backlog';
import type { Blocking } from './Blocking';
import { batchBlocks } from './consumerErrors';
import { BATCH_LENGTH_MAX, BATCHES_IN_MEMORY } from './consumerLimits';
import type { ConsumerStore } from './ConsumerStore';
import type { EventTaker } from './EventReads';
import type { Progress } from '../../shared/consumers/records';
import type { Report } from './reports';
import type { Rounds } from './Rounds';
import type { Settings } from './settings';
import type { Batch, HandleBatch } from './withCodec';

export interface BatchParts {
  readonly settings: Settings;
  readonly lock: { readonly identity: string };
  readonly store: ConsumerStore;
  readonly backlog: Backlog;
  readonly rounds: Rounds;
  readonly blocking: Blocking;
  readonly report: Report;
  readonly signal: AbortSignal;
}

/** An event's index and length are copied, since a handler may change its entry. */
interface QueuedEvent {
  readonly entry: LogEntry;
  readonly index: number;
  readonly length: number;
}

/**
 * Joins the events of `consumeBatches` into batches. The main reader fills a queue. The scheduler and the
 * backlog get only a batch's first event, as with `consume` in the log's order. The others stay in the queue
 * until the batch has succeeded, so no save passes them before.
 */
export class Batches implements EventTaker {
  private readonly queue: QueuedEvent[] = [];
  private queueLength = 0;
  private readTo = 0;
  /** Whether the queue has all events that are there. */
  private readerWaits = false;
  /** The most events of the next batch. */
  private size: number;
  private hasReportedBlock = false;
  /** Of the last call: its start, the indexes of its batch, and what the codec has made of that batch. */
  private calledAt = 0;
  private indexes: readonly number[] = [];
  private outcome: Pick<Batch, 'count' | 'hasReachedHandler'> = { count: 0, hasReachedHandler: false };
  private wakeReader = NOTHING;
  private wakeFeed = NOTHING;

  constructor(
    private readonly parts: BatchParts,
    private readonly handleBatch: HandleBatch,
    { finishedBefore }: Progress,
  ) {
    parts.backlog.finishedBefore = finishedBefore;
    this.size = parts.settings.maxEvents;
    onAbort(parts.signal, () => [this.wakeReader, this.wakeFeed].forEach((wake) => wake()));
  }

  get next(): number {
    return Math.max(this.readTo, this.parts.backlog.next);
  }

  /** An event of the running batch that an operator has skipped since; undefined if there is none. */
  get skippedIndex(): number | undefined {
    return this.indexes.slice(0, this.outcome.count).find((index) => this.parts.store.isSkipped(index));
  }

  passTo(next: number): void {
    this.readTo = Math.max(this.readTo, next);
  }

  async take(entry: LogEntry): Promise<void> {
    const length = lengthOf(entry);
    this.queue.push({ entry, index: entry.index, length });
    this.queueLength += length;
    this.readTo = entry.index + 1;
    this.readerWaits = false;
    if (this.holds(1)) this.wakeFeed();
    while (this.holds(BATCHES_IN_MEMORY) && !this.parts.signal.aborted)
      await new Promise<void>((wake) => (this.wakeReader = wake));
  }

  readonly onWait = (): void => {
    this.readerWaits = true;
    this.wakeFeed();
  };

  /** Gives the scheduler the first event of each batch, until the signal aborts. */
  async feed(scheduler: Pick<EventTaker, 'take'> & { untilCapacity(): Promise<void> }): Promise<void> {
    const { backlog, signal } = this.parts;
    for (;;) {
      await scheduler.untilCapacity();
      if (signal.aborted) return;
      const [first] = this.queue;
      backlog.passTo(first?.index ?? this.readTo);
      if (first !== undefined && (this.readerWaits || this.holds(1))) {
        this.dropBefore(first.index + 1);
        await scheduler.take(first.entry);
      } else await new Promise<void>((wake) => (this.wakeFeed = wake));
    }
  }

  /** Calls the handler with the only event that is behind, and those that follow it. */
  readonly handle = (first: LogEntry, context: HandlerContext): unknown => {
    const { lock, store, backlog, rounds } = this.parts;
    const { needed, finishedBefore = null } = backlog;
    if (backlog.failures.has(needed)) this.size = 1;
    this.size = Math.min(this.size, rounds.maxEventsOf(needed));
    const entries = [first];
    const indexes = [needed];
    let batchLength = lengthOf(first);
    for (const { entry, index, length } of this.queue) {
      if (store.isSkipped(index)) continue;
      batchLength += length;
      if (entries.length >= this.size || batchLength > BATCH_LENGTH_MAX) break;
      entries.push(entry);
      indexes.push(index);
    }
    const count = entries.length;
    const batch = { entries, identity: lock.identity, finishedBefore, count, hasReachedHandler: false };
    this.calledAt = performance.now();
    this.outcome = batch;
    this.indexes = indexes;
    return this.handleBatch(batch, context);
  };

  /** The call has returned. Call it before the backlog learns that the first event is done. */
  succeeded(): void {
    const { backlog } = this.parts;
    const next = (this.indexes[this.outcome.count - 1] ?? 0) + 1;
    this.dropBefore(next);
    backlog.passTo(next);
    if (this.outcome.hasReachedHandler) backlog.finishedBefore = next;
    this.resize();
  }

  /** The call has failed. Returns whether it had several events. None of them is to blame then. */
  failed(thrown: unknown): boolean {
    const { count } = this.outcome;
    // After a skip, the same batch runs without that event.
    if (count > 1 && this.skippedIndex === undefined) {
      this.size = 1;
      const what = `a batch of ${count} events from log ${this.indexes[0]} on has failed, so the next has only that one`;
      this.parts.report(thrown, undefined, what);
    }
    return count > 1;
  }

  /** The size doubles after a success, unless the batch has blocked long enough to endanger the lock. */
  private resize(): void {
    const { settings, blocking, report } = this.parts;
    const { count } = this.outcome;
    const excess = count > 1 ? blocking.excessSince(this.calledAt) : 0;
    this.size = excess > 0 ? Math.ceil(count / excess) : Math.min(settings.maxEvents, 2 * this.size);
    if (excess === 0 || this.hasReportedBlock) return;
    this.hasReportedBlock = true;
    report(batchBlocks(settings, count, this.size));
  }

  /** Whether the queue has enough events for this many full batches. */
  private holds(batches: number): boolean {
    const { maxEvents } = this.parts.settings;
    return this.queue.length >= batches * maxEvents || this.queueLength >= batches * BATCH_LENGTH_MAX;
  }

  private dropBefore(next: number): void {
    const { queue } = this;
    const count = queue.findIndex(({ index }) => index >= next);
    for (const { length } of queue.splice(0, count < 0 ? queue.length : count)) this.queueLength -= length;
    this.wakeReader();
  }
}

function lengthOf({ log }: LogEntry): number {
  return log.key.length + log.value.value.length;
}
