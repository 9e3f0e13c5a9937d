import type { MemberChange } from '../../api';
import { MEMBER_CHANGES_WAITING_MAX } from '../../limits';
import type { MemberRegister, RegisteredMember } from '../../storage/MemberRegister';
import type { ChangeRefusal } from '../messages/LogMessage';
import { askedChange } from './askedChange';
import type { Members } from './Members';
import { nextChange, type MembersView } from './nextChange';
import type { SavedRegisters } from './SavedRegisters';

/** The members after a change. */
export type NextMembers = Readonly<Pick<MemberRegister, 'nextNumber'>> & {
  readonly members: readonly RegisteredMember[];
};

/** The leader, as changes of its members need it. */
export interface ChangingLeader extends MembersView {
  /** The term in which this node leads; null while it does not lead. */
  readonly term: number | null;
  /** Whether it has committed an entry of its term, and a majority of the voters has all that is committed. */
  readonly isCommitShared: boolean;
  /**
   * Prepares the cluster for its first change. Calls `done` with the reason if that is refused. Otherwise a register of the
   * present members exists when `done` is called.
   */
  begin(done: (refusal: ChangeRefusal | null) => void): void;
  /** The register with the new addresses of members that people have moved. */
  withAddresses(register: MemberRegister): MemberRegister;
  /** Saves other members, and sends them to all. */
  change(members: NextMembers): void;
  /** Lets another voter lead, because this one is to leave. */
  handOver(): void;
}

interface Asked {
  readonly change: MemberChange;
  /** Called with null when a majority has saved the change, with a refusal, or with 'no leader' when nobody knows. */
  readonly done: (outcome: ChangeRefusal | 'no leader' | null) => void;
}

/**
 * Changes the members on the leader. What people ask for is saved in the register first, so a later leader goes on with it.
 * Then each step follows when the one before is safe (docs/consensus.md, Members):
 * - A majority of the voters has the present register on disk, and is in the leader's term.
 * - The leader has committed an entry of its term, and a majority of the present voters has all that is committed.
 */
export class MemberChanges {
  private term: number | null = null;
  private waiting: Asked[] = [];
  /** Changes in the register that a majority has not saved yet. */
  private saving: Asked[] = [];
  private isBeginning = false;

  constructor(
    private readonly members: Members,
    private readonly saved: Pick<SavedRegisters, 'isSaved'>,
    private readonly leader: ChangingLeader,
  ) {}

  /** Takes a request. Returns false if too many wait: whoever gets no answer asks again. */
  ask(change: MemberChange, done: Asked['done']): boolean {
    this.follow();
    if (this.waiting.length >= MEMBER_CHANGES_WAITING_MAX) return false;
    this.waiting.push({ change, done });
    this.tick();
    return true;
  }

  /** Called every few ms. */
  tick(): void {
    this.follow();
    if (this.term === null) this.endAll('no leader');
    else if (this.members.register === null) this.beginIfAsked();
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

  private step(register: MemberRegister): void {
    const { leader } = this;
    for (const { done } of this.saving.splice(0)) done(null);
    const asked = this.waiting.shift();
    if (asked !== undefined) {
      const wish = askedChange(register, asked.change, leader);
      if (wish === null || 'code' in wish) asked.done(wish);
      else {
        this.saving.push(asked);
        leader.change(wish);
      }
      return;
    }
    const next = nextChange(register, leader);
    if (next?.do === 'save') leader.change({ members: next.members, nextNumber: register.nextNumber });
    else if (next?.do === 'hand over') leader.handOver();
  }

  /** A change that is refused anyway, or is none, does not end the time in which earlier releases can run. */
  private beginIfAsked(): void {
    const { founders } = this.members;
    this.waiting = this.waiting.filter(({ change, done }) => {
      const wish = askedChange({ ...founders, term: 0, electors: [] }, change, this.leader);
      const isAnswered = wish === null || 'code' in wish;
      if (isAnswered) done(wish);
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
