import { join } from 'node:path';
import { identityOf, membersOf } from '../../../../src/cli/local/localNodes';
import { runningNodesIn } from '../../../../src/cli/local/runningNodes';
import { chosenNode } from '../../../../src/cli/shell/chosenNode';
import { requireOneCluster } from '../../../../src/cli/shell/urlVariable';
import { TestServer } from '../../../support/fakes/FakeHttpNode';

jest.mock('../../../../src/cli/local/localNodes');
jest.mock('../../../../src/cli/local/runningNodes');

/** Two nodes run in `data`. The server at MOKKA_URL is of another cluster. */

const NODES = ['node-0', 'node-1'].map((name) => join('data', name));

let opened: TestServer;
beforeAll(async () => {
  opened = await TestServer.open();
  opened.node.info = { ...opened.node.info, identity: 'a'.repeat(32) };
  jest.mocked(runningNodesIn).mockResolvedValue(NODES);
  jest.mocked(identityOf).mockResolvedValue('b'.repeat(32));
  jest.mocked(membersOf).mockResolvedValue([]);
});
afterAll(() => opened.close());

function chosen(variables: NodeJS.ProcessEnv) {
  const env = { MOKKA_URL: opened.server.address, ...variables };
  return requireOneCluster({}, chosenNode({}, env), env);
}

test('a trim beside another cluster is refused only if a variable names that cluster', async () => {
  const env = { MOKKA_TOKEN: 'token-of-admin' };
  await expect(chosen(env)).resolves.toBeUndefined();
  await expect(chosen({ ...env, DATA_DIR: 'data' })).rejects.toThrow('Nothing was changed');
});

test('a trim whose token may not read goes to MOKKA_URL, where it gets its own error', async () => {
  await expect(chosen({ MOKKA_TOKEN: 'token-of-append', DATA_DIR: 'data' })).resolves.toBeUndefined();
});
