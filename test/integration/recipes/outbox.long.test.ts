import { join } from 'node:path';
import { serverPath } from '../../../scripts/bench/peers/installed';
import { removeConsumer, type LogClient } from '../../../src/client';
import { KEY_BYTES_MAX } from '../../../src/shared/limits';
import { REMEMBERED_PUSHES_MAX, VALUE_BYTES_MAX } from '../../../src/limits/log';
import { formatSince } from '../../../src/mokka/pushes/checkPush';
import { Random } from '../../support/Random';
import { runToEnd, StartedProgram } from '../../support/processes/StartedProgram';
import { printedSeed, rounds } from '../../support/cluster/checks/rounds';
import { runs } from '../../support/runs';
import { until } from '../../support/until';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { REPOSITORY } from '../../support/repository';
import { Bank } from './Bank';
import {
  clientOf,
  commandsOf,
  editedCommand,
  environmentOf,
  exampleCommand,
  STEP_MS_MAX,
  untilNoConsumerRuns,
} from './examples';
import { FreezingProxy } from './FreezingProxy';
import { Supervised } from './Supervised';

const SERVER = serverPath('postgres', REPOSITORY);
const REASON = SERVER === null ? ' (skipped: the program postgres is not installed)' : '';

const RELAY = exampleCommand('relay.mts');
const CONSUMER = exampleCommand('consumer.mts');
const ROWS_PER_KILL = rounds(600, runs(600, 150));
const OTHER_LOGS = REMEMBERED_PUSHES_MAX + runs(REMEMBERED_PUSHES_MAX, 1000);
const OTHER_IDENTITY = 'f'.repeat(32);

let seed: number;
let http: HttpCluster;
let log: LogClient;
let bank: Bank;
let env: NodeJS.ProcessEnv;
const programs: Supervised[] = [];

function start(command: readonly string[], variables: NodeJS.ProcessEnv = {}): Supervised {
  const program = new Supervised(command, { ...env, ...variables });
  programs.push(program);
  return program;
}

async function stopAll(): Promise<void> {
  await Promise.all(programs.splice(0).map((program) => program.stop()));
}

async function deposit(account: string): Promise<void> {
  await bank.postgres.query(bank.nextDeposit(account));
}

/** Each log of an account as `key value`, in the log's order, and the index of the last one. */
async function accountLogs(): Promise<{ lines: string[]; last: number }> {
  const lines: string[] = [];
  let last = 0;
  for await (const entry of log.scan({ keyPrefix: 'account/' })) {
    lines.push(`${entry.log.key} ${entry.log.value.value}`);
    last = entry.index;
  }
  return { lines, last };
}

/**
 * Waits for relay and consumer. Each row is then in the log once, those of a key in order, and the read model
 * is right.
 */
async function expectDelivered(): Promise<void> {
  const { postgres } = bank;
  const withErrors = (cause: unknown): never => {
    throw new Error([String(cause), ...programs.map(({ lastError }) => lastError)].join('\n'));
  };
  await bank.untilAllSent().catch(withErrors);
  const { lines, last } = await accountLogs();
  await bank.untilRow(`SELECT FROM positions WHERE next > ${last}`).catch(withErrors);

  const rows = await postgres.query<{ line: string }>(
    "SELECT key || ' ' || value AS line FROM outbox ORDER BY id",
  );
  expect([rows.length, lines.length]).toEqual([bank.deposits, bank.deposits]);
  expect(byKey(lines)).toEqual(byKey(rows.map(({ line }) => line)));
  expect(await postgres.query('TABLE balances ORDER BY name')).toEqual(
    await postgres.query('TABLE accounts ORDER BY name'),
  );
}

/** The lines of one key keep their order. */
function byKey(lines: readonly string[]): string[] {
  const keyOf = (line: string): string => line.slice(0, line.indexOf(' '));
  return lines.toSorted((one, other) => keyOf(one).localeCompare(keyOf(other)));
}

/**
 * Writes rows. Meanwhile it kills a relay, a consumer, the leader and the database twice each, in a random
 * order.
 */
