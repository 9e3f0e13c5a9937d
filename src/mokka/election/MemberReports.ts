import type { MemberProgram } from '../../api';
import { MEMBER_REPORT_MS } from '../../limits/reads';
import { ERASURE, PAIRS } from '../members/ClusterLevel';
import type { SenderState } from '../messages/ElectionPacket';

/**
 * The latest reports of the other members, about themselves and about a leader. `info` and `status` show
 * them. No rule of safety depends on them. Times are monotonic, in ms. Reports of whether a member may
 * vote, and of who leads, expire after MEMBER_REPORT_MS. Those of a member's release and store do not.
 */
export class MemberReports {
  private readonly votes = new Map<string, { readonly at: number; readonly mayVote: boolean }>();
  private readonly states = new Map<string, SenderState>();
  private leader: { readonly at: number; readonly publicKey: string; readonly heardBy: string } | null = null;

  /** A member reported whether it may vote. */
  vote(member: string, mayVote: boolean, now: number): void {
    this.votes.set(member, { at: now, mayVote });
  }

  /** Records a member's release, and the state of its store. */
  program(member: string, state: SenderState): void {
    this.states.set(member, state);
  }

  /** Whether a member last reported that its store cannot save a register of members. */
  savesNoMembers(member: string): boolean {
    return this.states.get(member)?.savesNoMembers === true;
  }

  /** Whether a member last reported that it still loads its pairs. */
  loadsPairs(member: string): boolean {
    return this.states.get(member)?.loadsPairs === true;
  }

  /** A leader's last report about the logs that trims keep. */
  trimsOf(member: string): Pick<SenderState, 'disksFull' | 'keepsLogs' | 'trimsTo'> {
    return this.states.get(member) ?? {};
  }

  /** A member's last report about erasures. */
  erasureOf(member: string): Pick<SenderState, 'erasedTo' | 'erasureFails' | 'lastOrder' | 'erasing'> {
    return this.states.get(member) ?? {};
  }

  /** The highest level whose entries a member's store can keep, by its last report. */
  storeLevelOf(member: string): number {
    const store = this.states.get(member);
    if (store?.keepsNoPairs === true) return PAIRS.level - 1;
    if (store?.keepsNoRuns === true) return PAIRS.level;
    return store?.erasesNothing === true ? ERASURE.level - 1 : Infinity;
  }

  /** The release that a member last reported; null: the member was not heard since this node started. */
  programOf(member: string): MemberProgram | null {
    const state = this.states.get(member);
    return state === undefined ? null : { version: state.version ?? null };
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
