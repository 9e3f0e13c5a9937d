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
import { escapeControls } from '../../text/escapeControls';
import type { ParsedCommand } from '../../prompt/commands/Command';
import { erase, eraseWords } from '../../prompt/commands/eraseCommand';
import { trimmedNote } from '../../prompt/commands/keyCommands';
import { inspectEarlierNode, isEarlierRelease } from '../local/earlierNode';
import { ClusterOverHttp } from '../remote/ClusterOverHttp';
import { stdoutJson } from '../process/stdout';
import { requireOwnStdin, type Cluster } from '../remote/remoteCluster';
import type { CommandHelp } from '../../prompt/render/render';
import { renderLogs } from '../../prompt/render/renderTables';
import { endedWait, reportWhyWaiting } from '../../prompt/commands/WaitingWrites';
import {
  isConditionalAdd,
  NO_PUSH,
  parseCondition,
  storesItsWords,
  toBase64,
} from '../../prompt/commands/addWords';
import { isPairCommand, KV, type PairCommandName } from '../../prompt/commands/pairWords';
import type { TailedList, TailWords } from '../../prompt/commands/tailCommands';
import { TRANSACTION } from '../../prompt/commands/transactionCommand';
import { trim, trimQuestion, type TrimWords } from '../../prompt/commands/trimCommand';
import { chosenNode } from './chosenNode';
import { PrefixDeletion } from './PrefixDeletion';
import type { Output, Shell } from './Program';
import { resultPrinter } from './resultPrinter';
import { shellHelp } from './shellHelp';
import { readPairWords, printPairs } from './shellPairs';
import type { OneShot } from './shellWords';
import { requireOneCluster } from './urlVariable';
import { valueFromInput } from './valueFromInput';
import { warnOfRecordChange } from './warnOfRecordChange';
import type { Pair } from '../../api';

const ENDED_READ = 'interrupted before the node answered';
const ENDED_ERASURE =
  'you ended the wait; the erasure may be committed, and the members then go on: run the command again to be sure';

const IRREVERSIBLE: ReadonlySet<string | undefined> = new Set([trim.name, erase.name]);

interface OneShotEnvironment extends Shell {
  /** Ends a `tail` that follows, and every wait. */
  readonly signal: AbortSignal;
  /** Whether the result is text for a terminal. Only then are the records of consumers guarded. */
  readonly isForPerson: boolean;
}

/** Runs one command on a running node. `programs` are listed by its help. */
export async function runOneShot(
  shot: OneShot,
  shell: Shell,
  programs: readonly CommandHelp[],
): Promise<Output> {
  const [name] = shot.words;
  const plain =
    storesItsWords(name) || isPairCommand(name) || name === TRANSACTION ? null : parseCommand(shot);
  if (plain?.command.name === 'help') return helpHere(plain, shell, programs);
  if (plain?.command === trim && !(plain.given as TrimWords).yes) throw await questionOf(plain, shot, shell);
  // The next two calls read files, and may block on a pipe. So signals are caught only afterwards, or Ctrl-C
  // would do nothing.
  const cluster = chosenNode(shot.choice, shell.env);
  const transaction =
    name === TRANSACTION ? await (await import('./shellTransaction')).readTransaction(shot) : null;
  const isForPerson = shell.outIsTerminal === true && !shot.json;
  const environment = { ...shell, isForPerson, signal: shell.catchSignals() };
  if (plain !== null && shot.follow) return follow(cluster, plain, shot, environment);
  const deletedPrefix = name === 'kv delete' ? shot.prefix : undefined;
  if (IRREVERSIBLE.has(name) || deletedPrefix !== undefined)
    await requireOneCluster(shot.choice, cluster, shell.env, environment.signal).finally(() => {
      if (environment.signal.aborted)
        throw new RequestError('NODE_UNREACHABLE', `${ENDED_READ}; nothing was changed`);
    });
  if (deletedPrefix !== undefined) {
    using node = new ClusterOverHttp(cluster);
    return await new PrefixDeletion(node, deletedPrefix, shell, environment.signal).run(shot);
  }
  if (isPairCommand(name)) return answerOfPairs(cluster, name, shot, environment);
  return answer(cluster, transaction ?? plain ?? (await parseAdd(shot, environment)), shot, environment);
}

/**
 * The refusal of a trim without --yes. It comes from a node, which knows the consumers. If no node answers,
 * it still has the same exit status.
 */
