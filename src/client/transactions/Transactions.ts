import { msOf, wrongType } from '../arguments/checkArguments';
import { atCaller } from '../atCaller';
import type { ClientCalls } from '../calls/ClientCalls';
import { ConditionFailedError, RequestError, TransactionRefusedError } from '../../shared/requestErrors';
import { isInFunction, runFunction } from '../calls/runningFunction';
import {
  CLIENT_LAST_SHARE_OF_DEADLINE,
  CLIENT_READ_CONFLICTS,
  CLIENT_RETRY_SLOT_MS_MAX,
} from '../clientLimits';
import { heldLockOf, lockLost, type HeldLock } from '../locks/HeldLock';
import type { GetQueue } from '../pairs/GetQueue';
import type { Transaction, TransactionResult } from '../transactionContract';
import { WaitingCalls, type TimeLimit } from '../WaitingCalls';
import { isPromise, NOTHING, onAbort, onTimeout, wait, type Cancel } from '../waits';
import { ContendedKeys } from './ContendedKeys';
import { FIRST_PLAN, planAfterConflict, WRITER_PLAN, type ReadPlan } from './ReadPlan';
import { RetryQueues } from './RetryQueues';
import { TransactionReads, type Reader } from './TransactionReads';
import { TransactionAttempt, type Ending } from './TransactionAttempt';
import { txOf } from './txOf';

/**
 * The pause after a transaction's conflict is random. Its maximum is this many times the duration of the
 * attempt, so it grows with the load. It does not grow with each conflict, or the transactions that have had
 * the most conflicts would wait longest.
 */
const CLIENT_CONFLICT_PAUSE_ATTEMPTS = 16;

/**
 * The longest pause after a transaction's conflict, ms. An attempt that has waited for an election must not
 * pause many times as long.
 */
export const CLIENT_CONFLICT_PAUSE_MS_MAX = 1_000;

/**
 * A transaction's function gets this time, ms, for its `catch` and `finally` after its reads were rejected.
 * Then the next attempt begins anyway, since the function may loop on.
 */
const CLIENT_LOOP_END_MS = 100;

type Work<Result, Tx = Transaction> = (tx: Tx) => Result | PromiseLike<Result>;

/** The outcome of one attempt: the result, the function's error, or a conflict, after which it runs again. */
type Outcome<Result> = TransactionResult<Result> | { readonly thrown: unknown } | TransactionRefusedError;

/**
 * Runs the transactions of one client. An attempt collects its writes, and commits them on the condition that
 * its reads are current. The commit is retried as an append is. The function runs again only when no try of
 * that commit can ever be stored.
 */
export class Transactions {
  /** The attempts whose functions have not ended. */
  private readonly running = new WaitingCalls<TransactionAttempt>({
    late: (attempt) => attempt.late(),
    aborted: (attempt) => attempt.fail(attempt.signal?.reason),
  });
  private readonly contended = new ContendedKeys();
  private readonly retries = new RetryQueues();

  constructor(
    private readonly calls: ClientCalls,
    private readonly gets: GetQueue,
  ) {}

  /** Implements {@link LogClient.transaction}. */
  run<Result>(work: Work<Result>, limit: TimeLimit, holding: unknown): Promise<TransactionResult<Result>> {
    if (typeof work !== 'function')
      return Promise.reject(
        wrongType('transaction takes a function, as in transaction(async (tx) => { … })', work),
      );
    const isNested = isInFunction(this.calls);
    const inFunction = (attempt: TransactionAttempt): Result | PromiseLike<Result> => {
      attempt.isNested = isNested;
      return runFunction({ client: this.calls, attempt }, () => work(txOf(attempt)));
    };
    return this.runWith(inFunction, limit, holding, FIRST_PLAN);
  }

