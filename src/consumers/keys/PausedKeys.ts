import { DUE_CHECK_MS } from '../../limits/work';
import type { BehindKey, Wait } from '../backlog/BehindKey';
import type { Alarm } from './Alarm';
import type { ReadyKeys } from './ReadyKeys';
import { WaitQueue } from './WaitQueue';
import { isFailing } from '../../shared/consumers/eventRecords';

/** The keys that wait without a failure, by the wall clock. They use no slot. */
export class PausedKeys {
  /** After a `RetryLater`, or only for their turns. Their events are not in memory. */
  private readonly queue = new WaitQueue();
  /** The pauses that let no call start. They are only as many as the slots, and end together. */
  private pausingAll: Wait[] = [];
  /** The keys whose first events lack the age, after a deploy has raised `minAgeMs`; each with its time. */
  private readonly young = new Map<BehindKey, number>();
  private youngCheckAt = Infinity;

  constructor(
    private readonly ready: ReadyKeys,
    private readonly alarm: Alarm,
  ) {}

  /** Whether no call may start. */
  get pausesAll(): boolean {
    return this.pausingAll.length > 0;
  }

  get hasDue(): boolean {
    return this.queue.size > 0 && this.queue.dueAt <= Date.now();
  }

  add(wait: Wait): void {
    wait.isQueued = true;
    if (wait.kind === 'allKeys') this.pausingAll.push(wait);
    else {
      wait.key.unload();
      this.queue.add(wait);
    }
    this.alarm.within(wait.dueAt - Date.now());
  }

  addYoung(key: BehindKey, ms: number): void {
    key.unload();
    this.young.set(key, Date.now() + ms);
    this.youngCheckAt = Math.min(this.youngCheckAt, Date.now() + Math.min(ms, DUE_CHECK_MS));
    this.alarm.within(ms);
  }

  isYoung(key: BehindKey): boolean {
    return this.young.has(key);
  }

  /** Ends the pauses of all keys and for `minAgeMs` whose time has come. */
  check(): void {
    const { pausingAll, young } = this;
    if (pausingAll.length + young.size === 0) return;
    const now = Date.now();
    const ms = pausingAll.reduce((longest, { dueAt }) => Math.max(longest, dueAt - now), 0);
    if (ms > 0) this.alarm.within(ms);
    else this.endPauseOfAll();
    if (now >= this.youngCheckAt) this.endYoung(now);
    if (young.size > 0) this.alarm.within(this.youngCheckAt - now);
  }

  /** Returns the next key whose pause has ended. */
  admit(): BehindKey | undefined {
    if (this.queue.size === 0) return undefined;
    const ms = this.queue.dueAt - Date.now();
    if (ms <= 0) return this.queue.shift()?.key;
    this.alarm.within(ms);
    return undefined;
  }

  /** Removes a key. Returns whether it was there. */
  cancel(key: BehindKey): boolean {
    const { wait } = key;
    if (this.young.delete(key)) return true;
    if (wait?.isQueued !== true || isFailing(wait)) return false;
    if (wait.kind !== 'allKeys') return this.queue.delete(wait);
    wait.isQueued = false;
    this.pausingAll = this.pausingAll.filter((each) => each !== wait);
    return true;
  }

  endAll(): void {
    this.queue.endAll();
    this.endPauseOfAll();
  }

  /** Lets the keys be checked again that would be old enough by this time. */
  endYoung(time = Infinity): void {
    for (const [key, dueAt] of this.young)
      if (dueAt <= time && this.young.delete(key)) this.ready.addResumed(key);
    this.youngCheckAt = this.young.size === 0 ? Infinity : time + DUE_CHECK_MS;
  }

  /** The oldest event goes first. Otherwise new ones could use up the target's limit after each pause. */
  private endPauseOfAll(): void {
    for (const wait of this.pausingAll.splice(0).sort((a, b) => b.key.first - a.key.first)) {
      wait.isQueued = false;
      this.ready.putBack(wait.key);
    }
  }
}
