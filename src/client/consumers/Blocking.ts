import { CLIENT_LOCK_RENEW_SHARE } from '../clientLimits';
import type { HeldLock } from '../locks/HeldLock';
import { inBackground, type Cancel } from '../waits';
import { callsBlock } from './consumerErrors';
import { BLOCK_CHECK_MS, BLOCK_KEPT_TTLS, BLOCK_MS_MIN, BLOCK_SHARE_MAX } from './consumerLimits';
import type { Report } from './reports';
import type { Settings } from './settings';

interface BlockingParts {
  readonly settings: Settings;
  readonly lock: HeldLock;
  readonly report: Report;
}

/**
 * Measures how long calls block the event loop, and keeps them from outlasting the lock. All running calls
 * may continue in one turn of the loop, so only their number can limit a block.
 */
export class Blocking {
  /** The number of running calls. Only this class sets it. */
  running = 0;
  /** The calls and blocks since `callMs` was last computed. */
  private sample = emptySample();
  /** `callMs` does not fall before this time. */
  private keptUntil = 0;
  /** When the timer was set, and how much of the time since then the samples have counted, ms. */
  private tickedAt = 0;
  private countedMs = 0;
  private blockEndedAt = -Infinity;
  /** The last block that exceeded the budget. */
  private longBlock = { ms: 0, endedAt: -Infinity };
  /** null while nothing is measured. */
  private cancelTimer: Cancel | null = null;
  private hasReported = false;
  /** How long all calls together may block, ms. */
  private readonly budgetMs: number;

  constructor(
    private readonly parts: BlockingParts,
    /** How long one call is expected to block, ms. Only this class sets it. */
    public callMs: number,
  ) {
    this.budgetMs = BLOCK_SHARE_MAX * parts.settings.ttlMs;
  }

  /** Whether calls at the full concurrency would block for too long. */
  get isLimiting(): boolean {
    return this.callMs * this.parts.settings.concurrency > this.budgetMs;
  }

  /** The most calls at once. */
  get slots(): number {
    return Math.max(1, Math.floor(this.budgetMs / this.callMs));
  }

  /** Whether another call may start. A renewal that a block has delayed comes first. */
  get allowsStart(): boolean {
    if (!this.isLimiting) return true;
    const { confirmed, ttlMs } = this.parts.lock;
    const awaitsRenewal =
      confirmed.at < this.blockEndedAt && confirmed.ageMs > CLIENT_LOCK_RENEW_SHARE * ttlMs;
    return this.running < this.slots && !awaitsRenewal;
  }

  /** @param isWatched whether to measure this call although no limit applies */
  callStarts(isWatched: boolean): void {
    this.running++;
    if (isWatched || this.isLimiting) {
      this.sample.mostAtOnce = Math.max(this.sample.mostAtOnce, this.running);
      if (this.cancelTimer === null) this.startTimer();
    } else this.stopTimer();
  }

  /** @param isSuspect whether this call may begin a limit. Other code of a healthy process blocks too. */
  callEnded(isSuspect: boolean): void {
    this.running--;
    if (this.cancelTimer === null) return;
    this.check();
    if (this.running === 0) this.stopTimer();
    if (++this.sample.ended < this.sample.mostAtOnce) return;
    if (isSuspect || this.isLimiting) this.estimate();
    this.sample = emptySample();
  }

  /** The last block since this time as a multiple of the budget, if it has exceeded that; or else 0. */
  excessSince(at: number): number {
    const { ms, endedAt } = this.longBlock;
    return endedAt > at ? ms / this.budgetMs : 0;
  }

  /** Ends the measuring. Returns the length of a recent block that may have cost the lock, ms; or else 0. */
  close(): number {
    if (this.cancelTimer !== null) this.check();
    this.stopTimer();
    const { ms, endedAt } = this.longBlock;
    return performance.now() - endedAt < this.parts.settings.ttlMs ? Math.round(ms) : 0;
  }

  /** The estimate rises at once. It falls by halves, so that the concurrency at most doubles. */
  private estimate(): void {
    const { settings, lock, report } = this.parts;
    const { ended, totalMs, longestMs } = this.sample;
    const ms = Math.min(longestMs, totalMs / ended);
    const isNearBudget = ms * ended >= this.budgetMs / 2;
    if (isNearBudget && ms > this.callMs / 2)
      this.keptUntil = performance.now() + BLOCK_KEPT_TTLS * settings.ttlMs;
    this.callMs = Math.max(ms, performance.now() < this.keptUntil ? this.callMs : this.callMs / 2);
    if (this.hasReported || !isNearBudget || this.slots >= settings.concurrency || lock.leftMs <= 0) return;
    this.hasReported = true;
    report(callsBlock(settings, Math.round(ms), this.slots));
  }

  /** Only the timer ends a block. Many calls may end within one. */
  private check(): void {
    const now = performance.now();
    const ms = now - this.tickedAt;
    if (ms < BLOCK_MS_MIN) return;
    this.blockEndedAt = now;
    this.sample.totalMs += ms - this.countedMs;
    this.countedMs = ms;
    this.sample.longestMs = Math.max(this.sample.longestMs, ms);
    if (ms > this.budgetMs) this.longBlock = { ms, endedAt: now };
  }

  private startTimer(): void {
    this.tickedAt = performance.now();
    this.countedMs = 0;
    this.cancelTimer = inBackground(BLOCK_CHECK_MS, () => {
      this.check();
      this.startTimer();
    });
  }

  private stopTimer(): void {
    this.cancelTimer?.();
    this.cancelTimer = null;
  }
}

function emptySample(): Record<'mostAtOnce' | 'ended' | 'totalMs' | 'longestMs', number> {
  return { mostAtOnce: 0, ended: 0, totalMs: 0, longestMs: 0 };
}
