/** `consumers`, `trim` and `status` at real nodes with consumers. */
import {
  consume,
  GiveUp,
  listConsumers,
  RetryLater,
  type Consumer,
  type LogClient,
} from '../../../src/client';
import { CONSUMERS_PREFIX, recordKeysOf, RESERVED_PREFIX } from '../../../src/shared/consumers/records';
import { CONSUMER_QUESTION_EVENTS_MAX } from '../../../src/cli/consumers/countEvents';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { clientOf, start, urlsOf } from '../../support/cluster/transferShell';
import { runInProcess, type Printed } from '../../support/processes/runInProcess';
import type { Ending } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';
import { RemoteShell } from './RemoteShell';

const HOUR_MS = 3_600_000;

let http: HttpCluster;
let log: LogClient;
let remote: NodeJS.ProcessEnv;
let calls: string[];
const instances: Consumer[] = [];

beforeAll(async () => {
  http = await HttpCluster.calm();
  log = clientOf(http);
  remote = { MOKKA_URL: urlsOf(http), MOKKA_TOKEN: http.token };
});
beforeEach(() => void (calls = []));
afterEach(async () => {
  for (const instance of instances.splice(0)) await instance.stop();
  const records = log.kv(RESERVED_PREFIX);
  for await (const { key } of records.list()) await records.delete(key);
});
afterAll(async () => {
  await log.close();
  await http.cluster.end();
});

const run = (line: string, env: NodeJS.ProcessEnv = {}): Promise<Ending> =>
  start(http, line.split(' '), { MOKKA_TOKEN: http.token, ...env }).ended;
const resultOf = async (line: string): Promise<unknown> =>
  (JSON.parse((await run(`${line} --json`)).stdout) as { result: unknown }).result;
const atTerminal = (line: string, ask: (question: string) => Promise<string>): Promise<Printed> =>
  runInProcess(line.split(' '), { env: remote, ask });
const append = async (key: string, value = 'good'): Promise<number> => (await log.append(key, value)).index;
const having = (text: string): unknown => expect.stringContaining(text);
const eventually = (holds: () => Promise<boolean> | boolean): Promise<boolean> =>
  until(60_000, holds.toString(), async () => (await holds()) || undefined);
const statusOf = async (name: string) => (await listConsumers(log, { name })).consumers[0];

/** Starts a consumer of `NAME/`, for which the value `bad` fails, `hopeless` dies, and `later` waits. */
async function started(name: string): Promise<Consumer> {
  const options = { keyPrefix: `${name}/`, from: 'end', retryMs: [HOUR_MS, HOUR_MS] } as const;
  const instance = consume(log, name, { ...options, onError: () => undefined }, ({ value }) => {
    calls.push(value);
    if (value === 'bad') throw new Error('no\x1b[2Jmail');
    if (value === 'hopeless') throw new GiveUp('no such mailbox');
    if (value === 'later') throw new RetryLater(HOUR_MS);
  });
  instances.push(instance);
  await instance.handled(await append(`${name}/first`, 'first'));
  return instance;
}

async function failed(name: string, key: string): Promise<number> {
  const index = await append(`${name}/${key}`, 'bad');
  await eventually(
    async () => (await statusOf(name))?.failing?.some((each) => each.index === index) === true,
  );
  return index;
}

