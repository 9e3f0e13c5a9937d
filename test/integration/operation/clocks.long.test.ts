import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RETAIN_FULL_POLL_MS } from '../../../src/mokka/Retention';
import { VALUE_BYTES_MAX } from '../../../src/limits/log';
import { SEGMENT_BYTES } from '../../../src/storage/StoreLimits';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { until } from '../../support/until';
import { HttpCluster } from '../../support/cluster/HttpCluster';

/**
 * `settings.retain.days` on three real nodes whose clocks a test sets: a file says how far each is ahead, ms.
 */

const MEMBERS = [0, 1, 2];
const DAYS_AHEAD = 60;
const POLLS = 5;

const SET_CLOCK = `
const { readFileSync } = require('node:fs');
const now = Date.now.bind(Date);
const read = () => Number(readFileSync(process.env.CLOCK_AHEAD, 'utf8'));
let ahead = read();
setInterval(() => (ahead = read()), 50).unref();
Date.now = () => now() + ahead;
`;

let http: HttpCluster;

beforeAll(async () => {
  http = await HttpCluster.calm({ retain: { days: 30 }, storeBytesMax: 4 * SEGMENT_BYTES });
  const { cluster } = http;
  writeFileSync(clockProgram(), SET_CLOCK);
  for (const node of MEMBERS) {
    setClock(node, 0);
    await cluster.node(node).kill();
    start(node);
    await cluster.leader();
  }
});
afterAll(() => http.cluster.end());

const clockOf = (node: number): string => join(http.cluster.dataDirectory, `clock-${node}`);
const clockProgram = (): string => join(http.cluster.dataDirectory, 'setClock.cjs');

function start(node: number): void {
  const clock = { NODE_OPTIONS: `--require=${clockProgram()}`, CLOCK_AHEAD: clockOf(node) };
  http.cluster.start(node, { HTTP_PORT: String(http.portOf(node)), ...clock });
}

function setClock(node: number, days: number): void {
  writeFileSync(clockOf(node), String(days * 86_400_000));
}

async function floors(): Promise<(number | undefined)[]> {
  return (await http.cluster.infos()).map(({ floor }) => floor);
}

test('followers that start with a late clock, one after the other, begin no pause', async () => {
  const { cluster } = http;
  const leader = await cluster.leader();
  const problems = async () => (await cluster.infos()).map(({ problem }) => problem ?? '');
  const untilAll = (wanted: RegExp) =>
    until(
      SERVES_WITHIN_MS,
      `each problem is ${wanted}`,
      async () => (await problems()).every((each) => wanted.test(each)) || undefined,
    );
  for (const node of MEMBERS.filter((each) => each !== leader.options.index)) {
    await cluster.node(node).kill();
    setClock(node, -1);
    start(node);
    await cluster.leader();
    await until(
      SERVES_WITHIN_MS,
      'the clock is named',
      async () => (await leader.info()).problem?.includes('behind') === true || undefined,
    );
    setClock(node, 0);
    await untilAll(/^$/);
  }
  expect(await problems()).toEqual(['', '', '']);
});

test('retention by age removes no log when one or two clocks jump, info reports the jump, and time passed while stopped counts', async () => {
  const value = 'v'.repeat(VALUE_BYTES_MAX);
  // A full store is polled each second.
  while ((await http.push(0, 'large', value)).status === 201);
  const leader = await http.cluster.leader();
  const { index } = leader.options;
  setClock(index, DAYS_AHEAD);
  await until(SERVES_WITHIN_MS, 'the clock is named', async () =>
    /The clock of this node is 60 days ahead/.test((await leader.info()).problem ?? '') ? true : undefined,
  );
  await new Promise((resolve) => setTimeout(resolve, POLLS * RETAIN_FULL_POLL_MS));
  expect(await floors()).toEqual([0, 0, 0]);
  setClock((index + 1) % MEMBERS.length, DAYS_AHEAD);
  await until(SERVES_WITHIN_MS, 'each node names the pause', async () =>
    (await http.cluster.infos()).every(({ problem }) =>
      /removes no log for \d+ min, until 2/.test(problem ?? ''),
    )
      ? true
      : undefined,
  );
  await new Promise((resolve) => setTimeout(resolve, POLLS * RETAIN_FULL_POLL_MS));
  expect(await floors()).toEqual([0, 0, 0]);
  for (const node of MEMBERS) await http.cluster.node(node).kill();
  for (const node of MEMBERS) {
    setClock(node, DAYS_AHEAD);
    start(node);
  }
  await until(SERVES_WITHIN_MS, 'the logs are old', async () =>
    (await floors()).every((floor) => floor !== undefined && floor > 0) ? true : undefined,
  );
});
