import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { eachLine } from '../../../../src/cli/lines/eachLine';
import { SOCKET_NAME } from '../../../../src/cli/socket/CommandSocket';
import { findCluster } from '../../../../src/cli/transfer/findCluster';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { runInProcess } from '../../../support/processes/runInProcess';

/** As a node of 0.3.0, it knows `info`, and none of the later commands. */
const node = createServer((socket) =>
  eachLine(socket, (line) => {
    const answer =
      line === 'info'
        ? { ok: true, result: { committedIndex: 1, identity: 'a'.repeat(32) } }
        : { ok: false, error: { code: 'BAD_COMMAND', message: 'there is no command' } };
    socket.write(`${JSON.stringify(answer)}\n`);
  }),
);

let directory: string;
beforeAll(async () => {
  directory = temporaryFolder();
  mkdirSync(join(directory, 'node-0'));
  await once(node.listen(join(directory, 'node-0', SOCKET_NAME)), 'listening');
});
afterAll(async () => {
  await once(node.close(), 'close');
});

test.each(['tail --key a', 'tail --follow --key a', 'tail --follow --from 1 --key a'])(
  '%s at a node of an earlier release names that cause',
  async (words) => {
    const { status, stderr } = await runInProcess(words.split(' '), { env: { DATA_DIR: directory } });
    expect([status, stderr]).toEqual([2, expect.stringMatching(/before 0.4.0.*--url/)]);
  },
);

test('import and export beside nodes of an earlier release name that cause', async () => {
  await expect(findCluster({}, { DATA_DIR: directory })).rejects.toThrow(/an earlier release.*--url/);
});

test('kv at a node of an earlier release names that cause', async () => {
  const { status, stderr } = await runInProcess(['kv', 'put', 'a', 'b'], { env: { DATA_DIR: directory } });
  expect([status, stderr]).toEqual([18, expect.stringContaining('before 0.5.0, which has no pairs')]);
});

test('transaction at a node of an earlier release names that cause', async () => {
  const words = ['transaction', '{"conditions":[]}'];
  const { status, stderr } = await runInProcess(words, { env: { DATA_DIR: directory } });
  expect([status, stderr]).toEqual([18, expect.stringContaining('before 0.6.0, which has no transactions')]);
});
