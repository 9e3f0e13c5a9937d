/** The connection of the relay and the consumer. A database that has become silent causes an error: see docs/recipes.md. */
import { Client } from 'pg';

const { DATABASE_URL } = process.env;

/** How long a connect or a query may take. After a failover, the old server may never answer and never close. */
const SILENCE_MS_MAX = 10_000;

/** The server may not know that an earlier run has ended. That run's transaction would keep its locks. */
const END_STUCK_SESSIONS = `
  SELECT pg_terminate_backend(pid) FROM pg_stat_activity
  WHERE application_name = $1 AND datname = current_database() AND usename = current_user
    AND state <> 'idle' AND state_change < now() - $2::interval`;

/** @param program a name that no other program has in this database */
export async function openDatabase(program: string): Promise<Client> {
  const db = new Client({
    connectionString: DATABASE_URL,
    connectionTimeoutMillis: SILENCE_MS_MAX,
    query_timeout: SILENCE_MS_MAX,
  });
  await db.connect();
  await db.query("SELECT set_config('application_name', $1, false)", [program]);
  await db.query(END_STUCK_SESSIONS, [program, `${SILENCE_MS_MAX} ms`]);
  return db;
}
