/** The command `tail`, for all logs or for those of one key. */
import type { ClusterNode, LogHistory } from '../../api';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { LIST_ENTRIES_DEFAULT } from '../../limits/reads';
import { badArgument, TrimmedError } from '../../shared/requestErrors';
import type { Style } from '../render/render';
import { renderLogs, type LogList } from '../render/renderTables';
import { readKey } from './addWords';
import type { Command, CommandContext } from './Command';
import { listJson } from './entryJson';
import { trimmedNote } from './keyCommands';
import { oneByOne, parseCount, tailLogs } from './logLists';

const KEY_USAGE = 'tail [N] --key KEY';

export interface TailWords {
  readonly count: number;
  /** The key whose logs are shown; null: all keys. */
  readonly key: string | null;
}

/** The result of `tail`. Only `tail --key` sets `key` and `floor`. */
export interface TailedList extends LogList {
  readonly key?: string;
  /** The logs up to this index are trimmed, and may have been of this key. */
  readonly floor?: number;
}

export const tail: Command<TailWords, TailedList> = {
  name: 'tail',
  usage: 'tail [N]',
  summary: 'show the last logs; at a node’s prompt, keep showing new ones until a key is pressed',
  details: `N is ${LIST_ENTRIES_DEFAULT} by default, and at most ${PAGE_LOGS_MAX}. ${KEY_USAGE} shows only the logs of this key.`,
  effect: 'lookup',
  options: {
    valued: ['--key'],
    advice: 'at a terminal’s prompt, tail follows the log by itself; at a shell, use tail --follow',
  },
  parse: parseTail,
  run: (context, { count, key }) =>
    key === null ? tailLogs(context.node, count, context.logs) : tailOfKey(context, key, count),
  json: listJson,
  render: renderTail,
  caveats: ({ floor }) => trimmedNote(floor),
  follow: ({ next, key }) => ({ from: next, key }),
};

/**
 * Parses an optional count, and an optional `--key` with a key, in either order.
 *
 * @throws RequestError BAD_ARGUMENT
 */
function parseTail(text: string): TailWords {
  const option = /(?:^| )--key(?:[ =]|$)/.exec(text);
  if (option === null) return { count: countIn(text), key: null };
  const rest = text.slice(option.index + option[0].length);
  const { key, end } = readKey(rest, KEY_USAGE);
  if (key === '') throw badArgument(`a key is missing: ${KEY_USAGE}`);
  const after = rest.slice(end);
  if (!/^( +\d+)? *$/.test(after))
    throw badArgument(`${KEY_USAGE} takes one key; put a key with spaces in double quotes`);
  return { count: countIn(text.slice(0, option.index) + after), key };
}

function countIn(text: string): number {
  return /[^ \t]/.test(text) ? parseCount(text, 'tail') : LIST_ENTRIES_DEFAULT;
}

async function tailOfKey(
  { node, logs = oneByOne(node) }: CommandContext,
  key: string,
  count: number,
): Promise<TailedList> {
  const next = (await logs.lastIndex()) + 1;
  const { logs: latest, floor } = await historyBefore(node, key, count, next);
  return { logs: latest.toReversed(), next, key, ...(floor !== undefined && { floor }) };
}

/**
 * Reads the last logs of a key before an index. TRIMMED becomes an empty result with the floor, since a tail
 * does not fail even if all logs are trimmed.
 */
async function historyBefore(
  node: ClusterNode,
  key: string,
  limit: number,
  before: number,
): Promise<LogHistory> {
  try {
    return await node.getDb().getEntry().history(key, { limit, before });
  } catch (thrown) {
    if (!(thrown instanceof TrimmedError)) throw thrown;
    return { logs: [], next: null, floor: thrown.floor };
  }
}

function renderTail({ logs, next, key }: TailedList, style: Style): string {
  if (logs.length > 0) return renderLogs(logs, style);
  if (key !== undefined) return 'no logs found for this key';
  return next > 1 ? `all logs before ${next} are trimmed, or are records of consumers` : 'no log yet';
}
