import type { LogEntry } from '../../../src/client';
import type { ObservedLog } from './checks';
import { INVOICES, ORDERS, SESSIONS, type Order } from './programs/model';

/** Reads the log as it grows, and keeps what the checks need after it is trimmed. It holds back no trim. */
export class Observer implements ObservedLog {
  readonly orders: Omit<Order, 'note'>[] = [];
  readonly invoices: string[] = [];
  readonly pairs = new Map<string, string>();
  /** The keys of the pairs that have a TTL. */
  readonly expiring = new Set<string>();
  lastHash = '';
  lastIndex = 0;
  expiredSessions = 0;

  async read(entries: AsyncIterable<LogEntry>): Promise<void> {
    for await (const entry of entries) this.add(entry);
  }

  private add({ index, hash, kv, ttlMs, expired, log: { key, value } }: LogEntry): void {
    if (index !== this.lastIndex + 1) throw new Error(`log ${index} came after log ${this.lastIndex}`);
    this.lastIndex = index;
    this.lastHash = hash;
    if (expired && key.startsWith(SESSIONS)) this.expiredSessions++;
    if (ttlMs !== undefined) this.expiring.add(key);
    else if (kv !== undefined) this.expiring.delete(key);
    if (kv === 'put') this.pairs.set(key, value.value);
    else if (kv === 'delete') this.pairs.delete(key);
    else if (key.startsWith(INVOICES)) this.invoices.push(key.slice(INVOICES.length));
    else if (key.startsWith(ORDERS)) {
      const { id, item, quantity } = JSON.parse(value.value) as Order;
      this.orders.push({ id, item, quantity });
    }
  }
}
