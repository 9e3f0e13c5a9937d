import { RequestError } from '../../shared/requestErrors';
import { CLIENT_WAITING_MAX } from '../clientLimits';
import { onAbort, onTimeout, together } from '../waits';

/** Limits the number of requests in flight. The others wait: first come, first served. */
export class RequestSlots {
  private inFlight = 0;
  private readonly waiting = new Set<() => void>();

  constructor(
    readonly max: number,
    /** Makes the error of a caller whose deadline passes while it waits. */
    private readonly lateError = noTurnWithin,
  ) {}

  get isIdle(): boolean {
    return this.inFlight === 0;
  }

  get isFull(): boolean {
    return this.inFlight >= this.max;
  }

  /**
   * Resolves when the caller has a slot. The caller must then call {@link end}.
   *
   * @throws RequestError BUSY when too many wait, or no slot became free within `ms`; the signal's reason.
   */
  async take(ms: number, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    if (!this.isFull) {
      this.inFlight++;
      return;
    }
    if (this.waiting.size >= CLIENT_WAITING_MAX) throw tooManyWait();
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const leaveWith = (settle: () => void) => (): void => {
      this.waiting.delete(go);
      cancel();
      settle();
    };
    const go = leaveWith(resolve);
    const late = leaveWith(() => reject(this.lateError(ms)));
    const abort = leaveWith(() => reject(signal?.reason));
    const cancel = together(onTimeout(ms, late), onAbort(signal, abort));
    this.waiting.add(go);
    await promise;
  }

  /** Frees a slot, and passes it to the next waiting caller. */
  end(): void {
    const [next] = this.waiting;
    if (next === undefined) this.inFlight--;
    else next();
  }
}

/** The error of a call whose deadline has passed while all slots were taken. */
export function noTurnWithin(ms: number): RequestError {
  return new RequestError('BUSY', {
    cause: `no request in flight finished within ${Math.round(ms)} ms`,
    outcome: 'nothing was sent',
  });
}

/** The error of a call beyond CLIENT_WAITING_MAX. */
export function tooManyWait(): RequestError {
  return new RequestError('BUSY', {
    cause: `${CLIENT_WAITING_MAX} calls are already queued`,
    outcome: 'nothing was sent',
    advice: 'await earlier calls first, or use appendMany',
  });
}
