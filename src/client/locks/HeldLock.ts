import { describeOneOfMany } from '../answers/answers';
import { wrongType } from '../arguments/checkArguments';
import { RequestError } from '../../shared/requestErrors';
import { CLIENT_LOCK_LIVE_SHARE } from '../clientLimits';
import { DISPOSE } from '../dispose';
import type { Lock } from '../pairContract';
import { NOTHING } from '../waits';
import type { Moment } from './Moment';

/**
 * A lock checks whether its renewal is overdue at least this often, ms. Timers do not count the time in which
 * a machine was suspended.
 */
const CLIENT_LOCK_CHECK_MS = 1_000;

/** The put that takes a lock. Its key includes the prefix. */
export interface LockPut {
  readonly key: string;
  readonly value: string;
  readonly ttlMs: number;
}

/**
 * Why a lock has ended. `late` means that it was not renewed in time. Its pair may still exist, except
 * after `changed`.
 */
export type LockEnd = 'late' | 'changed' | 'released' | 'abandoned';

/** The work of a `keepHolding`, with the client's own view of its lock. */
export type LoopWork = (signal: AbortSignal, lock: HeldLock) => unknown;

const ENDS: Readonly<Record<LockEnd, string>> = {
  late: 'was not renewed in time',
  changed: 'has lost its pair, which has expired or was changed',
  released: 'was released',
  abandoned: 'is left to expire, because its work has not ended within graceMs of the stop',
};

/** The locks that callers have got, from any client. */
const given = new WeakMap<object, HeldLock>();

/** A pair that a `hold` has put, and the signal that aborts when this lock ends. It sends nothing itself. */
export class HeldLock {
  readonly key: string;
  readonly ttlMs: number;
  readonly signal: AbortSignal;
  /** A transaction's condition that holds while the key still has this lock's pair. */
  readonly condition: { readonly key: string; readonly ifIndex: number };
  /** Why the lock has ended; null while it is still renewed. Only this class sets it. */
  end: LockEnd | null = null;
  /** Why the last renewal has failed; null if it has not. */
  failure: RequestError | null = null;
  /** Called after each confirmed or refused renewal. */
  onRenewal: (refusal?: RequestError) => void = NOTHING;
  private readonly aborting = new AbortController();
  /**
   * Whether the lock ends when a renewal is late. Until a caller has the lock, a late renewal does no harm.
   */
  private isLive = false;
  private timer: ReturnType<typeof setTimeout> | undefined;
  private afterEnd: Promise<void> | undefined;

  constructor(
    { key, ttlMs }: LockPut,
    readonly index: number,
    readonly identity: string,
    /** When the last confirmed renewal was sent, or the put's first try. Only this class sets it. */
    public confirmed: Moment,
    /** Called once, after the signal is aborted. It never rejects. */
    private readonly onEnd: (lock: HeldLock) => Promise<void>,
  ) {
    this.key = key;
    this.ttlMs = ttlMs;
    this.condition = { key, ifIndex: index };
    this.signal = checkedOnUse(this.aborting.signal, () => this.check());
  }

  /** The time until the lock's signal aborts, unless a renewal is confirmed. */
  get leftMs(): number {
    return CLIENT_LOCK_LIVE_SHARE * this.ttlMs - this.confirmed.ageMs;
  }

  /**
   * From now on, the lock ends unless it is renewed in time. The timer that checks this keeps the process
   * alive.
   */
  begin(): void {
    this.isLive = true;
    this.check();
    if (this.end === null)
      this.timer = setTimeout(() => this.begin(), Math.min(this.leftMs, CLIENT_LOCK_CHECK_MS));
  }

  /** Ends the lock if it was not renewed in time. */
  check(): void {
    if (this.isLive && this.end === null && this.leftMs <= 0) this.finish('late');
  }

  /** Records that a renewal is confirmed. @param sent when that renewal was sent */
  renewed(sent: Moment): void {
    this.confirmed = sent;
    this.failure = null;
    this.onRenewal();
  }

  /** Ends the lock, because its key has another pair or none. */
  changed(): void {
    this.finish('changed');
  }

  /** Ends the lock without a delete, because its work may still run. @param reason for its signal */
  abandon(reason?: RequestError): void {
    this.finish('abandoned', reason);
  }

  async release(): Promise<void> {
    this.check();
    this.finish('released');
    // A listener of the signal may call this before `afterEnd` is set.
    await Promise.resolve();
    await this.afterEnd;
  }

  /** The object that `hold` returns. @param key without the prefix */
  forCaller(key: string): Lock {
    const release = (): Promise<void> => this.release();
    const lock = { key, index: this.index, signal: this.signal, release, [DISPOSE]: release };
    given.set(lock, this);
    return lock;
  }

  private finish(end: LockEnd, reason?: RequestError): void {
    if (this.end !== null) return;
    this.end = end;
    clearTimeout(this.timer);
    const cause = end === 'released' ? null : this.failure;
    const advice =
      end === 'abandoned'
        ? 'let the work end at its signal, and await no close() or stop() in it'
        : undefined;
    this.aborting.abort(
      reason ??
        lockLost(this.key, `${ENDS[end]}${cause ? ` (${describeOneOfMany(cause)})` : ''}`, cause, advice),
    );
    this.afterEnd = this.onEnd(this);
  }
}

/** The lock in the option `holding`. @throws RequestError BAD_ARGUMENT */
export function heldLockOf(holding: unknown): HeldLock {
  const lock = given.get(holding as object);
  if (lock !== undefined) return lock;
  throw wrongType('holding must be the very lock that `await pairs.hold(…)` has returned', holding);
}

/** The error for a lock that is no longer held. */
export function lockLost(
  key: string,
  what: string,
  cause: Error | null,
  advice = 'end its work, or hold it anew to go on',
): RequestError {
  return new RequestError(
    'LOCK_LOST',
    { cause: `the lock ${JSON.stringify(key)} ${what}`, advice },
    cause === null ? undefined : { cause },
  );
}

/**
 * Makes a signal call `check` whenever its state is read. A timer alone would abort it too late: no timer
 * fires during synchronous work, and other code may run first after the process was suspended.
 */
export function checkedOnUse(signal: AbortSignal, check: () => void): AbortSignal {
  const inherited = Object.getPrototypeOf(signal) as object;
  const get = (name: string) => (): unknown => {
    check();
    return Reflect.get(inherited, name, signal);
  };
  return Object.defineProperties(signal, {
    aborted: { get: get('aborted'), configurable: true },
    reason: { get: get('reason'), configurable: true },
    throwIfAborted: {
      value: (): void => {
        if (signal.aborted) throw signal.reason;
      },
      configurable: true,
      writable: true,
    },
  });
}
