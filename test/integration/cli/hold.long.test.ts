import { gunzipSync } from 'node:zlib';
import { readFileSync } from 'node:fs';
import type { LogClient } from '../../../src/client';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { clientOf, fileOf, start } from '../../support/cluster/transferShell';
import { withLinuxFile } from '../../support/processes/linuxOnly';
import { isAlive } from '../../support/processes/linuxProcesses';
import { MOKKA_CLUSTER } from '../../support/processes/programs';
import { StartedProgram } from '../../support/processes/StartedProgram';
import { until } from '../../support/until';

/** A program has `ended` only when every process that shares its stdout has. So that also shows the end of its group. */

/** It prints its process id, and has a child. Both ignore SIGTERM. */
const STUBBORN = 'trap "" TERM; sleep 600 & echo $$; wait';

const withProc = withLinuxFile('/proc/self', 'the session of a command');

let http: HttpCluster;
let log: LogClient;
const started: StartedProgram[] = [];
beforeAll(async () => {
  http = await HttpCluster.started();
  log = clientOf(http);
});
afterAll(async () => {
  for (const { child } of started) child.kill('SIGKILL');
  await log.close();
  await http.cluster.end();
});

function hold(words: string, ...command: string[]): StartedProgram {
  const program = start(http, ['hold', ...words.split(' '), '--', ...command]);
  started.push(program);
  return program;
}

async function running(words: string, script: string): Promise<StartedProgram> {
  const program = hold(words, 'sh', '-c', script);
  await until(
    SERVES_WITHIN_MS,
    'the command runs',
    () => program.lines[0],
    () => program.printed,
  );
  return program;
}

async function expectReleased(key: string): Promise<void> {
  const last = await log.latest(key);
  expect([last?.kv, last?.expired]).toEqual(['delete', undefined]);
}

test('the command gets stdin, its own options and the index; its status is returned, and the lock released', async () => {
  const program = hold(
    'a',
    'sh',
    '-c',
    'cat; echo $MOKKA_LOCK_INDEX "$@"; exit 42',
    'sh',
    '--help',
    '--json',
  );
  program.child.stdin?.end('input\n');
  expect(await program.ended).toMatchObject({ status: 42, stdout: 'input\n1 --help --json\n', stderr: '' });
  await expectReleased('a');
});

test.each([
  ['no-such-program', 127, 'was not found'],
  ['/', 126, 'cannot be started'],
  ['/dev/null/a', 126, 'cannot be started'],
])('the command %s gives the status %i, and the lock is released', async (file, status, text) => {
  expect(await hold('b', file).ended).toMatchObject({
    status,
    stderr: expect.stringContaining(text) as string,
  });
  await expectReleased('b');
});

test('others wait for the holder, until --wait has passed or they get SIGINT', async () => {
  const holder = await running('c', 'echo first; read line');
  const [next, interrupted] = [hold('c', 'echo', 'next'), hold('c', 'echo', 'never')];
  expect(await hold('--wait 3s c', 'echo', 'never').ended).toMatchObject({
    status: 14,
    stdout: '',
    stderr: expect.stringMatching(/^CONDITION_FAILED: .*the command was not run/) as string,
  });
  interrupted.child.kill('SIGINT');
  expect(await interrupted.ended).toMatchObject({ signal: 'SIGINT', stdout: '' });
  expect(next.stdout).toBe('');
  holder.child.stdin?.end();
  expect(await next.ended).toMatchObject({ status: 0, stdout: 'next\n' });
});

test('with --wait 0s, hold takes a free lock, and waits for no holder', async () => {
  const holder = await running('--wait 0s once', 'echo first; read line; true');
  expect(await hold('--wait 0s once', 'echo', 'never').ended).toMatchObject({ status: 14, stdout: '' });
  holder.child.stdin?.end();
  expect(await holder.ended).toMatchObject({ status: 0 });
});

test('signals reach the command, which keeps the lock until it ends, and Ctrl-Z stops nothing', async () => {
  // Without a trap, bash ignores a SIGINT that comes just as its child ends.
  const traps = 'trap "exit 130" INT; for s in HUP USR1 TERM; do trap "echo $s" $s; done';
  const program = await running('d', `${traps}; echo ready; while :; do sleep 0.05; done`);
  program.child.kill('SIGTSTP');
  for (const name of ['HUP', 'USR1', 'TERM'] as const) {
    program.child.kill(`SIG${name}`);
    await until(SERVES_WITHIN_MS, `${name} arrives`, () => program.lines.includes(name) || undefined);
  }
  expect(await log.kv().get('d')).not.toBeNull();
  program.child.kill('SIGINT');
  expect(await program.ended).toMatchObject({ signal: 'SIGINT' });
  await expectReleased('d');
});

