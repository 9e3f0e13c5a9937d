import { RequestSlots } from '../calls/RequestSlots';
import { CLIENT_RETRY_SLOT_MS_MAX } from '../clientLimits';
import { NOTHING, onTimeout, type Cancel } from '../waits';

/**
 * Lets the transactions of one client that had a conflict on the same key retry one after the other. If they
 * retried together, all but one would fail again, and n of them would take n² attempts.
 */
export class RetryQueues {
  /** The queue of each key on which a transaction is retrying. Idle queues are removed. */
  private readonly queues = new Map<string, RequestSlots>();

  /**
   * Waits for the only slot to retry on this key. Resolves with the function that frees it.
   *
   * @throws RequestError BUSY if the slot was not free within `ms`; the signal's reason.
   */
  async take(key: string, ms: number, signal: AbortSignal | undefined): Promise<Cancel> {
    signal?.throwIfAborted();
    const slots = this.queues.get(key) ?? new RequestSlots(1);
    this.queues.set(key, slots);
    await slots.take(ms, signal);
    let end = (): void => {
      end = NOTHING;
      cancelTimer();
      slots.end();
      if (slots.isIdle) this.queues.delete(key);
    };
    const cancelTimer = onTimeout(CLIENT_RETRY_SLOT_MS_MAX, () => end());
    return () => end();
  }
}
