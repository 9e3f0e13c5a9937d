/** `mokka-cluster import FILE`: appends the logs in a file of NDJSON, or in stdin. See docs/import.md. */
import { fstatSync } from 'node:fs';
import { limitHeap } from '../cli/process/limitHeap';
import { grouped } from '../system/ProgressLine';
import { REMOTE_OPTIONS, requireOwnStdin, type RemoteValues } from '../cli/remote/remoteCluster';
import { connectTo } from '../cli/remote/ShellRequests';
import { oneFile } from '../cli/shell/parseOptions';
import { badArgument, RequestError } from '../shared/requestErrors';
import { defineProgram, JSON_OPTION, type Shell } from '../cli/shell/Program';
import { CheckedFile } from '../cli/transfer/CheckedFile';
import { checkPrefixes } from '../cli/transfer/checkPrefixes';
import { ConsumerRecords } from '../cli/transfer/ConsumerRecords';
import { FileImport } from '../cli/transfer/FileImport';
import { DEFAULT_CLUSTER_HELP, findCluster } from '../cli/transfer/findCluster';
import { importStream } from '../cli/transfer/importStream';
import { PROGRESS_ENDING, ProgressFile } from '../cli/transfer/ProgressFile';
import { withEnding } from '../cli/transfer/transferErrors';
import { commandFor } from '../shared/consumers/consumerWords';
import { TRANSFER_DEADLINE_MS } from '../limits/transfer';
import { escapeControls } from '../text/escapeControls';

const USAGE = `npx mokka-cluster import FILE

Appends one log for each line of FILE, in order. A line is {"key":…,"value":…}, or a line that export wrote.
With "kv":"put" or "kv":"delete", a line puts or deletes a pair. The "ttlMs" of a put counts from its import.
A value that is not a string is stored as its JSON text. All lines are checked first: if one is bad, nothing is stored.
After an interruption, run the same command to resume: no line is stored twice.
To import a file a second time, delete its progress file.
Use - as FILE to read stdin. Such an import is not checked first, and cannot be resumed.
Records of consumers are left out. Each consumer of FILE that the cluster lacks refuses to start until it is reset.
Stdin and partial exports lack that protection.
${DEFAULT_CLUSTER_HELP}`;

const STDIN = '-';

/** The result of an import: a sentence, and its numbers. --json prints all but `text` and `ttls`. */
interface Imported {
  readonly text: string;
  /** The number of logs in the input. All are stored now. */
  readonly logs: number;
  /** The number of logs that were not sent, because another run of the import had stored them. */
  readonly skipped: number;
  /** The number of puts with a TTL in the input; 0 if this run has sent nothing. */
  readonly ttls: number;
  /** The number of records of consumers in the input, which `logs` does not count. */
  readonly leftOut: number;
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
    const { text, ttls, leftOut, ...counts } = await (file === STDIN
      ? fromStdin(values, shell)
      : fromFile(file, values, shell));
    return {
      lines: [escapeControls(text)],
      result: { ...counts, ...(leftOut > 0 && { leftOut }) },
      warnings: [
        ...(ttls === 0 ? [] : [ttlNote(ttls)]),
        ...(leftOut === 0 ? [] : [recordsNote(leftOut, file)]),
      ],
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
    const records = new ConsumerRecords();
    const show = (read: number): void => {
      // The progress line would overwrite what the user types.
      if (!stdin.isTTY) line.show(`${logsInWords(read)} read`);
    };
    const { logs, ttls } = await importStream(stdin, client, stopSignal(), show, records);
    return { text: `${logsInWords(logs)} imported`, logs, skipped: 0, ttls, leftOut: records.count };
  } finally {
    stdin.destroy();
  }
}

async function fromFile(
  given: string,
  values: RemoteValues & { readonly progress?: string; readonly anew?: boolean },
  { env, err, progress: line }: Shell,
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
    line.restart();
    const skipped = await new FileImport(file, progressFile, {
      connect: (session) => connectTo(cluster, { deadline: TRANSFER_DEADLINE_MS, session }),
      signal,
      isChangeAllowed: values.anew,
      checkRest: (storedTo) => checkPrefixes(file, storedTo, connectTo(cluster, {}), signal),
      beforeLogs: async (isContinued) => {
        const client = connectTo(cluster, { deadline: TRANSFER_DEADLINE_MS });
        line.clear();
        for await (const name of file.records.putControls(client, isContinued, signal)) err(resetNote(name));
      },
      onProgress: (stored, before) =>
        stored === before ? line.restart(before) : line.count(stored, logs, 'logs'),
      note: (text) => line.note(text),
    }).run();
    const ttls = skipped < logs ? file.ttlCount : 0;
    return {
      text: resultInWords(logs, skipped, progressFile),
      logs,
      skipped,
      ttls,
      leftOut: file.leftOutCount,
    };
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

function ttlNote(count: number): string {
  const subject = count === 1 ? '1 TTL begins' : `${grouped(count)} TTLs begin`;
  return `note: ${subject} anew with this import, so a pair that has expired since its export is back for its whole TTL`;
}

function recordsNote(count: number, file: string): string {
  const subject = count === 1 ? '1 record of a consumer is' : `${grouped(count)} records of consumers are`;
  const unprotected =
    file === STDIN
      ? 'An import of stdin protects no consumer: one that the cluster lacks'
      : 'A partial export may lack the control pair of a consumer, which then';
  return `note: ${subject} left out, because the logs get other indexes here. ${unprotected} runs all imported events, unless it has the option from`;
}

function resetNote(name: string): string {
  return escapeControls(
    `note: the consumer ${JSON.stringify(name)} refuses to start here, or it would run its old events again: after the import, run npx ${commandFor('reset', name, '--from INDEX|end')}`,
  );
}

function logsInWords(count: number): string {
  return `${grouped(count)} ${count === 1 ? 'log' : 'logs'}`;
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
