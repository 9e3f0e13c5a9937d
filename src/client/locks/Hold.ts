import { isTemporary, unreachable } from '../answers/answers';
import { msOf } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import { ConditionFailedError, RequestError, TransactionRefusedError } from '../clientErrors';
import {
  CLIENT_ABANDONED_PUT_MS,
  CLIENT_LOCK_LIVE_SHARE,
  CLIENT_LOCK_REFUSALS_MAX,
  CLIENT_LOCK_RETRY_SHARE,
  CLIENT_LOST_MS,
  CLIENT_STREAM_LOG_GROWTH_MAX,
} from '../clientLimits';
import { finalError, pauseAfter } from '../nodes/Deadline';
import type { HoldOptions } from '../pairContract';
import type { GetQueue } from '../pairs/GetQueue';
import { followTogether } from '../reads/readers';
import { TransactionReads } from '../transactions/TransactionReads';
import type { TimeLimit } from '../WaitingCalls';
import { ENDED, NOTHING, onAbort, onTimeout, wait, type Cancel } from '../waits';
import type { HeldLock, LockPut } from './HeldLock';
import type { Claim, LockWrites } from './LockWrites';
import { Moment } from './Moment';

/** The parts of its client that a call of `hold` uses. */
interface HoldParts {
  readonly calls: ClientCalls;
  readonly gets: GetQueue;
  readonly writes: LockWrites;
  /** Makes the lock of a stored put, and begins to renew it. */
  renewing(index: number, identity: string, sent: Moment): HeldLock;
}

/** After these errors, and after temporary ones, a hold reads the key again. */
const READ_AGAIN = ['TRIMMED', 'POSITION_FOREIGN', 'STALE_NONCE'];

/**
 * One call of `hold`, until it has a lock. It never judges a pair by its value: only the answer to its own
 * put makes it the holder.
 */
export class Hold {
  /** The index of the other holder's pair, whose end this call waits for; 0: none is known. */
  takenAt = 0;
  private step: 'waiting' | 'reading' | 'putting' = 'waiting';
  private isLate = false;
  /** The number of refused puts since this call last saw a pair. */
  private refusals = 0;
  /**
   * Whether the deadline is 0, so that the call waits for no other holder. Its requests then have the
   * client's deadline.
   */
  private readonly triesOnce: boolean;
  /** The error of the last try; null if a read has succeeded since. */
  private failure: RequestError | null = null;
  private readonly stop = new AbortController();
  /** Ends the call. Its reason is the call's error. */
  readonly signal: AbortSignal = this.stop.signal;
  private readonly limit: TimeLimit;
  private readonly cancels: readonly Cancel[];

  constructor(
    private readonly parts: HoldParts,
    private readonly put: LockPut,
    { deadline, signal }: HoldOptions,
  ) {
    const waitMs = msOf(deadline ?? Infinity);
    this.triesOnce = waitMs <= 0;
    const ms = this.triesOnce ? msOf(parts.calls.deadline) : waitMs;
    this.limit = { deadline: ms, endsAt: performance.now() + ms, signal: this.signal };
    const late = (): void => {
      this.isLate = true;
      // A read in flight times out by itself at the deadline, and its error names the cause.
      if (this.step !== 'reading') this.late();
    };
    this.cancels = [parts.calls.link(this.stop, signal), onTimeout(ms, late)];
  }

  /** Removes the timer for the deadline of the `hold` call, and the abort listeners. */
  end(): void {
    for (const cancel of this.cancels) cancel();
  }

  /** Fails the call if it may not wait. Call it before each wait for another holder. */
  mustWait(): void {
    if (this.triesOnce) this.stop.abort(this.notTaken(0));
  }

  /**
   * Takes the lock, and retries after temporary errors.
   *
   * @param known a condition from this client's previous lock of the key. A put with it is tried first,
   * without a read.
   * @throws RequestError; the signal's reason.
   */
  async take(known: Claim | undefined): Promise<HeldLock> {
    for (let claim = known, faults = 0; ; claim = undefined)
      try {
        const lock = await (claim === undefined ? this.takeWhenFree() : this.tryPut(claim));
        if (lock !== null) return lock;
        faults = 0;
      } catch (thrown) {
        this.signal.throwIfAborted();
        if (!mayReadAgain(thrown)) throw thrown;
        this.failure = thrown;
        this.step = 'waiting';
        // Check the clock too. After a suspension of the process, `onTimeout` sets `isLate` a moment after
        // the deadline, and a read that began in that moment would have no time.
        if (this.isLate || performance.now() >= this.limit.endsAt) throw this.lateError();
        await wait(pauseAfter(faults++, CLIENT_LOCK_RETRY_SHARE * this.put.ttlMs), this.signal);
      }
  }

  /** Reads the key, waits until it has no pair, and puts one. Returns null if the key must be read again. */
  private async takeWhenFree(): Promise<HeldLock | null> {
    const { calls, gets } = this.parts;
    this.step = 'reading';
    const { found, asOf } = await new TransactionReads(calls, gets, this.limit).pair(this.put.key);
    const { identity, index, since } = asOf;
    if (identity === null)
      throw new RequestError('NO_LEADER', 'the node has not named its cluster yet; nothing was stored');
    const freeAfter = (last: number): Claim => ({
      condition: { key: this.put.key, ifNoLogAfter: last },
      identity,
      since: last - index < CLIENT_STREAM_LOG_GROWTH_MAX ? (since ?? undefined) : undefined,
    });
    this.takenAt = found?.index ?? 0;
    this.failure = null;
    if (this.isLate) this.late();
    if (found !== null) return this.follow(index + 1, identity, freeAfter);
    if (this.refusals < CLIENT_LOCK_REFUSALS_MAX || since == null) return this.tryPut(freeAfter(index));
    // Plain appends to the key would keep failing `ifNoLogAfter`, so use `ifIndex: 0`. That condition holds
    // again after a delete, so a delayed try may be stored even after the put was refused. The harm is small:
    // nobody renews that pair, so it blocks the lock only until it expires.
    return this.tryPut({ condition: { key: this.put.key, ifIndex: 0 }, identity, since });
  }

