import type { NodeInfo } from '../../api';
import type { LogList } from '../render/renderTables';
import type { Command, CommandContext } from './Command';
import type { TailedLog } from './logLists';
import { isReserved } from '../../shared/consumers/records';
import { badArgument } from '../../shared/requestErrors';
import { findCommand } from './CommandTable';

/** The node that runs a prompt's commands, in this process or in another one. */
export interface CommandTarget extends Pick<CommandContext, 'commands' | 'load'> {
  /** Runs a command, when the prompt's queue starts it. */
  readonly run: (command: Command, given: unknown) => Promise<unknown>;
}

/** Runs commands on a node in this process. */
export function localTarget(context: CommandContext): CommandTarget {
  return { ...context, run: (command, given) => command.run(context, given) };
}

export function infoOf(target: CommandTarget): Promise<NodeInfo> {
  return target.run(findCommand('info'), undefined) as Promise<NodeInfo>;
}

/**
 * Follows the log of a prompt's node, or one key of it. A prompt follows only new logs, so it can afford to
 * read them all and filter by key itself.
 */
export function sourceOf(target: CommandTarget, key?: string): TailedLog {
  return {
    committedIndex: async () => (await infoOf(target)).committedIndex,
    list: async (from, count) => {
      if (isReserved(key ?? '')) throw badArgument('follow this key at a shell, with tail --follow --key');
      const { logs, next } = (await target.run(findCommand('list'), { from, count })) as LogList;
      return { logs: logs.filter(({ log }) => key === undefined || log.key === key), next };
    },
  };
}
