import { RequestSlots } from '../calls/RequestSlots';
import { CLIENT_TURN_MS_MAX } from '../clientLimits';
import { NOTHING, onTimeout, type Cancel } from '../waits';

/**
 * Lets the transactions of one client that had a conflict on the same key retry one after the other. If they
 * retried together, all but one would fail again, and n of them would take n² attempts.
 */
export class KeyTurns {
  /** The queue of each key on which a transaction is retrying. Idle queues are removed. */
  private readonly turns = new Map<string, RequestSlots>();

  /**
   * Waits until it is the caller's turn to retry on this key. Resolves with the function that ends the turn.
   *
   * @throws RequestError BUSY if no turn came within `ms`; the signal's reason.
   */
  async take(key: string, ms: number, signal: AbortSignal | undefined): Promise<Cancel> {
    signal?.throwIfAborted();
    const slots = this.turns.get(key) ?? new RequestSlots(1);
    this.turns.set(key, slots);
    await slots.take(ms, signal);
    let end = (): void => {
      end = NOTHING;
      cancelTimer();
      slots.end();
      if (slots.isIdle) this.turns.delete(key);
    };
    const cancelTimer = onTimeout(CLIENT_TURN_MS_MAX, () => end());
    return () => end();
  }
}
