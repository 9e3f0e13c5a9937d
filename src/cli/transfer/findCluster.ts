/** Finds the cluster of a program that may use any node: that of --url, or else the nodes in DATA_DIR. */
import { dataDirectoryOf } from '../../config/input/dataDirectory';
import { requireWorkingDirectory } from '../../config/input/workingDirectory';
import { StartError } from '../../shared/errors';
import { identityOf } from '../local/localNodes';
import { nodesIn, runningNodesIn } from '../local/runningNodes';
import { remoteClusterOf, type RemoteValues, type Cluster } from '../remote/remoteCluster';
import { localDirectory } from '../shell/chosenNode';

/** Describes the default of {@link findCluster} in --help. */
export const DEFAULT_CLUSTER_HELP = 'By default it uses the nodes that run in DATA_DIR, and needs no token.';

/** @throws RequestError BAD_ARGUMENT; StartError BAD_CONFIG */
export async function findCluster(values: RemoteValues, env: NodeJS.ProcessEnv): Promise<Cluster> {
  const remote = remoteClusterOf(values, env);
  if (remote !== null) return remote;
  const directory = dataDirectoryOf(env);
  requireWorkingDirectory(directory);
  const running = await runningNodesIn(directory);
  const identities = await Promise.all(running.map(identityOf));
  if (new Set(identities.filter((identity) => identity !== null)).size > 1)
    throw new StartError(
      'BAD_CONFIG',
      `nodes of several clusters run in ${JSON.stringify(directory)}: choose one with --url`,
    );
  // If none runs, the first request says why.
  const [first = localDirectory({ node: '0' }, env)] = await nodesIn(directory);
  return { endpoints: running.length > 0 ? running : [first], isLocal: true };
}
