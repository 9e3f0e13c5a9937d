import { TERMS_AHEAD_MAX } from '../../limits/election';
import type { LogStore } from '../../storage/LogStore';

/** The term and the index of the last entry of a node's Raft log. Both are 0 if it has no entries. */
export interface LogEnd {
  readonly lastTerm: number;
  readonly lastPosition: number;
}

/**
 * This node's term, and its vote in it (Raft, 5.2 and 5.4.1). Both are on disk when a method returns, so
 * before anything that follows from them leaves the node. The node votes once a term, and only for a
 * candidate whose Raft log is up to date.
 */
export class Ballot {
  constructor(
    private readonly store: LogStore,
    private readonly self: string,
  ) {}

  get term(): number {
    return this.store.hardState.term;
  }

  /**
   * Whether this node may vote. False before the cluster has formed. Also false after the node lost its disk,
   * because its earlier votes are lost too.
   */
  get mayVote(): boolean {
    return this.store.membership === 'voter';
  }

  /**
   * The highest term to which one packet can raise this node's term. This limits the harm of a forged term. A
   * node that really is further behind catches up over several packets.
   */
  get reachableTerm(): number {
    return this.term + TERMS_AHEAD_MAX;
  }

  /**
   * Compares a candidate's log with this node's. Negative: the candidate lacks entries; 0: both end alike;
   * positive: this node lacks entries.
   */
  compareLog({ lastTerm, lastPosition }: LogEnd): number {
    const last = this.store.last ?? { term: 0, index: 0 };
    return lastTerm - last.term || lastPosition - last.index;
  }

  /** Whether a candidate's log is at least as up to date as this node's (Raft, 5.4.1). */
  isUpToDate(candidate: LogEnd): boolean {
    return this.compareLog(candidate) >= 0;
  }

  /**
   * Votes for a candidate, and returns true. Returns false if the term is over, another node has the vote, or
   * the candidate's log is behind.
   */
  grant(candidate: string, term: number, log: LogEnd): boolean {
    const votedFor = term > this.term ? null : this.store.hardState.votedFor;
    const isFree = term >= this.term && (votedFor === null || votedFor === candidate);
    if (!isFree || !this.isUpToDate(log)) return false;
    if (votedFor === null) this.store.saveHardState({ term, votedFor: candidate });
    return true;
  }

  /**
   * Saves a vote for this node in a new term, and returns that term. It is `term`, or the term after the
   * saved one if that is higher.
   */
  voteForSelf(term: number): number {
    const candidacy = Math.max(term, this.term + 1);
    this.store.saveHardState({ term: candidacy, votedFor: this.self });
    return candidacy;
  }

  /** Whether this node is still in this term, and has voted for itself in it. */
  isOwnCandidacy(term: number): boolean {
    return this.term === term && this.store.hardState.votedFor === this.self;
  }

  /**
   * Saves a term, if it is later than this node's. If the term's leader is known, it is saved as the vote,
   * because a quorum has elected it already.
   */
  enter(term: number, leader: string | null): void {
    if (term > this.term) this.store.saveHardState({ term, votedFor: leader });
  }

  /**
   * Makes this node refuse its vote in all terms up to this one. Otherwise it could vote twice in a term, if
   * its first vote was lost with its disk.
   */
  abstainUpTo(term: number): void {
    if (term > 0) this.store.saveHardState({ term, votedFor: this.self });
  }
}
