import { inBackground, type Cancel } from '../waits';
import { BLOCK_CHECK_MS, BLOCK_KEPT_BUDGETS, CALLS_AT_FIRST } from './consumerLimits';

/**
 * Measures how long the event loop is blocked while calls run, and keeps them from outlasting a worker's
 * pair. All running calls may continue in one turn of the loop, so only their number can limit a block.
 */
export class Blocks {
  /** The most calls at once that recent blocks allow. Only this class sets it. */
  slots = Infinity;
  /** The calls at once may double with each tick, so a block is seen before all have begun. */
  private window = CALLS_AT_FIRST;
  private running = 0;
  private mostSinceTick = 0;
  private tickedAt = 0;
  /** `slots` does not rise before this time. */
  private keptUntil = 0;
  /** The last block of at least half the budget. */
  private last = { ms: 0, endedAt: -Infinity };
  /** null while no call runs. */
  private cancelTimer: Cancel | null = null;

  constructor(
    /** How long all calls together may block, ms. */
    private readonly budgetMs: () => number,
    /** Called at each tick. @param callMs the block of each call, if blocks keep the slots low; else 0 */
    private readonly onTick: (callMs: number) => void,
  ) {}

  get allowsStart(): boolean {
    return this.running < Math.min(this.slots, this.window);
  }

  get isIdle(): boolean {
    return this.running === 0;
  }

  callStarts(): void {
    this.mostSinceTick = Math.max(this.mostSinceTick, ++this.running);
    if (this.cancelTimer === null) this.startTimer();
  }

  callEnded(): void {
    this.running--;
  }

  /** The length of the last long block since this time, ms; 0 if there was none. */
  longestSince(at: number): number {
    const presentMs = this.cancelTimer === null ? 0 : performance.now() - this.tickedAt;
    if (presentMs >= this.budgetMs() / 2) return presentMs;
    return this.last.endedAt > at ? this.last.ms : 0;
  }

  close(): void {
    this.cancelTimer?.();
  }

  private startTimer(): void {
    this.tickedAt = performance.now();
    this.cancelTimer = inBackground(BLOCK_CHECK_MS, () => this.tick());
  }

  private tick(): void {
    const now = performance.now();
    const ms = now - this.tickedAt;
    const budgetMs = this.budgetMs();
    const calls = Math.max(1, this.mostSinceTick);
    let callMs = 0;
    if (ms >= budgetMs / 2) {
      // Other code blocks too, and a machine may pause. So only a repeated block keeps the slots low for
      // long.
      const isRepeated = now - ms - this.last.endedAt < BLOCK_KEPT_BUDGETS * budgetMs;
      this.slots = Math.max(1, Math.floor((calls * budgetMs) / ms));
      this.keptUntil = now + (isRepeated ? BLOCK_KEPT_BUDGETS : 1) * budgetMs;
      this.last = { ms, endedAt: now };
      if (isRepeated) callMs = Math.round(ms / calls);
    } else if (now >= this.keptUntil && this.slots < Infinity) {
      this.slots = 2 * this.slots > this.window ? Infinity : 2 * this.slots;
      this.keptUntil = now + budgetMs;
    }
    this.window = Math.max(CALLS_AT_FIRST, 2 * this.mostSinceTick);
    this.cancelTimer = null;
    if (this.mostSinceTick > 0) this.startTimer();
    this.mostSinceTick = this.running;
    this.onTick(callMs);
  }
}