async function writeUnderKills(part: string, relay: Supervised, consumer: Supervised): Promise<void> {
  const killLeader = async (): Promise<void> => {
    const leader = await http.cluster.leader();
    await leader.kill();
    http.start(leader.options.index);
  };
  const killDatabase = async (): Promise<void> => {
    await bank.postgres.stop('KILL');
    await bank.postgres.start();
  };
  const kills = [() => relay.kill(), () => consumer.kill(), killLeader, killDatabase];
  const random = new Random(seed, `kills ${part}`);
  for (const [round, kill] of random.shuffle([...kills, ...kills]).entries()) {
    const moment = bank.deposits + random.below(ROWS_PER_KILL);
    const writing = bank.write(ROWS_PER_KILL, new Random(seed, `rows ${part} ${round}`));
    const killing = until(STEP_MS_MAX, 'rows are written', () => bank.deposits > moment || undefined).then(
      kill,
    );
    await Promise.all([writing, killing]);
    // So each kill meets programs that work.
    await bank.untilAllSent();
  }
}

/** Kills a program while it waits to write to a table. That write is lost. */
async function killAtWrite(command: readonly string[], table: string): Promise<void> {
  const held = await bank.holdWrites(table);
  try {
    const program = start(command);
    await held.waiting(1);
    await program.stop();
    await held.discard();
  } finally {
    await held.release();
  }
}

/** The variables that the page has its reader set. */
function psqlEnvironment(database: string): NodeJS.ProcessEnv {
  return { ...environmentOf(http), ...bank.variablesOf(database) };
}

/**
 * Runs a line in a shell with the page's variables, in which `log.ndjson` and `bank.sql` are files of this
 * test.
 */
async function runLine(line: string, database = 'postgres'): Promise<string> {
  const own = line.replaceAll(/log\.ndjson|bank\.sql/g, (name) => join(http.cluster.dataDirectory, name));
  const ending = await runToEnd(['sh', '-c', own], {
    env: psqlEnvironment(database),
    timeout: STEP_MS_MAX,
  });
  expect(ending).toMatchObject({ status: 0 });
  return ending.stdout;
}

/** Step 3 of the page's repair. */
function markStoredRows(database?: string): Promise<string> {
  return runLine(commandsOf('Repair the outbox')[0] ?? '', database);
}

async function expectExit(command: readonly string[], code: string): Promise<void> {
  expect(await runToEnd(command, { env, timeout: STEP_MS_MAX })).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(`code: '${code}'`) as string,
  });
}

