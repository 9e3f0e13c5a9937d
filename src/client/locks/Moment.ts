import { CLIENT_CLOCK_NOISE_MS } from '../clientLimits';
import { fromOs } from '../transports/Transport';

/**
 * A point in time, whose age includes any suspension of the machine. The monotonic clock stops during a
 * suspension. The wall clock goes on, but may also be set. The machine's uptime distinguishes the two cases.
 * Where uptime is not available, setting the clock forward adds to the age too.
 */
export class Moment {
  /** This moment by the monotonic clock, ms. */
  readonly at = performance.now();
  private readonly wallAt = Date.now();
  private readonly uptimeAt = uptimeMs();

  get ageMs(): number {
    const ms = performance.now() - this.at;
    const wallMs = Date.now() - this.wallAt;
    if (wallMs - ms <= CLIENT_CLOCK_NOISE_MS) return ms;
    return Math.max(ms, Math.min(wallMs, uptimeMs() - this.uptimeAt));
  }
}

function uptimeMs(): number {
  return 1000 * (fromOs((os) => os.uptime()) ?? 0) || Date.now();
}
