import type { NodeInfo } from '../../api';
import type { LogList } from '../render/renderTables';
import type { Command, CommandContext } from './Command';
import { listLogs, type TailedLog } from './logLists';
import { isReserved } from '../../shared/consumers/records';
import { badArgument } from '../../shared/requestErrors';

/** The node that runs a prompt's commands, in this process or in another one. */
export interface CommandTarget extends Pick<CommandContext, 'commands' | 'load'> {
  /** Runs a command, when the prompt's queue starts it. */
  readonly run: (command: Command, given: unknown) => Promise<unknown>;
  readonly info: () => Promise<NodeInfo>;
  /** Reads at most `count` logs from an index on, for a `tail` that shows new logs. */
  readonly list: (from: number, count: number) => Promise<LogList>;
}

/** Runs commands on a node in this process. */
export function localTarget(context: CommandContext): CommandTarget {
  return {
    ...context,
    run: (command, given) => command.run(context, given),
    info: () => context.node.getDb().getState().getInfo(),
    list: (from, count) => listLogs(context.node, from, count),
  };
}

/**
 * Follows the log of a prompt's node, or one key of it. A prompt follows only new logs, so it can afford to
 * read them all and filter by key itself.
 */
export function sourceOf(target: CommandTarget, key?: string): TailedLog {
  return {
    committedIndex: async () => (await target.info()).committedIndex,
    list: async (from, count) => {
      if (isReserved(key ?? '')) throw badArgument('follow this key at a shell, with tail --follow --key');
      const { logs, next } = await target.list(from, count);
      return { logs: logs.filter(({ log }) => key === undefined || log.key === key), next };
    },
  };
}
