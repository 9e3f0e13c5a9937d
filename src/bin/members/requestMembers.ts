import type { ClusterMembers, MemberChange } from '../../api';
import { NodeUnreachableError } from '../../cli/local/NodeClient';
import { connectToChosen } from '../../cli/local/runningNodes';
import { CHANGE, SHOW } from '../../prompt/commands/memberCommands';
import { ClusterOverHttp } from '../../cli/remote/ClusterOverHttp';
import { REMOTE_OPTIONS, type RemoteCluster } from '../../cli/remote/remoteCluster';
import { NODE_OPTION, type NodeChoice } from '../../cli/shell/chosenNode';
import { JSON_OPTION } from '../../cli/shell/Program';
import { checkedNode } from '../../cli/shell/urlVariable';
import { RequestError } from '../../shared/requestErrors';

/** The options of all programs that show or change the members. */
export const MEMBER_OPTIONS = { ...NODE_OPTION, ...REMOTE_OPTIONS, ...JSON_OPTION };

/**
 * Resolves with the members, as the chosen node reports them. A `change` that is not null is applied first.
 */
export async function requestMembers(
  change: MemberChange | null,
  choice: NodeChoice,
  env: NodeJS.ProcessEnv,
): Promise<ClusterMembers> {
  const chosen = await checkedNode(choice, env, change !== null);
  return 'cluster' in chosen ? overHttp(chosen.cluster, change) : overSocket(chosen.directory, change);
}

function overHttp(cluster: RemoteCluster, change: MemberChange | null): Promise<ClusterMembers> {
  const node = new ClusterOverHttp(cluster);
  return change === null ? node.getMembers() : node.changeMembers(change);
}

async function overSocket(directory: string, change: MemberChange | null): Promise<ClusterMembers> {
  using client = await connectToChosen(directory);
  try {
    const line = change === null ? SHOW : `${CHANGE} ${JSON.stringify(change)}`;
    return (await client.request(line)) as ClusterMembers;
  } catch (thrown) {
    if (change !== null && thrown instanceof NodeUnreachableError && thrown.sent)
      throw new RequestError(
        'UNKNOWN_OUTCOME',
        `${thrown.message}; the members may have changed: it is safe to run the command again`,
      );
    throw thrown;
  }
}
