import { existsSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { LineSocket } from '../../../../src/prompt/socket/LineSocket';
import { localSockets } from '../../../../src/system/localSockets';
import { FakeNode } from '../FakeNode';
import { temporaryFolder } from '../../../support/temporaryFolder';
import { LINE_SOCKET_NAME } from '../../../../src/prompt/socket/socketNames';

let directory: string;
beforeEach(() => (directory = temporaryFolder()));

const context = { node: new FakeNode() };
const open = (): Promise<LineSocket> => LineSocket.open(directory, context, () => undefined);

test('a second socket in a directory is refused until the first one is stopped', async () => {
  const first = await open();
  await expect(open()).rejects.toMatchObject({ code: 'STORE_FAILED' });
  expect(existsSync(join(directory, LINE_SOCKET_NAME))).toBe(true);
  await first.stop();
  const second = await open();
  await first.stop();
  expect(existsSync(join(directory, LINE_SOCKET_NAME))).toBe(true);
  await second.stop();
});

test('a client that is admitted after the stop is closed', async () => {
  const listen = jest.spyOn(localSockets, 'listen');
  await (await open()).stop();
  const admit = listen.mock.calls[0]?.[3];
  listen.mockRestore();
  const client = new Socket();
  admit?.(client);
  expect(client.destroyed).toBe(true);
});
