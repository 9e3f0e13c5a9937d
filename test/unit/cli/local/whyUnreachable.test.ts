import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { resultOf } from '../../../../src/cli/local/localNodes';
import { otherNodesAdvice } from '../../../../src/cli/local/runningNodes';
import { whyUnreachable } from '../../../../src/cli/local/whyUnreachable';
import { PrivateSocket } from '../../../../src/prompt/socket/PrivateSocket';
import { LINE_SOCKET_NAME } from '../../../../src/prompt/socket/socketNames';
import { StartError } from '../../../../src/shared/errors';
import { text } from '../../../../src/shared/shapes';
import { CALM_INFO } from '../../../support/fakes/calmInfo';
import { FakeHttpNode } from '../../../support/fakes/FakeHttpNode';
import { openRoutes } from '../../../support/fakes/openRoutes';
import { runInProcess } from '../../../support/processes/runInProcess';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { findCluster } from '../../../../src/cli/transfer/findCluster';

const failure = (code?: string) => Object.assign(new Error('it failed'), { code });

test.each([
  [failure('EACCES'), 'wrong', 'belongs to another user'],
  [new StartError('STORE_FAILED', 'set TMPDIR'), 'wrong', 'set TMPDIR'],
  [failure(), 'down', 'is running but does not answer'],
  [failure('ECONNRESET'), 'down', 'ended the connection'],
  [failure('ENOENT'), 'down', 'no node runs'],
])('%j makes a local node %s: "%s"', async (error, state, words) => {
  const directory = join(temporaryFolder(), 'node-0');
  expect(await whyUnreachable(directory, error)).toEqual({
    state,
    cause: expect.stringContaining(words) as string,
  });
});

test('a node with only the socket for lines is of an earlier release, and does not count as down', async () => {
  const directory = temporaryFolder();
  using cleanup = new DisposableStack();
  const lines = cleanup.adopt(new PrivateSocket(directory, LINE_SOCKET_NAME), (socket) => socket.close());
  await lines.open((client) => client.destroy());
  await expect(resultOf(directory, '/v1/status', text)).rejects.toThrow('runs an earlier release');
});

test('a node with both sockets is of no earlier release, and is not offered in place of itself', async () => {
  const directory = join(temporaryFolder(), 'node-0');
  await using cleanup = new AsyncDisposableStack();
  cleanup.adopt(await openRoutes(directory), (socket) => socket.stop());
  expect(await whyUnreachable(directory, failure('ENOENT'))).toMatchObject({ state: 'down' });
  expect(await otherNodesAdvice(directory)).toBe('');
});

test('a command for a stopped node names the node that runs, and a program uses that one', async () => {
  const env = { DATA_DIR: temporaryFolder() };
  mkdirSync(join(env.DATA_DIR, 'node-0'));
  const socket = await openRoutes(join(env.DATA_DIR, 'node-2'));
  expect(await runInProcess(['info'], { env })).toEqual({
    status: 1,
    stderr: expect.stringContaining('use --node 2') as string,
  });
  expect((await findCluster({}, env)).endpoints).toEqual([join(env.DATA_DIR, 'node-2')]);
  await socket.stop();
});

test('health names the failed checks, and the problem with its controls escaped', async () => {
  const env = { DATA_DIR: temporaryFolder() };
  const node = new FakeHttpNode();
  node.info = { ...CALM_INFO, leader: null, problem: 'a\x1b[2J' };
  const socket = await openRoutes(join(env.DATA_DIR, 'node-0'), {}, node);
  expect(await runInProcess(['health'], { env })).toEqual({
    status: 1,
    stdout: expect.stringMatching(/^not ok, these checks failed: leader known.*\na[ -~]+$/) as string,
  });
  expect(await runInProcess(['health', '--live'], { env })).toEqual({ status: 0, stdout: 'ok' });
  await socket.stop();
});
