/**
 * `mokka-cluster backup [--node N] [--unconfirmed] [--all] [--json] OUT`: copies the log of a running node of this
 * machine to a file. It uses the socket in the node's data directory (DATA_DIR, and INDEX or --node). It ends with
 * status 0, or with the status of the error.
 */
import { join, resolve } from 'node:path';
import { z } from 'zod';
import { takeBackup, type OnProgress, type TakenBackup } from '../storage/backup/takeBackup';
import { backupSourceOf } from '../cli/local/backupSource';
import {
  logsInWords,
  runFileScript,
  printResult,
  type FileResult,
  type OptionValues,
} from '../cli/shell/fileScript';
import type { NodeClient } from '../cli/local/NodeClient';
import { connectToChosen } from '../cli/local/runningNodes';
import { nodeNumber } from '../cli/shell/chosenNode';

const USAGE = `npx mokka-cluster backup [--node N] [--unconfirmed] [--all] [--json] OUT

Copies the committed log of a running node of this machine to the file OUT, which must not exist.
  --node N       the node's number in DATA_DIR (default INDEX, else 0)
  --unconfirmed  what the node itself knows to be committed, where no leader can confirm that it is all
  --all          the node's whole log, with logs that may never have been acknowledged; needs no leader.
                 Use it when a majority has lost its data
  --json         one line of JSON`;

/** The part of `info` that says which logs the node has. */
const heldSchema = z.object({ index: z.int(), committedIndex: z.int() });

const { env } = process;
let client: NodeClient | null = null;
let interrupted: NodeJS.Signals | null = null;

const backup = async (file: string, values: OptionValues, onProgress: OnProgress): Promise<FileResult> => {
  const node = nodeNumber(String(values['node'] ?? env['INDEX'] ?? '0'));
  client = await connectToChosen(join(env['DATA_DIR'] ?? 'data', `node-${node}`));
  try {
    const extent =
      values['all'] === true ? 'all' : values['unconfirmed'] === true ? 'unconfirmed' : 'confirmed';
    const held = extent === 'confirmed' ? null : heldSchema.parse(await client.request('info'));
    const head = await takeBackup(backupSourceOf(client, extent), file, onProgress);
    const made = resolve(file);
    const result = { head, made, advice: `${logsInWords(head)}, written to ${made}` };
    return held === null ? result : withoutLeader(result, held, values);
  } finally {
    client.close();
  }
};

/** Adds to the result how to choose among the backups of several nodes, and which logs are in doubt. */
function withoutLeader(
  result: FileResult & { readonly head: TakenBackup },
  held: z.infer<typeof heldSchema>,
  values: OptionValues,
): FileResult {
  const isAll = values['all'] === true;
  const { lastTerm, trimsTo, floor, logs } = result.head;
  const lastIndex = floor.logNumber + logs;
  const uncertain = isAll ? Math.max(0, lastIndex - held.committedIndex) : 0;
  const leftOut = isAll ? 0 : Math.max(0, held.index - lastIndex);
  const end = `last term ${lastTerm}, last index ${lastIndex}`;
  // For earlier releases: without --all, programs take the rest of the line on stdout as the path.
  const advice = isAll
    ? `${result.advice}; ${end}; ${uncertain} of the logs may never have been acknowledged`
    : result.advice;
  const warnings = isAll || values['json'] === true ? [] : [end];
  if (leftOut > 0)
    warnings.push(
      `warning: this backup leaves out ${leftOut} of the node's logs, which may have been acknowledged: --all copies them too`,
    );
  if (trimsTo > floor.logNumber)
    warnings.push(
      `warning: this backup has a trim that was under way: a cluster restored from it removes the logs up to ${trimsTo}`,
    );
  return {
    ...result,
    advice,
    fields: { lastTerm, lastIndex, uncertain, leftOut, trimsTo },
    ...(warnings.length > 0 ? { warning: warnings.join('\n') } : {}),
  };
}

/** On a signal, the partial file is removed before the process ends. */
const endOnSignals = (): void => {
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => {
      interrupted = signal;
      client?.close();
      if (client === null) process.kill(process.pid, signal);
    });
};

const options = {
  node: { type: 'string' },
  unconfirmed: { type: 'boolean' },
  all: { type: 'boolean' },
} as const;

export async function run(args: readonly string[]): Promise<void> {
  endOnSignals();
  const ending = await runFileScript({ name: 'backup', usage: USAGE, options, run: backup }, args, env);
  if (interrupted !== null && ending.status !== 0) process.kill(process.pid, interrupted);
  printResult(ending);
}
