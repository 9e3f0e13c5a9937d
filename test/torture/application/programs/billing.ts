/** A job under a lock: it writes an invoice for each unbilled order, and deletes the order's pair. */
import { setTimeout as delay } from 'node:timers/promises';
import { keepHolding, type Lock, type LogClient, type Pair } from 'mokka-cluster/client';
import { INVOICES, LOCK_TTL_MS, UNBILLED } from './model';
import { runProgram } from './runProgram';

/** Each order takes two of a transaction's 256 writes. */
const ORDERS_AT_ONCE = 100;
/** The time between the read and the write. A job that is frozen meanwhile wakes with an outdated list. */
const PRINT_MS = 200;

/** The transaction reads nothing, so only the lock prevents a second invoice. */
async function bill(log: LogClient, lock: Lock): Promise<void> {
  const orders: Pair[] = [];
  for await (const order of log.kv(UNBILLED).list({ limit: ORDERS_AT_ONCE })) orders.push(order);
  await delay(PRINT_MS);
  await log.transaction(
    (tx) => {
      for (const { key, value } of orders) {
        tx.append(INVOICES + key, value);
        tx.kv(UNBILLED).delete(key);
      }
    },
    { holding: lock },
  );
}

runProgram((log, stop) => {
  const options = { ttlMs: LOCK_TTL_MS, signal: stop };
  return keepHolding(log.kv('locks/'), 'billing', String(process.pid), options, async (signal, lock) => {
    while (!signal.aborted) await bill(log, lock);
  });
});
