import { STRANGER_CALL_MS } from '../../limits';
import type { Clock } from '../replication/Clock';

/**
 * Callers whose keys this node does not know, and that name its founders and an identity. They may be members that were added
 * since this node's cluster.json was written.
 *
 * Anybody who reaches the port can make that claim. So it only keeps an empty node from forming a cluster, and `info` reports it.
 */
export class Strangers {
  private calledAt = -Infinity;
  private foreignAt = -Infinity;

  constructor(private readonly clock: Clock) {}

  /** @param isForeign whether this node has an identity, and the caller named another one */
  called(isForeign: boolean): void {
    if (isForeign) this.foreignAt = this.clock.now();
    else this.calledAt = this.clock.now();
  }

  /** Whether one has called lately that may be of this node's cluster. */
  get areCalling(): boolean {
    return this.clock.now() - this.calledAt < STRANGER_CALL_MS;
  }

  /** Whether one has called lately that is of another cluster with the same founders. */
  get areForeign(): boolean {
    return this.clock.now() - this.foreignAt < STRANGER_CALL_MS;
  }
}
