/**
 * `mokka-cluster backup OUT`: copies the log of a running node to a file, through the socket in its data
 * directory.
 */
import { resolve } from 'node:path';
import { z } from 'zod';
import { backupSourceOf } from '../cli/local/backupSource';
import type { NodeClient } from '../cli/local/NodeClient';
import { connectToChosen } from '../cli/local/runningNodes';
import { localDirectory, NODE_OPTION } from '../cli/shell/chosenNode';
import { oneFile } from '../cli/shell/parseOptions';
import { defineProgram, JSON_OPTION, type Output, type Shell } from '../cli/shell/Program';
import { takeBackup, type TakenBackup } from '../storage/backup/takeBackup';
import { backupOutput } from './backupOutput';

const USAGE = `npx mokka-cluster backup [--node N] [--unconfirmed] [--all] [--json] OUT

Copies the committed log of a running node on this machine to the file OUT, which must not exist.
This needs a leader, unless you give --unconfirmed or --all. Use --all when a majority has lost its data.`;

/** The part of `info` that says which logs the node has. */
const heldSchema = z.object({ index: z.int(), committedIndex: z.int() });

export const program = defineProgram(USAGE, {
  options: {
    ...NODE_OPTION,
    unconfirmed: {
      type: 'boolean',
      help: 'copy the logs that this node knows are committed; the newest may be missing',
    },
    all: {
      type: 'boolean',
      help: 'copy every log on this node, even those that may never have been acknowledged',
    },
    ...JSON_OPTION,
  },
  takesWords: true,
  run: async ({ node, unconfirmed = false, all = false, json = false }, words, { env, progress }) => {
    const file = oneFile(words, 'backup OUT');
    const extent = all ? 'all' : unconfirmed ? 'unconfirmed' : 'confirmed';
    return withNode(localDirectory({ node }, env), progress, async (client) => {
      const held = extent === 'confirmed' ? null : heldSchema.parse(await client.request('info'));
      const head = await takeBackup(backupSourceOf(client, extent), file, (done, total) =>
        progress.count(done, total, 'entries'),
      );
      const made = resolve(file);
      return held === null
        ? backupOutput(head, made, `written to ${made}`)
        : withoutLeader(head, made, held, { all, json });
    });
  },
});

/**
 * Runs `backup` with a connection to the node. SIGINT or SIGTERM closes the connection. So the backup fails
 * and removes its partial file, before the signal ends the process.
 */
async function withNode(
  directory: string,
  progress: Shell['progress'],
  backup: (client: NodeClient) => Promise<Output>,
): Promise<Output> {
  const client = await connectToChosen(directory);
  let caught: NodeJS.Signals | undefined;
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => {
      caught = signal;
      client.close();
    });
  try {
    return await backup(client);
  } catch (thrown) {
    progress.clear();
    if (caught !== undefined) process.kill(process.pid, caught);
    throw thrown;
  } finally {
    client.close();
  }
}

/**
 * The output of a backup with --unconfirmed or --all. It adds the last term and index, by which users choose
 * among the backups of several nodes, and how many logs may be uncommitted, or are left out.
 */
function withoutLeader(
  head: TakenBackup,
  made: string,
  held: z.infer<typeof heldSchema>,
  { all, json }: { all: boolean; json: boolean },
): Output {
  const { lastTerm, trimsTo, floor, logs } = head;
  const lastIndex = floor.logNumber + logs;
  const uncertain = all ? Math.max(0, lastIndex - held.committedIndex) : 0;
  const leftOut = all ? 0 : Math.max(0, held.index - lastIndex);
  const end = `last term ${lastTerm}, last index ${lastIndex}`;
  // For earlier releases: without --all, programs take the rest of the line on stdout as the path. So nothing
  // may follow the path there.
  const doubt = all ? `; ${end}; ${uncertain} of the logs may never have been acknowledged` : '';
  const { lines, result, warnings } = backupOutput(head, made, `written to ${made}${doubt}`);
  if (!all && !json) warnings.unshift(end);
  if (leftOut > 0)
    warnings.push(
      `warning: this backup leaves out ${leftOut} of the node's logs, which may have been acknowledged: --all copies them too`,
    );
  if (trimsTo > floor.logNumber)
    warnings.push(
      `warning: this backup contains an unfinished trim: a cluster restored from it removes the logs up to ${trimsTo}`,
    );
  return { lines, result: { ...result, lastTerm, lastIndex, uncertain, leftOut, trimsTo }, warnings };
}
