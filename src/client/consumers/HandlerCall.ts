import { formatRecord } from '../../shared/consumers/records';
import { RequestError } from '../../shared/requestErrors';
import type { HandlerContext } from '../consumerContract';
import type { HeldLock } from '../locks/HeldLock';
import type { TransactionAttempt } from '../transactions/TransactionAttempt';
import { explainTooLarge, isFinalRefusal, skipped } from './consumerErrors';
import { COMMIT_DEADLINE_MS, READ_DEADLINE_MS } from './consumerLimits';
import { GenerationEnded, type ControlPair } from './ControlPair';
import { HandlerRun } from './HandlerRun';
import type { Run } from './HeldEvents';
import type { Settings } from './settings';
import type { SharedCommits } from './SharedCommits';
import type { TimeSlices } from './TimeSlices';
import { eventKeysOf, formatDead, REVIVED } from '../../shared/consumers/eventRecords';

const DROPPED = new Error('the dead record is gone');

/** The parts of a worker that a call uses. */
export interface CallParts {
  readonly settings: Settings;
  /** The worker's pair. */
  readonly lock: HeldLock;
  readonly control: ControlPair;
  readonly commits: SharedCommits;
  /** Aborted when the work under this pair ends. From then on, no result of a call counts. */
  readonly signal: AbortSignal;
  /** Ends the work under this pair with an error. */
  readonly fail: (thrown: unknown) => void;
}

/**
 * One attempt to handle an event. If the handler uses `tx`, its run becomes the first attempt of a
 * transaction, which also appends the event's mark. Each conflict then runs the handler again.
 *
 * A handler that only reads gets a mark too. After a crash it would otherwise run again on a later state.
 * The call of a revived event always has a transaction, which deletes its dead record.
 */
export class HandlerCall {
  /** Resolves when the code of the last run has ended, even after an abort. Only this class sets it. */
  returned = Promise.resolve();
  /** How often a conflict has run the handler again. Only this class sets it. */
  conflicts = 0;
  private run: HandlerRun | null = null;
  /** Whether the last run has ended well, so that its commit may have been sent. */
  private isCommitting = false;
  private readonly index: number;

  constructor(
    private readonly parts: CallParts,
    private readonly slices: TimeSlices,
    /** Its event is the first unfinished one of these. */
    readonly events: Run,
    private readonly handle: (context: HandlerContext) => unknown,
  ) {
    this.index = events.indexes[events.at] ?? 0;
  }

  /** Resolves when the event is done, and rejects when it has failed. */
  start(): Promise<void> {
    const { lock, settings } = this.parts;
    return new Promise((resolve, reject) => {
      // Once there is a transaction, it decides the result: a promise ignores later calls of `resolve`.
      const transact = (): void => resolve(settings.inContext(() => this.transact(run)));
      const run: HandlerRun = new HandlerRun(lock, settings.timeoutMs, transact);
      const ended = settings.inContext(() => this.begin(run));
      if (this.events.deadRecord !== undefined && run.transaction === null) transact();
      ended.then(resolve, reject);
    });
  }

  /** Aborts the handler, if it still runs. */
  abort(reason: unknown): void {
    this.run?.abort(reason);
  }

  private begin(run: HandlerRun): Promise<void> {
    this.run = run;
    this.returned = run.start(this.handle, this.events.attempt);
    return run.ended;
  }

  private async transact(first: HandlerRun): Promise<void> {
    const { settings, control, signal, fail } = this.parts;
    try {
      await control.transact(
        { deadline: settings.timeoutMs + COMMIT_DEADLINE_MS, signal },
        (transaction) => {
          if (first.transaction !== null)
            return this.events.deadRecord === undefined
              ? this.runAgain(transaction)
              : this.reviveAgain(transaction);
          first.join(transaction, this.slices);
          return first.ended;
        },
        (transaction, isUnchanged) => {
          // Otherwise only a dead record is deleted, and each request of an operator would repeat the call.
          if (this.run?.usesTx === true) transaction.require(isUnchanged);
          this.mark(transaction);
        },
      );
    } catch (thrown) {
      if (thrown === DROPPED) return;
      // Only a new pair makes sure that a commit with an unknown outcome can no longer be stored.
      if (thrown instanceof GenerationEnded || this.mayBeStored(thrown)) fail(thrown);
      this.abort(thrown);
      const isTooLarge = thrown instanceof RequestError && thrown === this.run?.transaction?.size.exceeded;
      throw isTooLarge ? explainTooLarge(thrown) : thrown;
    }
  }

  private runAgain(transaction: TransactionAttempt): Promise<void> {
    this.isCommitting = false;
    this.conflicts++;
    // A handler that loops on an old state is given up while it still runs.
    this.abort(this.run?.transaction?.conflict);
    this.throwIfSkipped();
    const run = new HandlerRun(this.parts.lock, this.parts.settings.timeoutMs);
    run.join(transaction, this.slices);
    return this.begin(run);
  }

  /** The conflict may be that the dead record is gone. Nothing is left to do then. */
  private async reviveAgain(transaction: TransactionAttempt): Promise<void> {
    this.isCommitting = false;
    this.throwIfSkipped();
    const { settings, signal } = this.parts;
    const pair = await settings.log.kv().get(this.deadKey, { deadline: READ_DEADLINE_MS, signal });
    if (pair?.index !== this.events.deadRecord) throw DROPPED;
    await this.runAgain(transaction);
  }

  private get deadKey(): string {
    const { settings, control } = this.parts;
    return (
      eventKeysOf(settings.name, control.generation).dead +
      formatDead(this.index, control.hashOf(this.events.key))
    );
  }

  private mark(transaction: TransactionAttempt): void {
    const { settings, control, commits } = this.parts;
    this.throwIfSkipped();
    const { key, deadRecord } = this.events;
    const keyHash = control.hashOf(key) + (deadRecord === undefined ? '' : REVIVED);
    const mark = { generation: control.generation, done: [{ keyHash, index: this.index }] };
    if (deadRecord !== undefined) {
      transaction.require({ key: this.deadKey, ifIndex: deadRecord });
      transaction.write({ key: this.deadKey, value: '', kv: 'delete' });
    }
    const markLog = { key: settings.keys.marks, value: formatRecord(mark) };
    transaction.write(markLog);
    // A task that the handler has not awaited may write after the mark.
    transaction.commit = () => {
      const writes = transaction.writes.filter((log) => log !== markLog);
      return commits.add(transaction, mark, writes);
    };
    this.isCommitting = true;
  }

  private throwIfSkipped(): void {
    if (this.parts.control.isSkipped(this.index)) throw skipped(this.index);
  }

  private mayBeStored(thrown: unknown): boolean {
    return this.isCommitting && !isFinalRefusal(thrown);
  }
}
