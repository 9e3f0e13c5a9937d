/** The keys and values that the programs share. */

export interface Order {
  readonly id: string;
  readonly item: string;
  readonly quantity: number;
  readonly note: string;
}

/** The value of a conditional append. */
export interface Claim {
  readonly id: string;
  readonly ifKeyLast: number;
  /** Whether `ifKeyLast` is a floor, which stands for a key without a later log. */
  readonly isFloor: boolean;
}

/** No run writes this many logs. */
const UNREACHED_INDEX = 2 ** 40;

/**
 * Values of `ifKeyLast` that stay false for ever, given the true one. `last + 1` does not: a trim may move the
 * floor there while the append is in flight.
 */
export function falseIndexes(last: number): number[] {
  return [0, last - 1, UNREACHED_INDEX].filter((index) => index >= 0 && index !== last);
}

/** `index` is that of the stored log, the `lastIndex` of CONDITION_FAILED, or the `floor` of TRIMMED. */
export type Decision =
  { readonly kind: 'stored' | 'refused' | 'trimmed'; readonly index: number } | { readonly kind: 'unknown' };

export interface Answer extends Claim {
  readonly key: string;
  /** A log that was committed before the append began. */
  readonly committed: number;
  readonly decision: Decision;
}

export interface Reminder {
  /** That of the order. */
  readonly id: string;
  /** In ms since 1970, by the clock that also dates the logs. */
  readonly at: number;
}

export interface Batch {
  /** The indexes of its events, in their order. */
  readonly ranges: readonly (readonly [first: number, last: number])[];
  readonly finishedBefore: number | null;
}

export interface Ticket {
  /** A person's tickets have rising numbers. */
  readonly number: number;
  /** One that `waits` is put off until it is TICKET_WAIT_MS old. One that `dies` does so at its first run. */
  readonly kind: 'plain' | 'waits' | 'dies';
  /** The text that no file may have after the person's erasure. */
  readonly secret: string;
}

export const TICKET_WAIT_MS = 700;

/** Each line has the number of a ticket, and what a worker did with it: `waits`, `dies` or `python`. */
export const DESK_FILE = 'desk.txt';

export const ITEMS = ['tea', 'coffee', 'cocoa', 'milk', 'sugar'];
/** More of each item than any run sells. */
export const FIRST_STOCK = 1_000_000_000;

/** Events, by the id of their order. */
export const ORDERS = 'order/';
export const INVOICES = 'invoice/';

/** Conditional appends, besides those to past orders. */
export const CLAIMS = 'claim/';

/** Events, by person. Tickets and visits get erased, and replies stay. */
export const TICKETS = 'ticket/';
export const VISITS = 'visit/';
export const REPLIES = 'reply/';

/** Pairs, by the id of their order. */
export const UNBILLED = 'unbilled/';
export const SESSIONS = 'session/';

/** Pairs, by item. */
export const STOCK = 'stock/';
export const SOLD = 'sold/';

/** Files in the programs' working directory. Each line is the id of an order. */
export const ACKNOWLEDGED_FILE = 'acknowledged.txt';
export const MAILS_FILE = 'mails.txt';

/** Such files with a line of JSON for each {@link Answer}, {@link Reminder} and {@link Batch}. */
export const ANSWERS_FILE = 'answers.ndjson';
export const REMINDERS_FILE = 'reminders.ndjson';
export const BATCHES_FILE = 'batches.ndjson';

/** Far longer than an event takes to reach a consumer, so a reminder that does not wait is early. */
export const REMIND_AFTER_MS = 2000;

/** The TTL of the billing lock. Consumers have the same by default. */
export const LOCK_TTL_MS = 5000;
