import { RequestSlots } from '../calls/RequestSlots';
import { CLIENT_TURN_MS_MAX } from '../clientLimits';
import { NOTHING, onTimeout, type Cancel } from '../waits';

/**
 * Lets the transactions of one client that have lost on the same key run again one after the other. If they ran together, all but
 * one would lose again, and n of them would take n² attempts.
 */
export class KeyTurns {
  /** Only keys whose turn is taken. */
  private readonly turns = new Map<string, RequestSlots>();

  /** Resolves with the function that ends the turn. @throws RequestError BUSY if none came within `ms`; the signal's reason. */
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
