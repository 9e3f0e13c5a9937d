import { theConsumer } from '../../shared/consumers/consumerWords';
import { keyHashOf } from '../../shared/consumers/keyHash';
import { isControl, parseRecord } from '../../shared/consumers/records';
import { ConditionFailedError } from '../../shared/requestErrors';
import type { RequestOptions } from '../contract';
import type { HeldLock } from '../locks/HeldLock';
import type { Lock } from '../pairContract';
import { WRITER_PLAN } from '../transactions/ReadPlan';
import type { TransactionAttempt } from '../transactions/TransactionAttempt';
import { READ_DEADLINE_MS } from './consumerLimits';
import type { Settings } from './settings';

/** A consumer's control pair, as one worker knows it. It is a condition of each of that worker's commits. */
export class ControlPair {
  /** Empty until the first answer of a leader. A worker keeps it for ever. Only this class sets these two. */
  generation = '';
  hashOf: (key: string) => string = () => '';
  private skippedTo = 0;
  private skipped: ReadonlySet<number> = new Set();
  /** Holds while the control pair is the one that they come from. */
  private condition = { key: '', ifIndex: 0 };
  private readonly holding: Lock;

  constructor(
    private readonly settings: Settings,
    lock: HeldLock,
  ) {
    this.holding = lock.forCaller(lock.key);
  }

  get index(): number {
    return this.condition.ifIndex;
  }

  begin(generation: string): void {
    this.generation = generation;
    this.hashOf = keyHashOf({ generation, order: this.settings.order });
  }

  /** @throws GenerationEnded; RequestError */
  async read({ deadline = READ_DEADLINE_MS, signal }: RequestOptions): Promise<void> {
    const { log, keys } = this.settings;
    const pair = await log.kv().get(keys.control, { deadline, ...(signal && { signal }) });
    if (pair !== null && pair.index <= this.index) return;
    const control = pair === null ? 'missing' : parseRecord(pair.value, isControl);
    if (pair === null || typeof control === 'string' || control.generation !== this.generation)
      throw new GenerationEnded(this.settings, pair?.index ?? 0);
    this.condition = { key: pair.key, ifIndex: pair.index };
    this.skipped = new Set(control.skipped);
    this.skippedTo = control.skippedTo ?? 0;
  }

  /**
   * Runs a transaction with the worker's pair as a condition. The control pair is read again after a
   * conflict.
   *
   * @param prepare the part of each attempt that may wait. The first attempt calls it at once.
   * @param write ends each attempt. It gets the condition that the control pair is the known one.
   */
  async transact(
    { deadline, signal }: { readonly deadline: number; readonly signal: AbortSignal },
    prepare: (attempt: TransactionAttempt) => Promise<void>,
    write: (attempt: TransactionAttempt, isUnchanged: ControlPair['condition']) => void,
  ): Promise<void> {
    let runs = 0;
    const work = async (attempt: TransactionAttempt): Promise<void> => {
      if (++runs > 1) await this.read({ deadline, signal });
      attempt.checkOpen();
      await prepare(attempt);
      write(attempt, this.condition);
    };
    const limit = { deadline, endsAt: performance.now() + deadline, signal };
    await this.settings.log.transactions.runWith(work, limit, this.holding, WRITER_PLAN);
  }

  isSkipped(index: number): boolean {
    return index <= this.skippedTo || this.skipped.has(index);
  }
}

/** The control pair is gone, or is no longer of the generation that this worker works for. */
export class GenerationEnded extends ConditionFailedError {
  constructor(settings: Settings, index: number) {
    super(index, `${theConsumer(settings)} was reset or removed, so this instance begins again`);
  }
}