async function questionOf(parsed: ParsedCommand, shot: OneShot, shell: Shell): Promise<RequestError> {
  const done = new AbortController();
  let question = trimQuestion(parsed.given as TrimWords, null);
  const request = async (): Promise<void> => {
    const cluster = chosenNode(shot.choice, shell.env);
    await requireOneCluster(shot.choice, cluster, shell.env, done.signal);
    await new ClusterOverHttp(cluster, done.signal).run(parsed).catch((thrown: unknown) => {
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
  cluster: Cluster,
  name: PairCommandName,
  shot: OneShot,
  environment: OneShotEnvironment,
): Promise<Output> {
  const given = await readPairWords(name, shot, environment.signal);
  if (name !== 'kv list' || given.limit !== undefined) {
    const output = await answer(cluster, { command: findCommand(name), given }, shot, environment);
    return name === 'kv delete' && /[/*]$/.test(given.key) ? { ...output, warnings: [ONE_KEY_NOTE] } : output;
  }
  using node = new ClusterOverHttp(cluster);
  await waitFor(printPairs(node, given, environment, shot.json), null, environment);
  return {};
}

async function answer(
  cluster: Cluster,
  parsed: ParsedCommand,
  { json, pairOptions, isConfirmed }: OneShot,
  environment: OneShotEnvironment,
): Promise<Output> {
  const { command } = parsed;
  if (environment.isForPerson) await warnOfRecordChange(parsed, environment);
  using node = new ClusterOverHttp(cluster);
  const work = node.run(parsed).catch((thrown: unknown) => ofEarlierNode(cluster, command.name, thrown));
  const result = await waitFor(work, command.effect === 'write' ? cluster : null, environment).catch(
    (thrown: unknown) => {
      const mayBeErased = command === erase && isConfirmed === true && environment.signal.aborted;
      throw mayBeErased ? new RequestError('UNKNOWN_OUTCOME', ENDED_ERASURE) : thrown;
    },
  );
  const status = command.status && { status: command.status(result) };
  if (json) return { result, ...status };
  if (pairOptions?.raw === true) return { text: (result as Pair).value };
  const print = resultPrinter(environment, command.name);
  print((style) => command.render(result, style));
  return { warnings: command.caveats?.(result) ?? [], ...status };
}

/** For 0.8.0: the result of `info` or `status` at a local node of that release. Otherwise it rethrows. */
async function ofEarlierNode(
  { isLocal, endpoints: [directory = ''] }: Cluster,
  name: string,
  thrown: unknown,
): Promise<unknown> {
  if (isLocal && (name === 'info' || name === 'status') && (await isEarlierRelease(directory)))
    return inspectEarlierNode(directory, name);
  throw thrown;
}

/** `help` works without a node. The user may need it to find out why no node runs. */
function helpHere(
  { command, given }: ParsedCommand,
  { style }: Shell,
  programs: readonly CommandHelp[],
): Output {
  const word = given as string;
  const program = programs.find(({ name }) => name === word);
  const details = `See ${word} --help for details.`;
  const result = program
    ? { commands: [{ name: word, usage: program.usage, summary: program.summary, details }] }
    : helpOf(word);
  // At a shell, a command has more options than at a prompt, so its help is longer.
  const text =
    isCommand(word) || word === KV ? shellHelp(word, style, programs) : command.render(result, style);
  return { lines: [text], result };
}

/**
 * Parses a command before it is sent to a node. So a wrong command has its own exit status, even if no node
 * runs.
 */
function parseCommand({ words, key, prefix, isConfirmed = false }: OneShot): ParsedCommand {
  if (words[0] === erase.name) {
    const texts = prefix === undefined ? words.slice(1) : [prefix];
    return { command: erase, given: eraseWords(texts, prefix !== undefined, isConfirmed) };
  }
  if (key === '') throw badArgument('a key is missing: tail [N] --key KEY');
  const line = lineOf(words);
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
  const given = parseArguments(command, split.text);
  return { command, given: key === undefined ? given : { ...(given as TailWords), key } };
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
  { signal }: OneShotEnvironment,
): Promise<ParsedCommand> {
  const command = findCommand(name);
  const condition = isConditionalAdd(name) ? parseCondition(name, words.shift() ?? '') : {};
  const [key, ...rest] = words;
  if (key === undefined || rest.length === 0)
    throw badArgument(
      `${name} needs a key and a value: ${command.usage}; - reads the value from stdin, "" is an empty one`,
    );
  const readsStdin = rest.length === 1 && rest[0] === '-';
  if (readsStdin) requireOwnStdin(choice);
  const value = readsStdin ? await valueFromInput(process.stdin, signal) : rest.join(' ');
  // Throws when key or value are too large, as the node would, but before they are sent.
  encodePayload({ id: NO_PUSH, key, value });
  return { command, given: { key, value, condition } };
}

/** Waits for some work, or until the user ends the wait. `writesTo`: the cluster, if the work writes. */
async function waitFor(
  work: Promise<unknown>,
  writesTo: Cluster | null,
  { err, signal }: OneShotEnvironment,
): Promise<unknown> {
  const interrupted = new Promise<never>((_resolve, reject) => {
    const end = (): void => reject(writesTo ? endedWait() : new RequestError('NODE_UNREACHABLE', ENDED_READ));
    signal.addEventListener('abort', end, { once: true });
  });
  using cleanup = new DisposableStack();
  if (writesTo !== null) {
    // A client of its own, which does not give up with the write's.
    const state = cleanup.use(new ClusterOverHttp(writesTo)).getDb().getState();
    cleanup.defer(reportWhyWaiting(() => state.getInfo(), err));
  }
  return await Promise.race([work, interrupted]);
}

/**
 * Shows existing and new logs, one line for each, until Ctrl-C or SIGTERM. It keeps waiting while the node
 * does not answer.
 */
async function follow(
  cluster: Cluster,
  parsed: ParsedCommand,
  { json, from, identity, key, prefix }: OneShot,
  environment: OneShotEnvironment,
): Promise<Output> {
  const { out, err, drained, signal } = environment;
  const print = resultPrinter(environment, parsed.command.name);
  const show = (entry: LogEntry): void =>
    json ? out(stdoutJson(entry)) : print((style) => renderLogs([entry], style));
  using node = new ClusterOverHttp(cluster, signal, (why) =>
    err(escapeControls(`${why}; waiting for ${cluster.isLocal ? 'this' : 'a'} node (Ctrl-C to stop)`)),
  );
  try {
    if (from === null && prefix === undefined) {
      const first = (await node.run(parsed)) as TailedList;
      trimmedNote(first.floor).forEach((note) => err(note));
      first.logs.forEach(show);
      from = first.next;
    }
    const keys = key === undefined ? { keyPrefix: prefix ?? '' } : { key };
    for await (const entry of node.client.follow({ from: from ?? 'end', identity, ...keys, signal })) {
      show(entry);
      // Otherwise the logs for a slow reader would pile up in this process.
      await drained(signal);
    }
  } catch (thrown) {
    if (!signal.aborted) throw thrown;
  }
  return {};
}
