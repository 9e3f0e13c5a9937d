import type { NodeInfo } from '../../api';
import { RequestError } from '../../shared/requestErrors';
import { FollowedNode } from '../local/FollowedNode';
import { NodeClient, NodeUnreachableError } from '../local/NodeClient';
import { SharedConnection } from '../local/SharedConnection';
import { trimmedNote } from '../../prompt/commands/keyCommands';
import { followLogs } from '../../prompt/commands/logLists';
import type { TailedList } from '../../prompt/commands/tailCommands';
import type { CommandRunner } from './CommandRunner';

/** Sends commands to the node of this machine that has this data directory. */
export function socketRunner(directory: string): CommandRunner {
  const connections = new WeakMap<AbortSignal, SharedConnection>();
  return {
    run: async ({ command, line }, signal) => {
      const shared = connections.get(signal) ?? new SharedConnection(directory, signal);
      connections.set(signal, shared);
      try {
        return await shared.request(line);
      } catch (thrown) {
        if (command.effect === 'write' && thrown instanceof NodeUnreachableError && thrown.sent)
          throw new RequestError('UNKNOWN_OUTCOME', {
            cause: thrown.message,
            outcome: 'it may or may not be committed',
            advice: 'look for it before you try again',
          });
        throw thrown;
      }
    },
    // `info` gets its own connection. On the shared one, its answer would queue behind that of a waiting add.
    info: async () => {
      using client = await NodeClient.connect(directory);
      return (await client.request('info')) as NodeInfo;
    },
    follow: async ({ line }, following, signal) => {
      const { from, prefix, show, notify } = following;
      using node = new FollowedNode(directory, notify, signal, following);
      const first: TailedList =
        from === null ? await node.logsOf(line) : { logs: [], next: await node.indexOf(from) };
      trimmedNote(first.floor).forEach((note) => notify(note));
      if (prefix === undefined) await show(first.logs);
      const showSelected: typeof show = (logs) =>
        show(logs.filter(({ log }) => log.key.startsWith(prefix ?? '')));
      await followLogs(node, first.next, showSelected, signal);
    },
  };
}
