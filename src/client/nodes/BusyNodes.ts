import { CLIENT_BUSY_MS } from '../clientLimits';

/**
 * The nodes that have just answered a request late. Their other late requests probably wait in the same
 * queue, and probes and further tries would make that longer.
 */
export class BusyNodes {
  /** When each node last responded late, monotonic ms. */
  private readonly answeredAt = new Map<string, number>();

  answeredLate(node: string): void {
    for (const known of this.answeredAt.keys()) if (this.leftMs(known) === 0) this.answeredAt.delete(known);
    this.answeredAt.set(node, performance.now());
  }

  /** How much longer a node counts as busy; 0: it is not. */
  leftMs(node: string): number {
    const ageMs = performance.now() - (this.answeredAt.get(node) ?? -Infinity);
    // The fake timers of a program's tests set the clock back.
    return ageMs < 0 ? 0 : Math.max(0, CLIENT_BUSY_MS - ageMs);
  }
}
