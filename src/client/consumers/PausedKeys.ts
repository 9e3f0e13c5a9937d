import { TIMER_MS_MAX } from '../clientLimits';
import type { BehindKey } from './BehindKey';
import type { ReadyKeys } from './ReadyKeys';

/** The keys that wait without a failure, because their events are not due. They use no slot. */
export class PausedKeys {
  private readonly timers = new Map<BehindKey, ReturnType<typeof setTimeout>>();

  constructor(
    /** Gets the keys whose pauses have ended. */
    private readonly ready: ReadyKeys,
    /** Called when a timer has ended a pause. */
    private readonly onDue: () => void,
  ) {}

  add(key: BehindKey, ms: number): void {
    this.setTimer(key, performance.now() + ms);
  }

  /** Ends a key's pause, if it has one. */
  end(key: BehindKey): void {
    clearTimeout(this.timers.get(key));
    if (this.timers.delete(key)) this.ready.add(key);
  }

  close(): void {
    for (const timer of this.timers.values()) clearTimeout(timer);
  }

  /** A timer may fire early, and cannot wait longer than 24 days. */
  private setTimer(key: BehindKey, endsAt: number): void {
    const check = (): void => {
      if (performance.now() < endsAt) this.setTimer(key, endsAt);
      else {
        this.end(key);
        this.onDue();
      }
    };
    this.timers.set(key, setTimeout(check, Math.min(TIMER_MS_MAX, Math.ceil(endsAt - performance.now()))));
  }
}
