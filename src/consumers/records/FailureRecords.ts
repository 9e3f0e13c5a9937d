import type { TransactionLog } from '../../api';
import { REWRITE_BURST_BYTES, REWRITE_BYTES_A_SECOND } from '../../limits/work';
import { formatRecord, type Failure } from '../../shared/consumers/records';
import type { RecordStore } from './RecordStore';

/** The put or delete of one event's failure. */
export interface FailureWrite {
  readonly index: number;
  /** undefined for a delete. */
  readonly failure: Failure | undefined;
  readonly log: TransactionLog;
  /** The time for which it uses up the budget, ms. */
  readonly costMs: number;
}

const MS_A_BYTE = 1000 / REWRITE_BYTES_A_SECOND;

/**
 * Decides which failures a save writes. A new or ended failure is always written. A repeated one has a
 * budget, because each write repeats its error, and failing keys hold retention back. It sends nothing.
 */
export class FailureRecords {
  /** When the next deferred failure may be written, monotonic ms. Only this class sets it. */
  dueAt = Infinity;
  /** The budget is used up until this time, monotonic ms. */
  private spentUntil = -Infinity;

  constructor(
    private readonly store: Pick<RecordStore, 'keys' | 'generation'>,
    /** The stored failures, the one that was written last at the end. null is a pair of no use. */
    private readonly stored: Map<number, Failure | null>,
  ) {}

  get hasAny(): boolean {
    return this.stored.size > 0;
  }

  refillBudget(): void {
    this.spentUntil = -Infinity;
  }

  /** The writes that bring the stored failures up to date, as far as the budget allows. */
  prepareWrites(failures: ReadonlyMap<number, Failure>): FailureWrite[] {
    const now = performance.now();
    const writes: FailureWrite[] = [];
    this.spentUntil = Math.max(this.spentUntil, now - REWRITE_BURST_BYTES * MS_A_BYTE);
    let { spentUntil } = this;
    this.dueAt = Infinity;
    for (const index of new Set([...this.stored.keys(), ...failures.keys()])) {
      const stored = this.stored.get(index);
      const failure = failures.get(index);
      if (stored === failure) continue;
      const isRepeated = stored != null && failure !== undefined;
      if (isRepeated && spentUntil > now) {
        this.dueAt = spentUntil;
        continue;
      }
      const log = this.logOf(index, failure);
      const costMs = isRepeated ? Buffer.byteLength(log.key + log.value) * MS_A_BYTE : 0;
      spentUntil += costMs;
      writes.push({ index, failure, log, costMs });
    }
    return writes;
  }

  /** Call it when a write is stored. A refused one uses no budget. */
  written({ index, failure, costMs }: FailureWrite): void {
    this.spentUntil += costMs;
    this.stored.delete(index);
    if (failure !== undefined) this.stored.set(index, failure);
  }

  private logOf(index: number, failure: Failure | undefined): TransactionLog {
    const key = `${this.store.keys.failing}${index}`;
    if (failure === undefined) return { key, value: '', kv: 'delete' };
    return { key, value: formatRecord({ generation: this.store.generation, ...failure }), kv: 'put' };
  }
}
