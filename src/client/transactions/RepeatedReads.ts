import { CLIENT_LOOP_BLOCK_MS, CLIENT_LOOP_READS, CLIENT_LOOP_ROUNDS } from '../clientLimits';
import { inBackground, NOTHING, wait } from '../waits';

/** The attempt whose reads are watched. */
interface WatchedAttempt {
  /** The number of reads that needed a request. */
  readonly readCount: number;
  /** Whether the reads so far may show a state that never existed. */
  readonly mayBeMixed: boolean;
  /** Checks the reads at a node, and calls {@link RepeatedReads.stop} if they have changed. Never rejects. */
  checkEarly(): Promise<void>;
}

/**
 * Keeps a transaction's function from freezing its process. A repeated read needs no request, so a loop of
 * them lets no timer run. And a correct function may loop for ever on a state that never existed, such as two
 * folders that are each other's parent.
 *
 * So after many reads, the next ones wait for a timer, and for a check of what was read.
 */
export class RepeatedReads {
  /** The calls of `get` and `latest` that have not given their result. Only this class sets it. */
  openCalls = 0;
  /** The longest chain of calls in which each began after the result of the one before. */
  private rounds = 0;
  private calls = 0;
  /** The `rounds` and `calls` at which the function last seemed to loop. */
  private last = { rounds: 0, calls: 0 };
  /** When the function last gave way, or first seemed to loop, monotonic ms; null until then. */
  private gaveWayAt: number | null = null;
  private pause: Promise<void> | null = null;
  private stopped: { readonly reason: unknown } | null = null;

  constructor(private readonly attempt: WatchedAttempt) {}

  /** Whether the function has seemed to loop, and its attempt is given up. */
  get isStoppedLoop(): boolean {
    return this.stopped !== null && this.gaveWayAt !== null;
  }

  /** Makes a call of `get` or `latest`. Its result is delayed or rejected only in a long loop. */
  pass<Found>(call: () => Promise<Found>): Promise<Found> {
    const result = this.isStoppedLoop ? this.rejectLater() : this.afterPause(call());
    const round = this.rounds + 1;
    const end = (): void => {
      this.openCalls--;
      this.rounds = Math.max(this.rounds, round);
    };
    this.openCalls++;
    result.then(end, end);
    return result;
  }

  /** The attempt is given up. If its function loops, each further read rejects with this reason. */
  stop(reason: unknown): void {
    this.stopped ??= { reason };
  }

  private nextPause(): Promise<void> | null {
    const { attempt, rounds, last } = this;
    const calls = ++this.calls;
    const repeats = rounds - last.rounds - attempt.readCount;
    if (repeats < CLIENT_LOOP_ROUNDS && calls - last.calls < CLIENT_LOOP_READS) return null;
    this.last = { rounds, calls };
    const blockedMs = performance.now() - (this.gaveWayAt ??= performance.now());
    if (attempt.mayBeMixed || blockedMs >= CLIENT_LOOP_BLOCK_MS) this.pause = this.giveWay();
    return this.pause;
  }

  private async giveWay(): Promise<void> {
    await wait(0);
    if (this.attempt.mayBeMixed) await this.attempt.checkEarly();
    this.gaveWayAt = performance.now();
    this.pause = null;
  }

  private afterPause<Found>(read: Promise<Found>): Promise<Found> {
    const pause = this.pause ?? this.nextPause();
    if (pause === null) return read;
    read.catch(NOTHING);
    return pause.then(() => {
      if (this.stopped !== null) throw this.stopped.reason;
      return read;
    });
  }

  private async rejectLater(): Promise<never> {
    // A function that catches each rejection never ends. It must not keep the process alive.
    await new Promise<void>((resolve) => inBackground(1, resolve));
    throw this.stopped?.reason;
  }
}
