import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { serverPath } from '../../../scripts/bench/peers/installed';
import {
  listConsumers,
  resetConsumer,
  skipEvent,
  type ConsumerStatus,
  type FailingEvent,
  type LogClient,
} from '../../../src/client';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { runToEnd, StartedProgram, type Ending } from '../../support/processes/StartedProgram';
import { REPOSITORY } from '../../support/repository';
import { runs } from '../../support/runs';
import { until } from '../../support/until';
import { Bank } from './Bank';
import {
  clientOf,
  commandsOf,
  environmentOf,
  exampleCommand,
  STEP_MS_MAX,
  untilNoConsumerRuns,
} from './examples';
import { FreezingProxy } from './FreezingProxy';

const SERVER = serverPath('postgres', REPOSITORY);
const REASON = SERVER === null ? ' (skipped: the program postgres is not installed)' : '';

const CONSUMER = exampleCommand('consumer.mts');
const NAME = 'balances';
const KILLS = runs(10, 4);
const ACCOUNTS = 7;
const REBUILD = 'rebuild the model, as in "Repair the read model"';

let http: HttpCluster;
let log: LogClient;
let bank: Bank;
let env: NodeJS.ProcessEnv;
const instances: StartedProgram[] = [];

/** The right balances. Each deposit has another amount, so a repeated one cannot make up for a lost one. */
let expected = new Map<string, number>();
let lastAmount = 0;
let lastIndex = 0;

function start(variables: NodeJS.ProcessEnv = {}): StartedProgram {
  const instance = new StartedProgram(CONSUMER, { env: { ...env, ...variables } });
  instances.push(instance);
  return instance;
}

function stop({ child, ended }: StartedProgram): Promise<Ending> {
  child.kill('SIGCONT');
  child.kill('SIGTERM');
  return ended;
}

async function stopAll(): Promise<void> {
  await Promise.all(instances.map(stop));
  instances.length = 0;
}

/** Appends deposits in one transaction, so that a reader gets all at once. */
async function deposit(count: number): Promise<void> {
  const amounts = Array.from({ length: count }, () => ++lastAmount);
  const nameOf = (amount: number): string => `a${amount % ACCOUNTS}`;
  await log.transaction((tx) => {
    for (const amount of amounts) tx.append(`account/${nameOf(amount)}`, JSON.stringify({ amount }));
  });
  for (const amount of amounts) expected.set(nameOf(amount), (expected.get(nameOf(amount)) ?? 0) + amount);
  for await (const { index } of log.scan({
    keyPrefix: 'account/',
    from: Math.max(lastIndex + 1, await firstKept()),
  }))
    lastIndex = index;
}

async function firstKept(): Promise<number> {
  return (await log.info()).floor + 1;
}

function waitFor<T>(what: string, poll: () => Promise<T | undefined> | T | undefined): Promise<T> {
  return until(STEP_MS_MAX, what, poll, () => instances.map(({ printed }) => printed).join('\n'));
}

async function position(): Promise<number> {
  const [row] = await bank.postgres.query<{ next: number }>('SELECT next::int FROM positions');
  return row?.next ?? NaN;
}

async function balances(): Promise<Map<string, number>> {
  const rows = await bank.postgres.query<{ name: string; balance: string }>('TABLE balances');
  return new Map(rows.map(({ name, balance }) => [name, Number(balance)]));
}

async function expectRightModel(): Promise<void> {
  await waitFor('the model has the last event', async () => (await position()) > lastIndex || undefined);
  expect(await balances()).toEqual(expected);
}

async function status(): Promise<ConsumerStatus | undefined> {
  return (await listConsumers(log, { name: NAME })).consumers[0];
}

/** Waits until one of these instances has the lock, and returns it. */
function working(...among: StartedProgram[]): Promise<StartedProgram> {
  return waitFor('an instance works', async () => {
    const [consumer] = (await listConsumers(log)).consumers;
    return among.find(({ child }) => consumer?.instance?.endsWith(`:${child.pid}`));
  });
}

