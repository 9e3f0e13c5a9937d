import type { NodeInfo } from '../../api';
import { RequestError } from '../../errors';
import { FollowedNode } from '../client/FollowedNode';
import { NodeClient, NodeUnreachableError } from '../client/NodeClient';
import { connectToChosen } from '../client/runningNodes';
import { followLogs } from '../commands/logLists';
import type { CommandRunner } from './CommandRunner';

/** Sends commands to the node of this machine that has this data directory. */
export function socketRunner(directory: string): CommandRunner {
  return {
    run: async ({ command, line }, signal) => {
      const client = await connectToChosen(directory);
      signal.addEventListener('abort', () => client.close());
      try {
        signal.throwIfAborted();
        return await client.send(line);
      } catch (thrown) {
        if (command.effect === 'write' && thrown instanceof NodeUnreachableError && thrown.sent)
          throw new RequestError('UNKNOWN_OUTCOME', `${thrown.message}; it may or may not be committed`);
        throw thrown;
      } finally {
        client.close();
      }
    },
    // On the connection of an add, the answer would wait for that of the add.
    info: async () => {
      const client = await NodeClient.connect(directory);
      try {
        return (await client.request('info')) as NodeInfo;
      } finally {
        client.close();
      }
    },
    follow: async ({ line }, following, signal) => {
      const { from, show, notify } = following;
      const node = new FollowedNode(directory, notify, signal, following);
      try {
        const { logs, next } = from === null ? await node.logsOf(line) : { logs: [], next: from };
        show(logs);
        await followLogs(node, next, show, signal);
      } finally {
        node.close();
      }
    },
  };
}
