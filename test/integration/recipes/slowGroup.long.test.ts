import type { LogClient } from '../../../src/client';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';
import { clientOf, editedCommand, environmentOf, STEP_MS_MAX } from './examples';

/** The workers of group.mts as real processes, with synchronous work for each click. */

/** A page of 10 s. With many more reads, a transaction would give way to the event loop by itself. */
const CLICKS = 100;

/** A worker formats one number for each click. This code prints it, and blocks the process for 100 ms. */
const SLOW_WORK = `{
  const { stringify } = JSON;
  JSON.stringify = (value, ...rest) => {
    if (typeof value === 'number') {
      console.log(String(value));
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
    }
    return stringify(value, ...rest);
  };
}`;

let http: HttpCluster;
let log: LogClient;
const started: StartedProgram[] = [];

beforeEach(async () => {
  http = await HttpCluster.calm({ electionTimeout: 500 });
  log = clientOf(http);
  await log.appendMany(Array(CLICKS).fill({ key: 'clicks/ann', value: '' }));
});
afterEach(async () => {
  for (const { child } of started.splice(0)) child.kill('SIGKILL');
  await http.cluster.end();
});

function start(ttlMs: number, prelude = ''): StartedProgram {
  const command = editedCommand('group.mts', (source) => prelude + source);
  const worker = new StartedProgram(command, {
    env: { ...environmentOf(http), TTL_MS: String(ttlMs) },
  });
  started.push(worker);
  return worker;
}

function storedCount(): Promise<number> {
  const counts = log.kv<number>('counts/', JSON);
  const errors = (): string => started.map(({ stderr }) => stderr).join('\n');
  return until(
    STEP_MS_MAX,
    'the page is stored',
    async () => (await counts.get('clicks/ann'))?.value,
    errors,
  );
}

test('a worker stores a page whose work takes twice the TTL of its lock', async () => {
  start(5000, SLOW_WORK);
  expect(await storedCount()).toBe(CLICKS);
});

test('a worker that gets SIGTERM within a page leaves it to a successor, which waits for no TTL', async () => {
  const ttlMs = 2 * STEP_MS_MAX;
  const first = start(ttlMs, SLOW_WORK);
  await until(STEP_MS_MAX, 'it counts', () => first.lines.includes('1') || undefined);
  first.child.kill('SIGTERM');
  expect(await first.ended).toMatchObject({ status: 0, stderr: '' });
  expect(first.lines).not.toContain(String(CLICKS));
  start(ttlMs);
  expect(await storedCount()).toBe(CLICKS);
});
