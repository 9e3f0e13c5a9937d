import type { NodeInfo } from '../../api';
import { explainRefusal, type FeatureName } from '../../client/answers/nodeFeatures';
import { RequestError } from '../../errors';
import { FollowedNode } from '../local/FollowedNode';
import { NodeClient, NodeUnreachableError } from '../local/NodeClient';
import { SharedConnection } from '../local/SharedConnection';
import { trimmedNote } from '../commands/keyCommands';
import { followLogs } from '../commands/logLists';
import { isPairCommand, type PairWords } from '../commands/pairWords';
import { exactTail, type TailedList } from '../commands/tailCommands';
import { TRANSACTION } from '../commands/transactionWords';
import { trim, type TrimWords } from '../commands/trimCommand';
import type { CommandRunner, ParsedCommand } from './CommandRunner';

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
        if (command.effect === 'write' && thrown instanceof NodeUnreachableError && thrown.sent)
          throw new RequestError(
            'UNKNOWN_OUTCOME',
            `${thrown.message}; it may or may not be committed: look for it before you try again`,
          );
        // For earlier releases: a node of 0.6.0 does not know --force, and trims past consumers without it.
        const isRefused = thrown instanceof RequestError && thrown.code === 'BAD_ARGUMENT';
        if (isRefused && command === trim && isForced(given as TrimWords))
          return shared.request(line.replace(' --force', ''));
        throw explainRefusal(thrown, featuresOf(command, given));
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
      const { from, prefix, show, showFirst, notify } = following;
      const node = new FollowedNode(directory, notify, signal, following);
      try {
        const first: TailedList =
          from === null ? await node.logsOf(line) : { logs: [], next: await node.indexOf(from) };
        trimmedNote(first.floor).forEach((note) => notify(note));
        if (prefix === undefined) await (showFirst?.(first) ?? show(first.logs));
        const showSelected: typeof show = (logs) =>
          show(logs.filter(({ log }) => log.key.startsWith(prefix ?? '')));
        await followLogs(node, first.next, showSelected, signal);
      } catch (thrown) {
        throw explainRefusal(thrown, following.key === undefined ? [] : ['keyFilter']);
      } finally {
        node.close();
      }
    },
  };
}

function isForced({ yes, force }: TrimWords): boolean {
  return yes && force;
}

/** For earlier releases: the features that a command needs of a node. */
function featuresOf(command: ParsedCommand['command'], given: unknown): FeatureName[] {
  if (command === exactTail) return ['keyFilter'];
  if (command.name === TRANSACTION) return ['transactions'];
  if (!isPairCommand(command.name)) return [];
  if (command.effect !== 'write') return ['pairReads'];
  // A node of 0.5.0 does not say which option it has refused.
  return ['pairWrites', (given as PairWords).ttlMs === undefined ? 'writeIdentity' : 'ttl'];
}