test('consumers and status show a failing consumer named retry, with escaped texts and status 0', async () => {
  expect(await run('consumers')).toMatchObject({ status: 0, stdout: 'no consumers\n' });
  expect(await resultOf('status')).not.toHaveProperty('consumerProblem');
  expect(await run('consumers retry')).toMatchObject({ status: 3, stderr: having('consumers retry NAME') });
  const instance = await started('retry');
  const index = await failed('retry', '\x07');
  await instance.stop();
  await eventually(async () => (await listConsumers(log)).consumers[0]?.waiting === 1);
  expect((await run('consumers')).stdout).toMatch(/\nretry +retry\/ +nobody +1 +\d+ s +1 +0 +0\n\nretry \w/);
  const { status, stdout } = await run('consumers retry', remote);
  expect([status, stdout]).toEqual([0, having(`oldest event: index ${index}, key retry/\\x07\n`)]);
  expect(stdout).toMatch(/retry\/\\x07 +1 +.*no\\x1b\[2Jmail/);
  expect(await resultOf('consumers retry')).toMatchObject({ consumers: [{ failing: [{ index }] }] });

  await eventually(async () => 'consumerProblem' in Object(await http.cluster.node(0).expectOk('status')));
  const shown = await new RemoteShell(http).bothWays('status');
  expect([shown.status, shown.stdout]).toEqual([
    0,
    expect.stringMatching(/^(node .*\n){3}level .*\n.*retry.*\n$/),
  ]);
});

test('retry runs a failing event again, and skip prints it and lets its key go on', async () => {
  const instance = await started('mail');
  const index = await failed('mail', 'a');
  const later = await append('mail/a');
  expect(await resultOf('consumers retry mail')).toEqual({ failingKeys: 1, revived: 0, isRunning: true });
  await eventually(() => calls.length === 3);
  expect((await run(`consumers skip mail ${index}`)).stdout).toMatch(/key +mail\/a\nvalue +bad/);
  await instance.handled(later);
  expect(calls).toEqual(['first', 'bad', 'bad', 'good']);
});

test('skip --all-failing keeps an event that fails during its question', async () => {
  await started('all');
  await failed('all', 'shown');
  const line = 'consumers skip all --all-failing';
  expect(await run(line)).toMatchObject({ status: 2, stderr: having('would drop 1 failing event') });
  let late = 0;
  const printed = await atTerminal(line, async () => {
    late = await failed('all', 'late');
    return 'y';
  });
  expect(printed).toMatchObject({ status: 0, stderr: having('all/shown') });
  expect(await resultOf(`${line} --yes`)).toEqual({ skipped: [late], left: 0 });
});

test('consumers NAME lists many paused events in pages, with a dead one on the first', async () => {
  await started('jobs');
  await log.appendMany(Array.from({ length: 25 }, (_, at) => ({ key: `jobs/${at}`, value: 'later' })));
  await append('jobs/dead', 'hopeless');
  await eventually(async () => (await run('consumers')).stdout.includes(' 25           1\n'));
  const { stdout } = await run('consumers jobs');
  expect(stdout).toMatch(
    /jobs\/19 .*\nmore paused events: .*\n\ndead events:\n.*\n.*jobs\/dead .*no such mailbox/,
  );
  const next = await run(/more paused events: mokka-cluster (.*)/.exec(stdout)?.[1] ?? '');
  expect(next.stdout.match(/jobs\/\d+/g)).toEqual(['jobs/20', 'jobs/21', 'jobs/22', 'jobs/23', 'jobs/24']);
});

test('a dead event runs again after retry with its index or --dead, and skip --dead drops it', async () => {
  await started('dead');
  const index = await append('dead/a', 'hopeless');
  const hasDied = async (): Promise<boolean> => (await statusOf('dead'))?.dead?.[0]?.isRevived === false;
  for (const which of [index, '--dead']) {
    await eventually(hasDied);
    expect(await resultOf(`consumers retry dead ${which}`)).toMatchObject({ revived: 1 });
  }
  await eventually(hasDied);
  expect(calls).toEqual(['first', 'hopeless', 'hopeless', 'hopeless']);
  const line = 'consumers skip dead --dead';
  expect(await run(line)).toMatchObject({ status: 2, stderr: having('would drop 1 dead event') });
  const token = await http.createToken('--scope', 'read,append', '--prefix', `${CONSUMERS_PREFIX}dead`);
  const unread = await run('consumers reset dead --from end', { MOKKA_TOKEN: token });
  expect(unread.stderr).toContain('an unknown number of dead events');
  expect((await run(`${line} --yes`)).stdout).toMatch(/skips 1 dead event\n.*\n.*no such mailbox\n$/);
  expect(await statusOf('dead')).toMatchObject({ deadEvents: 0 });
});

test('a paused consumer is listed as such, and runs its event after resume', async () => {
  const instance = await started('held');
  await run('consumers pause held');
  expect((await run('consumers')).stdout).toContain('held is paused since');
  const index = await append('held/a');
  expect(await resultOf('consumers resume held')).toEqual({ wasPaused: true });
  await instance.handled(index);
});

test('reset counts repeated and dropped events, and changes nothing without a yes', async () => {
  const instance = await started('again');
  await failed('again', 'a');
  const from = await append('again/b');
  await Promise.all([append('again/c'), append('again/a'), append('other'), log.kv().put('again/pair', '')]);
  await eventually(() => calls.length === 4);
  await instance.stop();
  const [line, before] = [`consumers reset again --from ${from}`, await append('other')];
  const effect = having('2 done events will run again, and 1 waiting event will be dropped');
  expect(await run(line)).toMatchObject({ status: 2, stderr: effect });
  expect(await atTerminal(line, () => Promise.resolve(''))).toMatchObject({ status: 2 });
  expect(await run(`${line}000`)).toMatchObject({ status: 2, stderr: having('give an index from') });
  expect(await append('other')).toBe(before + 1);
  expect(await run(`${line} --yes`)).toMatchObject({ status: 0, stdout: effect });
  expect(await statusOf('again')).toMatchObject({ needed: from });
});

test('reset to the end says "at least" at its bound, and keeps an event that comes during its question', async () => {
  await (await started('many')).stop();
  await log.appendMany(
    Array.from({ length: CONSUMER_QUESTION_EVENTS_MAX + 1 }, () => ({ key: 'many/', value: '' })),
  );
  let [asked, needed] = ['', 0];
  await atTerminal('consumers reset many --from end', async (question) => {
    [asked, needed] = [question, await append('many/late')];
    return 'yes';
  });
  expect(asked).toMatch(/at least 10.000 waiting events/);
  expect(await statusOf('many')).toMatchObject({ needed });
});

test('remove refuses a running consumer, says what a stopped one loses, and can be repeated', async () => {
  const instance = await started('old');
  expect(await run('consumers remove old')).toMatchObject({ status: 18 });
  await instance.stop();
  await append('old/a');
  expect(await run('consumers remove old')).toMatchObject({ status: 2, stderr: having(' 1 waiting event ') });
  const token = await http.createToken('--scope', 'read,append', '--prefix', `${CONSUMERS_PREFIX}old`);
  expect((await run('consumers remove old', { MOKKA_TOKEN: token })).stderr).toContain('an unknown number');
  expect(await resultOf('consumers remove old --yes')).toEqual({ removed: true });
  expect(await resultOf('consumers remove old --yes')).toEqual({ removed: false });
});

test('an irreversible change is refused if MOKKA_URL and DATA_DIR name different clusters', async () => {
  const other = await HttpCluster.started();
  try {
    const env = { ...remote, DATA_DIR: other.cluster.dataDirectory };
    for (const words of ['remove a --yes', 'skip a 1', 'retry a --dead', 'reset a --from end --yes'])
      expect(await run(`consumers ${words}`, env)).toMatchObject({
        status: 2,
        stderr: having('unsetting MOKKA_URL'),
      });
    for (const line of ['consumers', `consumers remove a --yes --url ${urlsOf(http)}`])
      expect(await run(line, env)).toMatchObject({ status: 0 });
  } finally {
    await other.cluster.end();
  }
});

test('a trim past a stopped consumer needs --force at each input, and skip --trimmed accepts the loss', async () => {
  await (await started('lost')).stop();
  const line = 'consumers skip lost --trimmed';
  expect(await resultOf(line)).toEqual({ lost: null });
  // npm's own --force never forces a trim.
  const npm = { npm_lifecycle_event: 'cli', npm_config_force: 'true' };
  for (const env of [{}, remote, npm]) {
    const to = await append('lost/a');
    const stderr = having('"lost"');
    expect(await run(`trim ${to} --yes`, env)).toMatchObject({ status: 18, stderr });
    expect(await run(`trim ${to} --force`, env)).toMatchObject({
      status: 2,
      stderr: expect.stringMatching(/pass the consumer "lost".* --yes --force/) as string,
    });
    expect(await run(`trim --force ${to} --yes`, env)).toMatchObject({
      status: 0,
      stdout: `the log begins with ${to + 1}\n`,
      stderr: having('has passed the consumer "lost"'),
    });
    for (const node of http.cluster.running) await eventually(async () => (await node.info()).floor === to);
    expect(await run(line)).toMatchObject({ status: 2, stderr: having(`to ${to}; nothing was changed`) });
    expect(await resultOf(`${line} --yes`)).toMatchObject({ lost: { to } });
  }
  const floor = await append('lost/a');
  const prompt = http.cluster.node(1);
  expect(await prompt.command(`trim ${floor}`)).toMatchObject({ error: { message: having('"lost"') } });
  expect(await prompt.expectOk(`trim ${floor} --force --yes`)).toMatchObject({
    floor,
    passed: { names: ['lost'] },
  });
});

test('trim passes a quiet consumer, after it has asked for a save', async () => {
  await started('quiet');
  // An idle consumer does not save for logs under this prefix.
  for (const env of [{}, remote])
    expect(await run(`trim ${await append(`${CONSUMERS_PREFIX}other`)} --yes`, env)).toMatchObject({
      status: 0,
    });
});

test('a refused trim asks only the running consumers that need its logs', async () => {
  await (await started('stopped')).stop();
  await started('stuck');
  const line = `trim ${await failed('stuck', 'a')} --yes`;
  await started('ahead');
  const from = await append('other');
  const asked = async (): Promise<string[]> =>
    (await log.entries({ from, keyPrefix: CONSUMERS_PREFIX })).logs
      .map((entry) => entry.log.key)
      .filter((key) => key.endsWith('#control'));
  expect(await run(line)).toMatchObject({ status: 18 });
  expect(await asked()).toEqual([recordKeysOf('stuck').control]);
});
