import type { NodeInfo } from '../../api';
import { RequestError } from '../../errors';
import { FollowedNode } from '../local/FollowedNode';
import { NodeClient, NodeUnreachableError } from '../local/NodeClient';
import { SharedConnection } from '../local/SharedConnection';
import { trimmedNote } from '../commands/keyCommands';
import { followLogs } from '../commands/logLists';
import { isPairCommand, type PairWords } from '../commands/pairWords';
import { exactTail, type TailedList } from '../commands/tailCommands';
import type { CommandRunner } from './CommandRunner';

/** Sends commands to the node of this machine that has this data directory. */
export function socketRunner(directory: string): CommandRunner {
  const connections = new WeakMap<AbortSignal, SharedConnection>();
  return {
    run: async ({ command, line, given }, signal) => {
      const shared = connections.get(signal) ?? new SharedConnection(directory, signal);
      connections.set(signal, shared);
      try {
        return await shared.request(line);
      } catch (thrown) {
        if (command === exactTail && thrown instanceof RequestError) checkKnowsKeys(thrown);
        if (isPairCommand(command.name) && thrown instanceof RequestError)
          checkKnowsPairs(thrown, given as PairWords);
        if (command.effect === 'write' && thrown instanceof NodeUnreachableError && thrown.sent)
          throw new RequestError('UNKNOWN_OUTCOME', `${thrown.message}; it may or may not be committed`);
        throw thrown;
      }
    },
    // `info` gets its own connection. On the shared one, its answer would queue behind that of a waiting add.
    info: async () => {
      const client = await NodeClient.connect(directory);
      try {
        return (await client.request('info')) as NodeInfo;
      } finally {
        client.close();
      }
    },
    follow: async ({ line }, following, signal) => {
      const { from, prefix, show, notify } = following;
      const node = new FollowedNode(directory, notify, signal, following);
      try {
        const first: TailedList =
          from === null ? await node.logsOf(line) : { logs: [], next: await node.indexOf(from) };
        trimmedNote(first.floor).forEach((note) => notify(note));
        if (prefix === undefined) await show(first.logs);
        const showSelected: typeof show = (logs) =>
          show(logs.filter(({ log }) => log.key.startsWith(prefix ?? '')));
        await followLogs(node, first.next, showSelected, signal);
      } catch (thrown) {
        if (following.key !== undefined && thrown instanceof RequestError) checkKnowsKeys(thrown);
        throw thrown;
      } finally {
        node.close();
      }
    },
  };
}

/**
 * For earlier releases: their nodes do not know the commands behind `tail --key`.
 *
 * @throws RequestError BAD_COMMAND
 */
function checkKnowsKeys({ code }: { readonly code: string }): void {
  if (code === 'BAD_COMMAND')
    throw new RequestError(
      'BAD_COMMAND',
      'the node runs an earlier release, which has no tail --key: upgrade it, or give its HTTP address with --url',
    );
}

/** For earlier releases: their nodes do not know `kv`, or its newer options. @throws RequestError */
function checkKnowsPairs({ code, message }: RequestError, { identity }: PairWords): void {
  const lacksOption = message.startsWith('there is no such option');
  if (lacksOption && identity !== undefined)
    throw new RequestError(
      'CHANGE_REFUSED',
      'the node runs an earlier release, which has no --identity; nothing was stored: upgrade all members',
    );
  if (lacksOption)
    throw new RequestError(
      'BAD_COMMAND',
      'the node runs an earlier release, which has no --ttl; nothing was stored: upgrade all members',
    );
  if (code === 'BAD_COMMAND')
    throw new RequestError(
      'BAD_COMMAND',
      'the node runs an earlier release, which has no pairs: upgrade all members',
    );
}
