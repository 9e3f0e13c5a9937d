import { isTemporary, unreachable } from '../answers/answers';
import { msOf } from '../arguments/checkArguments';
import type { ClientCalls } from '../calls/ClientCalls';
import { ConditionFailedError, RequestError, TransactionRefusedError } from '../../shared/requestErrors';
import {
  CLIENT_LOCK_LIVE_SHARE,
  CLIENT_LOCK_RETRY_SHARE,
  CLIENT_LOST_MS,
  CLIENT_STREAM_LOG_GROWTH_MAX,
} from '../clientLimits';
import { finalError, pauseAfter } from '../nodes/Deadline';
import type { HoldOptions } from '../pairContract';
import type { GetQueue } from '../pairs/GetQueue';
import { followTogether, readPage } from '../reads/readers';
import { TransactionReads } from '../transactions/TransactionReads';
import type { TimeLimit } from '../WaitingCalls';
import { ENDED, NOTHING, onAbort, onTimeout, wait, type Cancel, together } from '../waits';
import type { HeldLock, LockPut } from './HeldLock';
import type { Claim, LockWrites } from './LockWrites';
import { Moment } from './Moment';
import { notFree, type BlockingPair } from './takenLocks';

/**
 * After this many refused puts in a row, with no pair seen meanwhile, a `hold` assumes that plain appends to
 * its key cause the refusals.
 */
const CLIENT_LOCK_REFUSALS_MAX = 3;

/**
 * The time for the last try of a `hold`, after its deadline, ms. Only an answer shows whether the lock is
 * taken or the cluster is down. A read and a put fit into this time, also between continents.
 */
export const CLIENT_LOCK_LAST_TRY_MS = 1_000;

/**
 * A cancelled `hold` waits this many ms for its put in flight, so that it can delete the pair. If the put
 * takes longer, the pair is left to expire.
 */
const CLIENT_ABANDONED_PUT_MS = 1_000;

/** The parts of its client that a call of `hold` uses. */
interface HoldParts {
  readonly calls: ClientCalls;
  readonly gets: GetQueue;
  readonly writes: LockWrites;
  /** Makes the lock of a stored put, and begins to renew it. */
  renewing(index: number, identity: string, sent: Moment): HeldLock;
  /** Called for each pair whose end the call begins to wait for. */
  waitsFor(pair: BlockingPair): void;
}

/** After these errors, and after temporary ones, a hold reads the key again. */
const READ_AGAIN = ['TRIMMED', 'POSITION_FOREIGN', 'STALE_NONCE'];

/**
 * One call of `hold`, until it has a lock. It never judges a pair by its value: only the answer to its own
 * put makes it the holder.
 *
 * At its deadline the call stops waiting, and makes a last try. So CONDITION_FAILED always rests on a new
 * answer, and never on a pair that was seen before an outage.
 */
export class Hold {
  /** The last pair of another holder that this call has seen. */
  private blocking: BlockingPair | null = null;
  private step: 'waiting' | 'reading' | 'putting' = 'waiting';
  /** Whether the time for the last try is over. */
  private isLate = false;
  /** The number of refused puts since this call last saw a pair. */
  private refusals = 0;
  private readonly waitMs: number;
  private readonly waiting = new AbortController();
  /** Aborted at the deadline, when the last try begins. */
  readonly pastDeadline: AbortSignal = this.waiting.signal;
  /** The temporary error of the previous try; null if it had none, or a read has succeeded since. */
  private failure: RequestError | null = null;
  private readonly stop = new AbortController();
  /** Ends the call. Its reason is the call's error. */
  readonly signal: AbortSignal = this.stop.signal;
  private readonly limit: TimeLimit;
  /** Removes the timers of the `hold` call, and the abort listeners. */
  readonly end: Cancel;

  constructor(
    private readonly parts: HoldParts,
    private readonly put: LockPut,
    { deadline, signal }: HoldOptions,
  ) {
    const waitMs = (this.waitMs = Math.max(0, msOf(deadline ?? Infinity)));
    const ms = waitMs === 0 ? msOf(parts.calls.deadline) : waitMs + CLIENT_LOCK_LAST_TRY_MS;
    this.limit = { deadline: ms, endsAt: performance.now() + ms, signal: this.signal };
    const late = (): void => {
      this.isLate = true;
      // A read in flight times out by itself, and its error names the cause.
      if (this.step !== 'reading') this.late();
    };
    const endWait = (): void => this.waiting.abort(ENDED);
    this.end = together(
      parts.calls.link(this.stop, signal),
      onTimeout(ms, late),
      waitMs === 0 ? NOTHING : onTimeout(waitMs, endWait),
    );
    if (waitMs === 0) endWait();
  }

  /** Records that the key has this pair now. In its last try, the call then fails. */
  blockedBy(pair: BlockingPair): void {
    this.blocking = pair;
    if (this.pastDeadline.aborted) this.stop.abort(notFree(this.put.key, pair, this.waitMs));
  }

