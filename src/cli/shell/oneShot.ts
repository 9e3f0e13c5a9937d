import type { Pair } from '../../api';
import type { LogEntry } from '../../entry/Entry';
import { encodePayload } from '../../entry/payload';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { TRIM_QUESTION_MS_MAX } from '../../limits/consumers';
import { waitAtMost } from '../../system/waitAtMost';
import {
  findCommand,
  helpOf,
  isCommand,
  parseArguments,
  splitLine,
} from '../../prompt/commands/CommandTable';
import { NodeUnreachableError } from '../local/NodeClient';
import { stdoutJson } from '../process/stdoutJson';
import { requireOwnStdin } from '../remote/remoteCluster';
import type { CommandHelp, HelpResult } from '../../prompt/render/render';
import { renderLogs } from '../../prompt/render/renderTables';
import { endedWait, reportWhyWaiting } from '../../prompt/commands/WaitingWrites';
import {
  exactAddLine,
  isConditionalAdd,
  NO_PUSH,
  parseCondition,
  storesItsWords,
  toBase64,
} from '../../prompt/commands/addWords';
import { isPairCommand, KV, type PairCommandName } from '../../prompt/commands/pairWords';
import { exactTailLine } from '../../prompt/commands/tailCommands';
import { TRANSACTION } from '../../prompt/commands/transactionWords';
import { trim, trimQuestion, type TrimWords } from '../../prompt/commands/trimCommand';
import { chosenNode, type ChosenNode } from './chosenNode';
import type { CommandRunner, ParsedCommand } from './CommandRunner';
import { PrefixDeletion } from './PrefixDeletion';
import type { Output, Shell } from './Program';
import { ResultPrinter } from './ResultPrinter';
import { shellHelp, type HelpRow } from './shellHelp';
import { pairCommand, printPairs, readPairWords } from './shellPairs';
import { readTransaction } from './shellTransaction';
import type { OneShot } from './shellWords';
import { socketRunner } from './socketRunner';
import { warnOfRecordChange } from './warnOfRecordChange';
import { checkedNode } from './urlVariable';
import { valueFromInput } from './valueFromInput';

const ENDED_READ = 'interrupted before the node answered';

/** The environment of a command. */
interface OneShotEnvironment extends Shell {
  /** Ends a `tail` that follows, and every wait. */
  readonly signal: AbortSignal;
  /** Whether the result is text for a terminal. Only then are the records of consumers guarded. */
  readonly isForPerson: boolean;
}

/** Runs one command on a running node. `programs` are listed by its help. */
export async function runOneShot(shot: OneShot, shell: Shell, programs: readonly HelpRow[]): Promise<Output> {
  const [name] = shot.words;
  const plain =
    storesItsWords(name) || isPairCommand(name) || name === TRANSACTION ? null : parseCommand(shot);
  if (plain?.command.name === 'help') return helpHere(plain, shell, programs);
  if (plain?.command === trim && !(plain.given as TrimWords).yes) throw await questionOf(plain, shot, shell);
  // The next two calls read files, and may block on a pipe. So signals are caught only afterwards, or Ctrl-C
  // would do nothing.
  const chosen = chosenNode(shot.choice, shell.env);
  const transaction = name === TRANSACTION ? await readTransaction(shot) : null;
  const isForPerson = shell.outIsTerminal === true && !shot.json;
  const environment = { ...shell, isForPerson, signal: shell.catchSignals() };
  // Wrong options are reported before an add waits for its value on stdin.
  const deletedPrefix = name === 'kv delete' ? shot.prefix : undefined;
  const runner = await runnerFor(chosen, shot, name === 'trim' || deletedPrefix !== undefined, environment);
  if (deletedPrefix !== undefined)
    return new PrefixDeletion(runner, deletedPrefix, shell, environment.signal).run(shot);
  if (transaction !== null) return answer(runner, transaction, shot, environment);
  if (isPairCommand(name)) return answerOfPairs(runner, name, shot, environment);
  const parsed = plain ?? (await parseAdd(shot, environment));
  return (shot.follow ? follow : answer)(runner, parsed, shot, environment);
}

