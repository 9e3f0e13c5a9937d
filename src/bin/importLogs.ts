/** `mokka-cluster import FILE`: appends the logs in a file of NDJSON, or in stdin. See docs/import.md. */
import { fstatSync } from 'node:fs';
import { grouped, type ProgressLine } from '../cli/process/ProgressLine';
import { stdoutJson } from '../cli/process/stdoutJson';
import type { RemoteValues } from '../cli/remote/remoteCluster';
import { connectTo } from '../cli/remote/ShellRequests';
import { parseOptions } from '../cli/shell/parseOptions';
import { CheckedFile } from '../cli/transfer/CheckedFile';
import { FileImport } from '../cli/transfer/FileImport';
import { findCluster } from '../cli/transfer/findCluster';
import { importStream } from '../cli/transfer/importStream';
import { PROGRESS_ENDING, ProgressFile } from '../cli/transfer/ProgressFile';
import { withEnding } from '../cli/transfer/transferErrors';
import { optionsHelp, requireIntact, runTransfer, TRANSFER_OPTIONS } from '../cli/transfer/transferProgram';
import { requireWorkingDirectory } from '../config/input/workingDirectory';
import { RequestError } from '../errors';
import { TRANSFER_DEADLINE_MS } from '../limits';
import { escapeControls } from '../text/escapeControls';

const USAGE = `npx mokka-cluster import FILE

Appends a log for each line of FILE, in their order. A line is {"key":…,"value":…}, or a line of an export. A value that
is not a string is stored as its JSON text. All lines are checked first: if one is bad, nothing is stored.
After an interruption the same command continues, and stores each line once. To import a file again, remove its progress.
With - as FILE it reads stdin, and neither checks first nor continues.
${optionsHelp([
  {
    usage: '--progress FILE',
    summary: `where the progress is saved (default: the file's name with ${PROGRESS_ENDING})`,
  },
  { usage: '--json', summary: 'one line of JSON' },
])}`;

const OPTIONS = { ...TRANSFER_OPTIONS, progress: { type: 'string' } } as const;

const STDIN = '-';

/** The result of an import: a sentence, and the fields for --json. */
interface Imported {
  readonly text: string;
  /** The logs of the input. All are stored now. */
  readonly logs: number;
  /** Those that this run did not send, because another run had stored them. */
  readonly skipped: number;
}

export function run(args: readonly string[]): Promise<void> {
  return runTransfer('import', args, async (line) => {
    requireIntact(args, OPTIONS);
    const { values, positionals } = parseOptions({ args, options: OPTIONS, allowPositionals: true });
    if (values.help === true) return USAGE;
    const [file, ...others] = positionals;
    if (file === undefined || file === '' || others.length > 0)
      throw new RequestError('BAD_ARGUMENT', 'name one file, or - for stdin: npx mokka-cluster import FILE');
    if (values.progress === '' || (file === STDIN && values.progress !== undefined))
      throw new RequestError(
        'BAD_ARGUMENT',
        '--progress takes the name of a file, and an import of stdin has none',
      );
    const { text, ...result } = await (file === STDIN
      ? fromStdin(values, line)
      : fromFile(file, values, line));
    return values.json === true ? stdoutJson({ command: 'import', ok: true, result }) : escapeControls(text);
  });
}

async function fromStdin(values: RemoteValues, line: ProgressLine): Promise<Imported> {
  const { stdin } = process;
  // Node.js would read it as an empty input.
  if (fstatSync(0).isDirectory())
    throw new RequestError('BAD_ARGUMENT', 'stdin is a directory: give it a file of NDJSON');
  const client = connectTo(await findCluster(values, process.env), { deadline: TRANSFER_DEADLINE_MS });
  try {
    const logs = await importStream(stdin, client, stopSignal(), (read) => {
      // The line would overwrite what the user types.
      if (!stdin.isTTY) line.show(`${logsInWords(read)} read`);
    });
    return { text: `${logsInWords(logs)} imported`, logs, skipped: 0 };
  } finally {
    stdin.destroy();
  }
}

async function fromFile(
  given: string,
  values: RemoteValues & { readonly progress?: string },
  line: ProgressLine,
): Promise<Imported> {
  requireWorkingDirectory(given);
  const file = await CheckedFile.check(given, (done, total) =>
    line.count(done, total, 'bytes checked'),
  ).catch((thrown: unknown) => {
    throw withEnding(thrown, 'nothing was stored');
  });
  try {
    const cluster = await findCluster(values, process.env);
    const progressFile = new ProgressFile(values.progress ?? file.path + PROGRESS_ENDING);
    const logs = file.logCount;
    line.restart();
    const skipped = await new FileImport(file, progressFile, {
      connect: (session) => connectTo(cluster, { deadline: TRANSFER_DEADLINE_MS, session }),
      signal: stopSignal(),
      onProgress: (stored, before) =>
        stored === before ? line.restart(before) : line.count(stored, logs, 'logs'),
      note: (text) => line.note(text),
    }).run();
    return { text: resultInWords(logs, skipped, progressFile), logs, skipped };
  } finally {
    await file.close();
  }
}

function resultInWords(logs: number, skipped: number, { name }: ProgressFile): string {
  if (skipped === 0) return `${logsInWords(logs)} imported`;
  if (skipped < logs)
    return `${logsInWords(logs)} imported, the first ${grouped(skipped)} of them by another run`;
  return `nothing was stored: this file was imported already (${logsInWords(logs)}); to import it again, remove ${name}`;
}

function logsInWords(count: number): string {
  return `${grouped(count)} ${count === 1 ? 'log' : 'logs'}`;
}

/** After Ctrl-C or SIGTERM the import reports how far it has come. A second signal ends the process at once. */
function stopSignal(): AbortSignal {
  const stop = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM'] as const)
    process.once(name, () =>
      stop.abort(new RequestError('UNKNOWN_OUTCOME', `the import was stopped by ${name}`)),
    );
  return stop.signal;
}