  /** Reads whether the lock is taken, while an earlier call of this client has the turn. Never rejects. */
  async readOutOfTurn(signal: AbortSignal): Promise<void> {
    const { calls, gets } = this.parts;
    try {
      const { found } = await new TransactionReads(calls, gets, { ...this.limit, signal }).pair(this.put.key);
      if (found !== null && !signal.aborted) this.blockedBy(found);
    } catch (thrown) {
      if (!signal.aborted) this.stop.abort(thrown);
    }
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
        if (thrown.code === 'STALE_NONCE') this.parts.gets.renewSince();
        // An error such as TRIMMED concerns one request, and would mislead the caller.
        this.failure = READ_AGAIN.includes(thrown.code) ? null : thrown;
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
      throw new RequestError('NO_LEADER', {
        cause: 'the node has not named its cluster yet',
        outcome: 'nothing was stored',
      });
    const freeAfter = (last: number): Claim => ({
      condition: { key: this.put.key, ifNoLogAfter: last },
      identity,
      since: last - index < CLIENT_STREAM_LOG_GROWTH_MAX ? (since ?? undefined) : undefined,
    });
    this.failure = null;
    if (found !== null) this.waitFor(found);
    if (this.isLate) this.late();
    if (found !== null) return this.follow(index + 1, identity, freeAfter);
    if (this.refusals < CLIENT_LOCK_REFUSALS_MAX || since == null) return this.tryPut(freeAfter(index));
    // Plain appends to the key would keep failing `ifNoLogAfter`, so use `ifIndex: 0`. That condition holds
    // again after a delete, so a delayed try may be stored even after the put was refused. The harm is small:
    // nobody renews that pair, so it blocks the lock only until it expires.
    return this.tryPut({ condition: { key: this.put.key, ifIndex: 0 }, identity, since });
  }

  /** Begins to wait for the end of this pair. @throws the call's error, if it may wait no longer */
  private waitFor(pair: BlockingPair): void {
    this.blockedBy(pair);
    this.signal.throwIfAborted();
    this.parts.waitsFor(pair);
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
    const cancel = together(onAbort(this.signal, end), onAbort(this.pastDeadline, end));
    let isTaken = true;
    let cancelEnd = NOTHING;
    this.step = 'waiting';
    this.refusals = 0;
    try {
      this.signal.throwIfAborted();
      // A node with too many readers refuses the stream. The stream's retries therefore end after one TTL, so
      // that the key is read again and a free lock is noticed.
      const options = { key, from, identity, deadline: ttlMs, signal: following.signal };
      for await (const logs of followTogether(this.parts.calls, options)) {
        cancelEnd();
        const last = logs.findLast(({ kv }) => kv !== undefined);
        if (last !== undefined) {
          isTaken = last.kv === 'put';
          this.refusals = 0;
        }
        if (last?.kv === 'put') this.waitFor(last);
        if (isTaken) continue;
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
      cancel();
    }
  }

  /** Puts the lock's pair. Returns null if the condition in `claim` fails, or the pair is gone already. */
  private async tryPut(claim: Claim): Promise<HeldLock | null> {
    this.signal.throwIfAborted();
    const givingUp = new AbortController();
    const sent = new Moment();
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
    } finally {
      this.step = 'waiting';
      cancelTimer();
      unlisten();
    }
    if (this.pastDeadline.aborted) await this.failIfRaceLost(claim);
    return null;
  }

  /**
   * Ends a last try whose put was refused, if the lock has had another holder during the call. A new read
   * would not do: a busy lock can be free at each read, and taken at each put.
   */
  private async failIfRaceLost({ condition, identity }: Claim): Promise<void> {
    let pair = this.blocking;
    if (pair === null && 'ifNoLogAfter' in condition) {
      const range = { key: condition.key, from: condition.ifNoLogAfter + 1, identity };
      const { logs } = await readPage(this.parts.calls, { ...range, signal: this.signal });
      pair = logs.find(({ kv }) => kv === 'put') ?? null;
    }
    if (pair !== null) this.blockedBy(pair);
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
    const cancel = together(...[this.signal, lock.signal].map((each) => onAbort(each, () => wake())));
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
      cancel();
    }
  }

  private late(): void {
    this.stop.abort(this.lateError());
  }

  private lateError(): RequestError {
    const { endpoints } = this.parts.calls.requests;
    const doubt =
      this.step === 'putting'
        ? { outcome: 'the pair may have been put', advice: 'it is not renewed, and expires' }
        : undefined;
    const silence = unreachable(endpoints.current, 'no answer came');
    return this.failure ?? endpoints.explain(finalError(silence, doubt, this.limit.deadline));
  }
}

function isRefusal(thrown: unknown): boolean {
  return thrown instanceof TransactionRefusedError ? thrown.final : thrown instanceof ConditionFailedError;
}

function mayReadAgain(thrown: unknown): thrown is RequestError {
  return thrown instanceof RequestError && (isTemporary(thrown) || READ_AGAIN.includes(thrown.code));
}
