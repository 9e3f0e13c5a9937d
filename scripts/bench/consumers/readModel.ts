import { fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import type { Client } from 'pg';
import { shippedClient } from '../clients/mokka';
import { SERVES_WITHIN_MS } from '../cluster/BenchCluster';
import { ROOT } from '../cluster/BenchNode';
import { freePorts } from '../cluster/freePorts';
import { servedCluster } from '../cluster/servedCluster';
import { serverPath } from '../peers/installed';
import { rateOf } from '../report/timing';
import type { Run } from '../Run';
import { whyNotPostgresIn } from '../systems/postgres';
import { SinglePostgres } from '../systems/SinglePostgres';
import { until } from '../until';
import { compareSides, type Side } from './compareSides';
import { callEach, now } from './Job';
import { backlogOf, FILL_INFLIGHT } from './Source';

const RECIPE = join(ROOT, 'scripts', 'examples', 'consumer.mts');
const TABLES = join(ROOT, 'scripts', 'examples', 'outbox.sql');

/** The name of the recipe's consumer. */
const CONSUMER = 'balances';

/** A side that takes longer is stuck, ms. */
const SIDE_MS_MAX = 3_600_000;

/** The packages that a program loads before its time begins, and their files. */
const PACKAGES = {
  'mokka-cluster/client': join(ROOT, 'dist', 'client', 'index.js'),
  pg: require.resolve('pg'),
};

/**
 * The read model of docs/recipes.md on a backlog, beside loops over pages. Each side is a new process. Its
 * time begins when it has loaded its packages, and ends at the commit of a position after the last event.
 */
export async function measureReadModel(run: Run): Promise<void> {
  const { options, life, progress } = run;
  const server = serverPath('postgres', options.peersDirectory);
  const reason =
    server === null
      ? 'to install PostgreSQL, run  apt-get install postgresql'
      : whyNotPostgresIn(run.directory);
  if (server === null || reason !== null) {
    progress.note(`read-model is skipped: ${reason ?? ''}`);
    return;
  }
  const { events, keys } = backlogOf(options.consumersEvents);
  progress.show(`read-model: the cluster starts, and gets ${events} events`);
  const { cluster, connect, env } = await servedCluster(run);
  const log = connect();
  let total = 0;
  await callEach(events, FILL_INFLIGHT, (at) => {
    const amount = 1 + (at % 100);
    total += amount;
    return log.append(`account/${at % keys}`, JSON.stringify({ id: at, amount }));
  });
  const directory = life.temporaryDirectory(run.directory);
  const [port = 0] = await freePorts(1);
  const postgres = new SinglePostgres(server, directory, port, life);
  await postgres.create();
  const db = await postgres.connect();
  await db.query('LISTEN passed');

  const sideOf = (name: string, program: string, ...args: string[]): Side => ({
    name,
    async measure() {
      await createTables(db, events);
      const ms = await msUntilPassed(run, db, {
        name,
        program,
        args,
        env: { ...env, DATABASE_URL: postgres.url },
      });
      const [{ sum } = {}] = (await db.query<{ sum?: string }>('SELECT sum(balance) FROM balances')).rows;
      if (Number(sum) !== total) throw new Error(`${name}: the balances add up to ${sum}, not to ${total}`);
      // The next round begins anew. After a stop that was not clean, the lock must expire first.
      await until('the consumer is removed', SERVES_WITHIN_MS, () =>
        shippedClient().removeConsumer(log, CONSUMER),
      );
      return rateOf(events, ms).rate;
    },
  });
  const loop = compile(run, join(__dirname, 'pageLoop.ts'));
  await compareSides(run, 'read-model', 'rate', [
    sideOf('recipe', compile(run, RECIPE)),
    sideOf('loop, a statement for each page', loop, statementOfRecipe()),
    sideOf('loop, a statement for each log', loop),
  ]);
  await Promise.all([db.end(), log.close()]);
  await Promise.all([postgres.stop(), cluster.end()]);
  life.remove(directory);
}

/** Compiles a program that uses the built client. It first loads its packages, and then sends the time. */
function compile({ life, directory }: Run, source: string): string {
  const outfile = join(life.temporaryDirectory(directory), 'program.cjs');
  const external = Object.values(PACKAGES);
  const loads = external.map((file) => `require(${JSON.stringify(file)});`).join('');
  const banner = { js: `${loads} process.send(Number(process.hrtime.bigint()) / 1e6);` };
  buildSync({
    entryPoints: [source],
    bundle: true,
    platform: 'node',
    alias: PACKAGES,
    external,
    banner,
    outfile,
  });
  return outfile;
}

/**
 * The recipe is a program, so it exports nothing. With a copy of its statement, the sides could come to
 * differ.
 */
function statementOfRecipe(): string {
  const [, statement] = /^const APPLY = `([^`]+)`/m.exec(readFileSync(RECIPE, 'utf8')) ?? [];
  if (statement === undefined) throw new Error(`${RECIPE} has no statement APPLY`);
  return statement;
}

/**
 * New tables, with a trigger that reports a position after the last event. Polls would cost the sides time.
 */
async function createTables(db: Client, events: number): Promise<void> {
  await db.query(`
    DROP SCHEMA public CASCADE;
    CREATE SCHEMA public;
    ${readFileSync(TABLES, 'utf8')}
    CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NOTIFY passed; RETURN NULL; END';
    CREATE TRIGGER passed AFTER UPDATE ON positions FOR EACH ROW
      WHEN (OLD.next <= ${events} AND NEW.next > ${events}) EXECUTE FUNCTION report()`);
  await db.query('CHECKPOINT');
}

interface SideProgram {
  readonly name: string;
  readonly program: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

/** Runs a program until its position has passed the last event, and ends it. */
async function msUntilPassed(
  { life }: Run,
  db: Client,
  { name, program, args, env }: SideProgram,
): Promise<number> {
  const passed = once(db, 'notification', { signal: AbortSignal.timeout(SIDE_MS_MAX) });
  const child = fork(program, args, { env, execArgv: [], stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
  life.track(child, {});
  const fail = (): void => life.fail(new Error(`read-model: the side "${name}" has ended too early`));
  child.once('close', fail);
  const [startedAt] = (await once(child, 'message')) as [number];
  await passed;
  const ms = now() - startedAt;
  child.off('close', fail).kill('SIGTERM');
  await once(child, 'close');
  return ms;
}
