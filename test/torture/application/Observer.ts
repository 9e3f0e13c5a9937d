import type { LogEntry } from '../../../src/client';
import type { ObservedLog, ObservedOrder } from './checks';
import type { MemberState } from './compare';
import type { StoredClaim } from './conditionChecks';
import type { Reply } from './deskChecks';
import {
  CLAIMS,
  INVOICES,
  ORDERS,
  REPLIES,
  SESSIONS,
  TICKETS,
  VISITS,
  type Claim,
  type Order,
} from './programs/model';
import { PAST_ORDERS, PAST_VALUE } from './programs/pastOrders';

/** No handler gets a key with this prefix. */
const RESERVED = '_mokka/';

/** A put or a delete. `value` is null if it leaves no pair that lasts. */
interface PairWrite {
  readonly index: number;
  readonly key: string;
  readonly value: string | null;
}

/** Reads the log as it grows, and keeps what the checks need after it is trimmed. It holds back no trim. */
export class Observer implements ObservedLog {
  readonly orders: ObservedOrder[] = [];
  readonly invoices: string[] = [];
  readonly claims: StoredClaim[] = [];
  readonly indexesOfKeys = new Map<string, number[]>();
  readonly events: number[] = [];
  readonly erasable = new Set<number>();
  readonly replies: Reply[] = [];
  readonly pairs = new Map<string, string>();
  /** The keys of the pairs that have a TTL. */
  readonly expiring = new Set<string>();
  lastHash = '';
  lastIndex = 0;
  expiredSessions = 0;
  private readonly pairWrites: PairWrite[] = [];
  /** By index, without the history's events: they are many, and no backup ends among them. */
  private readonly hashes = new Map<number, string>();

  async read(entries: AsyncIterable<LogEntry>): Promise<void> {
    for await (const entry of entries) this.add(entry);
  }

  /** The hash of an earlier log, and the pairs without a TTL as of that log. */
  stateAt(lastIndex: number): MemberState {
    const pairs = new Map<string, string>();
    for (const { index, key, value } of this.pairWrites) {
      if (index > lastIndex) break;
      if (value === null) pairs.delete(key);
      else pairs.set(key, value);
    }
    return { lastHash: this.hashes.get(lastIndex) ?? 'not observed', pairs };
  }

  private add(entry: LogEntry): void {
    const { index, hash, kv, log } = entry;
    if (index !== this.lastIndex + 1) throw new Error(`log ${index} came after log ${this.lastIndex}`);
    this.lastIndex = index;
    this.lastHash = hash;
    if (log.value.value !== PAST_VALUE) this.hashes.set(index, hash);
    if (kv !== undefined) this.addPairWrite(entry);
    else if (!log.key.startsWith(RESERVED)) this.addEvent(entry);
  }

  private addPairWrite({ index, kv, ttlMs, expired, log: { key, value } }: LogEntry): void {
    if (expired && key.startsWith(SESSIONS)) this.expiredSessions++;
    if (ttlMs === undefined) this.expiring.delete(key);
    else this.expiring.add(key);
    if (kv === 'put') this.pairs.set(key, value.value);
    else this.pairs.delete(key);
    this.pairWrites.push({ index, key, value: kv === 'put' && ttlMs === undefined ? value.value : null });
  }

  private addEvent({ index, createdAt, log: { key, value } }: LogEntry): void {
    if (key.startsWith(TICKETS) || key.startsWith(VISITS)) this.erasable.add(index);
    else this.events.push(index);
    if (key.startsWith(REPLIES))
      this.replies.push({ person: key.slice(REPLIES.length), number: Number(value.value) });
    else if (key.startsWith(INVOICES)) this.invoices.push(key.slice(INVOICES.length));
    else if (key.startsWith(ORDERS)) {
      const { id, item, quantity } = JSON.parse(value.value) as Order;
      this.orders.push({ id, item, quantity, createdAt });
    } else if (key.startsWith(CLAIMS) || key.startsWith(PAST_ORDERS)) {
      this.indexesOfKeys.set(key, (this.indexesOfKeys.get(key) ?? []).concat(index));
      if (value.value !== PAST_VALUE) this.claims.push({ ...(JSON.parse(value.value) as Claim), key, index });
    }
  }
}