test('a process that outlives the command and ignores SIGTERM is killed, and reported', async () => {
  expect(await hold('e', 'sh', '-c', 'trap "" TERM; sleep 600 &').ended).toMatchObject({
    status: 0,
    stderr: expect.stringMatching(/^warning: process (\d+ \(sleep\)|group \d+) /) as string,
  });
  await expectReleased('e');
});

test('a filter that outlives the command writes its whole file', async () => {
  const file = fileOf(http, 'f.gz', '');
  const script = 'seq 300000 | tee >(sort -r | gzip > "$0") > /dev/null';
  expect(await hold('filter', 'bash', '-c', script, file).ended).toMatchObject({ status: 0, stderr: '' });
  expect(gunzipSync(readFileSync(file)).toString().split('\n')).toHaveLength(300_001);
});

withProc.each(['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGKILL', 'loss'] as const)(
  'after %s, a job under timeout ends with hold, and one under setsid goes on',
  async (how) => {
    const job = `sh -c 'trap "" TERM; echo $$; exec sleep 100 >&- 2>&-'`;
    const program = await running(`--ttl 5s ${how}`, `echo $(setsid ${job} &); timeout 100 ${job}; true`);
    const inside = Number(await until(SERVES_WITHIN_MS, 'the job runs', () => program.lines[1]));
    const outside = Number(program.lines[0]);
    try {
      if (how === 'loss') await log.kv().delete(how);
      else program.child.kill(how);
      const { child } = program;
      await until(SERVES_WITHIN_MS, 'hold ends', () => child.exitCode ?? child.signalCode ?? undefined);
      await (await log.kv().hold(how, 'next', { ttlMs: 60_000 })).release();
      expect([inside, outside].map(isAlive)).toEqual([false, true]);
    } finally {
      for (const pid of [inside, outside].filter(isAlive)) process.kill(pid, 'SIGKILL');
    }
  },
);

withProc.each(['SIGTERM', 'SIGKILL'] as const)(
  '%s to npx gives the command SIGTERM, and the lock is released',
  async (signal) => {
    const script = 'trap "echo stopped; exit" TERM; echo ready; sleep 20 & wait';
    const call = `node "${MOKKA_CLUSTER[0]}" hold npx -- sh -c '${script}'; true`;
    const npx = new StartedProgram(['npx', '--offline', '-c', call], {
      cwd: http.cluster.dataDirectory,
      env: { ...process.env, DATA_DIR: http.cluster.dataDirectory },
    });
    started.push(npx);
    await until(SERVES_WITHIN_MS, 'the command runs', () => npx.lines[0]);
    npx.child.kill(signal);
    expect((await npx.ended).stdout).toBe('ready\nstopped\n');
    await expectReleased('npx');
  },
);

test('kill -9 of hold ends the group of the command', async () => {
  const program = await running('f', `trap "echo passed" WINCH; ${STUBBORN}; wait`);
  // When it passes on a signal, it has told its guard of the group.
  program.child.kill('SIGWINCH');
  await until(SERVES_WITHIN_MS, 'the signal arrives', () => program.lines[1]);
  program.child.kill('SIGKILL');
  expect(await program.ended).toMatchObject({ signal: 'SIGKILL' });
});

test('a hold that was stopped past the expiry kills the group when it wakes, and leaves the next pair alone', async () => {
  const program = await running('--ttl 3s g', STUBBORN);
  program.child.kill('SIGSTOP');
  const lock = await log.kv().hold('g', 'next', { ttlMs: 60_000 });
  program.child.kill('SIGCONT');
  expect(await program.ended).toMatchObject({
    status: 19,
    stderr: expect.stringMatching(/^LOCK_LOST: /) as string,
  });
  expect((await log.kv().get('g'))?.index).toBe(lock.index);
});

test('a hold whose nodes are frozen kills the group', async () => {
  const program = await running('--ttl 3s h', STUBBORN);
  const nodes = [0, 1, 2].map((index) => http.cluster.node(index).child);
  for (const node of nodes) node.kill('SIGSTOP');
  try {
    expect(await program.ended).toMatchObject({
      status: 19,
      stderr: expect.stringContaining('not renewed in time') as string,
    });
  } finally {
    for (const node of nodes) node.kill('SIGCONT');
  }
});
