import type { ChangedCluster, ClusterName } from '../../api';
import { clusterNameOf } from './clusterFingerprint';

/** The part of a cluster.json that says which cluster it describes. */
export interface ClusterOfFile {
  readonly members: readonly { readonly publicKey: string }[];
  readonly changed?: ChangedCluster | null;
}

/**
 * The name of the cluster that a configuration or a cluster.json describes. Its fingerprint is the `clusterId` of a store.
 * Without `changed` the members are the founders.
 */
export function foundersOf({ members, changed = null }: ClusterOfFile): ClusterName {
  return changed?.founders ?? clusterNameOf(members.map(({ publicKey }) => publicKey));
}
