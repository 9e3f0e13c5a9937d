import type { ClusterMembers } from '../api';
import { parseClusterFile } from './clusterFile';
import { badConfig } from './input/faults';
import { keyOf, endpointOf } from './members/Member';
import { foundersOf } from './members/clusterFingerprint';

const SOURCE = 'the cluster.json in use';

/**
 * Returns the text of a cluster.json with the present members. While the members have never changed, it has
 * the form that release 0.2.0 reads too, and a new cluster can form with it.
 *
 * @param previous the text of the cluster.json in use, whose `settings` and `httpPort` are kept; null: there
 * is none
 * @throws StartError BAD_CONFIG when `previous` has faults, or is of another cluster.
 */
export function updatedClusterFile(
  previous: string | null,
  { members, version, founders }: ClusterMembers,
): string {
  const text = previous?.replace(/^\uFEFF/, '');
  const file = text === undefined ? null : parseClusterFile(text, SOURCE);
  if (file !== null && foundersOf(file).fingerprint !== founders.fingerprint)
    throw badConfig(SOURCE, [{ path: '', message: 'is of another cluster: name the file of this one' }]);
  // The settings are kept as they are written, without defaults.
  const { settings } = JSON.parse(text ?? '{}') as { settings?: unknown };
  const httpPorts = new Map(file?.members.map(({ publicKey }, at) => [publicKey, file.httpPorts[at]]));
  const hasChanged = version > 0;
  // JSON.stringify leaves out the fields that are undefined.
  const content = {
    cluster: hasChanged ? { founders: founders.size, fingerprint: founders.fingerprint, version } : undefined,
    members: members
      .toSorted((one, other) => one.node - other.node)
      .map((member) => ({
        number: hasChanged ? member.node : undefined,
        address: endpointOf(member),
        publicKey: keyOf(member),
        httpPort: httpPorts.get(keyOf(member)) ?? undefined,
      })),
    settings,
  };
  return `${JSON.stringify(content, null, 2)}\n`;
}
