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
  const { settings, httpPorts } = previous === null ? NOTHING_KEPT : keptOf(previous, founders.fingerprint);
  const hasChanged = version > 0;
  const listed = [...members]
    .sort((one, other) => one.node - other.node)
    .map((member) => {
      const publicKey = keyOf(member);
      const httpPort = httpPorts.get(publicKey);
      return {
        ...(hasChanged ? { number: member.node } : {}),
        address: endpointOf(member),
        publicKey,
        ...(httpPort === undefined ? {} : { httpPort }),
      };
    });
  const content = {
    ...(hasChanged
      ? { cluster: { founders: founders.size, fingerprint: founders.fingerprint, version } }
      : {}),
    members: listed,
    ...(settings === undefined ? {} : { settings }),
  };
  return `${JSON.stringify(content, null, 2)}\n`;
}

/** The fields that a new cluster.json copies from the present one. */
interface Kept {
  /** The `settings` as written in the present file, without defaults; undefined if it has none. */
  readonly settings?: unknown;
  /** The members' own HTTP ports, by public key. */
  readonly httpPorts: ReadonlyMap<string, number>;
}

const NOTHING_KEPT: Kept = { httpPorts: new Map() };

function keptOf(previous: string, fingerprint: string): Kept {
  const text = previous.replace(/^\uFEFF/, '');
  const file = parseClusterFile(text, SOURCE);
  if (foundersOf(file).fingerprint !== fingerprint)
    throw badConfig(SOURCE, [{ path: '', message: 'is of another cluster: name the file of this one' }]);
  const { settings } = JSON.parse(text) as { settings?: unknown };
  const httpPorts = file.members.flatMap(({ publicKey }, position): [string, number][] => {
    const port = file.httpPorts[position] ?? null;
    return port === null ? [] : [[publicKey, port]];
  });
  return { settings, httpPorts: new Map(httpPorts) };
}
