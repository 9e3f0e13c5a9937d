/**
 * After a late response, a node counts as busy for this time, ms. While a thousand clients start in one
 * process, a turn of its event loop takes as long.
 */
export const CLIENT_BUSY_MS = 500;

/**
 * The nodes that have just answered a request, but much more slowly than usual. Other overdue requests to
 * such a node probably wait in its queue. Probes and further tries would make that queue longer, so they are
 * put off.
 */
export class BusyNodes {
  /** When each node last answered an overdue request, monotonic ms. */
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
