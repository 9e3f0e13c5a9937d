import type { Readable } from 'node:stream';
import { RequestError, toError } from '../../errors';
import { escapeControls } from '../../text/escapeControls';
import { encodePayload, type LogEntry } from '../../entry/Entry';
import { findCommand, helpOf, isCommand, parseArguments, splitLine } from '../commands/CommandTable';
import { statusOfCode } from '../commands/errorHelp';
import { NodeUnreachableError } from '../local/NodeClient';
import { stdoutJson } from '../process/stdoutJson';
import { paint, renderError, type CommandHelp, type HelpResult, type Style } from '../render/render';
import { renderLogs } from '../render/renderTables';
import { endedWait, reportWhyWaiting } from '../commands/InterruptibleNode';
import {
  exactAddLine,
  isConditionalAdd,
  parseCondition,
  storesItsWords,
  toBase64,
} from '../commands/addWords';
import { exactTailLine } from '../commands/tailCommands';
import type { CommandRunner, Failure, ParsedCommand, Success } from './CommandRunner';
import { programFailure } from './programFailure';
import { shellHelp, type HelpRow } from './shellHelp';
import type { OneShot } from './shellWords';
import { socketRunner } from './socketRunner';
import { checkedNode } from './urlVariable';
import { valueFromInput } from './valueFromInput';

const ENDED_READ = 'you ended the wait for the node’s answer';

/** A dummy id, for checks that only concern key and value. */
const NO_PUSH = { session: '0'.repeat(16), nonce: 0 };

/** The environment of a command. */
export interface OneShotEnvironment {
  readonly env: NodeJS.ProcessEnv;
  readonly style: Style;
  /** The input for a value of `-`. */
  readonly input: Readable;
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** Resolves when `out` can take more, and rejects when `signal` is aborted first. */
  readonly drained: () => Promise<void>;
  /** Ends a `tail` that follows, and every wait. */
  readonly signal: AbortSignal;
  /** Other programs that can be run at a shell, for help. */
  readonly programs: readonly HelpRow[];
}

/** Runs one command on a running node. Resolves with the exit status. */
export async function runOneShot(shot: OneShot, environment: OneShotEnvironment): Promise<number> {
  try {
    if (shot.help) {
      environment.out(shellHelp(shot.words, environment));
      return 0;
    }
    const plain = storesItsWords(shot.words[0]) ? null : parseCommand(shot);
    if (plain?.command.name === 'help') {
      environment.out(helpHere(plain, shot, environment));
      return 0;
    }
    // Wrong options are reported before an add waits for its value on stdin.
    const runner = await runnerFor(shot, plain?.command.name === 'trim', environment);
    const parsed = plain ?? (await parseAdd(shot.words, environment));
    if (shot.follow) return await follow(runner, parsed, shot, environment);
    const answer = await send(runner, parsed, environment);
    if (!answer.ok) return fail(answer, shot, environment);
    const { command } = parsed;
    environment.out(
      shot.json ? jsonOf(shot.words, answer) : command.render(answer.result, environment.style),
    );
    if (!shot.json) for (const caveat of command.caveats?.(answer.result) ?? []) environment.err(caveat);
    return 0;
  } catch (thrown) {
    return fail(failureOf(toError(thrown)), shot, environment);
  }
}

async function runnerFor(
  { choice, follow }: OneShot,
  isIrreversible: boolean,
  { env, signal }: OneShotEnvironment,
): Promise<CommandRunner> {
  const chosen = await checkedNode(choice, env, isIrreversible, signal).finally(() => {
    if (signal.aborted && !follow)
      throw new NodeUnreachableError(`${ENDED_READ}; nothing was changed`, false);
  });
  // The client and TLS are loaded only for a command over HTTP.
  return 'cluster' in chosen
    ? (await import('./httpRunner')).httpRunner(chosen.cluster)
    : socketRunner(chosen.directory);
}

/** `help` works without a node. The user may need it to find out why no node runs. */
function helpHere(
  { command, line }: ParsedCommand,
  { json, words }: Pick<OneShot, 'json' | 'words'>,
  environment: Pick<OneShotEnvironment, 'style' | 'programs'>,
): string {
  const word = splitLine(line)?.text.trim() ?? '';
  const program = environment.programs.find(({ name }) => name === word);
  const result: HelpResult = program === undefined ? helpOf(word) : { commands: [rowOf(program)] };
  if (json) return jsonOf(words, { ok: true, result });
  // At a shell, a command has more options than at a prompt, so its help is longer.
  return isCommand(word) ? shellHelp([word], environment) : command.render(result, environment.style);
}

function rowOf({ name, usage, summary }: HelpRow): CommandHelp {
  return { name, usage, summary, details: `${name} --help tells the rest.` };
}

/** An error on this side, in the form of a node's answer. */
export function failureOf(thrown: Error): Failure {
  const { code, message } = programFailure(thrown);
  return { ok: false, error: { code, message } };
}

