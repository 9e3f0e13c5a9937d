import { RequestError } from './clientErrors';
import { CLIENT_PAUSE_MS, CLIENT_PAUSE_MS_MAX } from './clientLimits';
import { wait } from './waits';

/** The retries of one request: how many tries failed, and when they must end. */
export class Retries {
  private faults = 0;
  private doubt: string | undefined;
  private endsAt: number;

  constructor(
    private readonly deadline: number,
    private readonly signal: AbortSignal | undefined,
  ) {
    this.endsAt = performance.now() + deadline;
  }

  /** Time until the deadline, ms. */
  get left(): number {
    return Math.max(0, this.endsAt - performance.now());
  }

  /** Restarts the deadline, unless tries have failed. */
  begin(): void {
    if (this.faults === 0) this.endsAt = performance.now() + this.deadline;
  }

  /** A try succeeded: earlier failures no longer count. */
  succeeded(): void {
    this.faults = 0;
  }

  /**
   * Pauses before the next try.
   *
   * @param doubt the text for the final error if the failed try may have succeeded, or may yet
   * @throws RequestError when the deadline leaves no time for another try; the signal's reason.
   */
  async pause(error: RequestError, doubt: string | undefined): Promise<void> {
    this.doubt ??= doubt;
    const ms = pauseAfter(this.faults++);
    const isLast = ms >= this.left;
    await wait(Math.min(ms, this.left), this.signal);
    this.signal?.throwIfAborted();
    if (isLast) throw finalError(error, this.doubt, this.deadline);
  }

  /** The final error of a call that was refused. */
  last(error: RequestError): RequestError {
    return finalError(error, this.doubt);
  }
}

/** The pause after this many earlier failures, ms. It is random, so that clients that failed together do not come back together. */
export function pauseAfter(faults: number): number {
  return Math.random() * Math.min(CLIENT_PAUSE_MS_MAX, CLIENT_PAUSE_MS * 2 ** faults);
}

/**
 * The final error of a call: UNKNOWN_OUTCOME if an earlier try may have succeeded, else the last error.
 *
 * @param doubt says that one may have
 * @param triedMs the deadline, if it has ended the call
 */
export function finalError(error: RequestError, doubt: string | undefined, triedMs?: number): RequestError {
  if (doubt === undefined && triedMs === undefined) return error;
  const message = triedMs === undefined ? error.message : `${error.message} (it was tried for ${triedMs} ms)`;
  const isKnown = doubt === undefined || error.code === 'UNKNOWN_OUTCOME';
  return new RequestError(
    doubt === undefined ? error.code : 'UNKNOWN_OUTCOME',
    isKnown ? message : `${message}; but ${doubt}`,
    { cause: error },
  );
}
