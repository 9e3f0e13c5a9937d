/**
 * `mokka-cluster [--node N] [--json] COMMAND…`: runs one command on a running node of this machine, through the
 * socket in its data directory (DATA_DIR). With --url it goes over HTTP. The exit status is that of the command's outcome.
 */
import { once } from 'node:events';
import { whyNpmTookOptions } from '../cli/shell/parseOptions';
import { requireUtf8 } from '../cli/shell/requireUtf8';
import { fail, failureOf, runOneShot } from '../cli/shell/oneShot';
import { COMMANDS, isCommand, shownCommands, unknownCommand } from '../cli/commands/CommandTable';
import { shellStyle } from '../cli/render/render';
import { checkLeadingOptions, optionNames, parseOneShot, shapeOf } from '../cli/shell/shellWords';
import { RequestError, toError } from '../errors';
import { hasOption, whyNoUrl } from './localPrograms';
import { PROGRAMS } from './programs';

const { stdin, stdout, stderr, env } = process;

const style = shellStyle(stdout, env);
const out = (text: string): void => void stdout.write(`${text}\n`);
const err = (text: string): void => void stderr.write(`${text}\n`);

export async function run(words: readonly string[]): Promise<void> {
  const [name, ...after] = shapeOf(words).words;
  const before = words.slice(0, words.length - after.length - 1);
  const program = PROGRAMS.find((each) => each.name === name);
  // --url may stand before a program as before a command, so that one alias serves both.
  if (program !== undefined && hasOption(before, 'url') && whyNoUrl(program.name, words, env) === null)
    return program.run([...before, ...after]);
  const ended = new AbortController();
  process.on('SIGINT', () => ended.abort());
  process.on('SIGTERM', () => ended.abort());
  process.exitCode = await statusOf(words, ended.signal);
}

const statusOf = async (words: readonly string[], signal: AbortSignal): Promise<number> => {
  try {
    const taken = whyNpmTookOptions('cli', optionNames(words), env);
    if (taken !== null) throw new RequestError('BAD_ARGUMENT', taken);
    requireUtf8(words);
    checkLeadingOptions(words);
    requireCommand(shapeOf(words).words[0], words);
    return await runOneShot(parseOneShot(words), {
      env,
      style,
      input: stdin,
      out,
      err,
      drained: async () => {
        if (stdout.writableNeedDrain) await once(stdout, 'drain', { signal });
      },
      signal,
      programs: PROGRAMS,
    });
  } catch (thrown) {
    return fail(failureOf(toError(thrown)), shapeOf(words), { out, err, style });
  }
};

/** This check is here, since the user may have meant the name of a program. */
const requireCommand = (name: string | undefined, words: readonly string[]): void => {
  if (name === undefined || isCommand(name)) return;
  if (PROGRAMS.some((program) => program.name === name))
    throw new RequestError(
      'BAD_ARGUMENT',
      whyNoUrl(name, words, env) ?? `the options of ${name} stand after it: ${name} --help lists them`,
    );
  throw unknownCommand(
    name,
    [...shownCommands(COMMANDS), ...PROGRAMS].map((each) => each.name),
  );
};
