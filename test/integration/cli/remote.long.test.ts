import type { ClusterMembers } from '../../../src/api';
import { connect } from '../../../src/client';
import { generateKeyPair } from '../../../src/config/members/keyPair';
import type { LogEntry } from '../../../src/entry/Entry';
import type { Ending } from '../../support/processes/StartedProgram';
import { freeStartPort } from '../../support/ports';
import { SERVES_WITHIN_MS } from '../../support/cluster/Cluster';
import { healthy } from '../../support/cluster/onCluster';
import { until } from '../../support/until';
import { HttpCluster } from '../../support/cluster/HttpCluster';
import { RemoteShell, startShell } from './RemoteShell';

/** Commands with --url against real nodes. The tests share one cluster, and each continues the log of the one before. */

let http: HttpCluster;
let shell: RemoteShell;

beforeAll(async () => {
  http = await HttpCluster.calm();
  shell = new RemoteShell(http);
  await healthy(http.cluster);
});
afterAll(() => http.cluster.end());

const remote = (...words: string[]): Promise<Ending> => shell.start(0, ...words).ended;
const resultOf = ({ stdout }: Ending): unknown => (JSON.parse(stdout) as { result: unknown }).result;

/** Each line is a command's status and its words. */
async function expectBothWays(...lines: string[]): Promise<void> {
  for (const line of lines) {
    const [status, ...words] = line.split(' ');
    expect([line, (await shell.bothWays(...words)).status]).toEqual([line, Number(status)]);
  }
}

test('an add over HTTP prints what get_log prints over the socket', async () => {
  await expectBothWays('0 tail');
  expect(await remote('add_log', 'a/b ü?', 'two\nlines')).toEqual(await shell.overSocket(0, 'get_log', '1'));
  const added = await remote('--json', 'add_log_if', '1', 'k', '');
  const read = await shell.overSocket(0, '--json', 'get_log', '2');
  expect(added.stdout).toBe(read.stdout.replace('get_log', 'add_log_if'));
  expect(await remote('add_log_if_key', '2', 'k', 'v')).toMatchObject({ status: 0 });
});

test('each command has the same output and status over HTTP as over the socket, errors too', async () => {
  const large = ['x', 'y', 'z'].map((letter) => ({ key: 'large', value: letter.repeat(400_000) }));
  const small = Array.from({ length: 1100 }, (_, at) => ({ key: 'k', value: String(at) }));
  await connect({ endpoints: shell.urlOf(0), token: http.token }).appendMany([...large, ...small]);
  await http.cluster.converged();
  expect(await shell.bothWays('get', 'a/b ü?')).toMatchObject({ status: 0 });
  await expectBothWays(
    ...['0 --json get_log 1', '3 get_log 9999', '3 --json get none', `2 get ${'k'.repeat(1025)}`],
    ...['0 --json list 1 1000', '0 list 1100', '0 --json list 9999', '0 --json tail 1000'],
    ...['0 --json tail 2 --key large', '0 tail --key none', '2 list 1 --key k'],
    ...['0 --json history k 2 --before 9', '14 --json add_log_if 1 k v', '14 add_log_if_key 1 k v'],
    ...['0 --json info', '0 --json status', '0 status', '0 members', '3 remove_member 9 --json'],
    ...['3 trim 9999 --yes', '0 --json trim 1100 --yes', '15 --json list 1', '15 get none', '0 tail 20'],
    ...['0 history k', '15 --json add_log_if_key 0 none v', '15 tail --follow --from 1'],
    ...['0 tail --key k', '15 tail --follow --from 1 --key k', '2 list 0'],
  );
  const foreign = await remote('tail', '--follow', '--from', '1102', '--identity', '0'.repeat(32));
  expect(foreign).toMatchObject({ status: 17, stdout: '' });
});

test('tail --follow --key shows the old and new logs of one key, over HTTP and over the socket', async () => {
  const key = 'my "order"';
  const log = connect({ endpoints: shell.urlOf(0), token: http.token });
  const append = async (value: string): Promise<LogEntry> => {
    await log.append(`${key}s`, 'of another key');
    return log.append(key, value);
  };
  const [first, second] = [await append('first'), await append('second')];
  const local = { DATA_DIR: http.cluster.dataDirectory, INDEX: '1' };
  const tails = [['1'], ['--from', '1101']].flatMap((start) => {
    const words = ['--json', 'tail', '--follow', '--key', key, ...start];
    return [shell.start(0, ...words), startShell(local, ...words)];
  });
  const shown = (entry: LogEntry): Promise<true> =>
    until(
      SERVES_WITHIN_MS,
      'all show the log',
      () => tails.every(({ lines }) => lines.at(-1) === JSON.stringify(entry)) || undefined,
    );
  try {
    await shown(second);
    const third = await append('third');
    await shown(third);
    const logs = tails.map(({ lines }) => lines.map((line) => JSON.parse(line) as LogEntry));
    expect(logs).toEqual([
      [second, third],
      [second, third],
      [first, second, third],
      [first, second, third],
    ]);
  } finally {
    for (const { child } of tails) child.kill('SIGINT');
  }
  const note = 'the logs up to 1100 are trimmed: this key may have had earlier ones\n';
  expect(await Promise.all(tails.map(({ ended }) => ended))).toMatchObject(
    [note, note, '', ''].map((stderr) => ({ status: 0, stderr })),
  );
});

