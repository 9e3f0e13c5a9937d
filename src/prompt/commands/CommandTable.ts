/** The commands of a node, and the functions that find one for a line and parse its arguments. */
import { toError } from '../../shared/errors';
import { badArgument, RequestError, UnknownFieldsError } from '../../shared/requestErrors';
import { consumerProblem } from '../../text/consumerProblem';
import { quoted } from '../../text/escapeControls';
import { PAGE_LOGS_MAX } from '../../shared/limits';
import { LIST_ENTRIES_DEFAULT } from '../../limits/reads';
import type { NodeInfo } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import { renderEntry, renderHelp, renderInfo, type HelpResult, renderProblem } from '../render/render';
import { renderList, renderStatus, type LogList } from '../render/renderTables';
import { entryJson, listJson } from './entryJson';
import { erase } from './eraseCommand';
import { parseErrorHelp } from './errorHelp';
import { exactKeyCommands, get, history } from './keyCommands';
import { lineWarning, type StoredWords } from './lineWarning';
import { listLogs, parseCount } from './logLists';
import { optionMistake } from './optionMistake';
import { kvDelete, kvGet, kvList, kvPut } from './pairCommands';
import { isPairCommand, KV } from './pairWords';
import { tail } from './tailCommands';
import { transaction } from './transactionCommand';
import { trim } from './trimCommand';
import { parseAddLine, parseConditionalAdd, parseExactAdd, type AddWords } from './addWords';
import {
  clusterAdvice,
  nearestName,
  JoinedCommands,
  separatorAdvice,
  isProgram,
  shellAdvice,
  spaceAdvice,
  withPlainSpaces,
} from './suggestions';
import type { ClusterStatus, Command, PromptCommand } from './Command';
import { wholeNumber } from './wholeNumber';

const addLog: Command<AddWords, LogEntry> = {
  name: 'add_log',
  usage: 'add_log KEY VALUE…',
  summary: 'store a log; VALUE is the rest of the line',
  details:
    'It returns when the log is on the disks of a majority. Put a KEY with spaces in double quotes. VALUE is stored as typed, including any quotes. To store a word that is an option, such as --ttl, put -- before KEY.',
  effect: 'write',
  options: { wordsBeforeValue: 1 },
  parse: parseAddLine,
  // The node picks the nonce, since it knows the nonces of all its inputs.
  run: ({ node }, { key, value, condition }) => node.logApi.push(key, { value }, condition),
  json: entryJson,
  render: renderEntry,
  warning: warningFor,
};

const addLogIf: Command<AddWords, LogEntry> = {
  ...addLog,
  name: 'add_log_if',
  usage: 'add_log_if INDEX KEY VALUE…',
  summary: 'store a log only if the last log has this index',
  details:
    'Use it to add a log only if nobody has added one since you read up to INDEX. Give 0 for an empty log. Otherwise it fails with CONDITION_FAILED, which reports the last index.',
  parse: (text) => parseConditionalAdd('add_log_if', text),
};

const addLogIfKey: Command<AddWords, LogEntry> = {
  ...addLog,
  name: 'add_log_if_key',
  usage: 'add_log_if_key INDEX KEY VALUE…',
  summary: 'store a log only if KEY’s last log has this index',
  details:
    'Use it to change KEY only if nobody has changed it since you read it. Give 0 for a new key. Otherwise it fails with CONDITION_FAILED, which reports the key’s last index. If the log was trimmed and has no log of KEY, TRIMMED reports the floor: give that as INDEX.',
  parse: (text) => parseConditionalAdd('add_log_if_key', text),
};

/**
 * Like `add_log`, for keys and values that a line cannot contain, such as an empty value, or one with several
 * lines.
 */
const addBase64: Command<AddWords, LogEntry> = {
  ...addLog,
  name: 'add_base64',
  usage: 'add_base64 KEY VALUE [[key] INDEX]',
  summary:
    'like add_log, with KEY and VALUE in base64; with INDEX like add_log_if; with key INDEX like add_log_if_key',
  parse: parseExactAdd,
  warning: () => null,
};

