/** `mokka-cluster import FILE`: appends the logs in a file of NDJSON, or in stdin. See docs/import.md. */
import { fstatSync } from 'node:fs';
import { limitHeap } from '../cli/process/limitHeap';
import { grouped, countOf } from '../system/ProgressLine';
import { REMOTE_OPTIONS, requireOwnStdin, type RemoteValues } from '../cli/remote/remoteCluster';
import { connectTo } from '../cli/remote/ShellRequests';
import { oneFile } from '../cli/shell/parseOptions';
import { badArgument, RequestError } from '../shared/requestErrors';
import { defineProgram, JSON_OPTION, type Shell } from '../cli/shell/Program';
import { CheckedFile } from '../cli/transfer/CheckedFile';
import { checkPrefixes } from '../cli/transfer/checkPrefixes';
import { FileImport } from '../cli/transfer/FileImport';
import { DEFAULT_CLUSTER_HELP, findCluster } from '../cli/transfer/findCluster';
import { ImportedControls } from '../cli/transfer/ImportedControls';
import type { ImportFilter } from '../cli/transfer/ImportFilter';
import { importStream } from '../cli/transfer/importStream';
import { PROGRESS_ENDING, ProgressFile } from '../cli/transfer/ProgressFile';
import { withEnding } from '../cli/transfer/transferErrors';
import { commandFor } from '../shared/consumers/consumerWords';
import { TRANSFER_DEADLINE_MS } from '../limits/transfer';
import { escapeControls } from '../text/escapeControls';

const USAGE = `npx mokka-cluster import FILE

Appends one log for each line of FILE, in order. A line is {"key":…,"value":…}, or a line that export wrote.
With "kv":"put" or "kv":"delete", a line puts or deletes a pair. An exported "ttlMs" counts from its "createdAt".
A value that is not a string is stored as its JSON text. All lines are checked first: if one is bad, nothing is stored.
After an interruption, run the same command to resume: no line is stored twice.
To import a file a second time, delete its progress file.
Use - as FILE to read stdin. Such an import is not checked first, and cannot be resumed.
Pairs with a TTL of up to 5 minutes are left out, because they may be locks. So are the records of consumers.
Each consumer of the input that the cluster lacks refuses to start until it is reset.
${DEFAULT_CLUSTER_HELP}`;

const STDIN = '-';

const LOCKS_REASON = 'a pair with a TTL of up to 5 minutes may be a lock, which its holder here would lose';
const RECORDS_REASON =
  'the records of a consumer name other indexes here. If a partial export lacks its control pair, a consumer runs all imported events, unless it has the option from';

/** The result of an import: a sentence, and its numbers. --json prints the numbers. */
interface Imported {
  readonly text: string;
  /** The number of logs in the input. All are stored now. */
  readonly logs: number;
  /** The number of logs that were not sent, because another run of the import had stored them. */
  readonly skipped: number;
  /** The numbers of further logs in the input, which are left out. */
  readonly leftOut: ImportFilter['leftOut'];
}

export const program = defineProgram(USAGE, {
  options: {
    progress: { type: 'string', value: 'PATH', help: `the progress file (default: FILE${PROGRESS_ENDING})` },
    anew: { type: 'boolean', help: 'import all lines of a FILE that has changed since its last import' },
    ...JSON_OPTION,
    ...REMOTE_OPTIONS,
  },
  takesWords: true,
  run: async (values, words, shell) => {
    const file = oneFile(words, 'import FILE, or - for stdin');
    if (values.progress === '') throw badArgument('--progress needs the name of a file');
    if (file === STDIN && (values.progress ?? values.anew) !== undefined)
      throw badArgument('--progress and --anew need a file: save stdin to a file, and import that');
    limitHeap();
    const { text, leftOut, ...counts } = await (file === STDIN
      ? fromStdin(values, shell)
      : fromFile(file, values, shell));
    const { records, locks } = leftOut;
    return {
      lines: [escapeControls(text)],
      result: { ...counts, ...(records + locks > 0 && { leftOut: records + locks }) },
      warnings: [...leftOutNote(locks, LOCKS_REASON), ...leftOutNote(records, RECORDS_REASON)],
    };
  },
});

