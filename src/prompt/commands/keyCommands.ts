/** The commands that read by key, `get` and `history`, and the syntax of their lines. */
import type { LogHistory } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { LIST_ENTRIES_DEFAULT } from '../../limits/reads';
import { renderEntry } from '../render/render';
import { renderLogs } from '../render/renderTables';
import type { Command } from './Command';
import { entryJson, listJson } from './entryJson';
import { fromBase64, readKey } from './addWords';
import { wholeNumber } from './wholeNumber';

export const get: Command<string, LogEntry> = {
  name: 'get',
  usage: 'get KEY',
  summary: 'show the last log of this key',
  details: 'Put a KEY with spaces in double quotes. A quorum confirms that the key has no later log.',
  effect: 'lookup',
  parse: parseGet,
  run: async ({ node }, key) => {
    const entry = await node.getDb().getEntry().latest(key);
    if (entry === null)
      throw new RequestError(
        'NOT_FOUND',
        'there is no log of this key yet: get_log shows a log by its index',
      );
    return entry;
  },
  json: entryJson,
  render: renderEntry,
};

export const history: Command<HistoryWords, LogHistory> = {
  name: 'history',
  usage: 'history KEY [COUNT] [--before INDEX]',
  summary: 'show the last logs of this key, the latest first',
  details: `COUNT is ${LIST_ENTRIES_DEFAULT} by default, and at most ${PAGE_LOGS_MAX}. --before INDEX shows only older logs: use it to get the next page.`,
  effect: 'lookup',
  options: { valued: ['--before'], comeLast: true },
  parse: parseHistory,
  run: ({ node }, { key, count, before }) =>
    node
      .getDb()
      .getEntry()
      .history(key, { limit: count, ...(before !== null && { before }) }),
  json: listJson,
  render: ({ logs }, style) => (logs.length === 0 ? 'no logs found for this key' : renderLogs(logs, style)),
  caveats: ({ floor }) => trimmedNote(floor),
  note: ({ next }) => (next === null ? null : `older ones: --before ${next}`),
};

/** The note that is shown below the logs of a key, if the Raft log is trimmed. */
export function trimmedNote(floor: number | undefined): string[] {
  return floor === undefined
    ? []
    : [`the logs up to ${floor} are trimmed: this key may have had earlier ones`];
}

/** `get` and `history` with the key in base64, for keys that a line cannot contain. */
export const exactKeyCommands: readonly Command[] = [
  { ...get, name: 'get_base64', usage: 'get_base64 KEY', parse: (text) => decodedKey(parseGet(text)) },
  {
    ...history,
    name: 'history_base64',
    usage: 'history_base64 KEY [COUNT] [--before INDEX]',
    parse: (text) => {
      const words = parseHistory(text);
      return { ...words, key: decodedKey(words.key) };
    },
  },
];

export interface HistoryWords {
  readonly key: string;
  readonly count: number;
  /** Only logs before the one with this index; null: all. */
  readonly before: number | null;
}

/** Parses the text after `get`: a key, which may be in double quotes. @throws RequestError BAD_ARGUMENT */
function parseGet(text: string): string {
  const { key, rest } = keyAndRest(text, 'get KEY');
  if (rest !== '') throw badArgument('get needs one key: get KEY; put a key with spaces in double quotes');
  return key;
}

/**
 * Parses the text after `history`: a key, an optional count, and an optional `--before` with an index.
 *
 * @throws RequestError BAD_ARGUMENT
 */
function parseHistory(text: string): HistoryWords {
  const { key, rest } = keyAndRest(text, history.usage);
  const [, count, before] = /^(?:(\d+) *)?(?:--before[ =]+(\d+))?$/.exec(rest) ?? [];
  if (rest !== '' && count === undefined && before === undefined)
    throw badArgument(`history takes a key and an optional count: ${history.usage}`);
  return {
    key,
    count: count === undefined ? LIST_ENTRIES_DEFAULT : numberIn(count, PAGE_LOGS_MAX, 'the count'),
    before: before === undefined ? null : numberIn(before, Number.MAX_SAFE_INTEGER, '--before'),
  };
}

function keyAndRest(text: string, usage: string): { key: string; rest: string } {
  const { key, end } = readKey(text, usage);
  if (key === '' || /^ *--before(?: |=|$)/.test(text)) throw badArgument(`a key is missing: ${usage}`);
  if (end < text.length && text[end] !== ' ')
    throw badArgument(`put a space after the key’s closing ": ${usage}`);
  return { key, rest: text.slice(end).trim() };
}

function numberIn(digits: string, max: number, what: string): number {
  const number = wholeNumber(digits);
  if (number !== null && number <= max) return number;
  const most = max === Number.MAX_SAFE_INTEGER ? '2^53 - 1' : String(max);
  throw badArgument(`${what} of history must be a whole number from 1 to ${most}`);
}

/** @throws RequestError BAD_ARGUMENT */
function decodedKey(base64: string): string {
  const key = fromBase64(base64);
  if (key !== null) return key;
  throw badArgument('the key must be UTF-8 in base64');
}
