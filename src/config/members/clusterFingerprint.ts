import { createHash } from 'node:crypto';
import type { ClusterName } from '../../api';
import type { ListedMembers } from './Member';

/**
 * Identifies a cluster by its members: sha256, in hex, over their public keys in any order. Addresses are not
 * included, since a member may move.
 */
export function clusterFingerprint(publicKeys: readonly string[]): string {
  const members = [...publicKeys].map((key) => key.toLowerCase()).sort();
  return createHash('sha256')
    .update(`mokka-cluster 1\n${members.join('\n')}`)
    .digest('hex');
}

/** The size and fingerprint that identify a cluster with these founders. */
export function clusterNameOf(publicKeys: readonly string[]): ClusterName {
  return { size: publicKeys.length, fingerprint: clusterFingerprint(publicKeys) };
}

/** The part of a cluster.json that says which cluster it describes. */
export type ClusterOfFile = ListedMembers<{ readonly publicKey: string }>;

/**
 * The name of the cluster that a configuration or a cluster.json describes. Its fingerprint is the
 * `clusterId` of a store. Without `changed` the members are the founders.
 */
export function foundersOf({ members, changed = null }: ClusterOfFile): ClusterName {
  return changed?.founders ?? clusterNameOf(members.map(({ publicKey }) => publicKey));
}
