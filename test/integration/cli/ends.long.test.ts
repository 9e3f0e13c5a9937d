import { type ChildProcess, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, connect } from 'node:net';
import { join } from 'node:path';
import type { NodeInfo } from '../../../src/api';
import { freeStartPort } from '../../support/ports';
import type { Answer } from '../../support/cluster/NodeProcess';
import { linesWithoutRecords } from '../../support/cluster/notices';
import { until } from '../../support/until';
import { NODE } from '../../support/processes/programs';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { environmentOf } from '../../../src/system/processes';
import { cpuMs } from '../../support/processes/linuxProcesses';
import { temporaryFolder } from '../../support/temporaryFolder';

/** How a node and npm start end, on real processes. */
/** What ends within 5 s by itself has so long on a busy machine, ms. */
const STOP_MS = 60_000;
/** Until three nodes serve. */
const STARTS_MS = 120_000;
/** Of a span in which a node that spins would use all. */
const CPU_SAMPLE_MS = 2000;

let directory: string;
let port: number;
let started: ChildProcess[];
beforeEach(async () => {
  port = await freeStartPort();
  directory = temporaryFolder();
  started = [];
});
afterEach(async () => {
  // Each is the leader of a process group of its own: all that it started goes with it.
  for (const { pid } of started) if (pid !== undefined) killGroup(pid);
  await Promise.all(started.map(ended));
  await portsFree();
});

const wait = async (ms: number, what: string, poll: () => boolean | Promise<boolean>): Promise<void> => {
  await until(ms, what, async () => ((await poll()) ? true : undefined));
};

/** Nothing of it holds up the end of jest's worker then. */
async function ended(child: ChildProcess): Promise<void> {
  if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // It has ended, with all that it started.
  }
}

/** A process that may be typed into, in a group of its own. */
class Started extends StartedProgram {
  /** As soon as it ends: what it started may hold its stdout for longer. */
  readonly status: Promise<number | string>;

  constructor(command: readonly string[], closedStdout = false) {
    const env = {
      ...process.env,
      INDEX: '0',
      START_PORT: String(port),
      DATA_DIR: directory,
      LOG_LEVEL: 'info',
    };
    super(command, { env, detached: true, input: true });
    started.push(this.child);
    if (closedStdout) this.child.stdout?.destroy();
    this.status = once(this.child, 'exit').then(
      ([status, signal]: unknown[]) => (status ?? signal) as number | string,
    );
  }

  type(lines: string): void {
    this.child.stdin?.write(lines);
  }

  answered(count: number): Promise<void> {
    return wait(STARTS_MS, `${count} answers`, () => this.lines.length >= count);
  }

  /** Types a line and waits for its answer; all lines before it are answered. */
  async ask(line: string): Promise<Answer> {
    const before = this.lines.length;
    this.type(`${line}\n`);
    await this.answered(before + 1);
    return JSON.parse(this.lines[before] ?? '') as Answer;
  }

  logged(text: string): Promise<void> {
    return wait(STOP_MS, `'${text}' on stderr`, () => this.stderr.includes(text));
  }
}

const startNode = (closedStdout = false): Started => new Started([process.execPath, ...NODE], closedStdout);
const npm = (script: string): Started => new Started(['npm', 'run', '--silent', script]);

async function isHeld(listened: number): Promise<boolean> {
  const socket = connect(listened, '127.0.0.1');
  const held = await Promise.race([
    once(socket, 'connect').then(() => true),
    once(socket, 'error').then(() => false),
  ]).catch(() => false);
  socket.destroy();
  return held;
}

async function isAnyPortHeld(): Promise<boolean> {
  const held = await Promise.all([0, 1, 2].map((index) => isHeld(port + index)));
  return held.includes(true);
}

const portsFree = (): Promise<void> => wait(STOP_MS, 'ports free', async () => !(await isAnyPortHeld()));

