import { readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { LINE_SOCKET_NAME } from '../../prompt/socket/socketNames';
import { localSockets } from '../../system/localSockets';

/** The name of a node's directory in DATA_DIR. */
const NODE_DIRECTORY = /^node-(0|[1-9]\d*)$/;

/** The directories of the nodes; none if DATA_DIR cannot be read. */
export async function nodesIn(dataDirectory: string): Promise<string[]> {
  const names = await readdir(dataDirectory).catch(() => []);
  return names.filter((name) => NODE_DIRECTORY.test(name)).map((name) => join(dataDirectory, name));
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
  const runs = await Promise.all(all.map((directory) => listens(directory, LINE_SOCKET_NAME)));
  return all.filter((_directory, at) => runs[at]);
}

export function numberOfNode(directory: string): number {
  return Number(NODE_DIRECTORY.exec(basename(directory))?.[1]);
}

export async function listens(directory: string, socket: string): Promise<boolean> {
  try {
    await localSockets.probe(directory, socket);
    return true;
  } catch {
    return false;
  }
}
