import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { NodeClient, NodeUnreachableError, whyUnreachable } from '../../../../src/cli/local/NodeClient';
import { describeOneOfMany } from '../../../../src/client/answers/answers';
import { StartError } from '../../../../src/shared/errors';
import { localSockets } from '../../../../src/system/localSockets';
import { CLIENT_PROBE_MS_MAX, CLIENT_SILENT_MS, LINE_BYTES_MAX } from '../../../../src/limits/prompt';
import { SOCKET_NAME } from '../../../../src/prompt/socket/CommandSocket';
import { temporaryFolder } from '../../../support/temporaryFolder';

let directory: string;
let server: Server;
let answer: (socket: Socket) => void;

beforeEach((done) => {
  directory = temporaryFolder();
  // A client that has gone resets the connection if data are still in flight.
  server = createServer((socket) => socket.on('error', () => undefined).on('data', () => answer(socket)));
  server.listen(join(directory, SOCKET_NAME), done);
});
afterEach((done) => {
  jest.useRealTimers();
  jest.restoreAllMocks();
  server.close(done);
});

test('accepts an answer that is longer than the longest input line', async () => {
  const result = 'v'.repeat(LINE_BYTES_MAX + 1);
  answer = (socket) => socket.write(`${JSON.stringify({ command: 'list', ok: true, result })}\n`);
  const client = await NodeClient.connect(directory);
  expect(await client.request('list 1')).toBe(result);
  client.close();
});

test('a truncated answer fails with NodeUnreachableError', async () => {
  answer = (socket) => socket.end('{"command":"info","ok":true,"res');
  const client = await NodeClient.connect(directory);
  await expect(client.request('info')).rejects.toThrow(NodeUnreachableError);
  client.close();
});

test.each([0, 41])('CONDITION_FAILED is thrown with the last index %d', async (lastIndex) => {
  const error = { code: 'CONDITION_FAILED', message: 'the log ends elsewhere', lastIndex };
  answer = (socket) => socket.write(`${JSON.stringify({ command: 'add_log_if', ok: false, error })}\n`);
  const client = await NodeClient.connect(directory);
  await expect(client.request('add_log_if 7 key value')).rejects.toMatchObject(error);
  client.close();
});

test('UNKNOWN_OUTCOME with a last index does not become CONDITION_FAILED', async () => {
  const error = { code: 'UNKNOWN_OUTCOME', message: 'in doubt', lastIndex: 4 };
  answer = (socket) => socket.end(`${JSON.stringify({ command: 'kv', ok: false, error })}\n`);
  const client = await NodeClient.connect(directory);
  await expect(client.request('kv put key value')).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' });
  client.close();
});

test('a request succeeds although the machine was suspended during the probe of its node', async () => {
  let first: Socket | undefined;
  const done = `${JSON.stringify({ command: 'add_log', ok: true, result: 1 })}\n`;
  answer = (socket) => {
    first ??= socket;
    if (socket === first) return;
    // Both processes are held, longer than a silent node has.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, CLIENT_PROBE_MS_MAX + 100);
    setTimeout(() => {
      socket.write(done);
      first?.write(done);
    });
  };
  const client = await NodeClient.connect(directory);
  expect(await client.request('add_log super test')).toBe(1);
  client.close();
});

test('TRIMMED is thrown with the floor', async () => {
  const error = { code: 'TRIMMED', message: 'the log was trimmed', floor: 41 };
  answer = (socket) => socket.write(`${JSON.stringify({ command: 'get_log', ok: false, error })}\n`);
  const client = await NodeClient.connect(directory);
  await expect(client.request('get_log 7')).rejects.toMatchObject(error);
  client.close();
});

test('a node’s message is set apart in a message about many, since it may state an outcome', async () => {
  const error = { code: 'BUSY', message: 'nothing was stored' };
  answer = (socket) => socket.write(`${JSON.stringify({ command: 'kv', ok: false, error })}\n`);
  using client = await NodeClient.connect(directory);
  expect(await client.request('kv delete a').catch(describeOneOfMany)).toBe(
    'one request failed (nothing was stored)',
  );
});

test('a client that is disposed is closed', async () => {
  const client = await NodeClient.connect(directory);
  client[Symbol.dispose]();
  expect(client.closed).toBe(true);
});

test('a node of another user is not said to be stopped', () => {
  const refused = Object.assign(new Error('connect EACCES'), { code: 'EACCES' });
  expect(whyUnreachable('data/node-0', refused)).toMatch(/^data\/node-0 belongs to another user: /);
  expect(whyUnreachable('data/node-0', new Error('connect ENOENT'))).toMatch(
    /^no node runs on data\/node-0 /,
  );
});

test('a connection that fails for want of TMPDIR says so, and not that no node runs', () => {
  expect(whyUnreachable(directory, new StartError('STORE_FAILED', 'set TMPDIR'))).toBe('set TMPDIR');
});

describe('a node that admits no client in time, as a held one on Windows,', () => {
  function holdNode(): void {
    answer = () => undefined;
    const silent = Object.assign(new Error('the pipe is silent'), { code: 'ETIMEDOUT' });
    jest.spyOn(localSockets, 'connect').mockRejectedValue(silent);
  }

  test('is reported as running but not answering', async () => {
    holdNode();
    await expect(NodeClient.connect(directory)).rejects.toThrow('is running but does not answer');
  });

  test('fails a waiting command at the first probe', async () => {
    const client = await NodeClient.connect(directory);
    holdNode();
    jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
    const failed = jest.fn();
    client.request('info').catch(failed);
    await jest.advanceTimersByTimeAsync(CLIENT_SILENT_MS);
    client.close();
    expect(String(failed.mock.calls)).toContain('is running but does not answer');
  });
});
