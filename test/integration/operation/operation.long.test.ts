import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { Agent, get } from 'node:http';
import { connect, type Socket } from 'node:net';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { TOKENS_FILE_NAME } from '../../../src/config/httpConfig';
import { writeTokens } from '../../support/fakes/FakeHttpNode';
import { CALM, Cluster } from '../../support/cluster/Cluster';
import { unless } from '../../support/processes/disturbances';
import type { NodeProcess } from '../../support/cluster/NodeProcess';
import { until } from '../../support/until';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { cpuMs, openFiles } from '../../support/processes/linuxProcesses';

/** What an operator's machine does to a node that runs for years, on real processes. */

const HOUR_MS = 3_600_000;
/** How long a thing that must not happen is watched for. */
const WATCHED_MS = 2_000;
const SERVES_WITHIN_MS = 60_000;
/** More than a node that only keeps its cluster together needs, of WATCHED_MS; less than one that spins takes. */
const CPU_MS_MAX = 1_000;
const STRANGERS = 40;
const LARGE_LOGS = 20;

const whyNoLimits =
  spawnSync('prlimit', ['--version']).status === 0
    ? null
    : 'prlimit, which sets limits of a running process, is missing';

let cluster: Cluster;
afterEach(() => cluster.end());

/** Nobody took over, and all three serve. */
async function expectUndisturbed(before: { term: number; leader: number }): Promise<void> {
  for (const info of await cluster.infos())
    expect({ term: info.currentTerm, leader: info.leader }).toEqual(before);
  for (const node of cluster.running) await node.addLog('after', `on-${node.options.index}`);
  await cluster.converged();
}

/** A cluster in which nobody takes over but by what a test does. */
async function calm(): Promise<Cluster> {
  const started = await Cluster.createWithOwnKeys({}, CALM);
  started.startAll();
  return started;
}

async function standing(): Promise<{ term: number; leader: number }> {
  const leader = await cluster.leader();
  return { term: (await leader.info()).currentTerm, leader: leader.options.index };
}

test('a clock that jumps hours forward and back changes neither leader nor term', async () => {
  cluster = await Cluster.createWithOwnKeys({}, CALM);
  const shift = path.join(cluster.dataDirectory, 'shift');
  const shim = path.join(cluster.dataDirectory, 'clock.js');
  writeFileSync(shift, '0');
  writeFileSync(
    shim,
    `const Real = Date, fs = require('fs');
     let shift = 0;
     setInterval(() => { shift = Number(fs.readFileSync(${JSON.stringify(shift)}, 'utf8')) || 0; }, 50).unref();
     globalThis.Date = class Date extends Real {
       constructor(...given) { if (given.length > 0) super(...given); else super(Real.now() + shift); }
       static now() { return Real.now() + shift; }
     };`,
  );
  const clock = { NODE_OPTIONS: `--require=${shim}` };
  for (const index of [0, 1, 2]) cluster.start(index, index === 2 ? {} : clock);
  const before = await standing();
  for (const hours of [5, -5, 0]) {
    writeFileSync(shift, String(hours * HOUR_MS));
    await until(SERVES_WITHIN_MS, 'the jump shows in new logs', async () => {
      const { createdAt } = await cluster.node(0).addLog('at', `${hours}`);
      // Two of three clocks have jumped, so they count, whichever node leads.
      return Math.abs(createdAt - Date.now() - hours * HOUR_MS) < HOUR_MS ? true : undefined;
    });
    await delay(WATCHED_MS);
    await expectUndisturbed(before);
  }
});

test('SIGHUP, or a closed stdout or stderr, neither stops a node nor makes it spin', async () => {
  cluster = await calm();
  const before = await standing();
  const [hungUp, deaf, mute] = [
    cluster.node(before.leader),
    ...cluster.running.filter((node) => node.options.index !== before.leader),
  ];
  if (deaf === undefined || mute === undefined) throw new Error('three nodes should run');
  process.kill(hungUp.pid, 'SIGHUP');
  hungUp.child.stderr?.destroy();
  mute.child.stderr?.destroy();
  deaf.child.stdout?.destroy();
  // What is written finds the pipe closed: an answer on stdout, records on stderr.
  deaf.child.stdin?.write('info\ninfo\n');
  process.kill(mute.pid, 'SIGHUP');
  process.kill(hungUp.pid, 'SIGHUP');
  const used = cluster.running.map(({ pid }) => cpuMs(pid));
  await delay(WATCHED_MS);
  for (const [at, { pid }] of cluster.running.entries())
    expect(cpuMs(pid) - (used[at] ?? 0)).toBeLessThan(CPU_MS_MAX);
  const added = await mute.addLog('still', 'serving');
  expect(await hungUp.info()).toMatchObject({ state: 'leader', currentTerm: before.term });
  const { peers } = await hungUp.info();
  await until(SERVES_WITHIN_MS, 'the node whose stdout is closed holds the log', async () =>
    (await hungUp.info()).peers.every((peer) => peer.connected) && peers.length === 2 ? true : undefined,
  );
  expect(deaf.hasEnded).toBe(false);
  expect(added.index).toBeGreaterThan(0);
});

