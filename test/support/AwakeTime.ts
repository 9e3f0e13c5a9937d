const POLL_MS = 25;

/** The most that counts between two polls: a process that did not run for longer was held up, as others were. */
const COUNTED_MS_MAX = 2 * POLL_MS;

/**
 * Time since it was made, ms, as far as this process got to run. What the test itself, or others on its machine, took from
 * it is no time that a node left somebody waiting; so the slower the machine, the slower it goes.
 */
export class AwakeTime {
  private countedMs = 0;
  private polledAt = performance.now();
  private readonly timer = setInterval(() => this.poll(), POLL_MS).unref();

  get ms(): number {
    this.poll();
    return this.countedMs;
  }

  /** The time until now; it goes on no more. */
  end(): number {
    clearInterval(this.timer);
    return this.ms;
  }

  private poll(): void {
    const now = performance.now();
    this.countedMs += Math.min(now - this.polledAt, COUNTED_MS_MAX);
    this.polledAt = now;
  }
}
