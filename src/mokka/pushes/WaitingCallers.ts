import type { RequestError } from '../../shared/requestErrors';
import { tooManyWait } from './pushErrors';
import { KiB } from '../../limits/bytes';

/**
 * Memory, in bytes, that an unanswered push takes in addition to its key and value: its promise, the node's
 * notes on it, its slots in lists. This is an estimate. It is counted for each push, so that tiny pushes
 * cannot use unlimited memory.
 */
export const PUSH_BYTES_OWN = KiB;

interface Refusal {
  readonly error: RequestError;
  /** A promise that is rejected with the error. */
  readonly answer: Promise<never>;
}

/**
 * Counts the calls that wait for the answer to a push, and limits their memory. Several may wait for the same
 * push.
 */
export class WaitingCallers {
  /** The number of waiting calls. Only this class sets it. */
  count = 0;
  /** Estimated memory of the calls and their pushes. */
  private bytes = 0;
  private busy: Refusal | null = null;

  constructor(private readonly bytesMax: number) {}

  /** Whether even the smallest call would be refused. */
  get isFull(): boolean {
    return this.bytes + PUSH_BYTES_OWN > this.bytesMax;
  }

  /**
   * One BUSY for all calls that are refused until a waiting push ends. Thousands of stack traces would take
   * seconds.
   */
  get refusal(): Refusal {
    if (this.busy !== null) return this.busy;
    const error = tooManyWait();
    const answer = Promise.reject(error);
    answer.catch(() => undefined);
    return (this.busy = { error, answer });
  }

  /** @throws RequestError BUSY when there is no memory for this call and the bytes of its push */
  add(pushBytes: number): void {
    const memory = PUSH_BYTES_OWN + pushBytes;
    if (this.bytes + memory > this.bytesMax) throw this.refusal.error;
    this.count++;
    this.bytes += memory;
  }

  /** A push has ended, with all its calls. */
  remove(calls: number, pushBytes: number): void {
    this.count -= calls;
    this.bytes -= calls * PUSH_BYTES_OWN + pushBytes;
    this.busy = null;
  }
}
