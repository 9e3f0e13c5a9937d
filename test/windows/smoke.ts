/**
 * Follows the steps of a user of Windows, with real processes. Run it in the root of a clone: `npx ts-node
 * test/windows/smoke.ts`. smoke.wine.test.ts runs it under Wine. It imports nothing of the project, so that
 * it needs no compiler there.
 */
import assert from 'node:assert/strict';
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';

const WAIT_MS_MAX = 120_000;
const PROGRAM = resolve('dist', 'bin', 'mokkaCluster.js');
const START_PORT = Number(process.env['START_PORT'] ?? 23_000);
const HTTP_PORT = START_PORT + 100;

// A space, as in many a user's name.
const home = mkdtempSync(join(tmpdir(), 'mokka smoke '));
const data = join(home, 'data');
const started: Program[] = [];

type Variables = Record<string, string | undefined>;

interface Answer {
  readonly ok: boolean;
  readonly result: { index: number; hash: string; committedIndex: number; log: { value: { value: string } } };
}

class Program {
  readonly child: ChildProcessWithoutNullStreams;
  readonly status: Promise<unknown>;
  readonly lines: string[] = [];
  stderr = '';

  /** A text is a line for the shell; a list has the arguments of `mokka-cluster`. */
  constructor(command: string | string[], variables: Variables = {}) {
    const env = { ...process.env, DATA_DIR: data, START_PORT: String(START_PORT), ...variables };
    this.child =
      typeof command === 'string'
        ? spawn(command, { env, shell: true })
        : spawn(process.execPath, [PROGRAM, ...command], { env });
    createInterface(this.child.stdout).on('line', (line) => {
      if (line !== '') this.lines.push(line);
    });
    this.child.stderr.on('data', (text: Buffer) => (this.stderr += text.toString()));
    this.status = once(this.child, 'close').then(([status]: unknown[]) => status);
    started.push(this);
  }

  /** The process that writes the log records. */
  get pid(): number {
    return Number(/"pid":(\d+)/.exec(this.stderr)?.[1]);
  }

  async ask(line: string): Promise<Answer> {
    const at = this.lines.length;
    this.child.stdin.write(`${line}\r\n`);
    await until(`an answer to ${line.slice(0, 40)}`, () => this.lines.length > at);
    const answer = JSON.parse(this.lines[at] ?? '') as Answer;
    assert.ok(answer.ok, this.lines[at]);
    return answer;
  }
}

async function until(what: string, isThere: () => boolean | Promise<boolean>): Promise<void> {
  const end = Date.now() + WAIT_MS_MAX;
  while (!(await isThere())) {
    assert.ok(Date.now() < end, `waited in vain for ${what}`);
    await pause(100);
  }
}

/** Runs a program that must succeed, and returns its output. */
async function run(command: string | string[], variables: Variables = {}): Promise<string> {
  const program = new Program(command, variables);
  program.child.stdin.end();
  assert.equal(await program.status, 0, program.stderr);
  return program.lines.join('\n');
}

/** The status of an answer; 0 without one. */
async function httpStatus(port: number, path: string, headers = {}, body?: string): Promise<number> {
  const options = body === undefined ? { headers } : { method: 'POST', headers, body };
  try {
    const answer = await fetch(`http://127.0.0.1:${port}${path}`, options);
    await answer.arrayBuffer();
    return answer.status;
  } catch {
    return 0;
  }
}

function untilReady(node: number): Promise<void> {
  return until(`node ${node}`, async () => (await httpStatus(HTTP_PORT + node, '/readyz')) === 200);
}

function socketsOf(node: number): string[] {
  return readdirSync(join(data, `node-${node}`)).filter((name) => name.includes('.sock'));
}

async function step(title: string, work: () => Promise<void>): Promise<void> {
  await work();
  console.log(`ok: ${title}`);
}

