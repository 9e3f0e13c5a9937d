import { hostname } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import type { LogClient } from '../../../src/client';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { healthy } from '../../support/cluster/onCluster';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';
import { clientOf, commandsOf, environmentOf, STEP_MS_MAX } from './examples';

/** The recipes with locks, as real processes that are killed and frozen, on nodes whose leader is killed. */

const TTL_MS = 3000;

let http: HttpCluster;
let log: LogClient;
const started: StartedProgram[] = [];

beforeAll(async () => {
  http = await HttpCluster.calm({ electionTimeout: 500 });
  log = clientOf(http);
});
afterEach(() => {
  const ended = started.filter(({ child }) => child.exitCode !== null).map(({ stderr }) => stderr);
  for (const { child } of started.splice(0)) child.kill('SIGKILL');
  if (ended.length > 0) throw new Error(`a program has ended by itself: ${ended.join('\n')}`);
});
afterAll(() => http.cluster.end());

/** Starts a command of the page. */
function start(heading: string, nth = 0): StartedProgram {
  const words = /^node (.*?) +#/.exec(commandsOf(heading)[nth] ?? '')?.[1]?.split(' ') ?? [];
  const env = { ...environmentOf(http), TTL_MS: String(TTL_MS), PERIOD_MS: '200' };
  const program = new StartedProgram([process.execPath, ...words], { env });
  started.push(program);
  return program;
}

function nameOf({ child }: StartedProgram): string {
  return `${hostname()}-${child.pid ?? ''}`;
}

function eventually(what: string, holds: () => boolean | Promise<boolean>): Promise<unknown> {
  const printed = (): string => started.map((program) => program.printed).join('\n');
  return until(STEP_MS_MAX, what, async () => (await holds()) || undefined, printed);
}

async function killLeader(): Promise<void> {
  const leader = await healthy(http.cluster);
  await leader.kill();
  await http.cluster.leader();
  http.start(leader.options.index);
}

async function allOf<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
  const all: Item[] = [];
  for await (const item of items) all.push(item);
  return all;
}

test('instances outlast an outage, and see that a killed or frozen one is gone, and that a woken one is back', async () => {
  const [a, b, c] = [start('Live instances', 0), start('Live instances', 1), start('Live instances', 2)];
  const see = (names: string, ...instances: StartedProgram[]) =>
    eventually(`they see ${names}`, () =>
      instances.every(
        ({ lines }) => Object.keys(JSON.parse(lines.at(-1) ?? '{}') as object).join() === names,
      ),
    );
  await see('a,b,c', a, b, c);
  expect(commandsOf('Live instances').join()).toContain(a.lines.at(-1));
  const linesBefore = a.lines.length;
  for (const node of http.cluster.running) node.signalGroup('SIGSTOP');
  await delay(TTL_MS + 500);
  for (const node of http.cluster.running) node.signalGroup('SIGCONT');
  await eventually('each holds again', () => a.lines.length >= linesBefore + 3);
  expect(new Set(a.lines.slice(linesBefore - 1)).size).toBe(1);
  await killLeader();
  b.child.kill('SIGSTOP');
  c.child.kill('SIGKILL');
  await see('a', a);
  b.child.kill('SIGCONT');
  await see('a,b', a, b);
});

test('a job goes on when its instance is frozen or killed, and the leader is killed, and no run is stored twice', async () => {
  const instances = [0, 1, 2].map(() => start('A job that runs once'));
  const reports = async () =>
    (await allOf(log.scan({ key: 'reports' }))).map((entry) => entry.log.value.value);
  const moreRuns = async (): Promise<void> => {
    const wanted = (await reports()).length + 3;
    await eventually('three more runs', async () => (await reports()).length >= wanted);
  };
  const signalHolder = async (signal: NodeJS.Signals): Promise<StartedProgram> => {
    const holder = await until(STEP_MS_MAX, 'an instance holds the lock', async () => {
      const pair = await log.kv().get('locks/report');
      return instances.find((instance) => nameOf(instance) === pair?.value);
    });
    holder.child.kill(signal);
    await moreRuns();
    return holder;
  };
  await moreRuns();
  const frozen = await signalHolder('SIGSTOP');
  frozen.child.kill('SIGCONT');
  await killLeader();
  await moreRuns();
  await signalHolder('SIGKILL');
  await signalHolder('SIGKILL');
  const stored = await reports();
  expect(stored).toEqual([...new Set(stored)].sort());
});

test.each([
  ['Live instances', 'instances/a'],
  ['A job that runs once', 'locks/report'],
])('the program of "%s" releases its lock at SIGTERM, and ends with 0', async (heading, key) => {
  const before = (await log.kv().delete(key)).index;
  const { child } = start(heading);
  await eventually('it holds', async () => ((await log.kv().get(key))?.index ?? 0) > before);
  child.kill('SIGTERM');
  await eventually('it ends', () => (child.exitCode ?? child.signalCode) !== null);
  started.pop();
  expect([child.exitCode, await log.kv().get(key)]).toEqual([0, null]);
});
