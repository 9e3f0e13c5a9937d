import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../cluster/BenchNode';
import { freePorts } from '../cluster/freePorts';
import { servedCluster } from '../cluster/servedCluster';
import { serverPath, serverVersion } from '../peers/installed';
import { msOf, rateOf } from '../report/timing';
import type { Run } from '../Run';
import { whyNotPostgresIn } from '../systems/postgres';
import { SinglePostgres } from '../systems/SinglePostgres';
import { until } from '../until';

const EXAMPLES = join(ROOT, 'scripts', 'examples');
const KEYS = 1000;
const SENT_WITHIN_MS = 3_600_000;

/**
 * Rows a second through the relay of docs/recipes.md: from the commit of all rows until the last one is
 * marked as sent.
 */
export async function measureOutbox(run: Run): Promise<void> {
  const { options, life, progress } = run;
  const server = serverPath('postgres', options.peersDirectory);
  const reason =
    server === null
      ? 'to install PostgreSQL, run  apt-get install postgresql'
      : whyNotPostgresIn(run.directory);
  if (server === null || reason !== null) {
    progress.note(`outbox is skipped: ${reason ?? ''}`);
    return;
  }
  const { cluster, env } = await servedCluster(run);
  const directory = life.temporaryDirectory(run.directory);
  const [port = 0] = await freePorts(1);
  const postgres = new SinglePostgres(server, directory, port, life);
  await postgres.create();
  const db = await postgres.connect();
  await db.query(readFileSync(join(EXAMPLES, 'outbox.sql'), 'utf8'));
  const insert = (count: number): Promise<unknown> =>
    db.query(
      `INSERT INTO outbox (key, value)
       SELECT lpad((n % ${KEYS})::text, $2, 'k'), rpad(n::text, $3, '.') FROM generate_series(1, $1) AS n`,
      [count, options.keyBytes, options.valueBytes],
    );
  const sent = (id: number): Promise<unknown> =>
    until(
      'the relay has sent all rows',
      SENT_WITHIN_MS,
      async () => (await db.query<object>('SELECT FROM outbox WHERE id = $1 AND sent', [id])).rows[0],
    );

  const relay = spawn(process.execPath, [join(EXAMPLES, 'relay.mts')], {
    cwd: ROOT,
    env: { ...env, DATABASE_URL: postgres.url },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  life.track(relay, {});
  const fail = (): void => life.fail(new Error('the relay has ended'));
  relay.once('exit', fail);
  // The first row shows that the relay has started.
  await insert(1);
  await sent(1);
  const rows = options.outbox;
  progress.show(`the relay sends ${rows} rows`);
  await insert(rows);
  const ms = await msOf(() => sent(rows + 1));
  const { entries } = await cluster.settled();
  if (entries !== rows + 1) throw new Error(`the cluster has ${entries} logs for ${rows + 1} rows`);
  run.report({ measure: 'outbox', server: `postgres ${serverVersion(server)}`, rows, ...rateOf(rows, ms) });

  relay.off('exit', fail).kill('SIGKILL');
  await db.end();
  await Promise.all([postgres.stop(), cluster.end()]);
  life.remove(directory);
}