const getLog: Command<number, LogEntry> = {
  name: 'get_log',
  usage: 'get_log INDEX',
  summary: 'show the log with this index',
  details: 'Indexes are 1, 2, 3, … without gaps. Only committed logs are shown.',
  effect: 'read',
  parse: (text) => parseIndex(text, 'get_log needs the index of a log', getLog.usage),
  run: async ({ node }, index) => {
    const entry = await node.getDb().getEntry().get(index);
    if (entry === null)
      throw new RequestError('NOT_FOUND', `there is no log ${index} yet: info shows the last index`);
    return entry;
  },
  json: entryJson,
  render: renderEntry,
};

const list: Command<{ from: number; count: number }, LogList> = {
  name: 'list',
  usage: 'list FROM [COUNT]',
  summary: 'show the logs from this index on',
  details: `COUNT is ${LIST_ENTRIES_DEFAULT} by default, and at most ${PAGE_LOGS_MAX}.`,
  effect: 'lookup',
  parse: parseFromAndCount,
  run: ({ node, logs }, { from, count }) => listLogs(node, from, count, logs),
  json: listJson,
  render: renderList,
};

const info: Command<undefined, NodeInfo> = {
  name: 'info',
  usage: 'info',
  summary: 'show this node, its leader and its peers',
  details:
    'If the log was trimmed, floor is the index of the last trimmed log. If nothing can be committed, the last lines say why and what to do.',
  effect: 'inspect',
  parse: parseNothing,
  run: ({ node }) => node.getDb().getState().getInfo(),
  render: renderInfo,
};

const status: Command<undefined, ClusterStatus> = {
  name: 'status',
  usage: 'status',
  summary: 'show all members, one per line, as this node sees them',
  details:
    'Each line shows the member’s role, whether it is reachable (and if not, why), how many entries it is behind the leader, and how far its clock is from this node’s. Further lines name the members that are not done with an erasure, and consumers that are in trouble.',
  effect: 'inspect',
  parse: parseNothing,
  run: async (context) => {
    if (context.status !== undefined) return context.status();
    const state = context.node.getDb().getState();
    const [members, { level = 0 }] = await Promise.all([state.getStatus(), state.getInfo()]);
    const consumers = await context.node.consumers?.recent();
    const problem = consumers && consumerProblem(consumers);
    return { members, level, ...(problem !== undefined && { consumerProblem: problem }) };
  },
  render: ({ members, level, consumerProblem: problem }, style) =>
    renderStatus(members, style, level) + (problem === undefined ? '' : `\n${renderProblem(problem, style)}`),
};

const help: PromptCommand<string, HelpResult> = {
  name: 'help',
  synonyms: ['?'],
  usage: 'help [NAME]',
  summary: 'list the commands, or explain a command or an error code; help errors lists all codes',
  effect: 'inspect',
  runsInPrompt: true,
  parse: (text) => withPlainSpaces(text).trim(),
  run: ({ commands = COMMANDS }, word) => Promise.resolve(helpOf(word, commands)),
  render: renderHelp,
};

const exit: PromptCommand<undefined, Record<string, never>> = {
  name: 'exit',
  synonyms: ['quit'],
  usage: 'exit',
  summary: 'stop the node, after all earlier commands have finished',
  effect: 'exit',
  runsInPrompt: true,
  parse: parseNothing,
  run: () => Promise.resolve({}),
  render: () => '',
};

/**
 * The result of `help`. It needs no node.
 *
 * @param word the argument of `help`; '' if there is none
 * @throws RequestError BAD_ARGUMENT when the word is neither a command nor a code.
 */
