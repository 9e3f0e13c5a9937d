import { READY_BEHIND_ENTRIES } from '../../limits/http';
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
    const { pairs, leader } = this.log;
    this.hasEnded = !pairs.isBehind && this.hasCaughtUp;
    // A node that has no leader, and has indexed all its entries, has nothing to load for now.
    const isLoading = pairs.isUsed && !this.hasEnded && (pairs.isBehind || leader !== null);
    if (isLoading === this.isLoading) return;
    this.isLoading = isLoading;
    this.onChange();
  }

  /** Whether this node is known to have nearly all committed entries. Those that it lacks have pairs too. */
  private get hasCaughtUp(): boolean {
    const { leads, leaderCommitIndex, localLog } = this.log;
    return (
      leads || (leaderCommitIndex > 0 && leaderCommitIndex - localLog.commitIndex < READY_BEHIND_ENTRIES)
    );
  }
}
