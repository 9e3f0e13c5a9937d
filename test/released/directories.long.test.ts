import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, type AppendOptions, type LogEntry } from '../../src/client';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../src/config/httpConfig';
import { VALUE_BYTES_MAX } from '../../src/limits/log';
import { Cluster, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import type { NodeProcess } from '../support/cluster/NodeProcess';
import { until } from '../support/until';
import { runToEnd } from '../support/processes/StartedProgram';
import { RELEASED, TODAY, type Release } from './Release';

/**
 * Data that the last release writes here, opened by today's nodes, by that release again, and by today's once
 * more.
 *
 * The second step is a promise: a person who has started a new release can go back, as long as no new feature
 * was used. A node also writes by itself: when it opens a directory, when it becomes the leader, and when it
 * stops. The last release has to read all of that.
 *
 * Three changes break this promise:
 * - A node by itself writes another format number into marker.json, or converts the directory.
 * - A node by itself writes a record, an entry or a file in a shape that the last release does not read.
 * - The new release relies on a file that the last one does not know. That file is out of date when the new
 *   release comes back.
 *
 * So a new format begins with a user's first write that needs it, or with a command of its own. It never
 * begins with a start. Before anything else in the new format, the node writes the new number into
 * marker.json and syncs it. Then the last release refuses the directory with DATA_FOREIGN and does not
 * misread it.
 */

/** Adds of the largest value: together they fill one segment. */
const LARGE = 17;

/** The last log that is trimmed: the nodes remove a whole segment. */
const FLOOR = LARGE;

/** Adds in flight on each node when all are killed, and how many are answered before. */
const IN_FLIGHT = 20;
const ANSWERED = 600;

let cluster: Cluster;
/** Logs that a node answered to an add, without those that are trimmed. */
let answered: LogEntry[];
/** How a push of a named session is made and made again, and the index that it got. */
let once: { readonly options: AppendOptions; readonly index: number };

beforeAll(async () => {
  cluster = await Cluster.create();
  cluster.startAll(RELEASED.node);
  await cluster.leader();
  await addLarge();
  expect(await cluster.node(0).expectOk(`trim ${FLOOR} --yes`)).toEqual({ floor: FLOOR });
  answered = await addLarge();
  const options = { nonce: 17, since: await client().since() };
  once = { options, index: (await client().append('once', 'value', options)).index };
  for (const change of ['first', 'second']) await changeLeader(change);
  await killUnderLoad();
});
afterAll(() => cluster.end());

test('today’s code and the last release each verify and open the data that the other leaves', async () => {
  await verify(TODAY);
  const opened = await open(TODAY);
  await stop();

  await verify(RELEASED);
  // Nothing new was written, so that these are the same logs.
  expect(await open(RELEASED)).toEqual(opened);
  answered.push(await cluster.node(1).addLog('after', 'going back'));
  await cluster.converged();
  await stop();

  await verify(TODAY);
  expect((await open(TODAY)).index).toBe(opened.index + 1);
});

function client(): ReturnType<typeof connect> {
  return connect({
    endpoints: [0, 1, 2].map((node) => `http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET + node}`),
    token: readFileSync(join(cluster.dataDirectory, SHARED_TOKEN_NAME), 'utf8').trim(),
    deadline: 120_000,
    session: 'billing',
  });
}

function addLarge(): Promise<LogEntry[]> {
  const value = 'v'.repeat(VALUE_BYTES_MAX - 2);
  return Promise.all(
    Array.from({ length: LARGE }, (_, at) => cluster.node(at % 3).addLog('large', `${10 + at}${value}`)),
  );
}

/** Kills the leader, and starts it again when another has committed a log. */
async function changeLeader(change: string): Promise<void> {
  const leader = await cluster.leader();
  await leader.kill();
  const next = await cluster.leader();
  answered.push(await next.addLog('leader', change));
  cluster.start(leader.options.index, {}, RELEASED.node);
  await cluster.leader();
}

async function killUnderLoad(): Promise<void> {
  const add = async (node: NodeProcess, adder: number): Promise<void> => {
    for (let n = 0; ; n++) answered.push(await node.addLog('load', `${node.options.index}-${adder}-${n}`));
  };
  const before = answered.length;
  const adding = cluster.running.flatMap((node) =>
    Array.from({ length: IN_FLIGHT }, (_, adder) => add(node, adder)),
  );
  const ended = Promise.allSettled(adding);
  await until(SERVES_WITHIN_MS, 'logs', () => (answered.length >= before + ANSWERED ? true : undefined));
  await Promise.all(cluster.running.map((node) => node.kill()));
  await ended;
}

/** Two nodes stop by themselves, the third one is killed. */
async function stop(): Promise<void> {
  const [killed, ...others] = cluster.running;
  await killed?.kill();
  for (const node of others) node.signalGroup('SIGTERM');
  for (const node of others) expect(await node.exited).toEqual({ code: 0, signal: null });
}

async function verify({ mokkaCluster }: Release): Promise<void> {
  const checks = [0, 1, 2].map((index) =>
    runToEnd([process.execPath, ...mokkaCluster, 'verify', cluster.directoryOf(index)]),
  );
  for (const check of checks)
    expect(await check).toMatchObject({
      status: 0,
      stderr: '',
      stdout: expect.stringMatching(/^whole: /) as string,
    });
}

/** Starts the nodes of a release, and returns what they hold: each answered log once, where it was. */
async function open({ node }: Release): Promise<{ index: number; hash: string }> {
  cluster.startAll(node);
  await cluster.leader();
  expect((await client().append('once', 'value', once.options)).index).toBe(once.index);
  const last = await cluster.converged();
  const stored: LogEntry[] = [];
  while (FLOOR + stored.length < last.index) {
    const page = await cluster.node(0).expectOk(`list ${FLOOR + stored.length + 1} 1000`);
    stored.push(...(page as { logs: LogEntry[] }).logs);
  }
  const elsewhere = answered.filter(({ index, hash }) => stored[index - FLOOR - 1]?.hash !== hash);
  expect(elsewhere.map(({ index }) => index)).toEqual([]);
  const values = new Set(stored.map(({ log }) => log.value.value));
  expect(values.size).toBe(stored.length);
  return last;
}
