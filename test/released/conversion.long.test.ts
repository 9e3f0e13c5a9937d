import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { LogEntry } from '../../src/entry/Entry';
import { CALM, Cluster } from '../support/cluster/Cluster';
import type { NodeProcess } from '../support/cluster/NodeProcess';
import { until } from '../support/until';
import { BY_SWC, NODE } from '../support/processes/programs';
import { StartedProgram } from '../support/processes/StartedProgram';
import { earlierKeys, earlierLogs, unpackEarlier } from './earlierSamples';

/** Real nodes on the data of three members of release 0.1.0 that were killed while adds were in flight. */

const MEMBERS = [0, 1, 2];
const ANSWERED = earlierLogs('three-killed');

/** How long a node may take until it is a full member again, ms; generous, since test machines are shared. */
const WHOLE_WITHIN_MS = 60_000;

async function killed(): Promise<Cluster> {
  const cluster = await Cluster.createWithOwnKeys({}, CALM, earlierKeys('three', MEMBERS.length));
  unpackEarlier('three-killed', cluster.dataDirectory);
  return cluster;
}

/** All logs of a node. */
async function logsOf(node: NodeProcess): Promise<LogEntry[]> {
  const { logs } = (await node.expectOk('list 1 1000')) as { logs: LogEntry[] };
  return logs;
}

/** Expects that the nodes have the same logs, and each add that was answered, once. */
async function expectAnswered(cluster: Cluster): Promise<void> {
  await cluster.leader();
  await cluster.converged();
  const [first = [], ...others] = await Promise.all(cluster.running.map(logsOf));
  for (const logs of others) expect(logs).toEqual(first);
  expect(first.slice(0, ANSWERED.length)).toEqual(ANSWERED);
  const pushes = first.map(({ log }) => `${log.key} ${log.value.value}`);
  expect(new Set(pushes).size).toBe(pushes.length);
}

test('three converted members whose logs end differently converge, take adds, and readmit one that lost its disk', async () => {
  const cluster = await killed();
  try {
    cluster.startAll();
    await expectAnswered(cluster);
    const { index } = await cluster.node(0).addLog('after', 'the conversion');
    expect(index).toBeGreaterThan(ANSWERED.length);

    const follower = await cluster.follower();
    const wiped = follower.options.index;
    await follower.kill();
    rmSync(cluster.directoryOf(wiped), { recursive: true });
    const back = cluster.start(wiped);
    await until(WHOLE_WITHIN_MS, 'the wiped node is a voter', async () =>
      (await back.info()).membership === 'voter' ? true : undefined,
    );
    expect(await back.addLog('after', 'the loss')).toMatchObject({ index: index + 1 });
    await expectAnswered(cluster);
  } finally {
    await cluster.end();
  }
});

test('a member converted after the others have taken new logs catches up', async () => {
  const cluster = await killed();
  try {
    // Their logs end last, and hold all adds that were answered.
    cluster.start(1);
    cluster.start(2);
    await cluster.leader();
    const { index } = await cluster.node(1).addLog('without', 'node 0');
    cluster.start(0);
    await expectAnswered(cluster);
    expect((await cluster.node(0).getLog(index)).log.key).toBe('without');
  } finally {
    await cluster.end();
  }
});

test('a conversion that is killed at each of its steps completes, and loses no acknowledged log', async () => {
  const cluster = await killed();
  try {
    const directory = cluster.directoryOf(1);
    const formatOf = (marker: string): unknown =>
      (JSON.parse(readFileSync(join(directory, marker), 'utf8')) as { format: unknown }).format;
    let kills = 0;
    for (; formatOf('marker.json') === 3; kills++) {
      const program = [process.execPath, ...BY_SWC, '-r', join(__dirname, 'killAt.ts'), ...NODE];
      const env = {
        ...process.env,
        CLUSTER_CONFIG: join(cluster.configDirectory, 'cluster.json'),
        DATA_DIR: cluster.dataDirectory,
        INDEX: '1',
        HTTP_PORT: 'off',
        KILL_AT: String(kills),
      };
      expect(await new StartedProgram(program, { env }).ended).toMatchObject({
        signal: 'SIGKILL',
        stdout: '',
      });
    }
    // The lock, the copy of the marker, the journal's files, the log, the read back, the switch.
    expect(kills).toBeGreaterThan(15);
    cluster.startAll();
    await expectAnswered(cluster);
    expect(readFileSync(join(directory, 'format-3', 'marker.json'), 'utf8')).toContain('"format": 3');
  } finally {
    await cluster.end();
  }
});
