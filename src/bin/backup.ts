/**
 * `mokka-cluster backup`: copies the log of a running cluster to a file or into a series.
 */
import { resolve } from 'node:path';
import { backupOutput, missingWarnings, seriesOutput } from '../cli/backups/backupOutput';
import type { NodeInfo } from '../api';
import { BackupOverHttp } from '../cli/backups/BackupOverHttp';
import { ClusterOverHttp } from '../cli/remote/ClusterOverHttp';
import { limitHeap } from '../cli/process/limitHeap';
import { nonEmpty, REMOTE_OPTIONS } from '../cli/remote/remoteCluster';
import { chosenNode, NODE_OPTION } from '../cli/shell/chosenNode';
import { oneFile, type Values } from '../cli/shell/parseOptions';
import { badArgument } from '../shared/requestErrors';
import { defineProgram, JSON_OPTION, type Output, type Shell } from '../cli/shell/Program';
import { extendSeries } from '../backup/extendSeries';
import { takeBackup, type TakenBackup } from '../backup/takeBackup';

const USAGE = `npx mokka-cluster backup [--node N] [--unconfirmed] [--all] [--json] OUT
npx mokka-cluster backup --into FOLDER [--full] [--url A,B,C] [--json]

Copies the committed log of a running node to the file OUT, which must not exist.
With --into, the first run copies all, and each later one only what is new.
This needs a leader, unless you give --unconfirmed or --all. Those two always copy a node of this machine.
Use --all when a majority has lost its data.`;

const OPTIONS = {
  into: { type: 'string', value: 'FOLDER', help: 'add the new entries to the last series in FOLDER' },
  full: { type: 'boolean', help: 'with --into: begin a new series' },
  ...NODE_OPTION,
  ...REMOTE_OPTIONS,
  unconfirmed: {
    type: 'boolean',
    help: 'copy the logs that this node knows are committed; the newest may be missing',
  },
  all: {
    type: 'boolean',
    help: 'copy every log on this node, even those that may never have been acknowledged',
  },
  ...JSON_OPTION,
} as const;

export const program = defineProgram(USAGE, {
  options: OPTIONS,
  takesWords: true,
  run: async (values, words, { env, err, progress }) => {
    checkOptions(values, words);
    limitHeap();
    const { into, full = false, unconfirmed = false, all = false, json = false } = values;
    const path = resolve(
      into === undefined ? oneFile(words, 'backup OUT') : oneFile([into], 'backup --into FOLDER'),
    );
    const extent = all ? 'all' : unconfirmed ? 'unconfirmed' : 'confirmed';
    const cluster = chosenNode(values, extent === 'confirmed' ? env : { ...env, MOKKA_URL: '' });
    if (extent !== 'confirmed' && values.node === undefined && nonEmpty(env['MOKKA_URL']) !== undefined)
      err(`note: MOKKA_URL is ignored: backup --${extent} copies a node of this machine`);
    const onProgress = (done: number, total: number): void => progress.count(done, total, 'entries');
    return untilSignal(progress, async (signal) => {
      const source = new BackupOverHttp(cluster, signal, (line) => progress.note(line), extent);
      const held =
        extent === 'confirmed' ? null : await new ClusterOverHttp(cluster, signal).client.info({ signal });
      if (into !== undefined)
        return seriesOutput(await extendSeries({ source, folder: path, full, onProgress }));
      const head = await takeBackup(source, path, onProgress, held === null);
      return held === null
        ? backupOutput(head, path, `written to ${path}`)
        : withoutLeader(head, path, held, { all, json });
    });
  },
});

function checkOptions(values: Values<typeof OPTIONS>, words: readonly string[]): void {
  const firstOf = (...names: (keyof typeof OPTIONS)[]): string | undefined =>
    names.find((name) => values[name] !== undefined);
  const unconfirmed = firstOf('all', 'unconfirmed');
  const confirmed = firstOf('into', 'url');
  if (unconfirmed !== undefined && confirmed !== undefined)
    throw badArgument(
      `--${confirmed} takes only entries that the leader confirms: run backup --${unconfirmed} OUT on a node’s machine`,
    );
  if (values.full === true && values.into === undefined)
    throw badArgument('--full only works with --into: a single file is always a whole backup');
  if (values.into !== undefined && words.length > 0)
    throw badArgument('--into names its files itself: give either --into FOLDER or a file name');
}

/**
 * Runs `backup`, and aborts its signal at the end, or at SIGINT or SIGTERM. So the backup fails and removes
 * its partial file, before the signal ends the process.
 */
async function untilSignal(
  progress: Shell['progress'],
  backup: (signal: AbortSignal) => Promise<Output>,
): Promise<Output> {
  const ending = new AbortController();
  let caught: NodeJS.Signals | undefined;
  const onSignal = (signal: NodeJS.Signals): void => {
    caught = signal;
    ending.abort();
  };
  process.once('SIGINT', onSignal).once('SIGTERM', onSignal);
  try {
    return await backup(ending.signal);
  } catch (thrown) {
    progress.clear();
    if (caught !== undefined) process.kill(process.pid, caught);
    throw thrown;
  } finally {
    process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
    ending.abort();
  }
}

/**
 * The output of a backup with --unconfirmed or --all. It adds the last term and index, by which users choose
 * among the backups of several nodes, and how many logs may be uncommitted, or are left out.
 */
function withoutLeader(
  head: TakenBackup,
  made: string,
  held: NodeInfo,
  { all, json }: { all: boolean; json: boolean },
): Output {
  const { lastTerm, trimsTo, floor, logs } = head;
  const lastIndex = floor.logNumber + logs;
  const uncertain = all ? Math.max(0, lastIndex - held.committedIndex) : 0;
  const leftOut = all ? 0 : Math.max(0, held.index - lastIndex);
  const end = `last term ${lastTerm}, last index ${lastIndex}`;
  // Without --all, the line on stdout ends with the path, so that a script can take it from there.
  const doubt = all ? `; ${end}; ${uncertain} of the logs may never have been acknowledged` : '';
  const { lines, result, warnings, status } = backupOutput(head, made, `written to ${made}${doubt}`);
  if (!all && !json) warnings.unshift(end);
  warnings.push(...missingWarnings(head.missingPairs));
  if (leftOut > 0)
    warnings.push(
      `warning: this backup leaves out ${leftOut} of the node's logs, which may have been acknowledged: --all copies them too`,
    );
  if (trimsTo > floor.logNumber)
    warnings.push(
      `warning: this backup contains an unfinished trim: a cluster restored from it removes the logs up to ${trimsTo}`,
    );
  return { lines, result: { ...result, lastTerm, lastIndex, uncertain, leftOut, trimsTo }, warnings, status };
}
