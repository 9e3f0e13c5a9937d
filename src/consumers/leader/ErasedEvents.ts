import type { ErasureOrder } from '../../entry/order';
import { OrderSet } from '../../entry/OrderSet';
import { TrimmedError } from '../../shared/requestErrors';
import type { BehindKey } from '../backlog/BehindKey';
import type { EventReads } from '../backlog/EventReads';
import type { RecordWrites } from '../backlog/RecordWrites';
import { erasedAmong, READS_A_TURN } from '../records/erasedRecords';
import type { HandOut } from '../workers/Worker';
import type { WorkerParts, Workers } from '../workers/Workers';

interface ErasedParts extends WorkerParts {
  readonly reads: EventReads;
  readonly writes: RecordWrites;
  readonly fail: (thrown: unknown) => void;
}

/**
 * Lets the erased events of one consumer count as done. Those in memory count as skipped at once, so no
 * worker gets one. A pass in the background finds the others, moves their keys on, and deletes their dead
 * records. It needs no worker, and runs at the start of an epoch too.
 */
export class ErasedEvents {
  /** Resolves when no pass is left; null while none runs. Only this class sets it. */
  running: Promise<void> | null = null;
  /** The next pass looks at the events up to this index; 0 if none is due. */
  private dueTo = 0;
  /** The last erased event that was left to the worker that had it. */
  private leftTo = 0;
  private steps = 0;

  constructor(
    private readonly parts: ErasedParts,
    private readonly workers: Workers,
    /** Tells the workers which of their events to abort. */
    private readonly tellWorkers: () => void,
  ) {
    this.passTo(parts.node.erasedTo());
  }

  take(order: ErasureOrder): void {
    const { store, backlog } = this.parts;
    const orders = new OrderSet([order]);
    const needed = backlog.revivals.keys.size > 0 ? 0 : backlog.needed;
    for (const index of store.erased) if (index < needed) store.erased.delete(index);
    const handOuts = this.workers.all.values().map(({ handOut }) => handOut?.entries ?? []);
    for (const events of [...handOuts, ...backlog.keys.map((key) => key.events)])
      for (const { logNumber, bytes } of events) if (orders.covers(bytes)) store.erased.add(logNumber);
    this.passTo(order.to);
  }

  /** Such a hand-out is not sent. Its other events return to the queue, as those of a lost answer do. */
  areIn(handOut: HandOut | null): boolean {
    const { erased } = this.parts.store;
    return erased.size > 0 && handOut?.entries.some(({ logNumber }) => erased.has(logNumber)) === true;
  }

  /** No other worker may come, and pass over the events that this one has left. */
  workerEnded(): void {
    this.passTo(this.leftTo);
    this.leftTo = 0;
  }

  private passTo(to: number): void {
    this.dueTo = Math.max(this.dueTo, to);
    if (to > 0) this.running ??= this.run();
  }

  private async run(): Promise<void> {
    try {
      // An order comes in the middle of a commit.
      do {
        await this.parts.node.reads.turn();
        const to = this.dueTo;
        this.dueTo = 0;
        await this.pass(to);
      } while (this.dueTo > 0);
    } catch (thrown) {
      this.parts.fail(thrown);
    }
    this.running = null;
  }

  private async pass(to: number): Promise<void> {
    const { node, store, backlog, reads, writes, saves } = this.parts;
    const leases = [...this.workers.all.values()].flatMap((worker) => worker.leases);
    await reads.byKeys(leases.flatMap(({ indexes }) => indexes).filter((index) => index <= to));
    if (store.erased.size > 0) this.tellWorkers();
    for (const key of backlog.keys) if (key.first <= to) await this.moveOn(key);
    // A death that is being stored must be among the records below.
    if (writes.dying.size > 0) await saves.now();
    const dead = new Map<number, string>();
    if (backlog.hasDead)
      await store.events.eachDead(
        (each) => each.index <= to && dead.set(each.index, store.events.keyOf(each)),
      );
    for await (const index of erasedAmong(node, dead.keys())) writes.drop(dead.get(index) ?? '');
    // People look at the status right after an erasure.
    if (writes.hasWork) void saves.now();
  }

  /** Finishes the erased events at the start of a key, wherever that key is, unless a worker has it. */
  private async moveOn(key: BehindKey): Promise<void> {
    const { node, store, reads, keys, signal } = this.parts;
    const isLeased = (): boolean =>
      this.workers.all.values().some(({ leases }) => leases.some(({ hash }) => hash === key.hash));
    try {
      for (;;) {
        if (++this.steps % READS_A_TURN === 0) await node.reads.turn();
        signal.throwIfAborted();
        const { first } = key;
        if (first < Infinity) reads.eventAt(first);
        if (!store.erased.has(first)) return;
        if (isLeased()) {
          this.leftTo = Math.max(this.leftTo, first);
          return;
        }
        if (key.events.length === 0 && key.revived === null) await reads.load(key);
        else keys.finish(key.hash, first, null, key);
        keys.onReady();
      }
    } catch (thrown) {
      if (!(thrown instanceof TrimmedError)) throw thrown;
    }
  }
}
