import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { DatabaseError, type Client } from 'pg';
import { SinglePostgres } from '../../../scripts/bench/systems/SinglePostgres';
import { until } from '../../../scripts/bench/until';
import type { Random } from '../../support/Random';
import { freeStartPort } from '../../support/ports';
import { examplePath, STEP_MS_MAX } from './examples';

const WRITERS = 8;
const ACCOUNTS = 50;

/** Each row of the tests has another amount. Marking a row as sent writes to `marks`, so that a lock can hold it back. */
const ADDITIONS = `
  CREATE UNIQUE INDEX once ON outbox ((value::json ->> 'amount'));
  CREATE TABLE marks ();
  CREATE FUNCTION mark() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO marks DEFAULT VALUES; RETURN NULL; END';
  CREATE TRIGGER mark BEFORE UPDATE OF sent ON outbox EXECUTE FUNCTION mark()`;

/** A lock that holds back all writes to one table. */
export interface HeldWrites {
  /** Resolves when `count` connections wait for the lock. */
  readonly waiting: (count: number) => Promise<unknown>;
  /** Ends those connections, so that their statements never run. */
  readonly discard: () => Promise<unknown>;
  readonly release: () => Promise<void>;
}

/** The application of the outbox recipe, on a PostgreSQL server of its own. */
export class Bank {
  /** How many deposits have begun. It is also the amount of the last one. */
  deposits = 0;

  private constructor(
    readonly postgres: SinglePostgres,
    private readonly directory: string,
  ) {}

  static async onServer(server: string): Promise<Bank> {
    const directory = mkdtempSync(join(tmpdir(), 'mokka-postgres-'));
    return new Bank(new SinglePostgres(server, directory, await freeStartPort()), directory);
  }

  async open(): Promise<void> {
    await this.postgres.create();
    await this.postgres.query(readFileSync(examplePath('outbox.sql'), 'utf8') + ADDITIONS);
  }

  /** The variables that the page has its reader set for `psql`. */
  variablesOf(database: string): NodeJS.ProcessEnv {
    const { hostname, port, username } = new URL(this.postgres.url);
    const PATH = [process.env['PATH'], this.postgres.programs].join(delimiter);
    return { PGHOST: hostname, PGPORT: port, PGUSER: username, PGDATABASE: database, PATH };
  }

  /** The statement of the next deposit. */
  nextDeposit(account: string): string {
    return `SELECT deposit('${account}', ${++this.deposits})`;
  }

  /** Commits `count` deposits, in concurrent transactions of different lengths. It continues after a crash of the server. */
  async write(count: number, random: Random): Promise<void> {
    const last = this.deposits + count;
    const writer = async (): Promise<void> => {
      let client = await this.connected();
      while (this.deposits < last) {
        const deposit = this.nextDeposit(`a${random.below(ACCOUNTS)}`);
        const transaction = `${deposit}; SELECT pg_sleep(${random.perMille(100) ? 0.02 : 0})`;
        while (!(await commits(client, transaction))) client = await this.connected();
      }
      await client.end();
    };
    await Promise.all(Array.from({ length: WRITERS }, writer));
  }

  /** Resolves when a query returns a row. */
  untilRow(query: string): Promise<object> {
    return until(query, STEP_MS_MAX, async () => (await this.postgres.query(query))[0]);
  }

  untilAllSent(): Promise<object> {
    return this.untilRow('SELECT FROM outbox WHERE NOT sent HAVING count(*) = 0');
  }

  async holdWrites(table: string): Promise<HeldWrites> {
    const holder = await this.postgres.connect();
    await holder.query(`BEGIN; LOCK TABLE ${table} IN SHARE MODE`);
    const waiters = `FROM pg_locks WHERE relation = '${table}'::regclass AND NOT granted`;
    return {
      waiting: (count) => this.untilRow(`SELECT ${waiters} HAVING count(*) = ${count}`),
      discard: async () => {
        await this.postgres.query(`SELECT pg_terminate_backend(pid) ${waiters}`);
        return this.untilRow(`SELECT ${waiters} HAVING count(*) = 0`);
      },
      release: () => holder.end(),
    };
  }

  async end(): Promise<void> {
    await this.postgres.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }

  private connected(): Promise<Client> {
    return until('PostgreSQL takes a connection', STEP_MS_MAX, () => this.postgres.connect());
  }
}

/** Whether a transaction is committed, by this try or an earlier one. False if the connection is lost. */
async function commits(client: Client, transaction: string): Promise<boolean> {
  try {
    await client.query(transaction);
    return true;
  } catch (error) {
    if (!(error instanceof DatabaseError) || error.severity !== 'ERROR') return false;
    if (error.constraint === 'once') return true;
    throw error;
  }
}
