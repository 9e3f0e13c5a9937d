import type { MemberChange } from '../../api';
import { MEMBER_CHANGES_WAITING_MAX } from '../../limits/election';
import type { MemberRegister } from '../../storage/MemberRegister';
import type { ChangeRefusal } from '../messages/shapes';
import type { Members, NextMembers, SavedRegisters } from '../members/Members';
import type { Election } from '../election/Election';
import type { ElectionTiming } from '../election/ElectionNode';
import type { MemberReports } from '../election/MemberReports';
import { type ClusterLevel, CHANGING_MEMBERS } from '../members/ClusterLevel';
import type { Clock } from '../context';
import type { LinkState } from '../status/NodeView';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import { planChange, nextChange, type MembersView, refused } from './changeRules';
import type { JoinedMembers } from './JoinedMembers';
import type { Handover } from './Handover';

export interface ChangingLeader extends MembersView {
  /** The term in which this node leads; null while it does not lead. */
  readonly term: number | null;
  /**
   * Whether the leader has committed an entry of its term, and a majority of the voters has all committed
   * entries.
   */
  readonly isCommitShared: boolean;
  /**
   * Prepares the cluster for its first change. Calls `done` with the reason if that is refused. Otherwise a
   * register of the present members exists when `done` is called.
   */
  begin(done: (refusal: ChangeRefusal | null) => void): void;
  /** The register with the new addresses of members that people have moved. */
  withAddresses(register: MemberRegister): MemberRegister;
  /** Saves a register with these members, and sends it to all peers. */
  change(members: NextMembers): void;
  /** Lets another voter lead, because this leader is being removed from the members. */
  handOver(): void;
}

interface PendingChange {
  readonly change: MemberChange;
  /**
   * Called with null when a majority has saved the change, or with a refusal. 'no leader' means that this
   * node does not lead, and the outcome is unknown.
   */
  readonly done: (outcome: ChangeRefusal | 'no leader' | null) => void;
}

/**
 * Changes the members on the leader. A requested change is saved in the register first, so a later leader
 * goes on with it. Then each promotion or removal follows when the previous change is safe
 * (docs/consensus.md, Members):
 * - A majority of the voters has the present register on disk, and is in the leader's term.
 * - The leader has committed an entry of its term, and a majority of the present voters has all that is
 *   committed.
 */
export class MemberChanges {
  private term: number | null = null;
  private waiting: PendingChange[] = [];
  /** Changes in the register that a majority has not saved yet. */
  private saving: PendingChange[] = [];
  private isBeginning = false;

  constructor(
    private readonly members: Members,
    private readonly saved: Pick<SavedRegisters, 'isSaved'>,
    private readonly leader: ChangingLeader,
  ) {}

  /** Takes a request. Returns false if too many wait: the node that gets no answer sends it again. */
  request(change: MemberChange, done: PendingChange['done']): boolean {
    this.follow();
    if (this.waiting.length >= MEMBER_CHANGES_WAITING_MAX) return false;
    this.waiting.push({ change, done });
    this.tick();
    return true;
  }

  /** Called every few ms, by `MemberRequests.tick`. */
  tick(): void {
    this.follow();
    if (this.term === null) this.endAll('no leader');
    else if (this.members.register === null) this.beginIfRequested();
    else if (this.mayChange) this.step(this.leader.withAddresses(this.members.register));
  }

  private follow(): void {
    const { term } = this.leader;
    if (term === this.term) return;
    this.term = term;
    this.isBeginning = false;
    this.endAll('no leader');
  }

  private get mayChange(): boolean {
    return this.members.version.term === this.term && this.saved.isSaved && this.leader.isCommitShared;
  }

