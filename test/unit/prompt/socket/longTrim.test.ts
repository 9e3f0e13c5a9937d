import { Socket } from 'node:net';
import type { Trimmed } from '../../../../src/api';
import type { CommandNode } from '../../../../src/prompt/commands/Command';
import { once } from 'node:events';
import { LINE_SOCKET_NAME } from '../../../../src/prompt/socket/socketNames';
import { localSockets } from '../../../../src/system/localSockets';
import { LineSocket, SOCKET_IDLE_MS_MAX } from '../../../../src/prompt/socket/LineSocket';
import { temporaryFolder } from '../../../support/temporaryFolder';

afterEach(() => jest.useRealTimers().restoreAllMocks());

test('the line socket waits for a long trim, and the idle connection is closed afterwards', async () => {
  const idleTimers = jest.spyOn(Socket.prototype, 'setTimeout');
  const passIdleTime = (): Socket => {
    const accepted = idleTimers.mock.contexts.at(-1) as Socket;
    jest.advanceTimersByTime(SOCKET_IDLE_MS_MAX);
    accepted.emit('timeout');
    return accepted;
  };
  const trim = (floor: number): Promise<Trimmed> => {
    passIdleTime();
    return Promise.resolve({ floor });
  };
  const directory = temporaryFolder();
  const socket = await LineSocket.open(directory, { node: { trim } as CommandNode }, () => undefined);
  const client = await localSockets.connect(directory, LINE_SOCKET_NAME);
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
  client.write('trim 5 --yes\n');
  expect(JSON.parse(String(await once(client, 'data')))).toMatchObject({ result: { floor: 5 } });
  expect(passIdleTime().destroyed).toBe(true);
  jest.useRealTimers();
  client.destroy();
  await socket.stop();
});
