/**
 * The connections of the relay and the consumer. A database that has become silent causes an error: see
 * docs/recipes.md.
 */
import { Client, Pool, type ClientBase } from 'pg';

const { DATABASE_URL } = process.env;

/**
 * How long a connect or a query may take. After a failover, the old server may never answer and never close.
 */
const SILENCE_MS_MAX = 10_000;

const OPTIONS = {
  connectionString: DATABASE_URL,
  connectionTimeoutMillis: SILENCE_MS_MAX,
  query_timeout: SILENCE_MS_MAX,
};

/**
 * An instance may be frozen, or may have ended unknown to the server. Its transaction would keep its locks.
 */
const END_STUCK_SESSIONS = `
  SELECT pg_terminate_backend(pid) FROM pg_stat_activity
  WHERE application_name = $1 AND datname = current_database() AND usename = current_user
    AND state <> 'idle' AND state_change < now() - $2::interval`;

/** Commits the queries of `work`, or none of them. */
export type Transaction = <Result>(work: (db: ClientBase) => Promise<Result>) => Promise<Result>;

/**
 * One connection, for a program that ends when it is lost.
 *
 * @param program a name that no other program has in this database
 */
export async function openDatabase(program: string): Promise<Client> {
  const db = new Client(OPTIONS);
  await db.connect();
  await prepare(db, program);
  return db;
}

/**
 * Connections for a program that outlasts an outage. A lost one fails only its own transaction.
 *
 * @param program a name that no other program has in this database
 */
export function openPool(program: string): Transaction {
  const pool = new Pool({ ...OPTIONS, allowExitOnIdle: true });
  const prepared = new WeakSet<ClientBase>();
  // Without these listeners, a lost connection would end the process.
  pool.on('error', () => undefined);
  pool.on('connect', (db) => db.on('error', () => undefined));

  return async (work) => {
    const db = await pool.connect();
    try {
      if (!prepared.has(db)) await prepare(db, program);
      prepared.add(db);
      await db.query('BEGIN');
      const result = await work(db);
      await db.query('COMMIT');
      db.release();
      return result;
    } catch (error) {
      // Closing the connection rolls back. A silent server would not answer a ROLLBACK.
      db.release(true);
      throw error;
    }
  };
}

async function prepare(db: ClientBase, program: string): Promise<void> {
  await db.query("SELECT set_config('application_name', $1, false)", [program]);
  await db.query(END_STUCK_SESSIONS, [program, `${SILENCE_MS_MAX} ms`]);
}
