import { inBackground, NOTHING, wait } from '../waits';

/** A transaction's function may be in a loop after this many reads. Without repeats it cannot make more. */
export const CLIENT_LOOP_READS = 256;

/**
 * The loop of a transaction's function seems endless after this time, ms. A loop over the items of an order
 * ends sooner.
 */
export const CLIENT_LOOP_MS_MAX = 1000;

/** CLIENT_LOOP_MS_MAX is cut to this share of the remaining deadline, so that another attempt fits. */
const CLIENT_LOOP_SHARE_OF_DEADLINE = 1 / 8;

/**
 * The loop of a transaction's function also seems endless after this many reads. A recursion that branches
 * would otherwise fill the memory.
 */
export const CLIENT_LOOP_READS_MAX = 65_536;

/** Each read of a loop that was stopped rejects after this share of the time since that stop. */
const CLIENT_LOOP_PAUSE_SHARE = 0.001;

/** A transaction's function that repeats its reads gives way to the event loop after this time, ms. */
const CLIENT_LOOP_BLOCK_MS = 10;

/** The attempt whose reads are watched. */
interface WatchedAttempt {
  /** When the deadline passes, monotonic ms. */
  readonly endsAt: number;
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
 * So after many reads, some wait for a timer. If the loop goes on and on, what it has read is checked. That
 * comes late, because a function that would end by itself may not handle a rejection.
 */
export class RepeatedReads {
  /** The calls of `get` and `latest` that have not given their result. Only this class sets it. */
  openCalls = 0;
  private calls = 0;
  /** The longest chain of calls in which each began after the result of the one before. */
  private rounds = 0;
  /** When the function is to give way next, and from when its loop seems endless, monotonic ms. */
  private due: { giveWayAt: number; readonly checkAt: number } | null = null;
  /** The `readCount` at the last check. */
  private checkedCount = 0;
  private pause: Promise<void> | null = null;
  private stopped: { readonly reason: unknown; readonly at: number } | null = null;

  constructor(private readonly attempt: WatchedAttempt) {}

  /** Whether the function has made many reads, and its attempt is given up. */
  get isStoppedLoop(): boolean {
    return this.stopped !== null && this.due !== null;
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
    this.stopped ??= { reason, at: performance.now() };
  }

  private afterPause<Found>(read: Promise<Found>): Promise<Found> {
    if (++this.calls > CLIENT_LOOP_READS) this.pause ??= this.nextPause();
    if (this.pause === null) return read;
    read.catch(NOTHING);
    return this.pause.then(() => {
      if (this.stopped !== null) throw this.stopped.reason;
      return read;
    });
  }

  /** Begins to give way, and to check the reads, if that is due. */
  private nextPause(): Promise<void> | null {
    const { attempt } = this;
    const now = performance.now();
    const due = (this.due ??= {
      giveWayAt: now + CLIENT_LOOP_BLOCK_MS,
      checkAt: now + Math.min(CLIENT_LOOP_MS_MAX, CLIENT_LOOP_SHARE_OF_DEADLINE * (attempt.endsAt - now)),
    });
    const isLong = now >= due.checkAt && this.rounds - attempt.readCount >= CLIENT_LOOP_READS;
    const checks = (isLong || this.calls >= CLIENT_LOOP_READS_MAX) && attempt.readCount > this.checkedCount;
    if (checks) this.checkedCount = attempt.readCount;
    else if (now < due.giveWayAt) return null;
    return wait(0).then(async () => {
      if (checks && attempt.mayBeMixed) await attempt.checkEarly();
      due.giveWayAt = performance.now() + CLIENT_LOOP_BLOCK_MS;
      this.pause = null;
    });
  }

  /** A function that catches each rejection never ends. It must not keep the process alive, or busy. */
  private async rejectLater(): Promise<never> {
    const ms = CLIENT_LOOP_PAUSE_SHARE * (performance.now() - (this.stopped?.at ?? 0));
    await new Promise<void>((resolve) => inBackground(ms, resolve));
    throw this.stopped?.reason;
  }
}
