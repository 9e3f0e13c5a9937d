/** Applies each log of an account to the table `balances`, once. After an error, start it again: see docs/recipes.md. */
import { connect, type LogEntry } from 'mokka-cluster/client';
import { DatabaseError, type Client } from 'pg';
import { openDatabase } from './database';

const { MOKKA_URL = '', MOKKA_TOKEN = '' } = process.env;

const PREFIX = 'account/';
const POSITION = "SELECT next, identity FROM positions WHERE consumer = 'balances'";
const MOVE = "UPDATE positions SET next = $2, identity = $3 WHERE consumer = 'balances' AND next = $1";
const APPLY = `
  INSERT INTO balances VALUES ($1, ($2::json ->> 'amount')::bigint)
  ON CONFLICT (name) DO UPDATE SET balance = balances.balance + excluded.balance`;
const REFUSE = 'INSERT INTO refused_logs VALUES ($1, $2) ON CONFLICT (index) DO UPDATE SET reason = $2';

/** PostgreSQL's classes of errors that no restart would end: bad data, such as a NUL; a constraint; a limit. */
const BAD_LOG = /^(22|23|54)/;

/** Applies logs. If PostgreSQL refuses them, it tries each alone, and notes the bad ones in `refused_logs`. */
async function apply(db: Client, entries: readonly LogEntry[]): Promise<void> {
  await db.query('SAVEPOINT logs');
  try {
    for (const { log } of entries) await db.query(APPLY, [log.key.slice(PREFIX.length), log.value.value]);
  } catch (error) {
    if (!(error instanceof DatabaseError && BAD_LOG.test(error.code ?? ''))) throw error;
    await db.query('ROLLBACK TO logs');
    for (const entry of entries) {
      if (entries.length > 1) await apply(db, [entry]);
      else await db.query(REFUSE, [entry.index, error.message]);
    }
  }
  await db.query('RELEASE logs');
}

async function consume(): Promise<void> {
  const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN });
  const db = await openDatabase('bank-consumer');
  for (;;) {
    const [saved] = (await db.query<{ next: string; identity: string | null }>(POSITION)).rows;
    if (saved === undefined) throw new Error('the table positions has no row for this consumer');
    const from = Number(saved.next);
    const identity = saved.identity;
    const page = await log.entries({ from, identity, keyPrefix: PREFIX, limit: 1000, wait: 10_000 });

    await db.query('BEGIN');
    // No row changes if another consumer has applied these logs meanwhile.
    const { rowCount } = await db.query(MOVE, [from, page.next, page.identity]);
    if (rowCount === 1) await apply(db, page.logs);
    await db.query('COMMIT');
  }
}

consume().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
