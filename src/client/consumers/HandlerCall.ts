import type { LogEntry } from '../../shared/contract';
import { RequestError } from '../../shared/requestErrors';
import type { HeldLock } from '../locks/HeldLock';
import type { TransactionAttempt } from '../transactions/TransactionAttempt';
import type { Backlog } from './Backlog';
import type { BehindKey } from './BehindKey';
import { explainTooLarge, isFinalRefusal, skipped } from './consumerErrors';
import { COMMIT_DEADLINE_MS } from './consumerLimits';
import { GenerationEnded, type ConsumerStore } from './ConsumerStore';
import { HandlerRun } from './HandlerRun';
import { formatRecord } from '../../shared/consumers/records';
import type { Saves } from './Saves';
import type { Settings } from './settings';
import type { SharedCommits } from './SharedCommits';
import type { TimeSlices } from './TimeSlices';
import type { HandleEvent } from './withCodec';

/** The parts of the working instance that a call uses. */
export interface CallParts {
  readonly settings: Settings;
  readonly lock: HeldLock;
  readonly store: ConsumerStore;
  readonly backlog: Backlog;
  readonly saves: Saves;
  readonly commits: SharedCommits;
  readonly handle: HandleEvent;
  /** Aborted when the work under this lock ends. From then on, no result of a call counts. */
  readonly signal: AbortSignal;
  /** Ends the work under this lock with an error. */
  readonly fail: (thrown: unknown) => void;
}

/**
 * One attempt to handle an event. If the handler uses `tx`, its run becomes the first attempt of a
 * transaction, which also appends the event's mark. Each conflict then runs the handler again.
 *
 * A handler that only reads gets a mark too. After a crash it would otherwise run again on a later state.
 */
export class HandlerCall {
  /** Resolves when the code of the last run has ended, even after an abort. Only this class sets it. */
  returned = Promise.resolve();
  private run: HandlerRun | null = null;
  /** Whether the last run has ended well, so that its commit may have been sent. */
  private isCommitting = false;

  constructor(
    private readonly parts: CallParts,
    private readonly slices: TimeSlices,
    private readonly key: BehindKey,
    private readonly event: LogEntry,
    private readonly attempt: number,
  ) {}

  /** Resolves when the event is done, and rejects when it has failed. */
  start(): Promise<void> {
    const { lock, settings } = this.parts;
    return new Promise((resolve, reject) => {
      // Once there is a transaction, it decides the result: a promise ignores later calls of `resolve`.
      const transact = (): void => resolve(settings.inContext(() => this.transact(run)));
      const run: HandlerRun = new HandlerRun(lock, settings.timeoutMs, transact);
      settings.inContext(() => this.begin(run)).then(resolve, reject);
    });
  }

  /** Aborts the handler, if it still runs. */
  abort(reason: unknown): void {
    this.run?.abort(reason);
  }

  private begin(run: HandlerRun): Promise<void> {
    const { handle } = this.parts;
    this.run = run;
    this.returned = run.start((context) => handle(this.event, context), this.attempt);
    return run.ended;
  }

  private async transact(first: HandlerRun): Promise<void> {
    const { settings, store, backlog, signal, fail } = this.parts;
    try {
      const index = await store.transact(
        { deadline: settings.timeoutMs + COMMIT_DEADLINE_MS, signal },
        (transaction) => this.mark(transaction),
        (transaction) => {
          if (first.transaction !== null) return this.runAgain(transaction);
          first.join(transaction, this.slices);
          return first.ended;
        },
      );
      backlog.committedTo(index);
    } catch (thrown) {
      // Only a new lock makes sure that a commit with an unknown outcome can no longer be stored.
      if (thrown instanceof GenerationEnded || this.mayBeStored(thrown)) fail(thrown);
      this.abort(thrown);
      const isTooLarge = thrown instanceof RequestError && thrown === this.run?.transaction?.size.exceeded;
      throw isTooLarge ? explainTooLarge(thrown) : thrown;
    }
  }

  private runAgain(transaction: TransactionAttempt): Promise<void> {
    this.isCommitting = false;
    // A handler that loops on an old state is given up while it still runs.
    this.abort(this.run?.transaction?.conflict);
    this.throwIfSkipped();
    const run = new HandlerRun(this.parts.lock, this.parts.settings.timeoutMs);
    run.join(transaction, this.slices);
    return this.begin(run);
  }

  private mark(transaction: TransactionAttempt): void {
    const { settings, backlog, saves, commits } = this.parts;
    this.throwIfSkipped();
    const mark = backlog.beginCommit(this.key);
    const markLog = { key: settings.keys.marks, value: formatRecord(mark) };
    transaction.write(markLog);
    // A task that the handler has not awaited may write after the mark.
    transaction.commit = () => {
      const writes = transaction.writes.filter((log) => log !== markLog);
      const send = (): Promise<LogEntry[]> => commits.add(transaction, mark, writes);
      return saves.commitBegins(this.key)?.then(send) ?? send();
    };
    this.isCommitting = true;
  }

  private throwIfSkipped(): void {
    if (this.parts.store.isSkipped(this.event.index)) throw skipped(this.event.index);
  }

  private mayBeStored(thrown: unknown): boolean {
    return this.isCommitting && !isFinalRefusal(thrown);
  }
}
