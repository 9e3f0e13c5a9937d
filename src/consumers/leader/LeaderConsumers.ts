import { READ_AHEAD_BYTES, SAVE_INTERVAL_MS } from '../../limits/work';
import type { ConsumerNode } from '../../mokka/requests/ConsumerNode';
import type { LeaderService, Reply } from '../../mokka/requests/LeaderCalls';
import { theConsumer } from '../../shared/consumers/consumerWords';
import {
  CONSUMERS_PREFIX,
  EVENTS_PREFIX,
  isControl,
  parseProgress,
  parseRecord,
  recordKeysOf,
} from '../../shared/consumers/records';
import type { Reached, WorkRequest } from '../../shared/consumers/work';
import { toError } from '../../shared/errors';
import { RequestError } from '../../shared/requestErrors';
import { readConsumers } from '../records/readConsumers';
import { lostWorker, unusableRecord } from '../records/workErrors';
import { ActiveConsumer } from './ActiveConsumer';
import { replyOfError, type ConsumerCall } from './consumerCalls';
import { sweepRecords } from './sweepRecords';
import { waitAtMost } from '../../system/waitAtMost';
import { mayCover, type ErasureOrder, type OrderReach } from '../../entry/order';
import { allOrdersOf, hasErasedEvents, reachOf } from '../records/erasedRecords';
import { SWEEP_WAIT_MS } from '../../limits/consumers';

/** The consumers that have workers, on a leader, for one term. Any other consumer costs nothing. */
export class LeaderConsumers implements LeaderService {
  private readonly active = new Map<string, ActiveConsumer>();
  private readonly closing = new AbortController();
  /** The sweep that runs, and the one that will follow it. */
  private sweeps: { running: Promise<void>; next: Promise<void> | null } = {
    running: Promise.resolve(),
    next: null,
  };
  private searchTimer: NodeJS.Timeout | undefined;
  /** The orders whose events the next search looks for, in the records of consumers without workers. */
  private readonly orders = new Set<OrderReach>();

  constructor(private readonly node: ConsumerNode) {
    if (node.reads.pairs.mayHave(CONSUMERS_PREFIX) || node.reads.pairs.mayHave(EVENTS_PREFIX))
      this.searchAllOrders(0);
  }

  private get isClosed(): boolean {
    return this.closing.signal.aborted;
  }

  async serve(given: object, signal: AbortSignal): Promise<Reply | null> {
    const call = given as ConsumerCall;
    try {
      if (call.kind === 'work') return await this.work(call.request, signal);
      if (call.kind === 'reached')
        return { content: { reached: await this.reached(call.name) }, entries: [] };
      if (call.kind === 'sweep') {
        await waitAtMost(SWEEP_WAIT_MS, this.sweep());
        return { content: {}, entries: [] };
      }
      return {
        content: { loads: [...this.active.values()].flatMap(({ work }) => work?.loads ?? []) },
        entries: [],
      };
    } catch (thrown) {
      if (this.isClosed) return null;
      if (thrown instanceof RequestError) return replyOfError(thrown);
      this.logBug('a call of a consumer', thrown);
      return replyOfError(
        new RequestError('INTERNAL', 'the request failed at the leader: see that node’s log'),
      );
    }
  }

  /** Takes a committed order to erase. */
  erased(order: ErasureOrder): void {
    if (this.isClosed || !this.node.reads.pairs.mayHave(CONSUMERS_PREFIX)) return;
    for (const { work } of this.active.values())
      if (work !== null && mayCover(order, work.parts.store.control.keyPrefix)) work.erased(order);
    this.orders.add(order);
    this.searchAfter(0);
  }

  close(): void {
    this.closing.abort();
    clearTimeout(this.searchTimer);
    for (const consumer of this.active.values()) consumer.end();
  }