  /** Makes attempts until one has no conflict. */
  async runWith<Result>(
    work: Work<Result, TransactionAttempt>,
    limit: TimeLimit,
    holding: unknown,
    firstPlan: ReadPlan,
  ): Promise<TransactionResult<Result>> {
    const lock = holding === undefined ? null : heldLockOf(holding);
    const calledAt = performance.now();
    let freeSlot = NOTHING;
    let plan = firstPlan;
    for (let attempts = 1; ; attempts++) {
      const begunAt = performance.now();
      const reader = { contended: this.contended, calledAt, plan };
      const reads = new TransactionReads(this.calls, this.gets, limit, reader);
      const attempt = new TransactionAttempt(reads, limit, lock);
      let outcome: Outcome<Result>;
      try {
        outcome = await this.attemptOnce(() => work(attempt), attempt, reader);
      } catch (thrown) {
        throw atCaller(thrown, limit.signal, attempt.firstKey);
      } finally {
        reads.turn?.end();
        freeSlot();
      }
      if ('thrown' in outcome) throw outcome.thrown;
      if (!(outcome instanceof TransactionRefusedError)) return outcome;
      if (!plan.waitsForTurn && attempt.isDiscarded) {
        plan = WRITER_PLAN;
        continue;
      }
      const isFirstConflict = plan.changedKeys === null;
      plan = planAfterConflict(plan, attempt);
      // A function without writes refuses no other commit, so it need not wait behind their retries.
      const isReader = !attempt.wantsCommit && plan.readConflicts <= CLIENT_READ_CONFLICTS;
      if (isReader && performance.now() < lastAttemptAt(limit)) continue;
      // A first conflict needs no pause if the next attempt avoids its cause by taking a turn.
      const isAvoided = this.openTurns(outcome.key, plan) && isFirstConflict && reads.turn === null;
      const slot = await this.retrySlot(outcome.key, isAvoided ? 0 : pauseAfter(attempt, begunAt), limit);
      if (slot === null) throw keptChanging(outcome, attempts, limit);
      freeSlot = slot;
    }
  }

  /** Gives the key of a conflict its turns, if the function changes it. Returns whether it has them now. */
  private openTurns(key: string, { changedKeys }: ReadPlan): boolean {
    return changedKeys?.includes(key) === true && this.contended.conflicted(key);
  }

  /**
   * Calls the transaction's function once, and commits its writes. The commit is queued as soon as the
   * function ends, so it comes before the client's later writes.
   */
  private attemptOnce<Result>(
    work: () => Result | PromiseLike<Result>,
    attempt: TransactionAttempt,
    reader: Reader,
  ): Promise<Outcome<Result>> {
    return new Promise((resolve, reject) => {
      const { gone } = this.calls;
      const { lock, signal } = attempt;
      signal?.throwIfAborted();
      gone.throwIfAborted();
      lock?.signal.throwIfAborted();
      const unlisten = onAbort(gone, () => attempt.fail(gone.reason));
      let cancelTimer = NOTHING;
      const end = (): boolean => {
        if (!this.running.end(attempt)) return false;
        unlisten();
        cancelTimer();
        attempt.source.end();
        return true;
      };
      const refuse: (reason: unknown) => void = reject;
      attempt.fail = (reason) => {
        if (!end()) return;
        attempt.repeats.stop(reason);
        refuse(withLock(reason, lock));
      };
      const ended = (ending: Ending<Result>): void => {
        if (end()) this.finish(attempt, ending, reader).then(resolve, reject);
      };
      attempt.onConflict = () => {
        cancelTimer = onTimeout(CLIENT_LOOP_END_MS, () => ended({ thrown: attempt.conflict }));
      };
      this.running.add(attempt);
      whenEnded(work, ended);
    });
  }

  private async finish<Result>(
    attempt: TransactionAttempt,
    given: Ending<Result>,
    { plan }: Reader,
  ): Promise<Outcome<Result>> {
    const { lock, writes, source } = attempt;
    lock?.signal.throwIfAborted();
    const ending = attempt.conflict === null ? attempt.judge(given) : given;
    if (attempt.conflict !== null) return attempt.conflict;
    const isCommit = 'result' in ending && writes.length > 0;
    const discarded = attempt.discardIfOutOfTurn();
    if (discarded !== null) return discarded;
    source.turn?.functionEnded(isCommit ? attempt.changedKeys : []);
    try {
      if (isCommit) {
        const { conditions } = attempt;
        const logs = await (attempt.commit?.() ?? this.calls.commit(writes, conditions, attempt));
        this.contended.committed(conditions.conditions, logs);
        source.turn?.committed(logs, conditions.identity);
        return { result: ending.result, logs };
      }
      const checked = attempt.conditionsToCheck(plan);
      if (checked.conditions.length > 0) await source.check(checked);
    } catch (thrown) {
      return conflictIn(thrown, isCommit, lock);
    }
    return 'thrown' in ending ? ending : { result: ending.result, logs: [] };
  }

