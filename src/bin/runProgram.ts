/**
 * The steps that all programs and commands of `mokka-cluster` share: parsing, help, output and exit status.
 */
import { stdoutJson } from '../cli/process/stdout';
import { paint, renderError } from '../prompt/render/render';
import { whyNpmTookOptions } from '../cli/shell/npmOptions';
import { hasOption, optionWords, parseOptions } from '../cli/shell/parseOptions';
import { badArgument } from '../shared/requestErrors';
import type { Output, Shell } from '../cli/shell/Program';
import { splitCall, type Call } from '../cli/shell/shellWords';
import { escapeControls } from '../text/escapeControls';
import { findProgram, type ListedProgram } from './programs';

/**
 * Runs the program or command that these arguments name, and prints its help, result or error. Returns the
 * exit status.
 */
export async function runProgram(given: readonly string[], shell: Shell): Promise<number> {
  const call = splitCall(given);
  const { name = '', args } = call;
  const listed = findProgram(name);
  let json = optionWords(args).includes('--json');
  try {
    // Node.js has replaced the bytes of an argument that are not UTF-8.
    if (given.some((word) => word.includes('\uFFFD')))
      throw badArgument(
        'an argument is not UTF-8, or has U+FFFD: give text in UTF-8, and binary data as hex or base64. For a value with U+FFFD, write - and send it to stdin',
      );
    if (listed !== undefined) checkCall(listed, call, shell);
    const program = await (listed?.load() ?? (await import('./oneCommand')).commandProgram(call, shell));
    json &&= 'json' in program.options;
    const missing = [...Object.keys(program.options), 'url'].filter((option) => !hasOption(args, option));
    const taken = whyNpmTookOptions(missing, shell.env);
    if (taken !== null) throw badArgument(taken);
    program.check?.();
    const { values, words, wantsHelp } = parseOptions(args, program.options, program.takesWords === true);
    if (wantsHelp) return print({ lines: [program.help] }, shell);
    const output = await program.run(values, words, shell, args);
    if (!json || !('result' in output)) return print(output, shell);
    return print(
      { ...output, lines: [stdoutJson({ command: name, ok: true, result: output.result })] },
      shell,
    );
  } catch (thrown) {
    const { programFailure, withSpaceAdvice } = await import('../cli/shell/programFailure');
    const { status, ...error } = withSpaceAdvice(programFailure(thrown), args);
    if (json) return print({ status, lines: [stdoutJson({ command: name, ok: false, error })] }, shell);
    const line = escapeControls(`${error.code}: ${error.message}`);
    if (listed !== undefined) return print({ status, warnings: [line] }, shell);
    // A command's error looks as it does at a prompt. Paths and addresses stay on one line.
    const { style } = shell;
    const text = error.code === 'NODE_UNREACHABLE' ? paint(line, 'red', style) : renderError(error, style);
    return print({ status, warnings: [text] }, shell);
  }
}

function print(
  { lines = [], text, warnings = [], status = 0 }: Output,
  { progress, out, write, err }: Shell,
): number {
  progress.clear();
  if (lines.length > 0) out(lines.join('\n'));
  if (text !== undefined) write(text);
  if (warnings.length > 0) err(warnings.join('\n'));
  return status;
}

/** Checks --url and MOKKA_URL for a program that cannot use them, and the options before a program's name. */
function checkCall({ name, local }: ListedProgram, { leading, args }: Call, { env, err }: Shell): void {
  if (local !== undefined && hasOption(args, 'url')) {
    const instead = local.instead === undefined ? '' : `; from another machine ${local.instead}`;
    throw badArgument(`${name} ${local.does}, and takes no --url: run it on the node’s machine${instead}`);
  }
  // --url may come before a program as before a command, so that one alias serves both.
  if (leading.length > 0 && !hasOption(leading, 'url'))
    throw badArgument(`the options of ${name} must come after its name: see ${name} --help`);
  const needsNoNote =
    ['node', 'url', 'help'].some((option) => hasOption(args, option)) || args.includes('-h');
  if (local?.warns === true && (env['MOKKA_URL'] ?? '').trim() !== '' && !needsNoNote)
    err(`note: MOKKA_URL is ignored: ${name} ${local.does}`);
}
