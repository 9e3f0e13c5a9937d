import { setTimeout as pause } from 'node:timers/promises';
import { CommandSocket } from '../../../../src/prompt/socket/CommandSocket';
import { SocketNode } from '../../../../src/cli/cluster/SocketNode';
import { exactAddLine, toBase64 } from '../../../../src/prompt/commands/addWords';
import { until } from '../../../support/until';
import { KEYS } from '../../../support/storage/logFixture';
import { FakeNode } from '../../prompt/FakeNode';
import { temporaryFolder } from '../../../support/temporaryFolder';

/** Shorter than users have it. */
const START_MS_MAX = 2500;
const STARTS_MS = 300;

/** A node through its socket, which the test opens when the node "has started". */
let directory: string;
let running: boolean;
let serving: boolean;
let remote: SocketNode;
let socket: CommandSocket | null;
let node: FakeNode;

beforeEach(() => {
  directory = temporaryFolder();
  running = true;
  serving = true;
  socket = null;
  remote = new SocketNode(directory, { isRunning: () => running, isServing: () => serving }, START_MS_MAX);
});
afterEach(async () => {
  remote.close();
  await socket?.stop(0);
});

async function start(): Promise<void> {
  node = new FakeNode();
  socket = await CommandSocket.open(directory, { node }, () => undefined);
}

const add = (value = 'value') => remote.send(`add_log key ${value}`, 'write');
const read = (line: string) => remote.send(line, 'read');

/** Each command, typed at once. */
const sendAll = (): readonly Promise<unknown>[] => [
  remote.send('info', 'inspect'),
  remote.send('status', 'inspect'),
  read('list 1 1'),
  add(),
];

async function expectAllFail(requests: readonly Promise<unknown>[], message: string): Promise<void> {
  const failure = { status: 'rejected', reason: { code: 'NODE_UNREACHABLE', message } };
  expect(await Promise.allSettled(requests)).toMatchObject(requests.map(() => failure));
}

test('an add passes its condition on to the node', async () => {
  await start();
  const conditions = [{}, { ifLast: 0 }, { ifLast: 41 }, { ifKeyLast: 0 }, { ifKeyLast: 41 }];
  for (const name of ['add_log', 'add_log_if 0', 'add_log_if 41', 'add_log_if_key 0', 'add_log_if_key 41'])
    await remote.send(`${name} key value`, 'write');
  expect(node.options).toEqual(conditions);
});

test('get and history return the logs of a key with any characters', async () => {
  await start();
  for (const key of KEYS)
    for (const value of ['1', '2', '3'])
      await remote.send(exactAddLine({ key, value, condition: {} }), 'write');
  for (const [at, key] of KEYS.entries()) {
    expect(await read(`get_base64 ${toBase64(key)}`)).toMatchObject({ index: 3 * at + 3, log: { key } });
    expect(await read(`history_base64 ${toBase64(key)} 1 --before ${3 * at + 3}`)).toMatchObject({
      logs: [{ index: 3 * at + 2 }],
      next: 3 * at + 2,
    });
  }
  await expect(read('get none')).rejects.toMatchObject({ code: 'NOT_FOUND' });
  expect(await read('history none')).toEqual({ logs: [], next: null });
});

test('a line with LF is refused, and a value keeps its CRs', async () => {
  await start();
  await expect(add('1\ninfo')).rejects.toMatchObject({ code: 'BAD_ARGUMENT' });
  expect(await add('1\rinfo\r')).toMatchObject({ index: 1, log: { value: { value: '1\rinfo\r' } } });
});

test('commands wait for a node that starts', async () => {
  const requests = sendAll();
  let answered = 0;
  for (const answer of requests) void answer.finally(() => answered++);
  await pause(STARTS_MS);
  expect(answered).toBe(0);
  await start();
  expect((await Promise.all(requests))[0]).toMatchObject({ state: 'leader' });
});

test('commands fail when the node has not started in time', async () => {
  const since = performance.now();
  await expectAllFail(
    sendAll(),
    `the node of this prompt has not started within ${START_MS_MAX} ms: wait, or switch nodes with use N`,
  );
  expect(performance.now() - since).toBeGreaterThan(START_MS_MAX);
});

test('commands fail at once when the node ends during its start, or does not run', async () => {
  const message = 'the node of this prompt does not answer: start it, or switch nodes with use N';
  const requests = sendAll();
  await pause(STARTS_MS);
  running = false;
  await expectAllFail(requests, message);
  await expectAllFail(sendAll(), message);
});

test('pollInfo fails at once while the node starts, whereas a command waits', async () => {
  const poll = expect(remote.pollInfo()).rejects.toMatchObject({ code: 'NODE_UNREACHABLE' });
  const command = remote.send('info', 'inspect');
  expect(await Promise.race([poll.then(() => 'the poll'), command.then(() => 'the command')])).toBe(
    'the poll',
  );
  await start();
  expect(await remote.pollInfo()).toMatchObject({ state: 'leader' });
  await command;
});

test('polls and reads do not wait for an earlier push', async () => {
  const node = new FakeNode();
  socket = await CommandSocket.open(directory, { node }, () => undefined);
  node.hold();
  const requests = [add(), read('list 1 1'), remote.pollInfo()];
  await until(30_000, 'all three are at work', () => (node.waiting === 3 ? true : undefined));
  node.release();
  await Promise.all(requests);
});

test('commands are held back until a listening node serves', async () => {
  serving = false;
  await start();
  const requests = Promise.all(sendAll());
  expect(await Promise.race([requests, pause(STARTS_MS, 'waiting')])).toBe('waiting');
  expect(node.options).toEqual([]);
  serving = true;
  await requests;
  expect(node.options).toHaveLength(1);
});
