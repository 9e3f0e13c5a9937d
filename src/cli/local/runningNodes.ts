/** Finds the nodes of this machine that run. */
import { basename, dirname } from 'node:path';
import { localSockets } from '../../system/localSockets';
import { SOCKET_NAME } from '../../prompt/socket/CommandSocket';
import { NODE_DIRECTORY, nodesIn } from './localNodes';
import { NodeClient, NodeUnreachableError } from './NodeClient';

/**
 * Connects to the socket of the node that the user chose.
 *
 * @throws NodeUnreachableError, whose message lists the other nodes that run in the same DATA_DIR.
 */
export async function connectToChosen(directory: string): Promise<NodeClient> {
  try {
    return await NodeClient.connect(directory);
  } catch (thrown) {
    if (!(thrown instanceof NodeUnreachableError)) throw thrown;
    throw new NodeUnreachableError(thrown.message + (await otherNodesAdvice(directory)), false, {
      cause: thrown,
    });
  }
}

/**
 * The end of a message: the other nodes that run in the same DATA_DIR, and the --node option that selects one
 * of them. Empty if no other node runs.
 */
export async function otherNodesAdvice(directory: string): Promise<string> {
  const numbers = (await runningNodesIn(dirname(directory)))
    .map(numberOfNode)
    .filter((node) => node !== numberOfNode(directory))
    .sort((one, other) => one - other);
  const [first] = numbers;
  if (first === undefined) return '';
  const running = numbers.length === 1 ? `node ${first} runs` : `nodes ${numbers.join(', ')} run`;
  return `; ${running} on this machine: use --node ${first}`;
}

/** The directories of the nodes that run in a DATA_DIR. They need not answer. */
export async function runningNodesIn(dataDirectory: string): Promise<string[]> {
  const all = await nodesIn(dataDirectory);
  const runs = await Promise.all(all.map(listens));
  return all.filter((_directory, at) => runs[at]);
}

export function numberOfNode(directory: string): number {
  return Number(NODE_DIRECTORY.exec(basename(directory))?.[1]);
}

async function listens(directory: string): Promise<boolean> {
  try {
    await localSockets.probe(directory, SOCKET_NAME);
    return true;
  } catch {
    return false;
  }
}