/**
 * The refusal of a trim without --yes. It comes from a node, which knows the consumers. If no node answers,
 * it still has the same exit status.
 */
async function questionOf(parsed: ParsedCommand, shot: OneShot, shell: Shell): Promise<RequestError> {
  const done = new AbortController();
  let question = trimQuestion(parsed.given as TrimWords, null);
  const request = async (): Promise<void> => {
    const { signal } = done;
    const runner = await runnerFor(chosenNode(shot.choice, shell.env), shot, true, { ...shell, signal });
    await runner.run(parsed, signal).catch((thrown: unknown) => {
      if (thrown instanceof RequestError && thrown.code === 'BAD_ARGUMENT') question = thrown;
    });
  };
  await waitAtMost(
    TRIM_QUESTION_MS_MAX,
    request().catch(() => undefined),
  );
  done.abort();
  return question;
}

const ONE_KEY_NOTE = 'note: this deletes only that one key: for all that begin with a text, use --prefix';

async function answerOfPairs(
  runner: CommandRunner,
  name: PairCommandName,
  shot: OneShot,
  environment: OneShotEnvironment,
): Promise<Output> {
  const given = await readPairWords(name, shot, environment.signal);
  if (name !== 'kv list' || given.limit !== undefined) {
    const output = await answer(runner, pairCommand(name, given), shot, environment);
    return name === 'kv delete' && /[/*]$/.test(given.key) ? { ...output, warnings: [ONE_KEY_NOTE] } : output;
  }
  await waitFor(
    (done) => printPairs(runner, given, { ...environment, json: shot.json }, done),
    null,
    environment,
  );
  return {};
}

async function answer(
  runner: CommandRunner,
  parsed: ParsedCommand,
  { json, pairOptions }: OneShot,
  environment: OneShotEnvironment,
): Promise<Output> {
  const { command } = parsed;
  if (environment.isForPerson) await warnOfRecordChange(parsed, environment, environment.signal);
  const writer = command.effect === 'write' ? runner : null;
  const result = await waitFor((done) => runner.run(parsed, done), writer, environment);
  if (json) return { result };
  if (pairOptions?.raw === true) return { text: (result as Pair).value };
  new ResultPrinter(environment, command.name).print((style) => command.render(result, style));
  return { warnings: command.caveats?.(result) ?? [] };
}

async function runnerFor(
  unchecked: ChosenNode,
  { choice, follow }: OneShot,
  isIrreversible: boolean,
  { env, signal }: Pick<OneShotEnvironment, 'env' | 'signal'>,
): Promise<CommandRunner> {
  const chosen = await checkedNode(choice, env, isIrreversible, signal, unchecked).finally(() => {
    if (signal.aborted && !follow)
      throw new NodeUnreachableError(`${ENDED_READ}; nothing was changed`, false);
  });
  // The client and TLS are loaded only for a command over HTTP.
  return 'cluster' in chosen
    ? (await import('./httpRunner')).httpRunner(chosen.cluster)
    : socketRunner(chosen.directory);
}

/** `help` works without a node. The user may need it to find out why no node runs. */
function helpHere({ command, line }: ParsedCommand, { style }: Shell, programs: readonly HelpRow[]): Output {
  const word = splitLine(line)?.text.trim() ?? '';
  const program = programs.find(({ name }) => name === word);
  const result: HelpResult = program === undefined ? helpOf(word) : { commands: [rowOf(program)] };
  // At a shell, a command has more options than at a prompt, so its help is longer.
  const text =
    isCommand(word) || word === KV ? shellHelp([word], { style, programs }) : command.render(result, style);
  return { lines: [text], result };
}

function rowOf({ name, usage, summary }: HelpRow): CommandHelp {
  return { name, usage, summary, details: `See ${name} --help for details.` };
}

/**
 * Parses a command before it is sent to a node. So a wrong command has its own exit status, even if no node
 * runs.
 */
function parseCommand({ words, key }: Pick<OneShot, 'words' | 'key'>): ParsedCommand {
  const line = key === undefined ? lineOf(words) : exactTailLine(key, words.slice(1));
  const split = splitLine(line);
  if (split === null) throw new RequestError('BAD_COMMAND', 'a command is missing: --help lists them');
  const command = findCommand(split.name);
  if (command.effect === 'exit')
    throw new RequestError(
      'BAD_COMMAND',
      'exit only works at a node’s prompt: to stop a node from a shell, send it SIGTERM',
    );
  if (line.includes('\n'))
    throw badArgument('an argument contains a line break: only keys and values may have one');
  return { command, line, given: parseArguments(command, split.text) };
}

/**
 * Joins command-line arguments into a line for the prompt's parser. A key is always one argument, whatever
 * characters it contains.
 */
function lineOf([name = '', key, ...rest]: readonly string[]): string {
  const byKey = name === 'get' || name === 'history';
  if (byKey && key !== undefined && !key.startsWith('--'))
    return [`${name}_base64`, toBase64(key), ...rest].join(' ');
  return [name, ...(key === undefined ? [] : [key]), ...rest].join(' ');
}

/**
 * Makes an add from command-line arguments. The first one is the key. The others, or stdin, are the value.
 */
async function parseAdd(
  { words: [name = '', ...words], choice }: OneShot,
  { err, signal }: OneShotEnvironment,
): Promise<ParsedCommand> {
  const command = findCommand(name);
  const condition = isConditionalAdd(name) ? parseCondition(name, words.shift() ?? '') : {};
  const [key, ...rest] = words;
  if (key === undefined || rest.length === 0)
    throw badArgument(
      `${name} needs a key and a value: ${command.usage}; - reads the value from stdin, "" is an empty one`,
    );
  // Storing the word --url was harmless before it became an option, so it is not refused. It gets a note,
  // since the add may go to another cluster than was meant.
  if (words.some((word) => /^--url(=|$)/.test(word)))
    err(`note: --url is stored as a part of this log; to use it as an option, put it before ${name}`);
  const readsStdin = rest.length === 1 && rest[0] === '-';
  if (readsStdin) requireOwnStdin(choice);
  const value = readsStdin ? await valueFromInput(process.stdin, signal) : rest.join(' ');
  // Throws when key or value are too large, as the node would, but before they are sent.
  encodePayload({ id: NO_PUSH, key, value });
  const given = { key, value, condition };
  return { command, line: exactAddLine(given), given };
}

/** Waits for some work, or until the user ends the wait. `writer`: the runner, if the work stores a log. */
async function waitFor(
  work: (done: AbortSignal) => Promise<unknown>,
  writer: CommandRunner | null,
  { err, signal }: OneShotEnvironment,
): Promise<unknown> {
  const writes = writer !== null;
  const interrupted = new Promise<never>((_resolve, reject) => {
    const end = (): void => reject(writes ? endedWait() : new NodeUnreachableError(ENDED_READ, true));
    signal.addEventListener('abort', end, { once: true });
  });
  const done = new AbortController();
  const stopWatching = writes ? reportWhyWaiting(() => writer.info(done.signal), err) : () => undefined;
  try {
    return await Promise.race([work(done.signal), interrupted]);
  } finally {
    stopWatching();
    done.abort();
  }
}

/**
 * Shows existing and new logs, one line for each, until Ctrl-C or SIGTERM. It keeps waiting while the node
 * does not answer.
 */
async function follow(
  runner: CommandRunner,
  parsed: ParsedCommand,
  { json, from, identity, key, prefix }: OneShot,
  environment: OneShotEnvironment,
): Promise<Output> {
  const { out, err, drained, signal } = environment;
  const printer = new ResultPrinter(environment, parsed.command.name);
  const show = (logs: readonly LogEntry[]): Promise<void> => {
    for (const entry of logs)
      if (json) out(stdoutJson(entry));
      else printer.print((style) => renderLogs([entry], style));
    // Otherwise the logs for a slow reader would pile up in this process.
    return drained(signal);
  };
  try {
    await runner.follow(parsed, { from, identity, key, prefix, show, notify: err }, signal);
  } catch (thrown) {
    if (!signal.aborted) throw thrown;
  }
  return {};
}
