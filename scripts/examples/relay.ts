/** Appends each row of the table `outbox` to the log, once. After an error, start it again: see docs/recipes.md. */
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'mokka-cluster/client';
import { Client } from 'pg';

const { MOKKA_URL = '', MOKKA_TOKEN = '', DATABASE_URL } = process.env;

/** Returns the first unsent rows. Each gets its `since` before its first try, and keeps it. */
const TAKE = `
  WITH taken AS (
    UPDATE outbox SET since = coalesce(since, $1)
    WHERE id IN (SELECT id FROM outbox WHERE NOT sent ORDER BY id LIMIT 1000)
    RETURNING id, key, value, since
  )
  SELECT * FROM taken ORDER BY id`;

type Row = Record<'id' | 'key' | 'value' | 'since', string>;

async function relay(): Promise<void> {
  const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN });
  const db = new Client(DATABASE_URL);
  await db.connect();
  for (;;) {
    const { rows } = await db.query<Row>(TAKE, [await log.since()]);
    if (rows.length === 0) {
      await delay(100);
      continue;
    }
    await log.appendMany(
      rows.map(({ id, key, value, since }) => ({ key, value, since, idempotencyKey: `bank-outbox-${id}` })),
    );
    await db.query('UPDATE outbox SET sent = true WHERE id = ANY($1)', [rows.map(({ id }) => id)]);
  }
}

relay().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
