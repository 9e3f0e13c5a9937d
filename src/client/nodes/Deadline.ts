import { withoutOutcome } from '../../shared/errorParts';
import { msOf } from '../arguments/checkArguments';
import { atCaller } from '../atCaller';
import { RequestError } from '../../shared/requestErrors';
import { Fault, type Doubt } from '../clientErrors';
import { CLIENT_PAUSE_MS_MAX } from '../clientLimits';
import { timeToWake, wait } from '../waits';

/**
 * The pause before the next try is random. Its maximum starts with this time, ms, and doubles with each
 * failure.
 */
const CLIENT_PAUSE_MS = 50;

/** The time that one call has left, and the pauses between its tries. */
export class Deadline {
  private faults = 0;
  private firstDoubt: Doubt | undefined;
  private endsAt: number;
  private hasWoken = false;

  constructor(
    private readonly ms: number,
    private readonly signal: AbortSignal | undefined,
    /** Aborted when the embedded node of `node.log` has ended for good. */
    private readonly gone?: AbortSignal,
  ) {
    this.endsAt = performance.now() + msOf(ms);
  }

  /**
   * Time until the deadline, ms. If the deadline has passed while the process was suspended or blocked, it is
   * extended briefly, once.
   */
  get left(): number {
    if (!this.hasWoken && performance.now() >= this.endsAt) {
      this.hasWoken = true;
      this.endsAt = performance.now() + timeToWake(this.endsAt);
    }
    return Math.max(0, this.endsAt - performance.now());
  }

  /** Restarts the deadline, of which this much is spent already. */
  restart(spentMs = 0): void {
    this.endsAt = performance.now() + Math.max(0, msOf(this.ms) - spentMs);
    this.hasWoken = false;
  }

  /** A try succeeded: the next pause is short again. */
  succeeded(): void {
    this.faults = 0;
  }

  /**
   * Records that a try may have taken effect, or may yet.
   *
   * @param words say so in the final error; undefined: the call changes nothing
   */
  doubt(words: Doubt | undefined): void {
    this.firstDoubt ??= words;
  }

  /**
   * Pauses after a Fault, until the next try may begin.
   *
   * @throws the signal's reason, any other error, and the Fault's error at the deadline. An error becomes
   * UNKNOWN_OUTCOME if an earlier try may have taken effect.
   */
  async pause(thrown: unknown, msMin: number, doubt?: Doubt): Promise<void> {
    this.signal?.throwIfAborted();
    if (!(thrown instanceof Fault))
      throw thrown instanceof RequestError
        ? atCaller(finalError(thrown, this.firstDoubt), this.signal)
        : thrown;
    if (thrown.mayBeDone) this.doubt(doubt);
    const pauseMs = msMin + pauseAfter(this.faults++);
    const left = this.left;
    await wait(Math.min(pauseMs, left), this.signal, this.gone);
    this.signal?.throwIfAborted();
    if (this.gone?.reason instanceof RequestError) throw finalError(this.gone.reason, this.firstDoubt);
    if (pauseMs >= left) throw finalError(thrown.error, this.firstDoubt, this.ms);
  }
}

/**
 * The pause after this many earlier failures, ms. It is random, so that clients that failed together do not
 * come back together.
 */
export function pauseAfter(faults: number, msMax = CLIENT_PAUSE_MS_MAX): number {
  return Math.random() * Math.min(msMax, CLIENT_PAUSE_MS_MAX, CLIENT_PAUSE_MS * 2 ** faults);
}

/**
 * The final error of a call: UNKNOWN_OUTCOME if an earlier try may have succeeded, else the last error.
 *
 * @param doubt the words which say that an earlier try may have succeeded; undefined if none can have
 * @param triedMs the deadline, if it has ended the call
 */
export function finalError(error: RequestError, doubt: Doubt | undefined, triedMs?: number): RequestError {
  if (doubt === undefined && triedMs === undefined) return error;
  // The outcome and advice of the last try do not hold for the call, if an earlier try is in doubt.
  const isKnown = doubt === undefined || error.code === 'UNKNOWN_OUTCOME';
  const parts = isKnown ? error.parts : { ...withoutOutcome(error.parts), ...doubt };
  const cause = triedMs === undefined ? parts.cause : `${parts.cause} (tried for ${triedMs} ms)`;
  return new RequestError(isKnown ? error.code : 'UNKNOWN_OUTCOME', { ...parts, cause }, { cause: error });
}
