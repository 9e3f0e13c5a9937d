/** The keys and values that the programs share. */

export interface Order {
  readonly id: string;
  readonly item: string;
  readonly quantity: number;
  readonly note: string;
}

export const ITEMS = ['tea', 'coffee', 'cocoa', 'milk', 'sugar'];
/** More of each item than any run sells. */
export const FIRST_STOCK = 1_000_000_000;

/** Events, by the id of their order. */
export const ORDERS = 'order/';
export const INVOICES = 'invoice/';

/** Pairs, by the id of their order. */
export const UNBILLED = 'unbilled/';
export const SESSIONS = 'session/';

/** Pairs, by item. */
export const STOCK = 'stock/';
export const SOLD = 'sold/';

/** Files in the programs' working directory. Each line is the id of an order. */
export const ACKNOWLEDGED_FILE = 'acknowledged.txt';
export const MAILS_FILE = 'mails.txt';

/** The TTL of the billing lock. Consumers have the same by default. */
export const LOCK_TTL_MS = 5000;
