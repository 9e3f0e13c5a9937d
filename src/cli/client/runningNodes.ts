/** Finds the nodes of this machine that run, for the error when the chosen one does not. */
import { readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { localSockets } from '../../system/localSockets';
import { SOCKET_NAME } from '../socket/CommandSocket';
import { NodeClient, NodeUnreachableError } from './NodeClient';

/** The name of a node's directory in DATA_DIR. */
export const NODE_DIRECTORY = /^node-(0|[1-9]\d*)$/;

/** As {@link NodeClient.connect}, for a node that the user chose. @throws NodeUnreachableError, which names the others. */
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

/** The end of a message: the other nodes that run in the same DATA_DIR, and the option for one. Empty if none does. */
export async function otherNodesAdvice(directory: string): Promise<string> {
  const parent = dirname(directory);
  const names = await readdir(parent).catch(() => []);
  const others = names.filter((name) => NODE_DIRECTORY.test(name) && name !== basename(directory));
  const runs = await Promise.all(others.map((name) => listens(join(parent, name))));
  const numbers = others
    .filter((_name, at) => runs[at])
    .map((name) => Number(name.replace(NODE_DIRECTORY, '$1')))
    .sort((one, other) => one - other);
  const [first] = numbers;
  if (first === undefined) return '';
  const running = numbers.length === 1 ? `node ${first} runs` : `nodes ${numbers.join(', ')} run`;
  return `; ${running} on this machine: use --node ${first}`;
}

async function listens(directory: string): Promise<boolean> {
  try {
    await localSockets.probe(directory, SOCKET_NAME);
    return true;
  } catch {
    return false;
  }
}
