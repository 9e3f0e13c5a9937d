import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, type AppendOptions } from '../../src/client';
import { HTTP_PORT_OFFSET, SHARED_TOKEN_NAME } from '../../src/config/httpConfig';
import { all } from '../support/all';
import { CALM, Cluster, SERVES_WITHIN_MS } from '../support/cluster/Cluster';
import { healthy } from '../support/cluster/onCluster';
import { MOKKA_CLUSTER, NODE } from '../support/processes/programs';
import { runToEnd, type Ending } from '../support/processes/StartedProgram';
import { DIRECTORIES, RETRIES, TOKEN } from './levelSamples';
import { expectWhole, type Entries } from './SampleCluster';
import { answeredLogs, KEYS, MANIFEST, readCompressed, readJson, sample, unpack } from './samples';

/**
 * Data and backups of 0.2.0 and 0.3.0 in real nodes, which are stopped, killed, checked and started again.
 */

const MEMBERS = [0, 1, 2];

function run(words: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Ending> {
  return runToEnd([process.execPath, ...MOKKA_CLUSTER, ...words], { env: { ...process.env, ...env } });
}

/**
 * Starts all members, and checks whether they hold this many logs, those that programs were answered with
 * among them.
 */
async function expectServed(cluster: Cluster, floor: number, logs: number): Promise<void> {
  cluster.startAll();
  await cluster.leader();
  expect(await cluster.converged()).toMatchObject({ index: logs });
  const answered = answeredLogs().filter(({ index }) => index > floor && index <= logs);
  expect(answered.length).toBeGreaterThan(0);
  for (const index of MEMBERS)
    for (const log of answered) expect(await cluster.node(index).getLog(log.index)).toEqual(log);
}

test('cleanly stopped nodes of 0.2.0 serve after an upgrade, and their directories verify after kill -9', async () => {
  const cluster = await Cluster.createWithOwnKeys({}, CALM, KEYS);
  try {
    unpack('stopped.tar.gz', cluster.dataDirectory);
    const { logs, floor } = MANIFEST.stopped;
    await expectServed(cluster, floor, logs);
    await cluster.node(1).addLog('after', 'the upgrade');
    await cluster.converged();
    await Promise.all(MEMBERS.map((index) => cluster.node(index).kill()));
    const checks = await Promise.all(MEMBERS.map((index) => run(['verify', cluster.directoryOf(index)])));
    for (const { status, stdout } of checks) {
      expect(status).toBe(0);
      expect(stdout).toContain(`${logs + 1 - floor} of them logs (26 to ${logs + 1}, trimmed up to 25)`);
    }
    await expectServed(cluster, floor, logs + 1);
  } finally {
    await cluster.end();
  }
});

test.each([
  { name: 'whole', floor: 0, logs: 291, sameCluster: false },
  { name: 'trimmed', floor: 20, logs: 300, sameCluster: false },
  { name: 'whole', floor: 0, logs: 291, sameCluster: true },
  { name: 'trimmed', floor: 20, logs: 300, sameCluster: true },
])(
  '$name.backup, restored on all members, serves its logs and takes adds (same cluster: $sameCluster)',
  async (backup) => {
    const { name, floor, logs, sameCluster } = backup;
    const cluster = await Cluster.createWithOwnKeys({}, CALM, sameCluster ? KEYS : undefined);
    try {
      const env = {
        CLUSTER_CONFIG: join(cluster.configDirectory, 'cluster.json'),
        DATA_DIR: cluster.dataDirectory,
      };
      const words = ['restore', ...(sameCluster ? ['--same-cluster'] : []), sample(`${name}.backup`)];
      for (const index of MEMBERS)
        expect(await run(words, { ...env, INDEX: String(index) })).toMatchObject({ status: 0, stderr: '' });
      await expectServed(cluster, floor, logs);
      expect(await cluster.node(2).addLog('after', 'the restore')).toMatchObject({ index: logs + 1 });
    } finally {
      await cluster.end();
    }
  },
);

test.each(['new', 'killed'] as const)(
  '%s directories that 0.2.0 restored serve their logs, and a wiped member gets their identity',
  async (state) => {
    const restored = readJson('restored.json') as {
      last: { index: number; hash: string };
      identity: string;
      nodes: Record<typeof state, Entries[]>;
    };
    const cluster = await Cluster.createWithOwnKeys({}, CALM, KEYS);
    try {
      unpack(`restored-${state}.tar.gz`, cluster.dataDirectory);
      for (const [node, entries] of restored.nodes[state].entries())
        await expectWhole(cluster.directoryOf(node), entries);
      await expectServed(cluster, 20, restored.last.index);
      // Nodes that have never run get an identity at their first election.
      const identity = state === 'killed' ? restored.identity : await cluster.identity();

      await cluster.node(0).kill();
      rmSync(cluster.directoryOf(0), { recursive: true });
      cluster.start(0);
      await healthy(cluster);
      expect(await cluster.identity()).toBe(identity);
      expect(await cluster.converged()).toEqual(restored.last);
    } finally {
      await cluster.end();
    }
  },
);

test('the demo cluster of 0.2.0, killed under load, has each answered log once, and recognizes a repeated append', async () => {
  const { floor, once, nodes, answered } = readCompressed('demo-killed.json', '0.2.0') as {
    floor: number;
    once: { options: AppendOptions; index: number };
    nodes: Entries[];
    answered: { index: number; hash: string }[];
  };
  const cluster = await Cluster.create();
  try {
    unpack('demo-killed.tar.gz', cluster.dataDirectory);
    for (const [node, entries] of nodes.entries()) await expectWhole(cluster.directoryOf(node), entries);
    const token = readFileSync(join(cluster.dataDirectory, SHARED_TOKEN_NAME), 'utf8').trim();
    cluster.startAll();
    await cluster.leader();
    for (const node of MEMBERS) {
      const endpoints = `http://127.0.0.1:${cluster.startPort + HTTP_PORT_OFFSET + node}`;
      const log = connect({ endpoints, token, session: 'billing', deadline: SERVES_WITHIN_MS });
      expect(await log.append('once', 'value', once.options)).toMatchObject({ index: once.index });
      const stored = await all(log.scan({ from: floor + 1 }));
      expect(answered.filter(({ index, hash }) => stored[index - floor - 1]?.hash !== hash)).toEqual([]);
      expect(new Set(stored.map((entry) => entry.log.value.value)).size).toBe(stored.length);
      await log.close();
    }
  } finally {
    await cluster.end();
  }
});

test.each(DIRECTORIES)(
  'the nodes in %s of 0.3.0 serve after an upgrade, and recognize repeated appends',
  async (name, held) => {
    const cluster = await Cluster.createWithOwnKeys();
    const write = (file: string, content = readJson(`cluster/${file}`, '0.3.0')): void =>
      writeFileSync(join(cluster.configDirectory, file), JSON.stringify(content), { mode: 0o600 });
    try {
      unpack(name, cluster.dataDirectory, '0.3.0');
      const config = readJson(`cluster/${held.config}`, '0.3.0') as { members: readonly object[] };
      const httpPort = cluster.startPort + HTTP_PORT_OFFSET;
      const members = config.members.map((member, at) => ({
        ...member,
        address: `tcp://127.0.0.1:${cluster.startPort + at}`,
        httpPort: httpPort + at,
      }));
      write('cluster.json', { ...config, members });
      write('tokens.json');
      for (const node of Object.keys(held.nodes)) {
        write(`node-${node}.key`);
        cluster.start(Number(node), {}, NODE);
      }
      await cluster.leader();
      expect(await cluster.converged()).toEqual({ index: held.lastLog, hash: held.lastLogHash });
      for (const { idempotencyKey, key, value, index, hash } of RETRIES.filter(
        (retry) => retry.index <= held.lastLog,
      )) {
        const again = await fetch(`http://127.0.0.1:${httpPort}/v1/log`, {
          method: 'POST',
          headers: {
            authorization: `Bearer ${TOKEN}`,
            'content-type': 'application/json',
            'idempotency-key': idempotencyKey,
          },
          body: JSON.stringify({ key, value }),
        });
        expect(await again.json()).toMatchObject({ index, hash });
      }
      expect(await cluster.node(1).addLog('after', 'the upgrade')).toMatchObject({ index: held.lastLog + 1 });
    } finally {
      await cluster.end();
    }
  },
);
