import type { ReplicatedLog } from '../replication/ReplicatedLog';

/**
 * Whether this node still loads its pairs after its start. It is not ready until then. Otherwise a rolling
 * restart would go on, and end with a leader that can neither take a put nor renew a lock.
 *
 * Loading ends once and for good. A busy node is often some entries behind, and must stay ready.
 */
export class PairLoading {
  /** Only this class sets it. */
  isLoading: boolean;
  private hasEnded = false;
  /** The first commitIndex that a leader has reported; 0 until then. Later ones could outrun this node. */
  private target = 0;

  /** @param onChange reports a change of {@link isLoading} to the other members */
  constructor(
    private readonly log: ReplicatedLog,
    private readonly onChange: () => void,
  ) {
    this.isLoading = log.pairs.isBehind;
  }

  /** Called after each packet, tick and callback. */
  step(): void {
    if (this.hasEnded) return;
    const { pairs, leader, leaderCommitIndex } = this.log;
    this.target ||= leaderCommitIndex;
    this.hasEnded = !pairs.isBehind && this.hasCaughtUp;
    // A node that has no leader, and has indexed all its entries, has nothing to load for now.
    const isLoading = pairs.isUsed && !this.hasEnded && (pairs.isBehind || leader !== null);
    if (isLoading === this.isLoading) return;
    this.isLoading = isLoading;
    this.onChange();
  }

  /**
   * Whether this node has the entries that it missed while it was down. After a trim, a few thousand of them
   * can hold all pairs. A node that cannot store them has another problem, which `info` names.
   */
  private get hasCaughtUp(): boolean {
    const { leads, localLog, divergedFrom } = this.log;
    if (leads || localLog.room === 'none' || divergedFrom !== null) return true;
    return this.target > 0 && localLog.commitIndex >= this.target;
  }
}
