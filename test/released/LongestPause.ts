import { AwakeTime } from '../support/AwakeTime';

/** The longest time between two events of a kind, as far as this process got to run. */
export class LongestPause {
  private longestMs = 0;
  private sinceLast = new AwakeTime();

  /** An event has happened. */
  note(): void {
    this.longestMs = Math.max(this.longestMs, this.sinceLast.end());
    this.sinceLast = new AwakeTime();
  }

  /** Returns the longest time since the last call, ms. The one that has not ended counts too. */
  take(): number {
    const pauseMs = Math.round(Math.max(this.longestMs, this.sinceLast.ms));
    this.longestMs = 0;
    return pauseMs;
  }

  end(): void {
    this.sinceLast.end();
  }
}
