import type { Clock } from './context';

/**
 * The timer of a node. It ticks every few ms while something waits, and otherwise sleeps until the next thing
 * is due. A tick that finds nothing to do still costs a wake-up, and these are most of an idle node's CPU.
 */
export class Ticks {
  private timer: NodeJS.Timeout | null = null;
  /** When the present sleep ends, monotonic ms; 0: the node does not sleep. */
  private sleepEndsAt = 0;

  /** @param tick returns for how long no further tick is needed, ms */
  constructor(
    private readonly tickMs: number,
    private readonly clock: Clock,
    private readonly tick: () => number,
  ) {}

  start(): void {
    this.schedule(0);
  }

  /** Ends a sleep, so that the next tick comes within `tickMs`. Call it when new work may need ticks. */
  wake(): void {
    if (this.sleepEndsAt > 0 && this.sleepEndsAt > this.clock.now() + this.tickMs) this.schedule(0);
  }

  stop(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
    this.sleepEndsAt = 0;
  }

  private schedule(sleepMs: number): void {
    this.stop();
    // A timer may fire a ms early, and what is due would then need another tick.
    const ms = sleepMs > this.tickMs ? Math.ceil(sleepMs) + 1 : this.tickMs;
    if (ms > this.tickMs) this.sleepEndsAt = this.clock.now() + ms;
    this.timer = setTimeout(this.run, ms);
  }

  private readonly run = (): void => {
    const sleepMs = this.tick();
    if (this.timer !== null) this.schedule(sleepMs);
  };
}
