import { isExpiry, logParts } from '../../../../src/entry/Entry';
import { PairBus } from '../pairs/PairBus';

/** Three logs with pairs that expire. */
export class ExpiryBus extends PairBus {
  /** Commits puts with a TTL, and returns the index of the last one. */
  put(ttlMs: number, ...keys: string[]): number {
    for (const key of keys) this.transact([{ key, value: 'v', kv: 'put', ttlMs }]);
    this.settle(this.leading);
    return this.log(this.leading).localLog.lastLogNumber;
  }

  /** Ticks every 10 ms. */
  pass(ms: number): void {
    this.run(ms / 10);
  }

  /** One tick of the leader, whose entries stay staged. */
  tick(afterMs = 10): void {
    this.log(this.leading).tick((this.now += afterMs));
  }

  renew(key: string, logNumber: number) {
    return this.leader(this.leading).expiry.renew([{ key: Buffer.from(key), logNumber }])?.[0] ?? null;
  }

  /** The keys of the expiries in the leader's log, also of staged ones. */
  get expired(): string[] {
    const { localLog } = this.log(this.leading);
    const { floor, lastIndex } = localLog;
    return Array.from({ length: lastIndex - floor.index }, (_, at) =>
      localLog.entryAt(floor.index + 1 + at),
    ).flatMap((entry) => (entry !== null && isExpiry(entry) ? [logParts(entry).key] : []));
  }
}
