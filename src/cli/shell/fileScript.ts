/** The frame of the programs that work on a backup file: their options, progress and output. */
import type { BackupHead } from '../../storage/backup/BackupHead';
import type { OnProgress } from '../../storage/backup/takeBackup';
import { requireWorkingDirectory } from '../../config/input/workingDirectory';
import { RequestError } from '../../errors';
import { escapeControls } from '../../text/escapeControls';
import type { LogPoint } from '../../entry/LogPoint';
import { ProgressLine } from '../process/ProgressLine';
import { stdoutJson } from '../process/stdoutJson';
import { whyNpmTookOptions, parseOptions } from './parseOptions';
import { programFailure } from './programFailure';

/** The options of a script, with or without a value. */
type Options = Readonly<Record<string, { readonly type: 'boolean' | 'string' }>>;

/** The given values of the options. */
export type OptionValues = Readonly<Record<string, string | boolean | undefined>>;

/** The result of a script: text for people, and an object for programs. */
export interface FileResult {
  readonly head: BackupHead;
  /** The file or directory that was made. */
  readonly made: string;
  /** A description of the result, and the next steps for the user. */
  readonly advice: string;
  /** More fields for programs. */
  readonly fields?: object;
  /** Text for stderr, also with --json. */
  readonly warning?: string;
}

/** A program that works on one backup file, such as `mokka-cluster backup`. */
export interface FileScript {
  readonly name: string;
  readonly usage: string;
  readonly options: Options;
  /** `onProgress`: call this with the number of entries done, and of all entries. */
  run(file: string, values: OptionValues, onProgress: OnProgress): Promise<FileResult>;
}

/** The exit status and the output of a script. */
export interface ScriptResult {
  readonly status: number;
  readonly stdout?: string;
  readonly stderr?: string;
}

const COMMON_OPTIONS = { json: { type: 'boolean' }, help: { type: 'boolean' } } as const;

/** Runs a script. With --json its output is always one line on stdout, in the format of a command's answer. */
export async function runFileScript(
  script: FileScript,
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<ScriptResult> {
  const json = args.includes('--json');
  const { name } = script;
  const progress = new ProgressLine();
  try {
    const taken = whyNpmTookOptions(name, Object.keys(script.options), env);
    if (taken !== null) throw new RequestError('BAD_ARGUMENT', taken);
    const options: Options = { ...script.options, ...COMMON_OPTIONS };
    const { values, positionals } = parseOptions({ args, options, allowPositionals: true });
    if (values['help'] === true) return { status: 0, stdout: script.usage };
    const [file, ...others] = positionals;
    if (file === undefined || file === '' || others.length > 0)
      throw new RequestError(
        'BAD_ARGUMENT',
        `name one file: ${script.usage.split('\n', 1).join()}; --help tells the rest`,
      );
    requireWorkingDirectory(file);
    const { head, made, advice, fields, warning } = await script.run(file, values, (done, total) =>
      progress.count(done, total, 'entries'),
    );
    const stdout = json
      ? stdoutJson({ command: name, ok: true, result: { ...resultOf(head, made), ...fields } })
      : `${head.entries} entries, head ${head.headHash}\n${escapeControls(advice)}`;
    return { status: 0, stdout, ...(warning === undefined ? {} : { stderr: warning }) };
  } catch (thrown) {
    return failedScript(name, json, thrown);
  } finally {
    progress.clear();
  }
}

/** The result of a script that fails: a line on stderr, or with `json` on stdout, in the format of a command's answer. */
export function failedScript(name: string, json: boolean, thrown: unknown): ScriptResult {
  const { code, message, status } = programFailure(thrown);
  if (!json) return { status, stderr: escapeControls(`${code}: ${message}`) };
  return { status, stdout: stdoutJson({ command: name, ok: false, error: { code, message } }) };
}

/** `floor`: index of the last trimmed log; 0 when nothing is trimmed. */
function resultOf({ entries, logs, floor, clusterId, headHash }: BackupHead, made: string): object {
  return { entries, logs, floor: floor.logNumber, clusterId, headHash, made };
}

/** Writes the output, and sets the exit status for the end of the process. */
export function printResult({ status, stdout, stderr }: ScriptResult): void {
  if (stdout !== undefined) process.stdout.write(`${stdout}\n`);
  if (stderr !== undefined) process.stderr.write(`${stderr}\n`);
  process.exitCode = status;
}

interface SomeLogs {
  readonly floor: Pick<LogPoint, 'logNumber'>;
  readonly logs: number;
}

/** Describes the logs among some entries. `floor` is the point before the first entry, `logs` the number of logs. */
export function logsInWords({ floor, logs }: SomeLogs): string {
  if (floor.logNumber === 0) return `${logs} of them logs`;
  const range = logs === 0 ? '' : `${floor.logNumber + 1} to ${floor.logNumber + logs}, `;
  return `${logs} of them logs (${range}trimmed up to ${floor.logNumber})`;
}
