/**
 * Appends each row of the table `outbox` to the log, once. After an error, start it again: see
 * docs/recipes.md.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from 'mokka-cluster/client';
import { openDatabase } from './database.mts';

const { MOKKA_URL = '', MOKKA_TOKEN = '' } = process.env;

/**
 * A batch ends with the row that reaches one of these. It is in memory several times: as rows, as JSON and as
 * bytes.
 */
const ROWS_MAX = 1000;
const BYTES_MAX = 4_000_000;

/**
 * Returns the first unsent rows. Each gets its `since` before its first try, and keeps it.
 *
 * Never select `id > last` instead: row 7 can commit after row 8 was sent.
 */
const TAKE = `
  WITH unsent AS (
    SELECT id, octet_length(value) AS bytes FROM outbox WHERE NOT sent ORDER BY id LIMIT ${ROWS_MAX}
  ), summed AS (
    SELECT id, sum(bytes) OVER (ORDER BY id) - bytes AS bytes_before FROM unsent
  ), taken AS (
    UPDATE outbox SET since = coalesce(since, $1)
    WHERE id = ANY (ARRAY(SELECT id FROM summed WHERE bytes_before < ${BYTES_MAX}))
    RETURNING id, key, value, since
  )
  SELECT * FROM taken ORDER BY id`;

type Row = Record<'id' | 'key' | 'value' | 'since', string>;

async function relay(): Promise<void> {
  const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN });
  // Replace this name by your own. Each start ends the stuck database sessions that have it.
  const db = await openDatabase('bank-relay');
  for (;;) {
    const { rows } = await db.query<Row>(TAKE, [await log.since()]);
    if (rows.length === 0) {
      await delay(100);
      continue;
    }
    // Give each outbox table its own prefix, because idempotency keys must be unique in the cluster.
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
