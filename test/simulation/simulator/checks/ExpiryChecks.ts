import { isExpiry, logParts, type Entry } from '../../../../src/entry/Entry';
import { RENEWABLE_MS_MAX } from '../../../../src/shared/limits';
import type { HeldPair, HeldPairs } from '../pairs/heldPairs';

const MS = 1000;

/** The logs of one flush have the date of the first, which may be a slow write earlier, ms. */
const FLUSH_MS_MAX = 1000;

/**
 * The rule of expiry (docs/consensus.md, Expiry): only a pair with a TTL expires, and never earlier than a
 * client may think.
 */
export class ExpiryChecks {
  /** By the value of a put: when it was first sent, or its last confirmed renewal, µs. */
  private readonly sentAt = new Map<string, number>();
  private readonly expiredAt = new Map<string, number>();

  constructor(private readonly world: { readonly now: number; violated(message: string): void }) {}

  /** A client may count the time of a pair from this moment. */
  sent({ key, value, ttlMs }: Pick<HeldPair, 'key' | 'value' | 'ttlMs'>, at: number): void {
    this.sentAt.set(value, Math.max(at, this.sentAt.get(value) ?? 0));
    this.check(key, value, ttlMs);
  }

  /** The next entry is committed. */
  committed(entry: Entry, before: HeldPairs): void {
    if (!isExpiry(entry)) return;
    const { key } = logParts(entry);
    const pair = before.get(key);
    if (pair?.ttlMs === undefined) {
      this.world.violated(`the log ${entry.logNumber} expires ${key}, which has no pair with a TTL`);
      return;
    }
    const { value, ttlMs, createdAt } = pair;
    if (ttlMs > RENEWABLE_MS_MAX && entry.createdAt + FLUSH_MS_MAX < createdAt + ttlMs)
      this.world.violated(`${key} of ${ttlMs} ms expires ${entry.createdAt - createdAt} ms after its date`);
    this.expiredAt.set(value, this.world.now);
    this.check(key, value, ttlMs);
  }

  private check(key: string, value: string, ttlMs = 0): void {
    const livedMs = ((this.expiredAt.get(value) ?? Infinity) - (this.sentAt.get(value) ?? -Infinity)) / MS;
    if (ttlMs <= RENEWABLE_MS_MAX && livedMs < ttlMs)
      this.world.violated(
        `${key}=${value} of ${ttlMs} ms expires ${livedMs} ms after its put or renewal was sent`,
      );
  }
}
