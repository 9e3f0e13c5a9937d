import type { SimulatedCluster } from '../../simulator/SimulatedCluster';
import { MS } from '../ClientProcess';
import type { Fault } from '../faults';

/** Says when a call is late. Its time counts from the last fault, and only while a majority is healthy. Times are in ms. */
export class TimeChecks {
  /** Each is called every few ms. */
  readonly watches = new Set<() => void>();
  private struckAt = 0;
  private outageEndsAt = -Infinity;

  constructor(private readonly cluster: SimulatedCluster) {}

  get now(): number {
    return this.cluster.now / MS;
  }

  strike(): void {
    this.struckAt = Math.max(this.struckAt, this.now);
  }

  /** No time counts before `until`. */
  excuse(excuse: NonNullable<Fault['excuse']>, until: number): void {
    this.struckAt = Math.max(this.struckAt, until);
    if (excuse === 'outage') this.outageEndsAt = Math.max(this.outageEndsAt, until);
  }

  /** The time that counts since a moment. */
  since(moment: number): number {
    return this.now - Math.max(moment, this.struckAt);
  }

  hadOutageWithin(ms: number): boolean {
    return this.now - ms <= this.outageEndsAt;
  }

  async during<Result>(work: () => Promise<Result>, watch: () => void): Promise<Result> {
    this.watches.add(watch);
    try {
      return await work();
    } finally {
      this.watches.delete(watch);
    }
  }
}
