import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { whyUnreachable } from '../../../../src/cli/local/whyUnreachable';
import { StartError } from '../../../../src/shared/errors';
import { CALM_INFO } from '../../../support/fakes/calmInfo';
import { FakeHttpNode } from '../../../support/fakes/FakeHttpNode';
import { openRoutes } from '../../../support/fakes/openRoutes';
import { runInProcess } from '../../../support/processes/runInProcess';
import { temporaryFolder } from '../../../support/temporaryFolder';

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

test('a command for a stopped node names the node that runs, and export uses that one', async () => {
  const env = { DATA_DIR: temporaryFolder() };
  mkdirSync(join(env.DATA_DIR, 'node-0'));
  const socket = await openRoutes(join(env.DATA_DIR, 'node-2'));
  expect(await runInProcess(['info'], { env })).toEqual({
    status: 1,
    stderr: expect.stringContaining('use --node 2') as string,
  });
  expect(await runInProcess(['export', '--key', 'k'], { env })).toMatchObject({ status: 0 });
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
