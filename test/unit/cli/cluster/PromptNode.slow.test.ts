import { setTimeout as pause } from 'node:timers/promises';
import type { CommandSocket } from '../../../../src';
import { PromptNode } from '../../../../src/cli/cluster/PromptNode';
import { inspectNode } from '../../../../src/cli/local/inspectNode';
import { toBase64 } from '../../../../src/prompt/commands/addWords';
import { findCommand } from '../../../../src/prompt/commands/CommandTable';
import { FakeHttpNode } from '../../../support/fakes/FakeHttpNode';
import { openRoutes } from '../../../support/fakes/openRoutes';
import { KEYS } from '../../../support/storage/logFixture';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { until } from '../../../support/until';

/** Shorter than users have it. */
const START_MS_MAX = 2500;
const STARTS_MS = 300;

let directory: string;
let running: boolean;
let remote: PromptNode;
let socket: CommandSocket | null;
let node: FakeHttpNode;

beforeEach(() => {
  directory = temporaryFolder();
  running = true;
  socket = null;
  remote = new PromptNode(
    directory,
    { isRunning: () => running, isServing: () => socket !== null },
    START_MS_MAX,
  );
});
afterEach(async () => {
  remote.close();
  await socket?.stop(0);
});

async function start(): Promise<void> {
  node = new FakeHttpNode();
  socket = await openRoutes(directory, {}, node);
}

function run(name: string, text = '') {
  const command = findCommand(name);
  return remote.run({ command, given: command.parse(text) });
}

/** Each kind of command, typed at once. */
const sendAll = () => [run('info'), run('status'), run('list', '1 1'), run('add_log', 'key value')];

async function expectAllFail(requests: readonly Promise<unknown>[], message: string): Promise<void> {
  const failure = { status: 'rejected', reason: { code: 'NODE_UNREACHABLE', message } };
  expect(await Promise.allSettled(requests)).toMatchObject(requests.map(() => failure));
}

test('an add passes its condition on to the node', async () => {
  await start();
  await run('add_log_if', '0 key value');
  await run('add_log_if_key', '1 key value');
  expect(node.pushes).toMatchObject([{ options: { ifLast: 0 } }, { options: { ifKeyLast: 1 } }]);
});

test('get and history return the logs of a key with any characters, also of . and ..', async () => {
  await start();
  const keys = [...new Set([...KEYS, '.', '..'])];
  for (const key of keys) for (const value of ['1', '2', '3']) node.add(key, value);
  for (const [at, key] of keys.entries()) {
    expect(await run('get_base64', toBase64(key))).toMatchObject({ index: 3 * at + 3, log: { key } });
    expect(await run('history_base64', `${toBase64(key)} 1 --before ${3 * at + 3}`)).toMatchObject({
      logs: [{ index: 3 * at + 2 }],
      next: 3 * at + 2,
    });
  }
  await expect(run('get', 'none')).rejects.toMatchObject({ code: 'NOT_FOUND' });
});

test('adds and transactions that overlap are stored in the order of their lines', async () => {
  await start();
  const keys = Array.from({ length: 30 }, (_, at) => `k${at}`);
  await Promise.all(
    keys.map((key, at) =>
      at % 4 === 2
        ? run('transaction', JSON.stringify({ logs: [{ key, value: '' }] }))
        : run('add_log', `${key} v`),
    ),
  );
  expect(node.log.map(({ log }) => log.key)).toEqual(keys);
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
  const command = run('info');
  expect(await Promise.race([poll.then(() => 'the poll'), command.then(() => 'the command')])).toBe(
    'the poll',
  );
  await start();
  expect(await remote.pollInfo()).toMatchObject({ state: 'leader' });
  await command;
});

test('polls and reads do not wait for an earlier add', async () => {
  await start();
  const held = Promise.withResolvers<void>();
  node.held = held.promise;
  const added = run('add_log', 'key value');
  await until(30_000, 'the add is at the node', () => node.pushes[0]);
  expect(await Promise.all([run('list', '1 1'), remote.pollInfo()])).toMatchObject([
    { logs: [] },
    { state: 'leader' },
  ]);
  held.resolve();
  await added;
});

test('an add shares the session of an unanswered add, also when an earlier one is answered', async () => {
  await start();
  const [first, second] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  node.held = first.promise;
  const answered = run('add_log', 'a v');
  await until(30_000, 'the first add is at the node', () => node.pushes[0]);
  node.held = second.promise;
  const unanswered = run('add_log', 'b v');
  first.resolve();
  await answered;
  await until(30_000, 'the second add is at the node', () => node.pushes[1]);
  const last = run('add_log', 'c v');
  second.resolve();
  await Promise.all([unanswered, last]);
  const session = node.pushes[0]?.options.session;
  expect(node.pushes).toMatchObject(['a', 'b', 'c'].map((key) => ({ key, options: { session } })));
});

test('a stop of the sockets waits for the answer to an add that the node has taken', async () => {
  await start();
  const held = Promise.withResolvers<void>();
  node.held = held.promise;
  const added = run('add_log', 'key value');
  await until(30_000, 'the add is at the node', () => node.pushes[0]);
  const storedAtStop = socket?.stop(30_000).then(() => node.log.length);
  setImmediate(held.resolve);
  expect(await storedAtStop).toBe(1);
  await added;
});

test.each(['key=a&key=b', 'key=K%F6ln'])('a read of one key by the query %s is refused', async (query) => {
  await start();
  for (const path of ['/v1/key', '/v1/key/log'])
    expect(await inspectNode(directory, `${path}?${query}`)).toMatchObject({ status: 400 });
});
