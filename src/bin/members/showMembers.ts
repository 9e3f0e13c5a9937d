/** `mokka-cluster members`: shows the members of the cluster, as a running node knows them. */
import type { ClusterMembers } from '../../api';
import { printResult } from '../../cli/shell/fileScript';
import { shellStyle } from '../../cli/render/render';
import { RequestError } from '../../errors';
import { escapeControls } from '../../text/escapeControls';
import { OPTIONS_HELP, runMemberProgram, type MemberProgram } from './memberProgram';
import { writeClusterFile } from './writeClusterFile';

export const showMembers: MemberProgram = {
  name: 'members',
  usage: `npx mokka-cluster members [--write FILE] [--node N | --url A,B,C] [--json]

Shows the members of the cluster: number, role, whether the node has a link to it, how many entries it is behind the leader,
release and address. A learner receives the log and becomes a voter by itself. A member that is leaving will be removed. The
last line says what the change under way waits for.
  --write FILE       writes a cluster.json with the present members. It keeps the settings of FILE, or, if there is no FILE yet,
                     those of the cluster.json that CLUSTER_CONFIG names
${OPTIONS_HELP}`,
  options: { write: { type: 'string' } },
  changeOf: (words) => {
    if (words.length === 0) return null;
    throw new RequestError('BAD_ARGUMENT', 'members takes no words: members --help lists its options');
  },
  use: (members, { write }, env) => {
    if (typeof write !== 'string') return null;
    if (write === '' || write === '-')
      throw new RequestError('BAD_ARGUMENT', '--write needs the name of a file');
    const written = writeClusterFile(write, members, env['CLUSTER_CONFIG']);
    const { length } = members.members;
    const text = `${length === 1 ? 'one member' : `${length} members`}, written to ${escapeControls(written)}: ${nextStep(members)}`;
    return { fields: { written }, text };
  },
};

/** Without a leader the node may have missed a change, or lost its data. */
function nextStep({ members, version }: ClusterMembers): string {
  if (members.some(({ leads }) => leads)) return 'copy it to every node';
  const known = `it has version ${version} of the members, and this node knows no leader.`;
  return version === 0
    ? `${known} If the members have ever changed, do not copy it: write it at another node`
    : `${known} Copy it to the nodes that write a lower version, and restart them`;
}

export async function run(args: readonly string[]): Promise<void> {
  const { env, stdout } = process;
  printResult(await runMemberProgram(showMembers, args, { env, style: shellStyle(stdout, env) }));
}
