/** Checks the outcome of a run against what the application relies on. */
import { backupOffenders, type BackupOutcome } from './backupChecks';
import { batchOffenders } from './batchChecks';
import { differences, repeated, without, type MemberState, type Offenders } from './compare';
import { conditionOffenders, type ClaimedLog } from './conditionChecks';
import { deskOffenders, type Person, type Reply } from './deskChecks';
import {
  FIRST_STOCK,
  ITEMS,
  REMIND_AFTER_MS,
  SESSIONS,
  SOLD,
  STOCK,
  UNBILLED,
  type Answer,
  type Batch,
  type Order,
  type Reminder,
} from './programs/model';

export interface ObservedOrder extends Omit<Order, 'note'> {
  readonly createdAt: number;
}

/** The content of the whole log, trimmed or not. `pairs` is the result of its puts and deletes. */
export interface ObservedLog extends MemberState, ClaimedLog {
  /** The indexes of all logs that a consumer without a prefix must get. */
  readonly events: readonly number[];
  /** Those of the other events, which it skips if they are erased. */
  readonly erasable: ReadonlySet<number>;
  readonly replies: readonly Reply[];
  readonly orders: readonly ObservedOrder[];
  /** The id of the order of each invoice. */
  readonly invoices: readonly string[];
}

export interface Outcome extends BackupOutcome {
  readonly log: ObservedLog;
  readonly members: readonly MemberState[];
  /** The ids of the orders whose transaction has returned. */
  readonly acknowledged: readonly string[];
  /** The id of the order of each mail. */
  readonly mails: readonly string[];
  readonly reminders: readonly Reminder[];
  readonly batches: readonly Batch[];
  readonly answers: readonly Answer[];
  readonly persons: readonly Person[];
  /** See DESK_FILE. */
  readonly deskLines: readonly string[];
  readonly filesWithErased: readonly string[];
  /** How often each thing happened that a run must include. */
  readonly counts: ReadonlyMap<string, number>;
}

const EXAMPLES_MAX = 3;

/** Returns a line for each check that fails. */
export function findViolations(outcome: Outcome): string[] {
  const { log, members, acknowledged, mails, counts } = outcome;
  const orders = log.orders.map(({ id }) => id);
  const keys = [...log.pairs.keys()];
  const numberAt = (key: string, initial: number): number => Number(log.pairs.get(key) ?? initial);
  const ordered = (item: string): number =>
    log.orders.reduce((sum, order) => sum + (order.item === item ? order.quantity : 0), 0);
  const offenders: Offenders = {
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
    ...reminderOffenders(log.orders, outcome.reminders),
    ...batchOffenders(log, outcome.batches),
    ...deskOffenders(outcome.persons, log.replies),
    'files with erased values': outcome.filesWithErased,
    ...conditionOffenders(log, outcome.answers),
    ...backupOffenders(outcome),
    'things that never happened': [...counts.keys()].filter((name) => counts.get(name) === 0),
  };
  return Object.entries(offenders)
    .filter(([, found]) => found.length > 0)
    .map(([check, found]) => `${check} (${found.length}): ${found.slice(0, EXAMPLES_MAX).join(', ')}`);
}

function reminderOffenders(orders: readonly ObservedOrder[], reminders: readonly Reminder[]): Offenders {
  const dueAt = new Map(orders.map(({ id, createdAt }) => [id, createdAt + REMIND_AFTER_MS]));
  const reminded = reminders.map(({ id }) => id);
  return {
    'orders without a reminder': without([...dueAt.keys()], reminded),
    'reminders without an order': without(reminded, [...dueAt.keys()]),
    'reminders that came early': reminders.flatMap(({ id, at }) => {
      const earlyMs = (dueAt.get(id) ?? at) - at;
      return earlyMs > 0 ? `${id} by ${earlyMs} ms` : [];
    }),
  };
}