  /**
   * Follows the key's logs, and puts this call's pair as soon as the other holder's pair is deleted. Returns
   * null if the key must be read again.
   */
  private async follow(
    from: number,
    identity: string,
    freeAfter: (last: number) => Claim,
  ): Promise<HeldLock | null> {
    const { key, ttlMs } = this.put;
    const following = new AbortController();
    const end = (): void => following.abort(ENDED);
    const unlisten = onAbort(this.signal, end);
    let cancelEnd = NOTHING;
    this.step = 'waiting';
    this.refusals = 0;
    this.mustWait();
    try {
      this.signal.throwIfAborted();
      // A node with too many readers refuses the stream. The stream's retries therefore end after one TTL, so
      // that the key is read again and a free lock is noticed.
      const options = { key, from, identity, deadline: ttlMs, signal: following.signal };
      for await (const logs of followTogether(this.parts.calls, options)) {
        cancelEnd();
        const last = logs.findLast(({ kv }) => kv !== undefined);
        if (last !== undefined) [this.takenAt, this.refusals] = [last.kv === 'put' ? last.index : 0, 0];
        if (this.takenAt > 0) continue;
        const lock = await this.tryPut(freeAfter(logs.at(-1)?.index ?? 0));
        if (lock !== null) return lock;
        if (this.refusals >= CLIENT_LOCK_REFUSALS_MAX) break;
        // The put was refused, so the stream should next bring the put of the new holder. But if a trim has
        // caused the refusal, no log may come. So stop following after a while, and read the key again.
        cancelEnd = onTimeout(CLIENT_LOST_MS, end);
      }
      return null;
    } finally {
      cancelEnd();
      unlisten();
    }
  }

  /** Puts the lock's pair. Returns null if the condition in `claim` fails, or the pair is gone already. */
  private async tryPut(claim: Claim): Promise<HeldLock | null> {
    this.signal.throwIfAborted();
    const [givingUp, sent] = [new AbortController(), new Moment()];
    let cancelTimer = NOTHING;
    const unlisten = onAbort(this.signal, () => {
      cancelTimer = onTimeout(CLIENT_ABANDONED_PUT_MS, () => givingUp.abort(ENDED));
    });
    this.step = 'putting';
    try {
      const index = await this.parts.writes.put(this.put, claim, givingUp.signal);
      return await this.whenFresh(this.parts.renewing(index, claim.identity, sent));
    } catch (thrown) {
      if (!isRefusal(thrown)) throw thrown;
      this.refusals++;
      return null;
    } finally {
      this.step = 'waiting';
      cancelTimer();
      unlisten();
    }
  }

  /**
   * Returns the lock once it has enough time left; null if it has ended before. The TTL counts from the
   * sending of the put, so after a slow put the lock's signal may be about to abort. This then waits for
   * renewals, until the time before that abort is more than half of its maximum. Otherwise the caller would
   * lose the lock at once. After two renewals any time left is enough, since the network may always be that
   * slow.
   */
  private async whenFresh(lock: HeldLock): Promise<HeldLock | null> {
    let wake: HeldLock['onRenewal'] = NOTHING;
    const cancels = [this.signal, lock.signal].map((each) => onAbort(each, () => wake()));
    try {
      for (let renewals = 0; lock.end === null; renewals++) {
        this.signal.throwIfAborted();
        if (lock.leftMs > (renewals < 2 ? (CLIENT_LOCK_LIVE_SHARE * lock.ttlMs) / 2 : 0)) return lock;
        const refusal = await new Promise<RequestError | undefined>(
          (resolve) => (lock.onRenewal = wake = resolve),
        );
        if (refusal !== undefined) throw refusal;
      }
      return null;
    } catch (thrown) {
      await lock.release();
      throw thrown;
    } finally {
      for (const cancel of cancels) cancel();
    }
  }

  private late(): void {
    this.stop.abort(this.lateError());
  }

  private lateError(): RequestError {
    const { endpoints } = this.parts.calls.requests;
    const { deadline } = this.limit;
    if (this.failure !== null && this.takenAt === 0) return this.failure;
    if (this.step !== 'putting') return this.notTaken(deadline);
    const doubt = 'the pair may have been put: it is not renewed, and expires';
    return endpoints.explain(finalError(unreachable(endpoints.current, 'no answer came'), doubt, deadline));
  }

  private notTaken(ms: number): ConditionFailedError {
    const what = this.takenAt > 0 ? 'was not free' : 'could not be taken';
    return new ConditionFailedError(
      this.takenAt,
      `the lock ${JSON.stringify(this.put.key)} ${what} within ${ms} ms; nothing was stored: wait longer, or try again later`,
    );
  }
}

function isRefusal(thrown: unknown): boolean {
  return thrown instanceof TransactionRefusedError ? thrown.final : thrown instanceof ConditionFailedError;
}

function mayReadAgain(thrown: unknown): thrown is RequestError {
  return thrown instanceof RequestError && (isTemporary(thrown) || READ_AGAIN.includes(thrown.code));
}
