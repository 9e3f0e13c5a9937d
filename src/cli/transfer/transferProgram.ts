/** The frame of the programs `import` and `export`: their common options, help, progress and errors. */
import { RequestError } from '../../errors';
import { ProgressLine } from '../process/ProgressLine';
import { REMOTE_OPTIONS, REMOTE_OPTIONS_HELP } from '../remote/remoteCluster';
import { failedScript, printResult } from '../shell/fileScript';
import { whyNpmTookOptions } from '../shell/parseOptions';
import { requireUtf8 } from '../shell/requireUtf8';
import { limitHeap } from './limitHeap';

/** For parseArgs. */
export const TRANSFER_OPTIONS = {
  ...REMOTE_OPTIONS,
  json: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const;

interface OptionHelp {
  readonly usage: string;
  readonly summary: string;
}

/** The end of the output of --help. */
export function optionsHelp(own: readonly OptionHelp[]): string {
  const rows = [...own, ...REMOTE_OPTIONS_HELP];
  const width = Math.max(...rows.map(({ usage }) => usage.length));
  return [
    ...rows.map(({ usage, summary }) => `  ${usage.padEnd(width)}  ${summary}`),
    'Without --url it uses the nodes that run in DATA_DIR, and without a token that of npm start.',
  ].join('\n');
}

/**
 * Refuses arguments that did not arrive as the user gave them. The program would use another cluster, or other logs.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function requireIntact(args: readonly string[], options: object): void {
  // `progress` is also a setting of npm, which users may have in their .npmrc. Its value stays here as a second file.
  const names = Object.keys(options).filter((name) => name !== 'progress');
  const taken = whyNpmTookOptions('cli', names, process.env);
  if (taken !== null) throw new RequestError('BAD_ARGUMENT', taken);
  requireUtf8(args);
}

/** Runs a program, prints the text that it resolves with or its error, and sets the exit status. */
export async function runTransfer(
  name: string,
  args: readonly string[],
  program: (progress: ProgressLine) => Promise<string | null>,
): Promise<void> {
  limitHeap();
  const progress = new ProgressLine();
  // A closed stdout ends the process at once.
  process.once('exit', () => progress.clear());
  const result = await program(progress).then(
    (stdout) => ({ status: 0, ...(stdout === null ? {} : { stdout }) }),
    (thrown: unknown) => failedScript(name, args.includes('--json'), thrown),
  );
  progress.clear();
  printResult(result);
}
