/** Applies each log of an account to the table `balances`, once. After an error, start it again: see docs/recipes.md. */
import { connect } from 'mokka-cluster/client';
import { Client } from 'pg';

const { MOKKA_URL = '', MOKKA_TOKEN = '', DATABASE_URL } = process.env;

const PREFIX = 'account/';
const POSITION = "SELECT next, identity FROM positions WHERE consumer = 'balances'";
const MOVE = "UPDATE positions SET next = $2, identity = $3 WHERE consumer = 'balances' AND next = $1";
const APPLY = `
  INSERT INTO balances VALUES ($1, ($2::json ->> 'amount')::bigint)
  ON CONFLICT (name) DO UPDATE SET balance = balances.balance + excluded.balance`;

async function consume(): Promise<void> {
  const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN });
  const db = new Client(DATABASE_URL);
  await db.connect();
  for (;;) {
    const [saved] = (await db.query<{ next: string; identity: string | null }>(POSITION)).rows;
    if (saved === undefined) throw new Error('the table positions has no row for this consumer');
    const [from, identity] = [Number(saved.next), saved.identity];
    const page = await log.entries({ from, identity, keyPrefix: PREFIX, limit: 1000, wait: 10_000 });

    await db.query('BEGIN');
    // No row changes if another consumer has applied these logs meanwhile.
    const { rowCount } = await db.query(MOVE, [from, page.next, page.identity]);
    if (rowCount === 1)
      for (const entry of page.logs)
        await db.query(APPLY, [entry.log.key.slice(PREFIX.length), entry.log.value.value]);
    await db.query('COMMIT');
  }
}

consume().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
