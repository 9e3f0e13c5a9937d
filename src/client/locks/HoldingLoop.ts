import { callerContext } from '../calls/callerContext';
import { RequestError } from '../../shared/requestErrors';
import { CLIENT_LOCK_GRACE_MS } from '../clientLimits';
import type { KeepHoldingOptions } from '../pairContract';
import { describeCause, fieldsOf } from '../transports/Transport';
import { NOTHING, onAbort, onTimeout, together } from '../waits';
import { checkedOnUse, lockLost, type HeldLock, type LoopWork } from './HeldLock';

/** One call of `keepHolding`. While its work runs, it neither releases the lock nor begins another run. */
export class HoldingLoop {
  /** Abort it to stop the loop. */
  readonly stop = new AbortController();
  /** Resolves when the present run of the work has ended, or is given up. The release comes later. */
  workEnded: Promise<unknown> = Promise.resolve();
  /** The error that `onError` has thrown. */
  private failure: { readonly thrown: unknown } | null = null;
  private readonly inContext = callerContext();

  constructor(
    private readonly hold: (signal: AbortSignal) => Promise<HeldLock>,
    private readonly work: LoopWork,
    private readonly options: KeepHoldingOptions,
  ) {}

  /** Holds and works until the stop, or until the work ends by itself. */
  async run(): Promise<void> {
    const { signal } = this.stop;
    for (let goesOn = true; goesOn && !signal.aborted;) {
      const lock = await this.hold(signal).catch((thrown: unknown) => {
        if (!signal.aborted) throw thrown;
      });
      if (lock === undefined) break;
      // The work begins after `workEnded` is set, because its first statement may close the client.
      const working = Promise.resolve().then(() => this.workUnder(lock));
      this.workEnded = working.catch(NOTHING);
      goesOn = await working.finally(() => lock.release());
    }
    if (this.failure !== null) throw this.failure.thrown;
  }

  /** Runs the work once. Returns whether the lock was lost first. */
  private async workUnder(lock: HeldLock): Promise<boolean> {
    const stop = this.stop.signal;
    const ending = new AbortController();
    const signal = checkedOnUse(ending.signal, () => lock.check());
    const isLost = (): boolean => lock.signal.aborted && lock.end !== 'released';
    const lockEnded = (): void => {
      ending.abort(lock.signal.reason);
      if (isLost()) this.report(lock.signal.reason, lock);
    };
    const cancel = together(
      onAbort(lock.signal, lockEnded),
      onAbort(stop, () => ending.abort(stop.reason)),
    );
    try {
      if (!stop.aborted && !lock.signal.aborted) await this.withinGrace(lock, signal);
    } catch (thrown) {
      if (!isAbortBy(signal, thrown)) {
        if (!isLost() && !stop.aborted) throw thrown;
        this.report(thrown, lock);
      }
    } finally {
      lock.check();
      cancel();
      // This ends tasks that the work has left running, such as the rest of a failed `Promise.all`.
      ending.abort();
    }
    return isLost();
  }

  /** Awaits the work. If it still runs `graceMs` after the stop, the lock is left to expire. */
  private async withinGrace(lock: HeldLock, signal: AbortSignal): Promise<void> {
    const { work, options } = this;
    const { promise: graceOver, resolve: giveUp } = Promise.withResolvers<void>();
    let cancelTimer = NOTHING;
    const givenUp = graceOver.then(() => {
      if (lock.end === null) lock.abandon();
      else
        this.report(
          lockLost(
            lock.key,
            'has ended, but its work still runs after graceMs',
            null,
            'let the work end at its signal',
          ),
          lock,
        );
    });
    const unlisten = onAbort(this.stop.signal, () => {
      cancelTimer = onTimeout(options.graceMs ?? CLIENT_LOCK_GRACE_MS, giveUp);
    });
    try {
      const working = Promise.resolve(work(signal, lock));
      void givenUp
        .then(() => working)
        .catch((thrown: unknown) => {
          if (!isAbortBy(signal, thrown)) this.report(thrown, lock);
        });
      await Promise.race([working, givenUp]);
    } finally {
      unlisten();
      cancelTimer();
    }
  }

  private report(error: unknown, { key, signal }: HeldLock): void {
    const { onError } = this.options;
    const next = this.stop.signal.aborted ? 'is stopping' : 'will hold again';
    // The advice of a lost lock is what this loop does by itself.
    const isLoss = error instanceof RequestError && error === signal.reason;
    const text = isLoss ? error.parts.cause : describeCause(error);
    const failed = (thrown: unknown): void => {
      this.failure ??= { thrown };
      this.stop.abort(thrown);
    };
    try {
      if (onError != null) Promise.resolve(this.inContext(() => onError(error))).catch(failed);
      else console.warn(`mokka-cluster: keepHolding of ${JSON.stringify(key)} ${next}: ${text}`);
    } catch (thrown) {
      failed(thrown);
    }
  }
}

/** Whether an error only says that this signal has aborted. A transaction has its own LOCK_LOST. */
function isAbortBy(signal: AbortSignal, thrown: unknown): boolean {
  if (!signal.aborted) return false;
  const isLoss = thrown instanceof RequestError && thrown.code === 'LOCK_LOST';
  return isLoss || thrown === signal.reason || fieldsOf(thrown).cause === signal.reason;
}