/** Waits until the nodes report an event that fails with this text. */
function failing(text: string, after = 0): Promise<FailingEvent> {
  return waitFor(`an event fails with ${text}`, async () =>
    (await status())?.failing?.find(({ index, error }) => index > after && error.includes(text)),
  );
}

/** Starts an instance, and waits until it has applied a new event. */
async function startWorking(variables: NodeJS.ProcessEnv = {}): Promise<StartedProgram> {
  const instance = start(variables);
  await deposit(1);
  await expectRightModel();
  return instance;
}

/** Freezes the working instance when it has locked the position, and has sent a batch. */
async function freezeInTransaction(instance: StartedProgram): Promise<void> {
  const held = await bank.holdWrites('balances');
  try {
    await deposit(20);
    await held.waiting(1);
    instance.child.kill('SIGSTOP');
  } finally {
    await held.release();
  }
}

/** The instance that was frozen takes over again. Its exit shows that its old batch has ended too. */
async function expectRightAfterWaking(woken: StartedProgram, successor: StartedProgram): Promise<void> {
  await waitFor('the lost lock is reported', () => woken.stderr.includes('LOCK_LOST') || undefined);
  await stop(successor);
  await deposit(5);
  await expectRightModel();
  expect(await stop(woken)).toMatchObject({ status: 0 });
  expect([await position(), await balances()]).toEqual([lastIndex + 1, expected]);
}

function run(line: string): Promise<Ending> {
  const options = { env: { ...env, ...bank.variablesOf('postgres') }, timeout: STEP_MS_MAX };
  return runToEnd(['sh', '-c', line], options);
}

async function succeed(line: string): Promise<string> {
  const ending = await run(line);
  expect(ending).toMatchObject({ status: 0 });
  return ending.stdout;
}

/** Dumps the database. Returns the function that restores it. */
async function backUpDatabase(): Promise<() => Promise<unknown>> {
  const file = join(http.cluster.dataDirectory, 'bank.sql');
  await succeed(`pg_dump --clean > ${file}`);
  return () => succeed(`psql -v ON_ERROR_STOP=1 --single-transaction -f ${file}`);
}

/** The command that an error names, as a script runs it. */
function commandIn({ error }: FailingEvent): string {
  return `npx ${/run "(.*?)"/.exec(error)?.[1] ?? ''} --yes`;
}

async function emptyModelAsOnPage(): Promise<void> {
  await stopAll();
  await untilNoConsumerRuns(log);
  for (const line of commandsOf('Repair the read model')) await succeed(line);
}

