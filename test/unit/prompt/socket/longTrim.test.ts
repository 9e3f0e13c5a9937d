import { Socket } from 'node:net';
import type { Trimmed } from '../../../../src/api';
import type { CommandNode } from '../../../../src/prompt/commands/Command';
import { NodeClient } from '../../../../src/cli/local/NodeClient';
import { CommandSocket, SOCKET_IDLE_MS_MAX } from '../../../../src/prompt/socket/CommandSocket';
import { temporaryFolder } from '../../../support/temporaryFolder';

afterEach(() => jest.useRealTimers().restoreAllMocks());

test('both ends of a socket wait for a long trim, and the idle connection is closed afterwards', async () => {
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
  const socket = await CommandSocket.open(directory, { node: { trim } as CommandNode }, () => undefined);
  const client = await NodeClient.connect(directory);
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate'] });
  expect(await client.request('trim 5 --yes')).toEqual({ floor: 5 });
  expect(passIdleTime().destroyed).toBe(true);
  jest.useRealTimers();
  client.close();
  await socket.stop();
});
