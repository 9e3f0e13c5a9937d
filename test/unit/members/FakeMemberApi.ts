import type { ClusterMember, ClusterMembers, MemberApi, MemberChange } from '../../../src/api';
import { clusterFingerprint } from '../../../src/config/members/clusterFingerprint';

/** The public key of a node that nobody runs. */
export const NEW_KEY =
  '0254f8f89eb033fa84a3feef7a29b737aa2d182ab871bc27b3d22ea04af170efe7cd45082ca11be6ec0c4cc36832b269e20dc4869e4d575128fcc409bd8c502b6e';

const addressOf = (node: number): string => `tcp://127.0.0.1:${2000 + node}/${NEW_KEY}`;

function memberOf(node: number, more: Partial<ClusterMember> = {}): ClusterMember {
  return {
    node,
    address: addressOf(node),
    role: 'voter',
    replaces: null,
    leads: node === 0,
    reachable: true,
    behind: 0,
    version: '0.3.0',
    ...more,
  };
}

/** A cluster of three members that never gets on with a change. */
export class FakeMemberApi implements MemberApi {
  /** The requested changes, in order. */
  readonly changes: MemberChange[] = [];
  /** The error with which every call is refused. */
  failure: Error | null = null;
  private members: ClusterMembers = {
    members: [memberOf(0), memberOf(1), memberOf(2)],
    version: 0,
    waitsFor: null,
    founders: { size: 3, fingerprint: 'ab'.repeat(32) },
  };

  /** Makes it the cluster of these founders. */
  found(keys: readonly string[]): ClusterMembers {
    this.members = {
      ...this.members,
      members: keys.map((key, node) => memberOf(node, { address: `tcp://127.0.0.1:${2000 + node}/${key}` })),
      founders: { size: keys.length, fingerprint: clusterFingerprint(keys) },
    };
    return this.members;
  }

  /** From now on no member leads. */
  loseLeader(): void {
    const members = this.members.members.map((member) => ({ ...member, leads: false }));
    this.members = { ...this.members, members, waitsFor: 'this node knows no leader: the list may be old' };
  }

  async getMembers(): Promise<ClusterMembers> {
    await Promise.resolve();
    if (this.failure !== null) throw this.failure;
    return this.members;
  }

  async changeMembers(change: MemberChange): Promise<ClusterMembers> {
    await this.getMembers();
    this.changes.push(change);
    const { members, version } = this.members;
    const left = members.map((member) =>
      change.type === 'remove' && member.node === change.node
        ? { ...member, role: 'leaving' as const }
        : member,
    );
    const learner = { role: 'learner', behind: 500, reachable: false, version: null } as const;
    const replaces = change.type === 'replace' ? change.node : null;
    const more =
      change.type === 'remove' ? [] : [memberOf(3, { ...learner, address: change.address, replaces })];
    this.members = {
      ...this.members,
      members: [...left, ...more],
      version: version + 1,
      waitsFor: 'the change waits for node 3',
    };
    return this.members;
  }
}
