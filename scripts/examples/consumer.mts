/**
 * A read model in PostgreSQL. It applies each event of an account to the table `balances`, once: see
 * docs/recipes.md.
 */
import { connect, consumeBatches, type BatchContext, type ConsumedEvent } from 'mokka-cluster/client';
import { DatabaseError, type ClientBase } from 'pg';
import { openPool } from './database.mts';

const { MOKKA_URL = '', MOKKA_TOKEN = '' } = process.env;

/** Give each model its own name. */
const NAME = 'balances';
const PREFIX = 'account/';

/**
 * Applies a whole batch: $1 has its accounts, and $2 its values. A missing amount must fail, since `sum`
 * ignores NULL.
 */
const APPLY = `
  INSERT INTO balances
  SELECT name, sum(coalesce(value::json ->> 'amount', 'no amount')::bigint)
  FROM unnest($1::text[], $2::text[]) AS events (name, value) GROUP BY name
  ON CONFLICT (name) DO UPDATE SET balance = balances.balance + excluded.balance`;
const REFUSE = 'INSERT INTO refused_logs VALUES ($1, $2) ON CONFLICT (index) DO UPDATE SET reason = $2';
const POSITION = 'SELECT next, identity FROM positions WHERE consumer = $1';
const MOVE = 'UPDATE positions SET next = $2, identity = $3 WHERE consumer = $1';

/** PostgreSQL's classes of errors that no retry would end: bad data, such as a NUL; a constraint; a limit. */
const BAD_EVENT = /^(22|23|54)/;
const REBUILD = 'rebuild the model, as in "Repair the read model" of docs/recipes.md';

/**
 * Runs in one transaction. The row's lock makes it wait for an instance that has lost its turn, but still
 * writes.
 */
async function handle(db: ClientBase, events: ConsumedEvent[], batch: BatchContext): Promise<void> {
  const { next, identity } = await readPosition(db, 'FOR UPDATE');
  if (identity !== null && identity !== batch.identity)
    throw new Error(
      `the cluster was restored or replaced, so the model may have events that it lacks: ${REBUILD}`,
    );
  if (batch.finishedBefore !== null && next < batch.finishedBefore)
    throw new Error(
      `the database has lost events, as after a restore: run "mokka-cluster consumers reset ${NAME} --from ${next}"; if that log is trimmed, ${REBUILD}`,
    );

  // After a crash, a batch can begin with events that the database already has.
  const fresh = events.filter(({ index }) => index >= next);
  const last = fresh.at(-1);
  if (last === undefined) return;
  await (fresh.length > 1 ? apply(db, fresh) : applyOrRefuse(db, last));
  await db.query(MOVE, [NAME, last.index + 1, batch.identity]);
}

async function apply(db: ClientBase, events: ConsumedEvent[]): Promise<void> {
  await db.query(APPLY, [
    events.map(({ key }) => key.slice(PREFIX.length)),
    events.map(({ value }) => value),
  ]);
}

/**
 * After a batch fails, the next has one event. So a bad event soon comes alone, and is noted in
 * `refused_logs`.
 */
async function applyOrRefuse(db: ClientBase, event: ConsumedEvent): Promise<void> {
  await db.query('SAVEPOINT event');
  try {
    await apply(db, [event]);
  } catch (error) {
    if (!(error instanceof DatabaseError && BAD_EVENT.test(error.code ?? ''))) throw error;
    await db.query('ROLLBACK TO event');
    await db.query(REFUSE, [event.index, error.message]);
  }
}

async function readPosition(db: ClientBase, lock = ''): Promise<{ next: number; identity: string | null }> {
  const [row] = (await db.query<{ next: string; identity: string | null }>(`${POSITION} ${lock}`, [NAME]))
    .rows;
  if (row === undefined) throw new Error(`the table positions has no row for the consumer ${NAME}`);
  return { next: Number(row.next), identity: row.identity };
}

async function main(): Promise<void> {
  const log = connect({ endpoints: MOKKA_URL, token: MOKKA_TOKEN });
  // Replace this name too. Each new connection ends its stuck sessions, so a frozen instance holds up the
  // others for only about 15 s.
  const transaction = openPool('bank-consumer');
  // Only a new consumer uses `from`. It then begins where the database is, so it can continue a loop of your
  // own.
  const { next: from } = await transaction(readPosition);
  const consumer = consumeBatches(
    log,
    NAME,
    { keyPrefix: PREFIX, from, maxEvents: 1000, retryMs: [500, 5000] },
    (events, batch) => transaction((db) => handle(db, events, batch)),
  );
  for (const signal of ['SIGTERM', 'SIGINT']) process.once(signal, () => void consumer.stop());
  await consumer.done;
}

main().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
