/** Decides from options and environment where a command goes: to a node of this machine, or to addresses. */
import { join } from 'node:path';
import { dataDirectoryOf } from '../../config/input/dataDirectory';
import { requireWorkingDirectory } from '../../config/input/workingDirectory';
import { MEMBER_NUMBER_MAX } from '../../limits/config';
import { badArgument } from '../../shared/requestErrors';
import { remoteClusterOf, type RemoteValues, type Cluster } from '../remote/remoteCluster';

export const NODE_OPTION = {
  node: { type: 'string', value: 'N', help: 'use node N of this machine (default: INDEX, or 0)' },
} as const;

/** The options that choose the node of a command. */
export type NodeChoice = RemoteValues & { readonly node?: string | undefined };

/**
 * Chooses the node of a command. An option overrides an environment variable, and MOKKA_URL overrides INDEX.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function chosenNode(choice: NodeChoice, env: NodeJS.ProcessEnv): Cluster {
  if (choice.node !== undefined && choice.url !== undefined)
    throw badArgument(
      '--node chooses a node of this machine, so it cannot be combined with --url: give one of the two',
    );
  const cluster = choice.node === undefined ? remoteClusterOf(choice, env) : null;
  if (cluster !== null) return cluster;
  const unused = (['token-file', 'ca'] as const).find((name) => choice[name] !== undefined);
  if (unused !== undefined)
    throw badArgument(
      `--${unused} only works with --url or MOKKA_URL: leave it out for a node on this machine`,
    );
  return { endpoints: [localDirectory(choice, env)], isLocal: true };
}

/** The data directory of the node that --node or INDEX names. @throws RequestError BAD_ARGUMENT */
export function localDirectory(choice: NodeChoice, env: NodeJS.ProcessEnv): string {
  const directory = join(dataDirectoryOf(env), `node-${nodeNumber(choice.node ?? env['INDEX'] ?? '0')}`);
  requireWorkingDirectory(directory);
  return directory;
}

/**
 * Parses the number of a node of this machine, with any spaces around it.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function nodeNumber(text: string): number {
  if (/^(0|[1-9]\d*)$/.test(text.trim()) && Number(text) <= MEMBER_NUMBER_MAX) return Number(text);
  throw badArgument('--node (or INDEX) must be a node number: 0, 1, …');
}
