import { PAUSE_TIMER_MS_MAX } from '../../limits/work';
import type { BehindKey } from '../backlog/BehindKey';
import type { ReadyKeys } from './ReadyKeys';

/** The keys that wait without a failure: after a `RetryLater`, or until an event is due. They use no slot. */
export class PausedKeys {
  private readonly timers = new Map<BehindKey, ReturnType<typeof setTimeout>>();
  /** The pausing keys that let no call start, and those of them whose own pauses have ended since. */
  private readonly pausingAll = new Set<BehindKey>();
  private readonly ended: BehindKey[] = [];

  constructor(
    /** Gets the keys whose pauses have ended. */
    private readonly ready: ReadyKeys,
    /** Called when a timer has ended a pause. */
    private readonly onDue: () => void,
  ) {}

  /** Whether no call may start. */
  get pausesAll(): boolean {
    return this.pausingAll.size > 0;
  }

  add(key: BehindKey, ms: number, allKeys: boolean): void {
    // Thousands of keys can pause for themselves. Those that pause all are only as many as the slots.
    if (allKeys) this.pausingAll.add(key);
    else key.unload();
    this.setTimer(key, performance.now() + ms);
  }

  /** Ends a key's pause, if it has one. */
  end(key: BehindKey): void {
    clearTimeout(this.timers.get(key));
    if (!this.timers.delete(key)) return;
    if (this.pausingAll.delete(key)) this.ended.push(key);
    else this.ready.addResumed(key);
    if (this.pausesAll) return;
    // The oldest event goes first. Otherwise new ones could use up the target's limit after each pause.
    for (const each of this.ended.splice(0).sort((a, b) => b.first - a.first)) this.ready.putBack(each);
  }

  endAll(): void {
    for (const key of this.timers.keys()) this.end(key);
  }

  has(key: BehindKey): boolean {
    return this.timers.has(key);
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
    this.timers.set(
      key,
      setTimeout(check, Math.min(PAUSE_TIMER_MS_MAX, Math.ceil(endsAt - performance.now()))),
    );
  }
}