function limitOpenFiles({ pid }: NodeProcess, limit: number): void {
  expect(spawnSync('prlimit', ['--pid', String(pid), `--nofile=${limit}:`]).status).toBe(0);
}

unless(whyNoLimits)(
  'a node without file descriptors serves its metrics, and reads changed tokens later',
  async () => {
    const http = await HttpCluster.calm();
    cluster = http.cluster;
    const node = cluster.node(0);
    await node.addLog('the store', 'has written its marker');
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const statusOf = (route: string, token = http.token): Promise<number | undefined> =>
      new Promise((resolve, reject) => {
        const headers = { authorization: `Bearer ${token}` };
        get(`http://127.0.0.1:${http.portOf(0)}${route}`, { agent, headers }, (answer) => {
          answer.resume().on('end', () => resolve(answer.statusCode));
        }).on('error', reject);
      });
    await cluster.converged();
    expect(await statusOf('/livez')).toBe(200);
    limitOpenFiles(node, 3);
    expect((await node.info()).problem).toContain('no free file descriptor');
    expect([await statusOf('/metrics'), await statusOf('/openapi.json'), await statusOf('/')]).toEqual([
      200, 200, 503,
    ]);
    writeTokens(path.join(cluster.configDirectory, TOKENS_FILE_NAME), ['read']);
    await until(SERVES_WITHIN_MS, 'the failed read is reported', () =>
      node.lastWords.includes('cannot be read (EMFILE)') ? true : undefined,
    );
    limitOpenFiles(node, 1024);
    await until(SERVES_WITHIN_MS, 'the removed token is refused', async () =>
      (await statusOf('/v1/log')) === 401 ? true : undefined,
    );
    expect((await node.info()).problem).toBeNull();
    expect([await statusOf('/v1/log', 'token-of-read'), await statusOf('/')]).toEqual([200, 200]);
  },
);

unless(whyNoLimits).each(['leader', 'follower'] as const)(
  'a %s that runs out of file descriptors keeps serving, and accepts links again when it has some',
  async (role) => {
    cluster = await calm();
    const before = await standing();
    const node = await (role === 'leader' ? cluster.leader() : cluster.follower());
    const port = cluster.startPort + node.options.index;
    limitOpenFiles(node, openFiles(node.pid));
    const strangers: Socket[] = [];
    try {
      for (let count = 0; count < STRANGERS; count++)
        strangers.push(connect(port, '127.0.0.1').on('error', () => undefined));
      const used = cpuMs(node.pid);
      await delay(WATCHED_MS);
      expect(cpuMs(node.pid) - used).toBeLessThan(CPU_MS_MAX);
      // These fill a segment, and the trim writes receipts: both make files.
      for (let count = 0; count < LARGE_LOGS; count++) await node.addLog('large', 'x'.repeat(1_000_000));
      await node.expectOk(`trim ${LARGE_LOGS - 1} --yes`);
      await node.addLog('without', 'descriptors');
      // A member that comes back finds no place until there are descriptors again.
      const other = cluster.running.find(
        (running) => running !== node && running.options.index !== before.leader,
      );
      await other?.kill();
      const again = cluster.start(other?.options.index ?? 0);
      limitOpenFiles(node, 1024);
      for (const stranger of strangers) stranger.destroy();
      await until(SERVES_WITHIN_MS, 'the member that came back is connected', async () => {
        const { peers } = await node.info();
        return peers.every((peer) => peer.connected) ? true : undefined;
      });
      await again.addLog('with', 'descriptors');
      await expectUndisturbed(before);
    } finally {
      for (const stranger of strangers) stranger.destroy();
    }
  },
);

test('a last input line without a line feed is answered, on the leader and on a follower', async () => {
  cluster = await Cluster.started();
  for (const node of [await cluster.leader(), await cluster.follower()]) {
    const answer = node.command('add_log first line');
    node.child.stdin?.end('add_log last line');
    await answer;
    await until(SERVES_WITHIN_MS, 'the last line is answered', () =>
      node.unasked.length === 1 ? true : undefined,
    );
    const [last = ''] = node.unasked.splice(0);
    expect(JSON.parse(last)).toMatchObject({
      ok: true,
      result: { log: { key: 'last', value: { value: 'line' } } },
    });
    expect(node.hasEnded).toBe(false);
  }
});
