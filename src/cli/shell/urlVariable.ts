/** MOKKA_URL wins over DATA_DIR and INDEX. But an irreversible command must not go to the wrong cluster. */
import { dataDirectoryOf } from '../../config/input/dataDirectory';
import { RequestError, badArgument } from '../../shared/requestErrors';
import { numberOfNode, runningNodesIn } from '../local/runningNodes';
import { ClusterOverHttp } from '../remote/ClusterOverHttp';
import { nonEmpty, type Cluster } from '../remote/remoteCluster';
import type { NodeChoice } from './chosenNode';

/**
 * Refuses a cluster that MOKKA_URL has chosen, if DATA_DIR or INDEX names another one.
 *
 * @throws RequestError BAD_ARGUMENT; the client's error if MOKKA_URL must be checked and does not answer
 */
export async function requireOneCluster(
  { url }: NodeChoice,
  cluster: Cluster,
  env: NodeJS.ProcessEnv,
  signal?: AbortSignal,
): Promise<void> {
  if (url !== undefined || cluster.isLocal) return;
  for (const directory of await namedNodes(env)) await requireSameCluster(directory, cluster, signal);
}

/** The directories of the running nodes that DATA_DIR and INDEX name. DATA_DIR alone names all its nodes. */
async function namedNodes(env: NodeJS.ProcessEnv): Promise<string[]> {
  const index = nonEmpty(env['INDEX']);
  if (index === undefined && nonEmpty(env['DATA_DIR']) === undefined) return [];
  const nodes = await runningNodesIn(dataDirectoryOf(env));
  return nodes.filter((directory) => index === undefined || Number(index) === numberOfNode(directory));
}

async function requireSameCluster(directory: string, cluster: Cluster, signal?: AbortSignal): Promise<void> {
  const { identityOf, membersOf } = await import('../local/localNodes');
  const state = new ClusterOverHttp(cluster, signal).getDb().getState();
  const info = await state.getInfo().catch((thrown: unknown) => {
    // The command itself is then refused too, and its error names the right scope.
    if (thrown instanceof RequestError && thrown.code === 'FORBIDDEN') return null;
    throw thrown;
  });
  if (info === null) return;
  const local = await identityOf(directory);
  const remote = info.identity ?? null;
  // Without both identities, compare the members' addresses, which include their public keys. A node with an
  // empty disk knows no identity yet.
  const shareAMember = async (): Promise<boolean> => {
    const [here, there] = await Promise.all([membersOf(directory), state.getStatus()]);
    return here.some(({ address }) => there.some((member) => member.address === address));
  };
  if (local !== null && remote !== null ? local === remote : await shareAMember()) return;
  const urls = cluster.endpoints.join();
  throw badArgument(
    `MOKKA_URL names ${nameOf(remote)} at ${urls}, but DATA_DIR or INDEX names ${nameOf(local)} in ${directory}. ` +
      `Nothing was changed: choose the first with --url ${urls}, or the second by unsetting MOKKA_URL`,
  );
}

function nameOf(identity: string | null): string {
  return identity === null ? 'a cluster of unknown identity' : `the cluster ${identity}`;
}
