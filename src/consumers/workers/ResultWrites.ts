import { CONFLICTS_MAX } from '../../limits/work';
import type { EventResult } from '../../shared/consumers/work';
import { RequestError, TransactionRefusedError } from '../../shared/requestErrors';
import type { BehindKey } from '../backlog/BehindKey';
import type { EventReads } from '../backlog/EventReads';
import { CONTROL_CONDITION } from '../records/RecordStore';
import { falseCondition } from '../records/workErrors';
import type { Lease, Worker } from './Worker';
import type { WorkerParts } from './Workers';

/** With these codes, the writes of a result are not stored, and its event fails. */
const REFUSALS = ['BAD_ARGUMENT', 'TOO_LARGE', 'STORE_FULL'];

export function hasWrites({ logs, conditions }: EventResult): boolean {
  return logs !== undefined || conditions !== undefined;
}

/**
 * Stores the writes that results carry, each in one transaction with its event's mark. The leader does that,
 * since it knows whether the event is done. Our client commits by itself, and sends no writes.
 */
export class ResultWrites {
  /** The conflicts of each key's first event. */
  private readonly conflicts = new WeakMap<BehindKey, { readonly index: number; readonly count: number }>();

  constructor(private readonly parts: WorkerParts & { readonly reads: EventReads }) {}

  /** Returns the results without their writes. It leaves out those whose events must run again. */
  async commitAll(
    worker: Worker,
    leases: readonly Lease[],
    results: readonly EventResult[],
  ): Promise<EventResult[]> {
    const hashes = new Map(
      leases.filter(({ kind }) => kind !== 'stale').map(({ hash, indexes }) => [indexes[0], hash]),
    );
    const commits = results.map((result) => {
      const hash = hashes.get(result.index);
      hashes.delete(result.index);
      if (hash === undefined) return Promise.resolve(null);
      return hasWrites(result) ? this.commit(worker, hash, result) : Promise.resolve(result);
    });
    return (await Promise.all(commits)).filter((result) => result !== null);
  }

  /**
   * Call it when all workers have reported. An earlier leader may have given such an event to another one.
   */
  async commitDeferred(worker: Worker): Promise<void> {
    const { reads, reported, keys } = this.parts;
    for (const result of worker.deferred.splice(0)) {
      const [hash] = (await reads.byKeys([result.index])).keys();
      if (hash === undefined || reported.has(hash)) continue;
      const stored = await this.commit(worker, hash, result);
      if (stored !== null && stored.error === undefined) keys.finish(hash, result.index);
    }
  }

  /** @throws RequestError if the lock is lost, or the writes may still be stored */
  private async commit(worker: Worker, keyHash: string, result: EventResult): Promise<EventResult | null> {
    const { store, backlog, signal } = this.parts;
    const { index, logs = [], conditions = [] } = result;
    if (backlog.isDone(keyHash, index)) return { index };
    if (store.isSkipped(index) || signal.aborted) return null;
    const record = backlog.keyOf(keyHash)?.revived?.at(0);
    const dead = record === undefined ? [] : [store.events.conditionOf(record)];
    try {
      const holdsPair = { key: worker.pair.key, ifIndex: worker.pair.index };
      await store.write(
        [
          store.markOf([{ keyHash, index }]),
          ...dead.map(({ key }) => ({ key, value: '', kv: 'delete' as const })),
          ...logs,
        ],
        [holdsPair, ...dead, ...conditions],
      );
      return { index };
    } catch (thrown) {
      const condition = thrown instanceof TransactionRefusedError ? thrown.condition : null;
      if (condition === CONTROL_CONDITION)
        return store.readControl().then(() => this.commit(worker, keyHash, result));
      if (thrown instanceof TransactionRefusedError && thrown.key === dead[0]?.key) return { index };
      return this.refused(worker, keyHash, index, thrown);
    }
  }

  /** Returns the failure of an event whose writes are not stored; null if it simply runs again. */
  private refused(worker: Worker, keyHash: string, index: number, thrown: unknown): EventResult | null {
    const condition = thrown instanceof TransactionRefusedError ? thrown.condition : null;
    if (!(thrown instanceof RequestError) || condition === 0) throw thrown;
    if (condition === null && !REFUSALS.includes(thrown.code)) throw thrown;
    // A condition on an index beyond the log is not final, and would never hold.
    const isConflict = thrown instanceof TransactionRefusedError && thrown.final;
    const notice = isConflict
      ? falseCondition(thrown.key, index)
      : { code: thrown.code, message: thrown.message, index };
    worker.notify(notice);
    return isConflict && this.mayRepeat(keyHash, index)
      ? null
      : { index, error: `${notice.code}: ${notice.message}` };
  }

  /** Counts a conflict. Returns whether it is no failure yet. */
  private mayRepeat(keyHash: string, index: number): boolean {
    const key = this.parts.backlog.keyOf(keyHash);
    if (key === undefined) return true;
    const last = this.conflicts.get(key);
    const count = last?.index === index ? last.count + 1 : 1;
    this.conflicts.set(key, { index, count });
    return count < CONFLICTS_MAX;
  }
}
