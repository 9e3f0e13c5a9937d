import { passableIndex } from '../../shared/isPassed';
import { identityIn, unreachable } from '../answers/answers';
import { RequestError } from '../../shared/requestErrors';
import { Fault } from '../clientErrors';
import { CLIENT_BATCH_LOGS_MAX, CLIENT_PAUSE_MS_MAX } from '../clientLimits';
import { finalError, pauseAfter } from '../nodes/Deadline';
import type { Endpoints } from '../nodes/Endpoints';
import { WaitingCalls } from '../WaitingCalls';
import { wait } from '../waits';
import type { Append } from './Append';
import { isFinal, LinesRefused, type Outcome } from './appendRequests';
import type { AppendSender } from './AppendSender';
import { lengthOf } from './BatchLength';

/**
 * After a refused append, the next batch is limited to twice the number of appends that the refused batch
 * stored. That limit is never lower than this.
 */
const CLIENT_BATCH_LOGS_AFTER_REFUSAL = 16;

const DOUBT = {
  outcome: 'an earlier try may have been stored, or may still be',
  advice: 'look for it in the log',
};

/** One request, and the appends that wait for it. */
interface Batch {
  readonly node: string;
  readonly appends: readonly Append[];
  /** How many of the batch's appends have not ended. */
  waiting: number;
  /** Whether the request carries the appends. If not, it only fetches a `since` for them. */
  readonly sendsThem: boolean;
}

/**
 * Sends the appends of one client, so that those that succeed are in the log in the order of their calls.
 *
 * One batch is in flight at a time. It has the first appends that wait, and the node stores each only after
 * all before it in that request. So whichever try stores an append, each earlier one is in the log already,
 * has failed for its caller, or can never be stored. After a failure the rest is sent again: with the failed
 * append if it may be retried, else without it.
 */
export class AppendQueue {
  /** The longest pause between two tries, ms. */
  pauseMsMax = CLIENT_PAUSE_MS_MAX;
  private readonly waiting = new WaitingCalls<Append>({
    late: (append) => this.fail(append, this.endpoints.explain(this.lateError(append))),
    aborted: (append) => this.fail(append, append.signal?.reason),
  });
  private isRunning = false;
  private current: Batch | null = null;
  /** Ends the request or pause that no append waits for any more. */
  private ending = new AbortController();
  /** The number of tries that have failed in a row. */
  private faults = 0;
  /** The error of the last try, if it is to be retried. */
  private lastError: RequestError | null = null;
  private batchLogs = CLIENT_BATCH_LOGS_MAX;

  constructor(
    private readonly endpoints: Endpoints,
    private readonly sender: AppendSender,
  ) {}

  /** Characters of the next batch, at most. */
  get batchLength(): number {
    return this.sender.batchLength.max;
  }

  add(append: Append): void {
    this.waiting.add(append);
    if (!this.isRunning) void this.run();
  }

  /** Ends an append without a result. Returns whether it may be stored. */
  cancel(append: Append): boolean {
    const mayBeStored = this.mayBeStored(append);
    if (!this.waiting.end(append)) return mayBeStored;
    append.isInDoubt = mayBeStored;
    const { current } = this;
    const wasLast = current !== null && this.isCurrent(append) && --current.waiting === 0;
    if (wasLast || this.waiting.count === 0) this.ending.abort();
    return mayBeStored;
  }

  /** Ends all appends, because no answer can come any more. */
  failAll(error: RequestError): void {
    const inDoubt = finalError(error, DOUBT);
    for (const append of this.waiting.list()) this.fail(append, this.mayBeStored(append) ? inDoubt : error);
  }

  private async run(): Promise<void> {
    this.isRunning = true;
    for (;;) {
      await this.waiting.gather(this.batchLogs);
      if (this.waiting.count === 0) break;
      if (this.ending.signal.aborted) this.ending = new AbortController();
      await this.sendFirst(this.ending.signal);
    }
    this.sender.pause();
    this.faults = 0;
    this.lastError = null;
    this.isRunning = false;
  }

  /** Makes one request for the first appends, and handles its outcome. */
  private async sendFirst(signal: AbortSignal): Promise<void> {
    const { endpoints } = this;
    const node = endpoints.current;
    const recentSince = this.sender.since();
    const appends = this.firstAppends(endpoints.stateOf(node).role === null ? 1 : this.batchLogs);
    const renewed = appends.filter(({ keepsSince, isInDoubt }) => !keepsSince && !isInDoubt);
    for (const append of renewed) append.since = recentSince ?? undefined;
    if (this.refusesForeign(appends)) return;
    const sendsThem = recentSince !== null || renewed.length === 0;
    const batch = (this.current = { node, appends, waiting: appends.length, sendsThem });
    const outcome = await this.send(batch, signal);
    this.current = null;
    const fault = this.settle(batch, outcome);
    if (fault === null || outcome.results.length > 0) this.faults = 0;
    this.lastError = signal.aborted ? this.lastError : (fault?.error ?? null);
    if (fault !== null && this.waiting.count > 0)
      await wait(endpoints.retryAfter() + pauseAfter(this.faults++, this.pauseMsMax), signal);
  }