// The tests share the log and the tables, so each also checks the rows of those before it.
(SERVER === null ? describe.skip : describe)(`the outbox recipe${REASON}`, () => {
  beforeAll(async () => {
    seed = printedSeed();
    bank = await Bank.onServer(SERVER ?? '');
    await bank.open();
    http = await HttpCluster.calm({ electionTimeout: 600 });
    log = clientOf(http);
    env = { ...environmentOf(http), DATABASE_URL: bank.postgres.url };
  });
  afterEach(stopAll);
  afterAll(async () => {
    await bank.end();
    await http.cluster.end();
  });

  test('the relay sends a row that commits after a row with a higher id was sent', async () => {
    start(RELAY);
    start(CONSUMER);
    const slow = await bank.postgres.connect();
    await slow.query(`BEGIN; ${bank.nextDeposit('slow')}`);
    await deposit('fast');
    await bank.untilRow("SELECT FROM outbox WHERE key = 'account/fast' AND sent");
    await slow.query('COMMIT');
    await slow.end();
    await deposit('later');
    await bank.untilRow("SELECT FROM outbox WHERE key = 'account/later' AND sent");
    expect(await bank.postgres.query('SELECT key FROM outbox WHERE NOT sent')).toEqual([]);
    await expectDelivered();
  });

  test.each(['balances', 'positions'])(
    'a consumer that is killed at its write to %s applies each log once',
    async (table) => {
      start(RELAY);
      await deposit('killed');
      await bank.untilAllSent();
      await killAtWrite(CONSUMER, table);
      start(CONSUMER);
      await expectDelivered();
    },
  );

  test('two relays with the same row deliver it once', async () => {
    await deposit('twice');
    const held = await bank.holdWrites('marks');
    start(RELAY);
    start(RELAY);
    await held.waiting(2).finally(held.release);
    start(CONSUMER);
    await expectDelivered();
  });

  test.each([
    ['as they connect', 'user', 'user'],
    ['before a commit, with locks', 'SET since', 'UPDATE positions'],
    ['within a later statement, with locks', 'SET sent', 'INSERT INTO balances'],
  ])(
    'relay and consumer whose connections freeze %s try again, and deliver each row once',
    async (_, ofRelay, ofConsumer) => {
      const before = start(RELAY);
      await deposit('frozen');
      await bank.untilAllSent();
      await before.stop();
      await deposit('frozen');
      const application = await bank.postgres.connect();
      await application.query('BEGIN');
      const proxies = new Map([
        [RELAY, new FreezingProxy(bank.postgres.url, ofRelay)],
        [CONSUMER, new FreezingProxy(bank.postgres.url, ofConsumer)],
      ]);
      try {
        for (const [command, proxy] of proxies) start(command, { DATABASE_URL: await proxy.listen() });
        await expectDelivered();
        for (const proxy of proxies.values()) expect(proxy.hasFrozen).toBe(true);
        // The old transaction of another program was not ended.
        await application.query('COMMIT');
      } finally {
        for (const proxy of proxies.values()) proxy.close();
        await application.end();
      }
    },
  );

  test.each(['UTF8', 'LATIN1'])(
    'the repair in a %s database passes over logs that it cannot store, and marks only equal rows',
    async (encoding) => {
      const psql = (args: string): Promise<string> =>
        runLine(`PGCLIENTENCODING=UTF8 psql -At ${args}`, encoding);
      await bank.postgres.query(`CREATE DATABASE "${encoding}" ENCODING ${encoding} TEMPLATE template0`);
      await psql('-f scripts/examples/outbox.sql');
      await log.append('odd\0', 'a');
      for (const value of ['a\0', '\\\0', '😀', '\x01\x02\r\n\\.\n\u202e', 'é\x9b', 'b\\u0000'])
        await log.append('odd', value);
      const values = String.raw`'a', 'a\u0000', 'é' || chr(155), 'b\u0000'`;
      await psql(`-c "INSERT INTO outbox (key, value) SELECT 'odd', unnest(ARRAY[${values}])"`);
      await markStoredRows(encoding);
      expect(await psql('-c "SELECT sent FROM outbox ORDER BY id"')).toBe('f\nf\nt\nt\n');
    },
  );

  test('after a restore of the cluster, the page’s repairs send the lost rows once and in order, and rebuild the read model', async () => {
    const file = join(http.cluster.dataDirectory, 'log.backup');
    start(RELAY);
    start(CONSUMER);
    await deposit('restored');
    await expectDelivered();
    await http.backUp(file);
    await deposit('restored');
    await expectDelivered();

    await stopAll();
    await http.restore(file);
    await deposit('restored');
    await bank.postgres.query('UPDATE outbox SET sent = false WHERE id >= 1');
    await markStoredRows();
    expect(await bank.postgres.query('SELECT FROM outbox WHERE NOT sent')).toHaveLength(2);
    start(RELAY);
    await bank.untilAllSent();

    await untilNoConsumerRuns(log);
    for (const line of commandsOf('Repair the read model')) await runLine(line);
    start(CONSUMER);
    await expectDelivered();
  });

  test('rows arrive once and in order, under kill -9 of each part and with a relay away for more logs than a leader remembers', async () => {
    const [relay, consumer] = [start(RELAY), start(CONSUMER)];
    await writeUnderKills('one of each', relay, consumer);

    await relay.stop();
    await bank.write(400, new Random(seed, 'rows of the absence'));
    await killAtWrite(RELAY, 'marks');
    expect((await accountLogs()).lines).toHaveLength(bank.deposits);
    expect(await bank.postgres.query('SELECT FROM outbox WHERE NOT sent')).toHaveLength(400);
    await log.appendMany(
      Array.from({ length: OTHER_LOGS }, (_, at) => ({ key: `other/${at % 100}`, value: 'x' })),
    );

    start(RELAY);
    start(CONSUMER);
    await writeUnderKills('two of each', start(RELAY), consumer);
    await expectDelivered();
  });

  test('the table refuses a row that is too large for a log, and the relay sends the largest other one', async () => {
    const insert = (keyBytes: number, valueBytes: number): Promise<unknown> =>
      bank.postgres.query(
        `INSERT INTO outbox (key, value) VALUES (repeat('k', ${keyBytes}), repeat('v', ${valueBytes}))`,
      );
    await bank.postgres.query('DROP INDEX once');
    await expect(insert(0, 1)).rejects.toThrow('outbox_key_check');
    await expect(insert(KEY_BYTES_MAX + 1, 1)).rejects.toThrow('outbox_key_check');
    await expect(insert(1, VALUE_BYTES_MAX + 1)).rejects.toThrow('outbox_value_check');
    const quotes = `INSERT INTO outbox (key, value) VALUES ('k', repeat('"', ${VALUE_BYTES_MAX}))`;
    await expect(bank.postgres.query(quotes)).rejects.toThrow('outbox_value_check');
    await insert(KEY_BYTES_MAX, VALUE_BYTES_MAX);
    await insert(1, 0);
    start(RELAY);
    await bank.untilAllSent();
    await bank.postgres.query("DELETE FROM outbox WHERE key LIKE 'k%'");
  });

  test('after NONCE_REUSED or STALE_NONCE, the page’s repair marks the stored rows, and the others are sent once', async () => {
    await deposit('stored');
    await deposit('refused');
    const [taken] = await bank.postgres.query<{ id: string }>('SELECT max(id) AS id FROM outbox');
    await log.append('other', 'no "JSON" \\ \n', { idempotencyKey: `bank-outbox-${taken?.id ?? ''}` });
    await expectExit(RELAY, 'NONCE_REUSED');
    const foreign = formatSince({ identity: OTHER_IDENTITY, index: 1 });
    await bank.postgres.query(`UPDATE outbox SET since = '${foreign}' WHERE NOT sent`);
    const renamed = editedCommand('relay.mts', (source) => source.replace('bank-outbox-', 'bank-outbox-2-'));
    await expectExit(renamed, 'STALE_NONCE');

    await markStoredRows();
    expect(await bank.postgres.query('SELECT key, since FROM outbox WHERE NOT sent')).toEqual([
      { key: 'account/refused', since: null },
    ]);
    start(renamed);
    start(CONSUMER);
    await expectDelivered();
  });

  test('after a restore of the database, the page’s repair sends no row twice, and the log keeps the lost rows', async () => {
    const amountsOf = async (key: string): Promise<number[]> =>
      (await log.entries({ key })).logs.map(
        (entry) => (JSON.parse(entry.log.value.value) as { amount: number }).amount,
      );
    const first = bank.deposits + 1;
    await deposit('dumped');
    await runLine('pg_dump --clean > bank.sql');
    await deposit('dumped');
    start(RELAY);
    await bank.untilAllSent();

    await stopAll();
    await runLine('psql -v ON_ERROR_STOP=1 -f bank.sql');
    await bank.postgres.query('ALTER TABLE outbox ALTER id RESTART WITH 500000');
    await deposit('dumped');
    await markStoredRows();
    expect(await bank.postgres.query('SELECT FROM outbox WHERE NOT sent')).toHaveLength(1);
    start(RELAY);
    await bank.untilAllSent();
    expect(await amountsOf('account/dumped')).toEqual([first, first + 1, first + 2]);
    expect(await bank.postgres.query("SELECT FROM outbox WHERE key = 'account/dumped'")).toHaveLength(2);
  });

  test('the commands of the page, run in an empty database, fill the read model', async () => {
    await bank.postgres.query('CREATE DATABASE page');
    // The consumer's progress is that of the other database.
    await untilNoConsumerRuns(log);
    await removeConsumer(log, 'balances');
    const pageEnv = psqlEnvironment('page');
    const [schema = '', relay = '', write = ''] = commandsOf('Outbox');
    const [consumer = '', read = ''] = commandsOf('A read model in PostgreSQL');
    const run = (line: string) => runToEnd(['sh', '-c', line], { env: pageEnv });
    expect(await run(schema)).toMatchObject({ status: 0, stderr: '' });
    // The names of the first ids are taken by the other database.
    await run('psql -c "ALTER TABLE outbox ALTER id RESTART 1000000"');
    const started = [relay, consumer].map(
      (line) => new StartedProgram(['sh', '-c', line], { env: pageEnv, detached: true }),
    );
    try {
      expect(await run(write)).toMatchObject({ status: 0, stderr: '' });
      await until(
        STEP_MS_MAX,
        'the balance appears',
        async () => /alice +\| +100\n/.exec((await run(read)).stdout) ?? undefined,
        () => started.map(({ printed }) => printed).join('\n'),
      );
    } finally {
      for (const { child } of started)
        if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL');
      await Promise.all(started.map(({ ended }) => ended));
    }
  });

  test('a relay with a heap of 64 MB sends 250 rows of 300 kB, once and in order', async () => {
    await bank.postgres.query(`
      DROP INDEX IF EXISTS once;
      INSERT INTO outbox (key, value) SELECT 'large', rpad(n::text, 300000) FROM generate_series(0, 249) AS n`);
    const relay = start(RELAY, { NODE_OPTIONS: '--max-old-space-size=64' });
    await bank.untilAllSent().finally(() => expect(relay.lastError).toBe(''));
    const numbers: number[] = [];
    for await (const entry of log.scan({ key: 'large' })) numbers.push(Number(entry.log.value.value));
    expect(numbers).toEqual([...Array(250).keys()]);
  });
});
