/**
 * The baseline of the row `read-model`: a loop over pages, with its position in the same transaction. It has
 * the recipe's environment. Its argument is a statement for a whole page; without one, each log has its own.
 */
import { connect, type LogEntry } from 'mokka-cluster/client';
import type { Client } from 'pg';
import { openDatabase } from '../../examples/database.mts';

const { MOKKA_URL = '', MOKKA_TOKEN = '' } = process.env;
const [applyPage] = process.argv.slice(2);

const PREFIX = 'account/';
const POSITION = "SELECT next, identity FROM positions WHERE consumer = 'balances'";
const MOVE = "UPDATE positions SET next = $2, identity = $3 WHERE consumer = 'balances' AND next = $1";
const APPLY_LOG = `
  INSERT INTO balances VALUES ($1, ($2::json ->> 'amount')::bigint)
  ON CONFLICT (name) DO UPDATE SET balance = balances.balance + excluded.balance`;

async function apply(db: Client, entries: readonly LogEntry[]): Promise<void> {
  const names = entries.map(({ log }) => log.key.slice(PREFIX.length));
  const values = entries.map(({ log }) => log.value.value);
  if (applyPage !== undefined) await db.query(applyPage, [names, values]);
  else for (const [at, name] of names.entries()) await db.query(APPLY_LOG, [name, values[at]]);
}

async function loop(): Promise<void> {
  const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN });
  const db = await openDatabase('page-loop');
  for (;;) {
    const [saved] = (await db.query<{ next: string; identity: string | null }>(POSITION)).rows;
    if (saved === undefined) throw new Error('the table positions has no row for this loop');
    const from = Number(saved.next);
    const { identity } = saved;
    const page = await log.entries({ from, identity, keyPrefix: PREFIX, limit: 1000, wait: 10_000 });

    await db.query('BEGIN');
    const { rowCount } = await db.query(MOVE, [from, page.next, page.identity]);
    if (rowCount === 1) await apply(db, page.logs);
    await db.query('COMMIT');
  }
}

void loop();
