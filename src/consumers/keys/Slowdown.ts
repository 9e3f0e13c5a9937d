import { FAILURES_IN_A_ROW_MAX, SLOW_CALLS_A_SECOND, SLOW_NEW_CALLS } from '../../limits/work';
import type { Alarm } from './Alarm';

/** The starts of this much time, ms, can be made up for, since timers are late. */
const LATE_MS = 20;

/** Keeps a consumer from rushing through its backlog while its target is wholly down. */
export class Slowdown {
  private failures = 0;
  /** These are monotonic ms. */
  private since = 0;
  private readonly startsAt = { new: 0, again: 0 };

  constructor(private readonly alarm: Alarm) {}

  get isOn(): boolean {
    return this.failures >= FAILURES_IN_A_ROW_MAX;
  }

  /** Returns whether the slowdown begins. */
  failed(): boolean {
    const begins = ++this.failures === FAILURES_IN_A_ROW_MAX;
    if (begins) this.since = performance.now();
    return begins;
  }

  succeeded(): void {
    this.failures = 0;
  }

  /** Calls `take` if a call may start now: the first of an event, or one after a failure or a pause. */
  pass<Key>(kind: 'new' | 'again', take: () => Key | undefined): Key | undefined {
    if (!this.isOn) return take();
    const now = performance.now();
    const startsAt = this.startsAt[kind];
    if (now < startsAt) this.alarm.within(startsAt - now);
    const key = now < startsAt ? undefined : take();
    const { atFirst, forMs, later } = SLOW_NEW_CALLS;
    const newCalls = now - this.since < forMs ? atFirst : later;
    if (key !== undefined)
      this.startsAt[kind] =
        Math.max(startsAt, now - LATE_MS) +
        1000 / (kind === 'new' ? newCalls : SLOW_CALLS_A_SECOND - newCalls);
    return key;
  }
}
