import { CLOCK_APART_MS } from '../../limits';
import type { Clock } from '../replication/Clock';
import type { MemberClocks } from './MemberClocks';

/**
 * Detects jumps of the cluster's time. The median ignores one wrong clock, but a bad time server sets most clocks at once. So after
 * a jump the time is not trusted for a while, and a person can correct it.
 *
 * A node that restarts forgets the jump. So each node reports the rest of its pause to the others.
 */
export class ClockJumps {
  /** The cluster's time less the monotonic one, and the number of known clocks, when they were last read. */
  private last: { readonly ahead: number; readonly known: number } | null = null;
  /** When the pauses end, monotonic ms: after a jump that this node saw, and by the reports of others. */
  private ownUntil = -Infinity;
  private reportedUntil = -Infinity;

  /** @param restMs see CLOCK_JUMP_REST_MS */
  constructor(
    private readonly clocks: Pick<MemberClocks, 'now' | 'known'>,
    private readonly clock: Clock,
    private readonly wallClock: Clock,
    private readonly restMs: number,
  ) {}

  /** Returns the time of the cluster; null during a pause. Call this every few ms. */
  trustedTime(): number | null {
    const { last, clocks } = this;
    const [time, now, known] = [clocks.now(), this.clock.now(), clocks.known];
    const ahead = time - now;
    this.last = { ahead, known };
    if (last !== null && Math.abs(ahead - last.ahead) > CLOCK_APART_MS) {
      // The median also moves when a node first hears another. A move back makes no log older.
      const isHarmless = known > last.known && ahead < last.ahead;
      if (!isHarmless) this.ownUntil = now + this.restMs;
    }
    return this.pauseMs > 0 ? null : time;
  }

  /** A member reported the rest of its pause, ms. */
  reported(pauseMs: number): void {
    this.reportedUntil = Math.max(this.reportedUntil, this.clock.now() + Math.min(pauseMs, this.restMs));
  }

  /** The rest of the pause that this node reports, ms. Reports of others are left out, because each hop would prolong them. */
  get ownPauseMs(): number {
    return Math.max(0, Math.ceil(this.ownUntil - this.clock.now()));
  }

  /** For `info`: until when the pause lasts, and what to do; null if there is none. */
  get warning(): string | null {
    const { pauseMs } = this;
    if (pauseMs === 0) return null;
    const until = new Date(this.wallClock.now() + pauseMs).toISOString().replace(/\.\d+/, '');
    return `The cluster’s time has jumped. settings.retain.days removes no log for ${Math.ceil(pauseMs / 60_000)} min, until ${until} by this node’s clock. Check the clocks of all members before then.`;
  }

  private get pauseMs(): number {
    return Math.max(this.ownPauseMs, this.reportedUntil - this.clock.now());
  }
}