async function threeTerminals(): Promise<void> {
  const nodes = ['node:0', 'run_2', 'node:2'].map((script) => new Program(`npm run --silent ${script}`));
  const [first, second, third] = nodes as [Program, Program, Program];

  await step('the tutorial in three terminals', async () => {
    for (const node of nodes.keys()) await untilReady(node);
    const added = await first.ask('add_log super test');
    assert.deepEqual([added.result.index, added.result.log.value.value], [1, 'test']);
    assert.deepEqual((await second.ask('get_log 1')).result, added.result);
    assert.equal((await first.ask('info')).result.committedIndex, 1);
  });

  await step('shell commands', async () => {
    await run('npm run --silent cli -- add_log color dark blue');
    assert.match(await run(['--node', '2', 'get', 'color']), /dark blue/);
    assert.equal(await run(['health', '--live']), 'ok');
    assert.match(await run(['status']), /leader/);
    assert.match(await run(['members']), new RegExp(`:${START_PORT + 2}`));
  });

  await step('HTTP', async () => {
    const authorization = `Bearer ${readFileSync(join(data, 'token'), 'utf8').trim()}`;
    const headers = { authorization, 'content-type': 'application/json' };
    const body = JSON.stringify({ key: 'by', value: 'http' });
    assert.equal(await httpStatus(HTTP_PORT + 1, '/v1/log', headers, body), 201);
    for (const path of ['/', '/v1/log/3', '/metrics'])
      assert.equal(await httpStatus(HTTP_PORT + 1, path, headers), 200, path);
  });

  await step('the pipe answers nobody without the secret', async () => {
    const name = readFileSync(join(data, 'node-0', 'commands.sock')).toString('hex', 0, 16);
    const socket = connect(String.raw`\\.\pipe\mokka-cluster-` + name);
    await once(socket, 'connect');
    let answered = '';
    socket.on('data', (text: Buffer) => (answered += text.toString())).on('error', () => undefined);
    socket.write('add_log stranger one\nadd_log stranger two\n');
    await new Promise((closed) => socket.once('close', closed));
    assert.equal(answered, '');
    assert.equal((await first.ask('add_log owner one')).result.index, 4);
  });

  await step('a second process is refused a data directory', async () => {
    const other = new Program(['node'], { INDEX: '0', START_PORT: String(START_PORT + 3) });
    assert.notEqual(await other.status, 0);
    assert.match(other.stderr, /DATA_LOCKED/);
  });

  await step('a killed node starts again, and catches up', async () => {
    process.kill(third.pid, 'SIGKILL');
    await third.status;
    await untilReady(0);
    const added = await first.ask('add_log while away');
    const again = new Program('npm run --silent run_3');
    nodes[2] = again;
    await untilReady(2);
    assert.deepEqual((await again.ask('get_log 5')).result, added.result);
  });

  await step('backup, and exit', async () => {
    await run(['backup', join(home, 'log.backup')]);
    for (const node of nodes) node.child.stdin.write('exit\r\n');
    for (const node of nodes) assert.equal(await node.status, 0, node.stderr);
  });
}

async function oneTerminal(): Promise<void> {
  const cluster = new Program('npm start --silent');

  await step('npm start finds the log', async () => {
    for (const node of [0, 1, 2]) await untilReady(node);
    assert.equal((await cluster.ask('add_log after restart')).result.index, 6);
  });

  await step('hold has the status of its command, and kills it when the lock is lost', async () => {
    const hold = (script: string): Program => new Program(['hold', 'job', '--', 'node', '-e', script]);
    const ended = hold('process.exit(Number(process.env.MOKKA_LOCK_INDEX))');
    assert.equal(await ended.status, 7, ended.stderr);
    const endless = hold('console.log(process.pid); setInterval(() => {}, 1000)');
    await until('the command', () => endless.lines.length > 0);
    await run(['kv', 'delete', 'job']);
    assert.equal(await endless.status, 19, endless.stderr);
    assert.throws(() => process.kill(Number(endless.lines[0]), 0), { code: 'ESRCH' });
  });

  await step('npm start stops its nodes cleanly', async () => {
    cluster.child.stdin.end();
    assert.equal(await cluster.status, 0, cluster.stderr);
    assert.deepEqual([0, 1, 2].flatMap(socketsOf), []);
    await run(['verify', join(data, 'node-1')]);
  });
}

async function ownCluster(): Promise<void> {
  const folder = join(home, 'cluster');
  const file = join(folder, 'cluster.json');
  const archive = join(home, 'archive');
  const own = { CLUSTER_CONFIG: file, DATA_DIR: join(home, 'own'), INDEX: '0', START_PORT: undefined };

  await step('keys, tokens and a restore', async () => {
    assert.match(await run('npm run --silent gen-keys'), /publicKey/);
    const advice = await run([
      'gen-keys',
      '--out',
      folder,
      '--nodes',
      '1',
      '--start-port',
      String(START_PORT + 3),
    ]);
    assert.ok(advice.includes(`set "CLUSTER_CONFIG=${file}" &&`), advice);
    mkdirSync(archive);
    const settings = { http: { port: HTTP_PORT }, archive };
    writeFileSync(file, JSON.stringify({ ...(JSON.parse(readFileSync(file, 'utf8')) as object), settings }));
    for (const name of ['one', 'two']) await run(['token', 'create', '--scope', 'read', '--name', name], own);
    assert.match(await run(['token', 'list'], own), /one[^]*two/);
    await run(['restore', join(home, 'log.backup')], own);
  });

  await step('a trim moves full segments to the archive', async () => {
    const node = new Program(['node'], own);
    await untilReady(0);
    assert.equal((await node.ask('get_log 1')).result.log.value.value, 'test');
    for (let count = 0; count < 40; count++) await node.ask(`add_log large ${'x'.repeat(1_000_000)}`);
    await node.ask('trim 44 --yes');
    const archived = (): string[] => readdirSync(archive, { recursive: true, encoding: 'utf8' });
    await until('the archive', () => archived().some((name) => name.endsWith('.seg')));
    node.child.stdin.write('exit\r\n');
    assert.equal(await node.status, 0, node.stderr);
    await run(['verify', join(own.DATA_DIR, 'node-0')]);
  });
}

async function main(): Promise<void> {
  await threeTerminals();
  await oneTerminal();
  await ownCluster();
  rmSync(home, { recursive: true });
  console.log('all steps passed');
}

main().catch((error: unknown) => {
  console.log(error);
  for (const { child, stderr } of started.filter(({ child }) => child.exitCode !== 0)) {
    console.log(child.spawnargs.join(' '), stderr.slice(-1000));
    child.kill();
  }
  process.exit(1);
});