// The tests share the log and the tables, so each also checks the events of those before it.
(SERVER === null ? describe.skip : describe)(`the read model in PostgreSQL${REASON}`, () => {
  const backupBeforeConsumer = (): string => join(http.cluster.dataDirectory, 'first.backup');

  beforeAll(async () => {
    bank = await Bank.onServer(SERVER ?? '');
    await bank.open();
    http = await HttpCluster.calm();
    log = clientOf(http);
    env = { ...environmentOf(http), DATABASE_URL: bank.postgres.url };
    await http.backUp(backupBeforeConsumer());
  });
  afterEach(stopAll);
  afterAll(async () => {
    await bank.end();
    await http.cluster.end();
  });

  test('a new consumer, after a loop that has saved its position, applies only the later events', async () => {
    await deposit(1);
    await bank.postgres.query(`
      INSERT INTO balances VALUES ('a1', 1);
      UPDATE positions SET next = ${lastIndex + 1}, identity = '${await log.clusterIdentity()}'`);
    const next = await position();
    await deposit(20);
    const held = await bank.holdWrites('balances');
    start();
    await held.waiting(1);
    const needed = (await status())?.needed;
    await held.release();
    expect(needed).toBe(next);
    await expectRightModel();
  });

  test('an instance that works is shown by `consumers`, and at SIGTERM saves and exits with 0', async () => {
    const instance = await startWorking();
    expect(await succeed('npx mokka-cluster consumers')).toMatch(
      new RegExp(`^balances +account/ +\\S+:${instance.child.pid} `, 'm'),
    );
    await deposit(20);
    await expectRightModel();
    expect(await stop(instance)).toMatchObject({ status: 0, stderr: '' });
    await waitFor('nothing waits', async () => (await status())?.waiting === 0 || undefined);
  });

  test('a batch that mixes old and new events applies only the new ones', async () => {
    await stop(await startWorking());
    await resetConsumer(log, NAME, { from: 1 });
    await deposit(20);
    start();
    await expectRightModel();
  });

  test('batches of only old events leave the position where it is', async () => {
    for (let round = 0; round < 5; round++) await deposit(250);
    await stop(await startWorking());
    await resetConsumer(log, NAME, { from: 1 });
    await startWorking();
  });

  test('two instances under repeated kill -9 apply each event once', async () => {
    const writes = new AbortController();
    const write = async (): Promise<void> => {
      while (!writes.signal.aborted) await deposit(10).then(() => delay(50));
    };
    const writing = write();
    try {
      let alive = [start(), start()];
      for (let kill = 0; kill < KILLS; kill++) {
        const victim = await working(...alive);
        const before = await position();
        await waitFor('a batch is applied', async () => (await position()) > before || undefined);
        victim.child.kill('SIGKILL');
        alive = [...alive.filter((each) => each !== victim), start()];
      }
    } finally {
      writes.abort();
      await writing;
    }
    await deposit(1);
    await expectRightModel();
  });

  test('an instance that is frozen before its transaction, and wakes after its successor’s, applies nothing twice', async () => {
    const proxy = new FreezingProxy(bank.postgres.url, null);
    try {
      const frozen = await startWorking({ DATABASE_URL: await proxy.listen() });
      const successor = start();
      proxy.text = 'BEGIN';
      await deposit(20);
      await waitFor('the batch begins', () => proxy.hasFrozen || undefined);
      frozen.child.kill('SIGSTOP');
      proxy.thaw();
      await deposit(20);
      await expectRightModel();
      frozen.child.kill('SIGCONT');
      await expectRightAfterWaking(frozen, successor);
    } finally {
      proxy.close();
    }
  });

  test('an instance that is frozen in its transaction, and wakes while its successor waits, applies nothing twice', async () => {
    const frozen = await startWorking();
    const successor = start();
    await freezeInTransaction(frozen);
    await deposit(20);
    // A successor that comes very late ends the frozen session, and does not wait.
    await bank.untilRow(`
      SELECT FROM pg_locks WHERE locktype = 'transactionid' AND NOT granted
      UNION ALL SELECT FROM positions WHERE next > ${lastIndex}`);
    frozen.child.kill('SIGCONT');
    await expectRightModel();
    await expectRightAfterWaking(frozen, successor);
  });

  test('an instance that stays frozen in its transaction loses the row to its successor, and later applies nothing twice', async () => {
    const frozen = await startWorking();
    const successor = start();
    await freezeInTransaction(frozen);
    await expectRightModel();
    frozen.child.kill('SIGCONT');
    await expectRightAfterWaking(frozen, successor);
  });

  test.each(['between batches', 'within a batch'])(
    'an outage of the database that begins %s shows as a failing event, and the same process goes on after it',
    async (moment) => {
      const instance = await startWorking();
      const held = moment === 'within a batch' ? await bank.holdWrites('balances') : null;
      if (held !== null) await deposit(20).then(() => held.waiting(1));
      await bank.postgres.stop();
      try {
        await held?.release();
        await deposit(20);
        await failing('ECONNREFUSED');
      } finally {
        await bank.postgres.start();
      }
      await expectRightModel();
      expect(await stop(instance)).toMatchObject({ status: 0 });
    },
  );

  test('an error that no event has caused shows as a failing event, and nothing is refused', async () => {
    await startWorking();
    await bank.postgres.query('ALTER TABLE balances RENAME TO away');
    await deposit(3);
    await failing('"balances" does not exist').finally(() =>
      bank.postgres.query('ALTER TABLE away RENAME TO balances'),
    );
    await expectRightModel();
    expect(await bank.postgres.query('TABLE refused_logs')).toEqual([]);
  });

  test('a failing event that an operator skips is left out, and is not taken for a restore', async () => {
    await startWorking();
    await bank.postgres.query('ALTER TABLE balances RENAME TO away');
    const { index } = await log.append('account/skipped', '{"amount":1}');
    await failing('"balances" does not exist');
    await skipEvent(log, NAME, index);
    await deposit(3);
    await failing('"balances" does not exist', index);
    await bank.postgres.query('ALTER TABLE away RENAME TO balances');
    await expectRightModel();

    await emptyModelAsOnPage();
    expected.set('skipped', 1);
    await startWorking();
  });

  test('events that PostgreSQL refuses are noted, and those between them are applied once', async () => {
    const good = '{"amount":1}';
    const values = [
      '{}',
      '\0',
      '{"amount":"\\u0000"}',
      '{"amount":"\\ud800"}',
      'text',
      '{"amount":9223372036854775807}',
      '['.repeat(200_000),
    ];
    const bad = [
      ...values.map((value) => ({ key: 'account/mixed', value })),
      { key: 'account/\0', value: good },
    ];
    const refused: { index: number }[] = [];
    for (const { key, value } of bad) {
      await log.append('account/mixed', good);
      await log.append('account/mixed', good);
      refused.push({ index: (await log.append(key, value)).index });
    }
    expected.set('mixed', 2 * bad.length);
    await deposit(1);
    start();
    await expectRightModel();
    expect(await bank.postgres.query('SELECT index::int FROM refused_logs ORDER BY 1')).toEqual(refused);
  });

  test('a restored database fails each event, also after a skip and a restart, until the error’s reset brings back the lost ones', async () => {
    const first = await startWorking();
    const restore = await backUpDatabase();
    const restored = [await position(), await balances()] as const;
    await deposit(20);
    await expectRightModel();
    await restore();
    await deposit(20);
    const reset = `mokka-cluster consumers reset balances --from ${restored[0]}"`;
    const { index } = await failing(reset);

    await stop(first);
    await skipEvent(log, NAME, index);
    start();
    const failure = await failing(reset, index);
    expect([await position(), await balances()]).toEqual(restored);
    await succeed(commandIn(failure));
    await expectRightModel();
  });

  test('a restored cluster fails each event under a running instance, and the page’s steps give a right new model', async () => {
    const file = join(http.cluster.dataDirectory, 'log.backup');
    await startWorking();
    await http.backUp(file);
    const backedUp = { expected: new Map(expected), lastIndex };
    await deposit(20);
    await expectRightModel();
    const before = [await position(), await balances()];

    await http.restore(file);
    log = clientOf(http);
    ({ expected, lastIndex } = backedUp);
    await deposit(40);
    expect((await failing('the cluster was restored')).error).toContain(REBUILD);
    expect([await position(), await balances()]).toEqual(before);

    await emptyModelAsOnPage();
    await startWorking();
  });

  test('a cluster that is restored to before the consumer ends the program, and the page’s steps give a right new model', async () => {
    await http.restore(backupBeforeConsumer());
    log = clientOf(http);
    [expected, lastIndex] = [new Map<string, number>(), 0];
    expect(await start().ended).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('cannot begin at log') as string,
    });
    await emptyModelAsOnPage();
    await startWorking();
  });

  test('a restored database whose lost events are trimmed cannot be reset, and the page’s steps give a right new model', async () => {
    await startWorking();
    const restore = await backUpDatabase();
    await deposit(20);
    await expectRightModel();
    await stopAll();
    await log.trim(lastIndex, { force: true });
    await restore();
    await deposit(1);
    start();
    const failure = await failing(`if that log is trimmed, ${REBUILD}`);
    expect((await run(commandIn(failure))).stderr).toContain('TRIMMED');

    await emptyModelAsOnPage();
    expect(await start().ended).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('TRIMMED') as string,
    });
    const accounts = [...expected].map(([name, balance]) => `('${name}', ${balance})`).join();
    await bank.postgres.query(`
      INSERT INTO balances VALUES ${accounts};
      UPDATE positions SET next = ${(await log.info()).committedIndex + 1}`);
    await startWorking();
  });
});