export function helpOf(word: string, commands: readonly Command[] = COMMANDS): HelpResult {
  const one = [...commands, ...FOR_PROGRAMS].filter((each) =>
    word === KV ? isPairCommand(each.name) : isNamed(each, word),
  );
  if (one.length > 0)
    return {
      commands: one.map(({ name, usage, summary, details = '' }) => ({ name, usage, summary, details })),
    };
  if (isProgram(word))
    throw badArgument(`${word} is a program: run npx mokka-cluster ${word} --help at a shell`);
  const names = commands.map(({ name }) => name);
  const errors = parseErrorHelp(word, names);
  if (errors !== null) return { errors };
  return { commands: commands.map(({ name, usage, summary }) => ({ name, usage, summary })) };
}

/** All commands of a node, in the order in which help shows them. */
export const COMMANDS: readonly Command[] = [
  addLog,
  getLog,
  list,
  tail,
  get,
  history,
  addLogIf,
  addLogIfKey,
  { ...kvPut, warning: warningFor },
  kvGet,
  { ...kvDelete, warning: warningFor },
  kvList,
  transaction,
  trim,
  erase,
  info,
  status,
  help,
  exit,
];

/** Commands for programs. Every input accepts them, and no list shows them. */
const FOR_PROGRAMS: readonly Command[] = [addBase64, ...exactKeyCommands];

/** Recognises commands in the rest of a line. */
export const JOINED = new JoinedCommands([...COMMANDS, ...FOR_PROGRAMS].map(({ name }) => name));

function warningFor(given: StoredWords, text: string): string | null {
  return lineWarning(given, text, JOINED);
}

/** For 0.8.0: the hidden commands with which its shell begins a program. */
const EARLIER_SHELL =
  /^(?:backup_head(?:_all)?|(?:cluster|change)_members|key_page|http_address|tail_base64)$/;

/** The longest part of an unknown command that the answer repeats, in characters. */
const NAME_SHOWN_MAX = 64;

/** The parts of a line: the command's name, and the text after the next space, unchanged. */
export interface SplitLine {
  readonly name: string;
  readonly text: string;
}

/**
 * Splits a line; null when it has only spaces and tabs, and is skipped. Spaces before the name are ignored,
 * and so is a byte-order mark. A file from an editor may begin with one, and joined files may have them
 * anywhere.
 */
export function splitLine(line: string): SplitLine | null {
  const first = splitWord(line);
  const second = first?.name === KV ? splitWord(first.text) : null;
  return second === null ? first : { name: `${KV} ${second.name}`, text: second.text };
}

function splitWord(line: string): SplitLine | null {
  let start = 0;
  while (line[start] === ' ' || line[start] === '\t' || line[start] === BYTE_ORDER_MARK) start++;
  if (start === line.length) return null;
  // A no-break space before the name becomes a part of it, so that the error can name that cause.
  let end = start + 1;
  while (end < line.length && line[end] !== ' ' && line[end] !== NO_BREAK_SPACE) end++;
  return { name: line.slice(start, end), text: line.slice(end + 1) };
}

/**
 * The command with this name.
 *
 * @throws RequestError BAD_COMMAND when there is none.
 */
export function findCommand(name: string, commands: readonly Command[] = COMMANDS): Command {
  for (const command of commands) if (isNamed(command, name)) return command;
  for (const command of FOR_PROGRAMS) if (isNamed(command, name)) return command;
  // That shell would blame the node for a BAD_COMMAND.
  if (EARLIER_SHELL.test(name))
    throw badArgument('the shell is of an earlier release than this node: upgrade it, or use --url');
  const names = commands.map((each) => each.name);
  throw unknownCommand(name, names, shellAdvice(name, names));
}

/**
 * Parses the text after a command's name.
 *
 * @throws RequestError BAD_ARGUMENT. It names a wrong separator or option as the likely cause.
 */
export function parseArguments(command: Command, text: string): unknown {
  try {
    return command.parse(text);
  } catch (thrown) {
    if (!(thrown instanceof RequestError)) throw thrown;
    const message = explainRefusal(command, text, thrown);
    if (message === thrown.message) throw thrown;
    throw thrown instanceof UnknownFieldsError
      ? new UnknownFieldsError(thrown.unknownFields, message)
      : new RequestError(thrown.code, message);
  }
}

