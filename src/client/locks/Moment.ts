import { fromOs } from '../transports/Transport';

/**
 * The wall clock may gain this many ms on the monotonic clock before a suspension is suspected. The wall
 * clock counts only whole ms.
 */
const CLIENT_CLOCK_NOISE_MS = 20;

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