describe('a node', () => {
  test.each(['SIGTERM', 'SIGINT'] as const)('exits with status 0 on %s', async (signal) => {
    const node = startNode();
    await node.logged('initializing');
    node.child.kill(signal);
    await expect(node.status).resolves.toBe(0);
  });

  test('keeps running after SIGHUP and after the end of its input', async () => {
    const node = startNode();
    node.child.stdin?.end('help\n');
    await node.answered(1);
    node.child.kill('SIGHUP');
    await node.logged('ignoring SIGHUP');
    expect(node.child.exitCode).toBeNull();
    expect(await isHeld(port)).toBe(true);
  });

  test('answers waiting commands on SIGTERM, and exits with status 1 on a later second signal', async () => {
    // Both lines are taken at once: the add waits when the info is answered.
    const informed = ({ stdout }: { stdout: string }): Promise<boolean> =>
      Promise.resolve(stdout.includes('\n'));
    const node = startNode();
    node.type('info\nadd_log k v\n');
    await wait(STOP_MS, 'the info', () => informed(node));
    node.child.kill('SIGTERM');
    await expect(node.status).resolves.toBe(0);
    expect(JSON.parse(node.stdout.split('\n')[1] ?? '')).toMatchObject({
      command: 'add_log',
      error: { code: 'NODE_UNREACHABLE' },
    });

    const hurried = startNode();
    hurried.type('info\nadd_log k v\n');
    await wait(STOP_MS, 'the info', () => informed(hurried));
    // Until it has ended: the first stops it, those of the same key press do nothing, a later one ends it.
    const signals = setInterval(() => hurried.child.kill('SIGTERM'), 100);
    await expect(hurried.status).resolves.toBe(1);
    clearInterval(signals);
  });

  test('neither exits nor spins when its stdout is closed', async () => {
    const node = startNode(true);
    node.type('info\ninfo\n');
    await node.logged('initializing');
    node.type('info\n');
    const { pid = 0 } = node.child;
    // It may still be starting at first: a node that spins never comes to rest.
    await wait(STOP_MS, 'a span in which it rests', async () => {
      const before = cpuMs(pid);
      await new Promise((done) => setTimeout(done, CPU_SAMPLE_MS));
      return cpuMs(pid) - before < CPU_SAMPLE_MS / 2;
    });
    expect(node.child.exitCode).toBeNull();
    node.child.kill('SIGTERM');
    await expect(node.status).resolves.toBe(0);
  });

  test('prints one line and exits with status 1 on a taken port, and with 2 on a wrong INDEX', async () => {
    const server = createServer().listen(port, '127.0.0.1');
    await once(server, 'listening');
    const node = startNode();
    await expect(node.status).resolves.toBe(1);
    expect(linesWithoutRecords(node.stderr)).toEqual([expect.stringMatching(/^PORT_TAKEN: /)]);
    server.close();
    await once(server, 'close');
    const wrong = new Started(['env', 'INDEX=9', process.execPath, ...NODE]);
    await expect(wrong.status).resolves.toBe(2);
    expect(wrong.stderr).toMatch(/^BAD_CONFIG: [^\n]+\n$/);
  });

  test.each(['SIGTERM', 'SIGKILL'] as const)('stops when only its npm process gets %s', async (signal) => {
    const script = npm('node:0');
    await script.logged('initializing');
    await wait(STOP_MS, 'the port held', () => isHeld(port));
    script.child.kill(signal);
    await portsFree();
  });
});

describe('npm start', () => {
  const startCluster = async (): Promise<Started> => {
    const cluster = npm('start');
    // On a slow disk or a busy machine it takes longer until there is one than an add waits for it.
    await wait(STARTS_MS, 'a leader', async () => {
      const { result } = await cluster.ask('info');
      return (result as NodeInfo).leader !== null;
    });
    expect(await cluster.ask('add_log super test')).toMatchObject({ ok: true, result: { index: 1 } });
    return cluster;
  };

  test('answers all lines, even a last one without a line feed, and exits at the end of its input', async () => {
    const cluster = npm('start');
    cluster.child.stdin?.end('add_log super test\nget_log 1\ninfo');
    await expect(cluster.status).resolves.toBe(0);
    const answers = cluster.stdout.trimEnd().split('\n');
    expect(answers.map((line) => (JSON.parse(line) as { command: string }).command)).toEqual([
      'add_log',
      'get_log',
      'info',
    ]);
    expect(await isAnyPortHeld()).toBe(false);
  });

  test('stops all three nodes on the command exit', async () => {
    const cluster = await startCluster();
    cluster.type('exit\n');
    await expect(cluster.status).resolves.toBe(0);
    expect(await isAnyPortHeld()).toBe(false);
  });

  test.each(['SIGTERM', 'SIGKILL'] as const)(
    'stops all three nodes when only npm gets %s',
    async (signal) => {
      const cluster = await startCluster();
      cluster.child.kill(signal);
      await portsFree();
    },
  );

  test('leaves no node running after kill -9 of the supervisor', async () => {
    const cluster = await startCluster();
    const pids = execFileSync('pgrep', ['-g', String(cluster.child.pid), '-f', 'mokkaCluster.js start'], {
      encoding: 'utf8',
    });
    for (const pid of pids.trim().split('\n')) process.kill(Number(pid), 'SIGKILL');
    await portsFree();
  });

  test('reports a killed node, and keeps serving with the others', async () => {
    const cluster = await startCluster();
    const pids = execFileSync('pgrep', ['-g', String(cluster.child.pid), '-f', 'cluster_node.js'], {
      encoding: 'utf8',
    });
    const victim = pids
      .trim()
      .split('\n')
      .find((pid) => environmentOf(Number(pid))?.includes('INDEX=2'));
    process.kill(Number(victim), 'SIGKILL');
    await cluster.logged('node 2 was killed by SIGKILL, the others go on');
    expect(await cluster.ask('add_log after it')).toMatchObject({ ok: true, result: { index: 2 } });
  });

  test('fails with DATA_LOCKED and an empty stdout when another cluster uses the same data', async () => {
    const first = await startCluster();
    const second = npm('start');
    await expect(second.status).resolves.toBe(1);
    expect(second.stdout).toBe('');
    expect(second.stderr).toMatch(/^DATA_LOCKED: the directory .*node-0 is in use by another process .*\n$/);
    first.type('exit\n');
    await expect(first.status).resolves.toBe(0);
  });

  test('exits with the reason and status of a node that cannot start', async () => {
    mkdirSync(join(directory, 'node-1'));
    writeFileSync(join(directory, 'node-1', 'marker.json'), 'damaged');
    const cluster = npm('start');
    await expect(cluster.status).resolves.toBe(1);
    expect(cluster.stderr).toMatch(/^node 1 ended with status 1\n {2}DATA_DAMAGED: /m);
  });

  test('reports a taken port once, before any node starts', async () => {
    const server = createServer((socket) => socket.destroy()).listen(port + 1, '127.0.0.1');
    await once(server, 'listening');
    const cluster = npm('start');
    await expect(cluster.status).resolves.toBe(1);
    expect(cluster.stderr).toMatch(/^PORT_TAKEN: cannot listen on .*\n$/);
    server.close();
    await once(server, 'close');
  });
});