  /**
   * Waits until a transaction with a conflict on this key may retry. Returns the function that frees its
   * slot; null if its deadline is too near.
   *
   * @throws the signal's reason
   */
  private async retrySlot(key: string, pauseMs: number, limit: TimeLimit): Promise<Cancel | null> {
    const { signal } = limit;
    const lastAt = lastAttemptAt(limit);
    const leftMs = lastAt - performance.now();
    if (pauseMs > 0) await wait(Math.max(0, Math.min(pauseMs, leftMs)), signal, this.calls.gone);
    const slot =
      pauseMs >= leftMs
        ? null
        : await this.retries.take(key, lastAt - performance.now(), signal).catch(() => null);
    if (slot === null) signal?.throwIfAborted();
    return slot;
  }
}

/** Returns the failure of a commit or a check if the function may run again after it. Otherwise it throws. */
function conflictIn(thrown: unknown, isCommit: boolean, lock: HeldLock | null): TransactionRefusedError {
  if (!(thrown instanceof TransactionRefusedError && (thrown.final || !isCommit)))
    throw withLock(thrown, lock);
  if (lock === null || thrown.condition > 0) return thrown;
  lock.changed();
  throw lock.signal.reason;
}

/**
 * Turns POSITION_FOREIGN into LOCK_LOST if the transaction has a lock, and ends that lock: a lock from
 * another cluster is not held in this one. Returns other errors as they are.
 */
function withLock(cause: unknown, lock: HeldLock | null): unknown {
  const isForeign = lock !== null && cause instanceof RequestError && cause.code === 'POSITION_FOREIGN';
  if (!isForeign) return cause;
  lock.changed();
  return lockLost(lock.key, 'is of another cluster, or this one was restored', cause);
}

/**
 * Calls a transaction's function, and passes its result or error to `ended`. That happens synchronously if
 * the function returns no promise.
 */
function whenEnded<Result>(
  work: () => Result | PromiseLike<Result>,
  ended: (ending: Ending<Result>) => void,
): void {
  const failed = (thrown: unknown): void => ended({ thrown });
  try {
    const returned = work();
    if (isPromise(returned)) returned.then((result) => ended({ result }), failed);
    else ended({ result: returned });
  } catch (thrown) {
    failed(thrown);
  }
}

/** The last time at which a transaction may begin another attempt, monotonic ms. */
function lastAttemptAt({ deadline, endsAt }: TimeLimit): number {
  return endsAt - Math.min(CLIENT_LAST_SHARE_OF_DEADLINE * msOf(deadline), CLIENT_RETRY_SLOT_MS_MAX);
}

/** The pause, in ms, after an attempt that had a conflict. Its wait for a turn does not count. */
function pauseAfter({ source }: TransactionAttempt, begunAt: number): number {
  const attemptMs = performance.now() - begunAt - (source.turn?.waitedMs ?? 0);
  return Math.random() * Math.min(CLIENT_CONFLICT_PAUSE_MS_MAX, CLIENT_CONFLICT_PAUSE_ATTEMPTS * attemptMs);
}

function keptChanging(
  { key, lastIndex }: TransactionRefusedError,
  attempts: number,
  { deadline }: TimeLimit,
): Error {
  const cause = `what the transaction had read was changed in each of its runs, last the key ${JSON.stringify(key)} (runs: ${attempts}, within ${deadline} ms)`;
  return new ConditionFailedError(lastIndex, {
    cause,
    outcome: 'nothing was stored through tx',
    advice: `if many transactions wait for that key, raise the deadline, or spread the work over more keys; if the function writes it through a client, use tx instead`,
  });
}