/** Prints a failure, and returns the exit status. */
export function fail(
  failure: Failure,
  { json, words }: Pick<OneShot, 'json' | 'words'>,
  { out, err, style }: Pick<OneShotEnvironment, 'out' | 'err' | 'style'>,
): number {
  const { error } = failure;
  if (json) out(jsonOf(words, failure));
  else if (error.code === 'NODE_UNREACHABLE')
    err(paint(escapeControls(`${error.code}: ${error.message}`), 'red', style));
  else err(renderError(error, style));
  return statusOfCode(error.code);
}

/** The JSON line of an answer. It is like the node's own, but has the name that the user gave the command. */
function jsonOf([name = '']: readonly string[], answer: Success | Failure): string {
  const rest = answer.ok ? { result: answer.result } : { error: answer.error };
  return stdoutJson({ command: name, ok: answer.ok, ...rest });
}

/** Also checks the command on this side. So a wrong command has its own exit status, even if no node runs. */
function parseCommand({ words, key }: Pick<OneShot, 'words' | 'key'>): ParsedCommand {
  const line = key === undefined ? lineOf(words) : exactTailLine(key, words.slice(1));
  const split = splitLine(line);
  if (split === null) throw new RequestError('BAD_COMMAND', 'a command is missing: --help lists them');
  const command = findCommand(split.name);
  if (command.effect === 'exit')
    throw new RequestError(
      'BAD_COMMAND',
      'exit works at the node’s own prompt: to stop it here, send it SIGTERM',
    );
  if (line.includes('\n'))
    throw new RequestError('BAD_ARGUMENT', 'only add_log takes words of several lines');
  return { command, line, given: parseArguments(command, split.text) };
}

/** Makes a line of these words. A key is always one word of the shell, whatever characters it contains. */
function lineOf([name = '', key, ...rest]: readonly string[]): string {
  const byKey = name === 'get' || name === 'history';
  if (byKey && key !== undefined && !key.startsWith('--'))
    return [`${name}_base64`, toBase64(key), ...rest].join(' ');
  return [name, ...(key === undefined ? [] : [key]), ...rest].join(' ');
}

/** Makes an add of the words from the shell. The first word is the key. The others, or stdin, are the value. */
async function parseAdd(
  [name = '', ...words]: readonly string[],
  { input, err, signal }: OneShotEnvironment,
): Promise<ParsedCommand> {
  const command = findCommand(name);
  const condition = isConditionalAdd(name) ? parseCondition(name, words.shift() ?? '') : {};
  const [key, ...rest] = words;
  if (key === undefined || rest.length === 0)
    throw new RequestError(
      'BAD_ARGUMENT',
      `${name} needs a key and a value: ${command.usage}; - reads the value from stdin, "" is an empty one`,
    );
  // It was harmless to store such a word, so it is not refused. But the add may go to another cluster than was meant.
  if (words.some((word) => /^--url(=|$)/.test(word)))
    err(`note: --url is stored as a part of this log; as an option it stands before ${name}`);
  const value = rest.length === 1 && rest[0] === '-' ? await valueFromInput(input, signal) : rest.join(' ');
  // Throws when key or value are too large, as the node would, but before they are sent.
  encodePayload(NO_PUSH, key, value);
  const given = { key, value, condition };
  return { command, line: exactAddLine(given), given };
}

async function send(
  runner: CommandRunner,
  parsed: ParsedCommand,
  { err, signal }: OneShotEnvironment,
): Promise<Success | Failure> {
  const writes = parsed.command.effect === 'write';
  const interrupted = new Promise<never>((_resolve, reject) => {
    const end = (): void => reject(writes ? endedWait() : new NodeUnreachableError(ENDED_READ, true));
    signal.addEventListener('abort', end, { once: true });
  });
  const done = new AbortController();
  const stopWatching = writes ? reportWhyWaiting(() => runner.info(done.signal), err) : () => undefined;
  try {
    return await Promise.race([runner.run(parsed, done.signal), interrupted]);
  } finally {
    stopWatching();
    done.abort();
  }
}

/** Shows existing and new logs, one line for each, until the signal ends it. Waits for the node. */
async function follow(
  runner: CommandRunner,
  parsed: ParsedCommand,
  { json, from, identity, key }: OneShot,
  { out, err, drained, signal, style }: OneShotEnvironment,
): Promise<number> {
  const show = (logs: readonly LogEntry[]): Promise<void> => {
    for (const entry of logs) out(json ? stdoutJson(entry) : renderLogs([entry], style));
    // Otherwise the logs for a slow reader would pile up in this process.
    return drained();
  };
  try {
    await runner.follow(parsed, { from, identity, key, show, notify: err }, signal);
  } catch (thrown) {
    if (!signal.aborted) throw thrown;
  }
  return 0;
}