  private async work(request: WorkRequest, signal: AbortSignal): Promise<Reply | null> {
    const { name, worker } = request;
    if (this.active.get(name)?.knows(worker) !== true) {
      const pair = await this.node.reads.pairs.get(recordKeysOf(name).worker + worker.id);
      if (pair?.index !== worker.index) throw lostWorker(name);
    }
    if (worker.identity !== this.node.identity()) throw lostWorker(name);
    return this.isClosed ? null : this.activate(name).serve(request, signal);
  }

  /** The control pair is read first, so a reset before the call is never missed. */
  private async reached(name: string): Promise<Reached | null> {
    const { pairs } = this.node.reads;
    const keys = recordKeysOf(name);
    const pair = await pairs.get(keys.control);
    if (pair === null) return null;
    const control = parseRecord(pair.value, isControl);
    if (typeof control === 'string') throw unusableRecord(name, { record: 'control', flaw: control });
    const work = this.active.get(name)?.work;
    if (work?.parts.store.generation === control.generation) return work.reached;
    const saved = await pairs.get(keys.progress);
    const progress = saved === null ? 'missing' : parseProgress(saved, control);
    if (typeof progress === 'object') return { needed: progress.needed, next: progress.next };
    if ((await pairs.get(keys.control))?.index !== pair.index) return this.reached(name);
    throw unusableRecord(name, { record: 'progress', flaw: progress });
  }

  private activate(name: string, hasErased = false): ActiveConsumer {
    const { node, active } = this;
    const onEnd = (thrown: unknown): void => {
      active.delete(name);
      if (thrown === undefined || this.isClosed) return;
      if (!(thrown instanceof RequestError)) this.logBug(theConsumer({ name }), thrown);
      if (hasErased) this.searchAllOrders(SAVE_INTERVAL_MS);
      else this.searchAfter(SAVE_INTERVAL_MS);
    };
    const budget = (): number => READ_AHEAD_BYTES / Math.max(1, active.size);
    return active.getOrInsertComputed(
      name,
      () => new ActiveConsumer(name, { node, budget, hasErased, onEnd }),
    );
  }

  private searchAllOrders(ms: number): void {
    this.orders.add(allOrdersOf(this.node));
    this.searchAfter(ms);
  }

  private searchAfter(ms: number): void {
    this.searchTimer ??= setTimeout(() => {
      this.searchTimer = undefined;
      this.search().catch(this.searchAgain);
    }, ms);
  }

  private readonly searchAgain = (thrown: unknown): void => {
    if (this.isClosed) return;
    if (thrown instanceof RequestError) this.searchAfter(SAVE_INTERVAL_MS);
    else this.logBug('the search for consumers', thrown);
  };

  private sweep(): Promise<void> {
    const { sweeps } = this;
    return (sweeps.next ??= sweeps.running.then(() => {
      sweeps.next = null;
      return (sweeps.running = sweepRecords(this.node, this.closing.signal).catch(this.searchAgain));
    }));
  }

  /**
   * Takes over the locks of earlier holds. Their workers may be gone, and send no request. It also takes the
   * locks of stopped consumers whose records have erased events.
   */
  private async search(): Promise<void> {
    const { node, active } = this;
    const orders = [...this.orders];
    for await (const consumer of readConsumers(node.reads, CONSUMERS_PREFIX)) {
      const { name, isLockedByLeader } = consumer;
      const to = active.get(name)?.work == null ? reachOf(consumer, orders) : 0;
      // A hold reads all records anyway, and a second read would delay its first event.
      const hasErased = isLockedByLeader ? to > 0 : await hasErasedEvents(node, consumer, to);
      if (this.isClosed) return;
      // That hold may be about to end.
      if (hasErased && active.has(name)) this.searchAllOrders(SAVE_INTERVAL_MS);
      else if (hasErased || isLockedByLeader) this.activate(name, hasErased);
    }
    for (const order of orders) this.orders.delete(order);
    await this.sweep();
  }

  private logBug(what: string, thrown: unknown): void {
    const err = toError(thrown);
    this.node.logger.error({ event: 'command_failed', err }, `${what} has failed: ${err.message}`);
  }
}
