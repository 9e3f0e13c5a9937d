/** A shop. Each customer gets a session, and places one order. */
import { randomInt, randomUUID } from 'node:crypto';
import { appendFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient, Transaction } from 'mokka-cluster/client';
import {
  ACKNOWLEDGED_FILE,
  FIRST_STOCK,
  ITEMS,
  ORDERS,
  SESSIONS,
  STOCK,
  UNBILLED,
  type Order,
} from './model';
import { runProgram } from './runProgram';

/** Each item is ordered this often, so a shop places ten orders a second. */
const ORDER_EVERY_MS = 500;
const SESSION_TTL_MS = 3000;
/** Makes an order so large that a process which keeps all orders grows visibly. */
const NOTE = 'Please ring twice. '.repeat(100);

async function place(tx: Transaction, order: Order): Promise<void> {
  const stock = tx.kv<number>(STOCK, JSON);
  const left = (await stock.get(order.item))?.value ?? FIRST_STOCK;
  stock.put(order.item, left - order.quantity);
  tx.kv(UNBILLED).put(order.id, `${order.quantity} ${order.item}`);
  tx.append(ORDERS + order.id, JSON.stringify(order));
}

async function serveCustomer(log: LogClient, item: string): Promise<void> {
  const order = { id: randomUUID(), item, quantity: randomInt(1, 10), note: NOTE };
  await log.kv(SESSIONS).put(order.id, item, { ttlMs: SESSION_TTL_MS });
  await log.transaction((tx) => place(tx, order));
  appendFileSync(ACKNOWLEDGED_FILE, `${order.id}\n`);
}

runProgram((log, stop) =>
  Promise.all(
    ITEMS.map(async (item) => {
      await delay(randomInt(ORDER_EVERY_MS));
      while (!stop.aborted) await Promise.all([serveCustomer(log, item), delay(ORDER_EVERY_MS)]);
    }),
  ),
);