  /**
   * Ends the appends whose conditions have an index of another cluster, and returns whether there are any. A
   * node stores an append only in the cluster of its `since`, so no later restore gets past this check.
   */
  private refusesForeign(appends: readonly Append[]): boolean {
    const { cluster } = this.endpoints;
    if (!cluster.hasChanged) return false;
    const { count } = this.waiting;
    for (const append of appends) {
      if (append.logs !== undefined || append.identity !== undefined || !passableIndex(append)) continue;
      const refusal = cluster.refusalIn(identityIn(append.since ?? null));
      if (refusal !== null) this.refuse(append, refusal);
    }
    return this.waiting.count < count;
  }

  private firstAppends(countMax: number): Append[] {
    const first: Append[] = [];
    let length = 0;
    for (const append of this.waiting.list()) {
      length += lengthOf(append);
      if (first.length === countMax || (length > this.batchLength && first.length > 0)) break;
      first.push(append);
    }
    return first;
  }

  private async send({ appends, sendsThem }: Batch, signal: AbortSignal): Promise<Outcome> {
    const onDoubt = (): void => appends.forEach((append) => (append.isInDoubt = true));
    try {
      if (sendsThem) return await this.sender.send(appends, signal, onDoubt);
      await this.sender.fetchSince(signal);
      return { results: [], failure: null, mayHaveStoredMore: false };
    } catch (thrown) {
      if (thrown instanceof LinesRefused) this.batchLogs = 1;
      if (thrown instanceof Fault)
        return { results: [], failure: thrown, mayHaveStoredMore: thrown.mayBeDone };
      const failure =
        thrown instanceof RequestError
          ? thrown
          : new RequestError('INTERNAL', String(thrown), { cause: thrown });
      return { results: [], failure, mayHaveStoredMore: false };
    }
  }

  /**
   * Ends the appends that have their result. Returns the fault if the others are to be tried again at another
   * node.
   */
  private settle(
    { node, appends, sendsThem }: Batch,
    { results, failure, mayHaveStoredMore }: Outcome,
  ): Fault | null {
    results.forEach((result, at) => {
      const append = appends[at];
      if (append === undefined || !this.waiting.end(append)) return;
      if (result instanceof RequestError) append.reject(result);
      else append.resolve(result);
    });
    const failed = appends[results.length];
    if (failure === null || failed === undefined) {
      if (sendsThem) this.batchLogs = Math.min(CLIENT_BATCH_LOGS_MAX, 2 * this.batchLogs);
      return null;
    }
    // An append that fails with INTERNAL is not marked as in doubt: that code already says that it may be
    // stored.
    const firstInDoubt = results.length + (failure instanceof Fault ? 0 : 1);
    if (sendsThem && mayHaveStoredMore)
      for (const append of appends.slice(firstInDoubt)) append.isInDoubt = true;
    if (failure instanceof Fault) return failure;
    // This try stored nothing, and no earlier one did. So the next try may have a newer `since`. That is safe
    // even if the cluster was restored meanwhile, because a transaction keeps the identity of its reads.
    const mayRenew = sendsThem && !failed.keepsSince && !failed.isInDoubt;
    if (failure.code === 'STALE_NONCE' && mayRenew) {
      const fault = new Fault(failure, false);
      this.endpoints.failed(node, fault);
      return fault;
    }
    // Shrink the next batch. Otherwise each of many refusals would cause a full batch to be sent again.
    this.batchLogs = Math.max(CLIENT_BATCH_LOGS_AFTER_REFUSAL, 2 * results.length);
    this.refuse(failed, failure);
    return null;
  }

  /** Ends an append with the error of a node. */
  private refuse(failed: Append, failure: RequestError): void {
    if (failure.code === 'UNKNOWN_OUTCOME') failed.isInDoubt = true;
    const isSettled = !failed.isInDoubt || isFinal(failure, failed);
    this.fail(failed, finalError(failure, isSettled ? undefined : DOUBT));
  }

  private fail(append: Append, reason: unknown): void {
    if (append.hasEnded) return;
    this.cancel(append);
    append.reject(reason);
  }

  private lateError(append: Append): RequestError {
    const { current, lastError } = this;
    const { deadline } = append;
    const error =
      lastError ?? (current && this.isCurrent(append) ? unreachable(current.node, 'no answer came') : null);
    if (error === null && !append.isInDoubt)
      return new RequestError('BUSY', {
        cause: `earlier appends did not end within ${deadline} ms`,
        outcome: 'nothing was sent',
      });
    const last = error ?? new RequestError('BUSY', 'earlier appends did not end');
    return finalError(last, this.mayBeStored(append) ? DOUBT : undefined, deadline);
  }

  private mayBeStored(append: Append): boolean {
    return append.isInDoubt || (this.current?.sendsThem === true && this.isCurrent(append));
  }

  /**
   * Whether a waiting append is in the batch in flight. A batch has the oldest appends, so comparing sequence
   * numbers is enough.
   */
  private isCurrent({ sequence }: Append): boolean {
    return sequence <= (this.current?.appends.at(-1)?.sequence ?? 0);
  }
}
