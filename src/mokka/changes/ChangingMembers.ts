import type { ClusterMembers, ClusterName, Db } from '../../api';
import { MemberChanges } from '../members/MemberChanges';
import type { SavedRegisters } from '../members/SavedRegisters';
import { clusterMembers } from '../status/clusterMembers';
import { LeaderOfMembers, type LeaderOfMembersParts } from './LeaderOfMembers';
import { MemberRequests, type MemberRequestsParts } from './MemberRequests';

export interface ChangingMembersParts
  extends LeaderOfMembersParts, Omit<MemberRequestsParts, 'changes' | 'describe'> {
  readonly saved: SavedRegisters;
  readonly getDb: () => Db;
  readonly clusterName: () => ClusterName;
}

/** How people see and change the members: the requests of this node's users, and the changes while this node leads. */
export class ChangingMembers {
  readonly requests: MemberRequests;
  private readonly changes: MemberChanges;

  constructor(private readonly parts: ChangingMembersParts) {
    const { members, saved } = parts;
    const changes = (this.changes = new MemberChanges(members, saved, new LeaderOfMembers(parts)));
    this.requests = new MemberRequests({ ...parts, changes, describe: () => this.describe() });
  }

  /** Called every few ms. */
  tick(now: number): void {
    this.changes.tick();
    this.requests.tick(now);
  }

  private async describe(): Promise<ClusterMembers> {
    const { getDb, members, joined, clusterName } = this.parts;
    const statuses = await getDb().getState().getStatus();
    return clusterMembers(
      joined.withAddresses(members.register ?? members.founders),
      statuses,
      clusterName(),
    );
  }
}
