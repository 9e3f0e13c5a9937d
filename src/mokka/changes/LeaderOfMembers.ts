import type { MemberRegister } from '../../storage/MemberRegister';
import type { Election } from '../election/Election';
import type { ElectionTiming } from '../election/ElectionNode';
import type { MemberReports } from '../election/MemberReports';
import type { ClusterLevel, LevelRefusal } from '../level/ClusterLevel';
import { CHANGING_MEMBERS } from '../level/features';
import type { Members } from '../members/Members';
import type { ChangingLeader } from '../members/MemberChanges';
import type { ChangeRefusal } from '../messages/LogMessage';
import type { Clock } from '../replication/Clock';
import type { LinkState } from '../status/NodeView';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { JoinedMembers } from './JoinedMembers';

/** A member is silent when a leader has not heard it for this many election timeouts. */
const SILENT_TIMEOUTS = 5;

export interface LeaderOfMembersParts {
  readonly self: string;
  readonly log: ReplicatedLog;
  readonly election: Election;
  readonly level: ClusterLevel;
  readonly members: Members;
  readonly clock: Clock;
  readonly timing: ElectionTiming;
  readonly handOver: () => void;
  readonly links: { linkState(publicKey: string): LinkState };
  readonly joined: JoinedMembers;
  readonly reports: MemberReports;
}

/** This node, as {@link ChangingLeader}. */
export class LeaderOfMembers implements ChangingLeader {
  constructor(private readonly parts: LeaderOfMembersParts) {}

  get self(): string {
    return this.parts.self;
  }

  get term(): number | null {
    const { log } = this.parts;
    return log.takesPushes ? log.term : null;
  }

  get isCommitShared(): boolean {
    return this.parts.log.isCommitShared;
  }

  hears(publicKey: string): boolean {
    const { election, clock, timing, links } = this.parts;
    // A process that ends loses its link at once.
    return (
      links.linkState(publicKey).connected &&
      clock.now() - election.followerHeardAt(publicKey) < SILENT_TIMEOUTS * timing.electionTimeout
    );
  }

  behind(publicKey: string): number | null {
    return this.parts.log.behindOf(publicKey);
  }

  begin(done: (refusal: ChangeRefusal | null) => void): void {
    const { level, election } = this.parts;
    const unfit = this.unfitStores();
    if (unfit !== null) {
      done(unfit);
      return;
    }
    level.use(CHANGING_MEMBERS, (refusal) => {
      if (refusal === null) election.memberUpdates.takeIntoTerm();
      done(refusal === null || refusal.reason === 'no leader' ? null : this.outdated(refusal));
    });
  }

  withAddresses(register: MemberRegister): MemberRegister {
    return this.parts.joined.withAddresses(register);
  }

  change(members: Parameters<ChangingLeader['change']>[0]): void {
    this.parts.election.memberUpdates.change(members);
  }

  handOver(): void {
    this.parts.handOver();
  }

  /** Refuses the first change while a member runs whose store could not save it. */
  private unfitStores(): ChangeRefusal | null {
    const { self, members, reports, links, joined } = this.parts;
    const unfit = members.voters.filter((member) =>
      member === self
        ? !members.canChange
        : reports.savesNoMembers(member) && links.linkState(member).connected,
    );
    if (unfit.length === 0) return null;
    const names = unfit
      .map((member) => `node ${joined.numberOf(member)}`)
      .sort()
      .join(' and ');
    return {
      code: 'CHANGE_REFUSED',
      message: `${names} cannot save other members: a program’s own LogStore needs memberRegister and setMemberRegister (docs/library.md)`,
    };
  }

  private outdated({ members }: Extract<LevelRefusal, { reason: 'outdated' }>): ChangeRefusal {
    const { joined, reports } = this.parts;
    const names = members
      .map(
        (member) =>
          `node ${joined.numberOf(member)} runs ${reports.programOf(member)?.version ?? 'an earlier release'}`,
      )
      .join(', and ');
    return { code: 'CHANGE_REFUSED', message: `${names}: upgrade it first` };
  }
}
