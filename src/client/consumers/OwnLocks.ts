import { OWN_LOCKS_MAX } from './consumerLimits';

interface EndedLock {
  /** The index of its put. */
  readonly lock: number;
  /** How long the event loop was blocked just before its end, ms; 0 if no such block was seen. */
  readonly blockedMs: number;
  /** The events that its last save has listed as running. */
  readonly running: readonly number[];
}

/** How the last locks of one instance have ended. No record can say that, since a write needs the lock. */
export class OwnLocks {
  /** The latest is first. */
  private ended: readonly EndedLock[] = [];

  add(lock: EndedLock): void {
    this.ended = [lock, ...this.ended].slice(0, OWN_LOCKS_MAX);
  }

  /** Whether this instance has outlived that lock, and was not blocked. So no event has ended it. */
  wasOutage(index: number): boolean {
    return this.ended.some(({ lock, blockedMs }) => lock === index && blockedMs === 0);
  }

  /** How long an event has blocked this instance when it last ran alone, ms; 0 if that is not known. */
  blockedMsOf(event: number): number {
    return this.ended.find(({ running }) => running.length === 1 && running[0] === event)?.blockedMs ?? 0;
  }
}