  /**
   * Makes at most one change of the register: records the next request, or else promotes or removes a member.
   */
  private step(register: MemberRegister): void {
    const { leader } = this;
    for (const { done } of this.saving.splice(0)) done(null);
    const pending = this.waiting.shift();
    if (pending !== undefined) {
      const plan = planChange(register, pending.change, leader);
      if (plan === null || 'code' in plan) pending.done(plan);
      else {
        this.saving.push(pending);
        leader.change(plan);
      }
      return;
    }
    const next = nextChange(register, leader);
    if (next?.do === 'save') leader.change({ members: next.members, nextNumber: register.nextNumber });
    else if (next?.do === 'hand over') leader.handOver();
  }

  /**
   * Creates the first register, if a request needs it. That raises the level, which rules out a downgrade. So
   * requests that are refused anyway, or change nothing, are answered without a register.
   */
  private beginIfRequested(): void {
    if (this.waiting.length === 0) return;
    const { founders } = this.members;
    this.waiting = this.waiting.filter(({ change, done }) => {
      const plan = planChange({ ...founders, term: 0, electors: [] }, change, this.leader);
      const isAnswered = plan === null || 'code' in plan;
      if (isAnswered) done(plan);
      return !isAnswered;
    });
    if (this.waiting.length === 0 || this.isBeginning) return;
    this.isBeginning = true;
    this.leader.begin((refusal) => {
      this.isBeginning = false;
      if (refusal !== null) this.endAll(refusal);
    });
  }

  private endAll(outcome: ChangeRefusal | 'no leader'): void {
    const ended = [...this.waiting.splice(0), ...this.saving.splice(0)];
    for (const { done } of ended) done(outcome);
  }
}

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
  readonly handover: Handover;
  readonly links: { linkState(publicKey: string): LinkState };
  readonly joined: JoinedMembers;
  readonly reports: MemberReports;
  readonly saved: SavedRegisters;
}

export function leaderOfMembers(parts: LeaderOfMembersParts): ChangingLeader {
  const { self, log, election, level, clock, timing, handover, links, joined, saved } = parts;
  return {
    self,
    get term() {
      return log.takesPushes ? log.term : null;
    },
    get isCommitShared() {
      return log.isCommitShared;
    },
    // A process that ends loses its link at once.
    hears: (member) =>
      links.linkState(member).connected &&
      clock.now() - election.followerHeardAt(member) < SILENT_TIMEOUTS * timing.electionTimeout,
    behind: (member) => log.leading?.behindOf(member) ?? null,
    lacksDisk: (member) => saved.lacksDisk(member),
    hasRegister: (member) => saved.hasRegister(member),
    begin: (done) => {
      const unfit = unfitStores(parts);
      if (unfit !== null) done(unfit);
      else
        level.use(CHANGING_MEMBERS, (refusal) => {
          if (refusal === null) election.memberUpdates.rewriteInTerm();
          done(refusal?.reason === 'outdated' ? outdated(refusal.members, parts) : null);
        });
    },
    withAddresses: (register) => joined.withAddresses(register),
    change: (members) => election.memberUpdates.change(members),
    handOver: () => void handover.tryOnce(),
  };
}

/** Refuses the first change of members while the store of a running voter cannot save a register. */
function unfitStores({ self, members, reports, links, joined }: LeaderOfMembersParts): ChangeRefusal | null {
  const unfit = members.voters.filter((member) =>
    member === self
      ? !members.canChange
      : reports.savesNoMembers(member) && links.linkState(member).connected,
  );
  if (unfit.length === 0) return null;
  const names = unfit.map((member) => `node ${joined.numberOf(member)}`).sort();
  return refused(
    `${names.join(' and ')} cannot save a change of members: a program’s own LogStore needs memberRegister and setMemberRegister (docs/library.md)`,
  );
}

function outdated(members: readonly string[], { joined, reports }: LeaderOfMembersParts): ChangeRefusal {
  const releaseOf = (member: string): string => reports.programOf(member)?.version ?? 'an earlier release';
  const names = members.map((member) => `node ${joined.numberOf(member)} runs ${releaseOf(member)}`);
  return refused(`${names.join(', and ')}: upgrade it first`);
}