async function fromStdin(values: RemoteValues, { env, progress: line }: Shell): Promise<Imported> {
  const { stdin } = process;
  requireOwnStdin(values);
  // Node.js would read a directory as an empty input.
  if (fstatSync(0).isDirectory()) throw badArgument('stdin is a directory: give it a file of NDJSON');
  const client = connectTo(await findCluster(values, env), { deadline: TRANSFER_DEADLINE_MS });
  try {
    const signal = stopSignal();
    const controls = new ImportedControls(client, signal, (name) => line.note(resetNote(name)));
    const show = (read: number): void => {
      // The progress line would overwrite what the user types.
      if (!stdin.isTTY) line.show(`${countOf(read, 'log')} read`);
    };
    const { logs, leftOut } = await importStream(stdin, client, signal, show, (some) => controls.write(some));
    return { text: `${countOf(logs, 'log')} imported`, logs, skipped: 0, leftOut };
  } finally {
    stdin.destroy();
  }
}

async function fromFile(
  given: string,
  values: RemoteValues & { readonly progress?: string; readonly anew?: boolean },
  { env, progress: line }: Shell,
): Promise<Imported> {
  const file = await CheckedFile.check(given, (done, total) =>
    line.count(done, total, 'bytes checked'),
  ).catch((thrown: unknown) => {
    throw withEnding(thrown, 'nothing was stored');
  });
  try {
    const cluster = await findCluster(values, env);
    const progressFile = new ProgressFile(values.progress ?? file.path + PROGRESS_ENDING);
    const logs = file.logCount;
    const signal = stopSignal();
    const client = connectTo(cluster, { deadline: TRANSFER_DEADLINE_MS });
    const controls = new ImportedControls(client, signal, (name) => line.note(resetNote(name)));
    line.restart();
    const skipped = await new FileImport(file, progressFile, {
      connect: (session) => connectTo(cluster, { deadline: TRANSFER_DEADLINE_MS, session }),
      signal,
      isChangeAllowed: values.anew,
      checkRest: (storedTo) => checkPrefixes(file, storedTo, client, signal),
      beforeLogs: (isContinued) => controls.write(file.filter.controls, isContinued),
      onProgress: (stored, before) =>
        stored === before ? line.restart(before) : line.count(stored, logs, 'logs'),
      note: (text) => line.note(text),
    }).run();
    return { text: resultInWords(logs, skipped, progressFile), logs, skipped, leftOut: file.filter.leftOut };
  } finally {
    await file.close();
  }
}

function resultInWords(logs: number, skipped: number, { name }: ProgressFile): string {
  if (skipped === 0) return `${countOf(logs, 'log')} imported`;
  if (skipped < logs)
    return `${countOf(logs, 'log')} imported, the first ${grouped(skipped)} of them by another run`;
  return `nothing was stored: this file was imported already (${countOf(logs, 'log')}); to import it again, remove ${name}`;
}

function leftOutNote(count: number, reason: string): string[] {
  return count === 0 ? [] : [`note: ${countOf(count, 'log')} left out, because ${reason}`];
}

function resetNote(name: string): string {
  return escapeControls(
    `note: the consumer ${JSON.stringify(name)} refuses to start here, or it would run its old events again: after the import, run npx ${commandFor('reset', name, '--from INDEX|end')}`,
  );
}

/**
 * Returns a signal that Ctrl-C or SIGTERM aborts, so that the import can report how far it has come. A
 * repeated Ctrl-C or SIGTERM ends the process at once.
 */
function stopSignal(): AbortSignal {
  const stop = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM'] as const)
    process.once(name, () =>
      stop.abort(new RequestError('UNKNOWN_OUTCOME', `the import was stopped by ${name}`)),
    );
  return stop.signal;
}
