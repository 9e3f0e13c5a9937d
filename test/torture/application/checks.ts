/** Checks the outcome of a run against what the application relies on. */
import { FIRST_STOCK, ITEMS, SESSIONS, SOLD, STOCK, UNBILLED, type Order } from './programs/model';

/** The state of one member at the end. */
export interface MemberState {
  readonly lastHash: string;
  readonly pairs: ReadonlyMap<string, string>;
}

/** The content of the whole log, trimmed or not. `pairs` is the result of its puts and deletes. */
export interface ObservedLog extends MemberState {
  readonly orders: readonly Omit<Order, 'note'>[];
  /** The id of the order of each invoice. */
  readonly invoices: readonly string[];
}

export interface Outcome {
  readonly log: ObservedLog;
  readonly members: readonly MemberState[];
  /** The ids of the orders whose transaction has returned. */
  readonly acknowledged: readonly string[];
  /** The id of the order of each mail. */
  readonly mails: readonly string[];
  /** How often each thing happened that a run must include. */
  readonly counts: ReadonlyMap<string, number>;
}

const EXAMPLES_MAX = 3;

/** Returns a line for each check that fails. */
export function findViolations({ log, members, acknowledged, mails, counts }: Outcome): string[] {
  const orders = log.orders.map(({ id }) => id);
  const keys = [...log.pairs.keys()];
  const numberAt = (key: string, initial: number): number => Number(log.pairs.get(key) ?? initial);
  const ordered = (item: string): number =>
    log.orders.reduce((sum, order) => sum + (order.item === item ? order.quantity : 0), 0);
  const offenders = {
    'acknowledged orders that the log lacks': without(acknowledged, orders),
    'orders that are stored twice': repeated(orders),
    'orders without an invoice': without(orders, log.invoices),
    'orders with a second invoice': repeated(log.invoices),
    'invoices without an order': without(log.invoices, orders),
    'orders without a mail': without(orders, mails),
    'mails without an order': without(mails, orders),
    'items with a wrong read model': ITEMS.filter((item) => numberAt(SOLD + item, 0) !== ordered(item)),
    'items with a wrong stock': ITEMS.filter(
      (item) => numberAt(STOCK + item, FIRST_STOCK) !== FIRST_STOCK - ordered(item),
    ),
    'pairs of orders that remain': keys.filter((key) => key.startsWith(UNBILLED)),
    'sessions that remain': keys.filter((key) => key.startsWith(SESSIONS)),
    'members that differ from the observed log': members.flatMap((member, index) =>
      differences(member, log).map((what) => `node ${index} in ${what}`),
    ),
    'things that never happened': [...counts.keys()].filter((name) => counts.get(name) === 0),
  };
  return Object.entries(offenders)
    .filter(([, found]) => found.length > 0)
    .map(([check, found]) => `${check} (${found.length}): ${found.slice(0, EXAMPLES_MAX).join(', ')}`);
}

export function without(ids: readonly string[], others: readonly string[]): string[] {
  const known = new Set(others);
  return ids.filter((id) => !known.has(id));
}

function repeated(ids: readonly string[]): string[] {
  return ids.toSorted().filter((id, at, sorted) => id === sorted[at - 1]);
}

function differences(one: MemberState, other: MemberState): string[] {
  if (one.lastHash !== other.lastHash) return ['the last hash'];
  const keys = new Set([...one.pairs.keys(), ...other.pairs.keys()]);
  return [...keys].filter((key) => one.pairs.get(key) !== other.pairs.get(key));
}