test('members are added, replaced and removed over HTTP', async () => {
  const port = await freeStartPort();
  const address = (at: number): string => `tcp://127.0.0.1:${port + at}/${generateKeyPair().publicKey}`;
  const membersAfter = async (...words: string[]): Promise<ClusterMembers['members']> =>
    (resultOf(await remote(...words, '--json')) as ClusterMembers).members;
  expect(await membersAfter('add_member', address(0))).toHaveLength(4);
  expect(await remote('--url', shell.urlOf(1), 'remove_member', '3')).toMatchObject({ status: 0 });
  const settled = (): Promise<true> =>
    until(
      SERVES_WITHIN_MS,
      'three members',
      async () => (await membersAfter('members')).length === 3 || undefined,
    );
  await settled();
  expect((await membersAfter('replace_member', '2', address(1))).at(-1)).toMatchObject({
    node: 4,
    replaces: 2,
  });
  expect(await remote('remove_member', '4')).toMatchObject({ status: 0 });
  await settled();
});

test('a node that is stopped by SIGSTOP is passed over', async () => {
  const follower = await http.cluster.follower();
  follower.signalGroup('SIGSTOP');
  try {
    const info = resultOf(await shell.start(follower.options.index, '--json', 'info').ended);
    expect(info).not.toMatchObject({ node: follower.options.index });
  } finally {
    follower.signalGroup('SIGCONT');
  }
});

test('over kill -9 of the leader, each add is stored once and tail --follow shows each log once', async () => {
  const leader = await healthy(http.cluster);
  const tail = shell.start(leader.options.index, '--json', 'tail', '1', '--follow');
  try {
    await until(SERVES_WITHIN_MS, 'the last log is shown', () => tail.lines[0]);
    const adds = ['1', '2', '3', '4'].map(
      (value) => shell.start(leader.options.index, 'add_log', 'kill', value).ended,
    );
    await Promise.race(adds);
    await leader.kill();
    adds.push(shell.start(leader.options.index, 'add_log', 'kill', '5').ended);
    expect((await Promise.all(adds)).map(({ status }) => status)).toEqual([0, 0, 0, 0, 0]);
    await remote('add_log', 'end', 'end');
    await until(SERVES_WITHIN_MS, 'the end is shown', () =>
      tail.lines.find((line) => line.includes('"end"')),
    );
    const values = tail.lines.slice(1).map((line) => (JSON.parse(line) as LogEntry).log.value.value);
    expect(values.sort()).toEqual(['1', '2', '3', '4', '5', 'end']);
  } finally {
    tail.child.kill('SIGINT');
  }
  expect(await tail.ended).toMatchObject({ status: 0 });
});

test('without a majority a read ends with NO_LEADER as over the socket, and info still answers', async () => {
  await (await http.cluster.leader()).kill();
  const left = http.cluster.running[0]?.options.index ?? 0;
  const [overHttp, overSocket, info] = await Promise.all([
    remote('tail'),
    shell.overSocket(left, 'tail'),
    remote('--json', 'info'),
  ]);
  expect(overHttp).toEqual({ ...overSocket, status: 4 });
  expect(resultOf(info)).toMatchObject({ node: left });
});

test('with all nodes down a command names each address, and tail --follow waits for them', async () => {
  await Promise.all(http.cluster.running.map((node) => node.kill()));
  const urls = [0, 1, 2].map((node) => shell.urlOf(node)).join(', ');
  const stderr = `NODE_UNREACHABLE: no node answers: ${urls}: nothing listens there (ECONNREFUSED)\n`;
  for (const words of [['add_log', 'k', 'v'], ['members']])
    expect(await remote(...words)).toMatchObject({ status: 1, stdout: '', stderr });
  const tail = shell.start(0, 'tail', '1', '--follow');
  try {
    await until(SERVES_WITHIN_MS, 'it says that it waits', () => tail.stderr.includes('Ctrl-C') || undefined);
    for (const node of [1, 2]) http.start(node);
    expect(await until(SERVES_WITHIN_MS, 'the last log is shown', () => tail.lines[0])).toMatch(/ end +end$/);
  } finally {
    tail.child.kill('SIGINT');
  }
  expect((await tail.ended).stderr.trimEnd().split('\n')).toHaveLength(1);
});

test('local programs refuse --url, and backup uses MOKKA_URL unless it gets --node', async () => {
  const env = { DATA_DIR: http.cluster.dataDirectory, MOKKA_URL: shell.urlOf(1), INDEX: '1' };
  const file = `${http.cluster.dataDirectory}/backup`;
  for (const words of [
    ['restore', '--url', shell.urlOf(1), file],
    ['--url', shell.urlOf(1), 'health'],
  ])
    expect(await startShell(env, ...words).ended).toMatchObject({
      status: 2,
      stderr: expect.stringContaining('takes no --url: run it on the') as string,
    });
  expect(await startShell(env, 'backup', file).ended).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('needs a token') as string,
  });
  expect(await startShell(env, 'backup', '--node', '1', `${file}2`).ended).toMatchObject({
    status: 0,
    stderr: '',
  });
});
