import type { ClusterMembers, MemberChange } from '../../api';
import { ClusterOverHttp } from '../../cli/remote/ClusterOverHttp';
import { REMOTE_OPTIONS } from '../../cli/remote/remoteCluster';
import { chosenNode, NODE_OPTION, type NodeChoice } from '../../cli/shell/chosenNode';
import { JSON_OPTION } from '../../cli/shell/Program';
import { requireOneCluster } from '../../cli/shell/urlVariable';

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
  const cluster = chosenNode(choice, env);
  const node = new ClusterOverHttp(cluster);
  if (change === null) return node.getMembers();
  await requireOneCluster(choice, cluster, env);
  return node.changeMembers(change);
}