/** A value may have special spaces. So they count as a cause only if plain ones change the result. */
function explainRefusal(command: Command, text: string, error: RequestError): string {
  const spaces = spaceAdvice(text);
  const plainRefusal = spaces === null ? error.message : refusalOf(command, withPlainSpaces(text));
  if (spaces !== null && plainRefusal === null) return spaces;
  const option = error instanceof UnknownFieldsError ? null : optionMistake(command, text);
  const advice = plainRefusal === error.message ? separatorAdvice(text) : spaces;
  return (option ?? error.message) + (advice === null ? '' : `; ${advice}`);
}

/** Why a command refuses these arguments; null if it takes them. */
function refusalOf(command: Command, text: string): string | null {
  try {
    command.parse(text);
    return null;
  } catch (thrown) {
    return toError(thrown).message;
  }
}

export function isCommand(name: string): boolean {
  return [...COMMANDS, ...FOR_PROGRAMS].some((each) => isNamed(each, name));
}

function isNamed({ name, synonyms }: Command, word: string): boolean {
  return name === word || synonyms?.includes(word) === true;
}

/** The error for an unknown command, with its `cause` if that is known, or else a guess from these names. */
export function unknownCommand(
  name: string,
  names: readonly string[],
  cause: string | null = null,
): RequestError {
  if (name.includes('\0'))
    return new RequestError(
      'BAD_COMMAND',
      'the line has NUL characters, so it may be UTF-16: send it in UTF-8',
    );
  // The names of the `kv` commands are too similar for a guess: `kv set` is nearest to `kv get`.
  const isOfPairs = name === KV || name.startsWith(`${KV} `);
  const nearest = name.length <= NAME_SHOWN_MAX && !isOfPairs ? nearestName(name, names) : null;
  const choice = isOfPairs ? names.filter(isPairCommand) : names;
  const guess = nearest === null ? `use one of ${choice.join(', ')}` : `did you mean ${nearest}?`;
  // A plain space would not help in the middle of a name.
  const isInName = withPlainSpaces(name).replace(/\b \b/, '') === nearest;
  const advice =
    cause ?? separatorAdvice(name) ?? (isInName ? null : spaceAdvice(name)) ?? clusterAdvice(name) ?? guess;
  return new RequestError('BAD_COMMAND', `there is no command ${quoted(shownName(name))}: ${advice}`);
}

/** A command's name for an answer, cut if it is long. */
export function shownName(name: string): string {
  return name.length <= NAME_SHOWN_MAX ? name : `${name.slice(0, NAME_SHOWN_MAX)}…`;
}

/** Some keyboards type this instead of a space, and text copied from web pages contains it. */
const NO_BREAK_SPACE = '\u00a0';
const BYTE_ORDER_MARK = '\ufeff';

/** Parses the index that a command needs. The error says whether it is missing or malformed. */
function parseIndex(text: string, need: string, usage: string): number {
  const index = wholeNumber(text);
  if (index !== null) return index;
  const limit = /^ *\d{16,} *$/.test(text) ? ' to 2^53 - 1' : '';
  const form = isBlankText(text) ? '' : `, as one whole number from 1${limit}`;
  throw badArgument(`${need}${form}: ${usage}`);
}

function parseFromAndCount(text: string): { from: number; count: number } {
  const [first = '', second, ...others] = text.split(' ').filter((word) => word !== '');
  const from = parseIndex(first, 'list needs the index of the first log to show', list.usage);
  if (others.length > 0) throw badArgument(`list takes at most two arguments: ${list.usage}`);
  return { from, count: second === undefined ? LIST_ENTRIES_DEFAULT : parseCount(second, 'list') };
}

function isBlankText(text: string): boolean {
  return !/[^ \t]/.test(text);
}

function parseNothing(text: string): undefined {
  if (!isBlankText(text)) throw badArgument('this command takes no arguments: type its name alone');
}
