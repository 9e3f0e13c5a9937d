/** `mokka-cluster members`: shows the members of the cluster, as a running node knows them. */
import type { ClusterMembers } from '../../api';
import { renderMembers } from '../../prompt/render/renderTables';
import { badArgument } from '../../shared/requestErrors';
import { defineProgram, JSON_OPTION } from '../../cli/shell/Program';
import { escapeControls } from '../../text/escapeControls';
import { writeClusterFile } from './writeClusterFile';
import { chosenNode, NODE_OPTION } from '../../cli/shell/chosenNode';
import { REMOTE_OPTIONS } from '../../cli/remote/remoteCluster';
import { ClusterOverHttp } from '../../cli/remote/ClusterOverHttp';

const USAGE = `npx mokka-cluster members [--write FILE] [--node N | --url A,B,C] [--json]

Shows each member's number and role, whether it is reachable, how far it is behind the leader, its version and address.
A learner is catching up, and becomes a voter automatically. A member that is leaving will be removed.
If a change is in progress, the last line says what it is waiting for.
--write keeps the settings in FILE. A new FILE gets the settings of CLUSTER_CONFIG.`;

export const program = defineProgram(USAGE, {
  options: {
    write: { type: 'string', value: 'FILE', help: 'write a cluster.json with the current members' },
    ...NODE_OPTION,
    ...REMOTE_OPTIONS,
    ...JSON_OPTION,
  },
  run: async ({ write, ...choice }, _words, { env, style }) => {
    const members = await new ClusterOverHttp(chosenNode(choice, env)).getMembers();
    const table = renderMembers(members, style);
    if (write === undefined) return { lines: [table], result: members };
    if (write === '' || write === '-') throw badArgument('--write needs the name of a file');
    const written = writeClusterFile(write, members, env['CLUSTER_CONFIG']);
    const { length } = members.members;
    const text = `${length === 1 ? 'one member' : `${length} members`}, written to ${escapeControls(written)}: ${nextStep(members)}`;
    return { lines: [table, text], result: { ...members, written } };
  },
});

/**
 * Advice on where to copy the written cluster.json. A node without a leader may have missed a change of
 * members, or lost its data.
 */
function nextStep({ members, version }: ClusterMembers): string {
  if (members.some(({ leads }) => leads)) return 'copy it to every node';
  const known = `it has version ${version} of the members, and this node knows no leader.`;
  return version === 0
    ? `${known} If the members have ever changed, do not copy it: write it at another node`
    : `${known} Copy it to the nodes that write a lower version, and restart them`;
}
