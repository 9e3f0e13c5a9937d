import type { MemberProgram } from '../../api';
import { MEMBER_REPORT_MS } from '../../limits/reads';
import { PAIRS } from '../members/ClusterLevel';
import type { SenderState } from '../messages/ElectionPacket';

/**
 * For earlier releases: the releases that do not report their version, by the protocol version that
 * identifies each.
 */
const SILENT_RELEASES: ReadonlyMap<number | null, string> = new Map([[7, '0.2.0']]);

/**
 * The latest reports of the other members, about themselves and about a leader. `info` and `status` show
 * them. No rule of consensus depends on them. Times are monotonic, in ms. Reports of whether a member may
 * vote, and of who leads, expire after MEMBER_REPORT_MS. Those of a member's release and store do not.
 */
export class MemberReports {
  private readonly votes = new Map<string, { readonly at: number; readonly mayVote: boolean }>();
  private readonly programs = new Map<string, MemberProgram>();
  private readonly stores = new Map<string, SenderState>();
  private leader: { readonly at: number; readonly publicKey: string; readonly heardBy: string } | null = null;

  /** A member reported whether it may vote. */
  vote(member: string, mayVote: boolean, now: number): void {
    this.votes.set(member, { at: now, mayVote });
  }

  /**
   * Records a member's release, and the state of its store. `protocolVersion` is that of its link, or null
   * if the link is gone.
   */
  program(member: string, state: SenderState, protocolVersion: number | null): void {
    this.programs.set(member, { version: state.version ?? SILENT_RELEASES.get(protocolVersion) ?? null });
    this.stores.set(member, state);
  }

  /** Whether a member last reported that its store cannot save a register of members. */
  savesNoMembers(member: string): boolean {
    return this.stores.get(member)?.savesNoMembers === true;
  }

  /** Whether a member last reported that it still loads its pairs. */
  loadsPairs(member: string): boolean {
    return this.stores.get(member)?.loadsPairs === true;
  }

  /** A leader's last report about the logs that trims keep. */
  trimsOf(member: string): Pick<SenderState, 'disksFull' | 'keepsLogs' | 'trimsTo'> {
    return this.stores.get(member) ?? {};
  }

  /** The highest level whose entries a member's store can keep, by its last report. */
  storeLevelOf(member: string): number {
    const store = this.stores.get(member);
    if (store?.keepsNoPairs === true) return PAIRS.level - 1;
    return store?.keepsNoRuns === true ? PAIRS.level : Infinity;
  }

  /** The release that a member last reported; null: the member was not heard since this node started. */
  programOf(member: string): MemberProgram | null {
    return this.programs.get(member) ?? null;
  }

  /** A member reported whom it follows, or that it leads; null: nobody. */
  follows(member: string, leader: string | null, now: number): void {
    if (leader !== null) this.leader = { at: now, publicKey: leader, heardBy: member };
    else if (this.leader?.heardBy === member) this.leader = null;
  }

  /** Members that may not vote: they lost their data. */
  nonVoters(now: number): string[] {
    return [...this.votes].flatMap(([member, { at, mayVote }]) =>
      !mayVote && isRecent(at, now) ? [member] : [],
    );
  }

  /** When a member's last election packet came. Every such packet updates `votes`. */
  heardAt(member: string): number {
    return this.votes.get(member)?.at ?? -Infinity;
  }

  /**
   * The leader that another member has reported lately, which may be that member itself; null if there is
   * none.
   */
  leaderOfOthers(now: number): { readonly publicKey: string; readonly heardBy: string } | null {
    return this.leader !== null && isRecent(this.leader.at, now) ? this.leader : null;
  }
}

function isRecent(at: number, now: number): boolean {
  return now - at < MEMBER_REPORT_MS;
}
