import type { ClusterMember, ClusterMembers, ClusterName, MemberStatus } from '../../api';
import type { MemberRegister, RegisteredMember } from '../../storage/MemberRegister';

/** Instead of what a change waits for, while no member leads. The node has been cut off or removed, or an election is under way. */
const UNLED = 'this node knows no leader: the list may be old; info says why';

/** The result of `members`: the register, with what is known of each member now. */
export function clusterMembers(
  { version, members }: Pick<MemberRegister, 'version' | 'members'>,
  statuses: readonly MemberStatus[],
  founders: ClusterName,
): ClusterMembers {
  const shown = members
    .map((member) =>
      memberOf(
        member,
        statuses.find(({ node }) => node === member.number),
        members.some(({ number }) => number === member.replaces),
      ),
    )
    .sort((a, b) => a.node - b.node);
  const isLed = shown.some(({ leads }) => leads);
  return { members: shown, version, waitsFor: isLed ? waitsFor(shown) : UNLED, founders };
}

function memberOf(
  { number, address, role, replaces }: RegisteredMember,
  status: MemberStatus | undefined,
  /** Whether the member that it replaces is still there. */
  isReplacing: boolean,
): ClusterMember {
  return {
    node: number,
    address,
    role,
    replaces: isReplacing ? (replaces ?? null) : null,
    leads: status?.role === 'leader',
    reachable: status?.reachable === true,
    behind: status?.behind ?? null,
    version: status?.version ?? null,
  };
}

function waitsFor(members: readonly ClusterMember[]): string | null {
  const sentences = members.flatMap(({ node, role, reachable, behind, leads }) => {
    if (role === 'voter') return [];
    if (role === 'leaving')
      return [leads ? `node ${node} hands over first` : `node ${node} is about to leave`];
    if (!reachable) return [`node ${node} has not connected yet: start it with a current cluster.json`];
    // A link to the learner does not show that entries reach its disk.
    const state = behind === null || behind === 0 ? 'does not vote yet' : `lacks ${behind} entries`;
    return [`node ${node} ${state}: if that lasts, run info on node ${node}`];
  });
  return sentences.length === 0 ? null : sentences.join('; ');
}
