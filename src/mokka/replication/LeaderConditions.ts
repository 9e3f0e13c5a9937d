import { keyTextOf } from '../../entry/payload';
import { invariant } from '../../shared/errors';
import { ConditionSearch, type CheckedState } from '../log/ConditionSearch';
import type { LocalLog } from '../log/LocalLog';
import type { PushedTransaction } from '../messages/shapes';
import type { LeaderPairs } from '../pairs/LeaderPairs';
import type { LastLogs } from './LastLogs';
import type { FailedCondition } from './Proposal';

/**
 * On a leader, for one term: checks the conditions of transactions against the state after the leader's last
 * entry, committed or not.
 */
export class LeaderConditions {
  private readonly searches = new WeakMap<PushedTransaction, ConditionSearch>();

  constructor(
    private readonly log: LocalLog,
    private readonly pairs: Pick<LeaderPairs, 'logNumberOf'>,
    private readonly lastLogs: Pick<LastLogs, 'stagedOf'>,
  ) {}

  /**
   * Does a bounded part of the reading that a transaction's `ifNoLogAfter` conditions need. Such a condition
   * fails if its key has a log after the given index, or if a trim has passed that index. So both are
   * searched for. Returns whether the search is complete, so that {@link failedBy} may be called.
   */
  search(transaction: PushedTransaction): boolean {
    const { log } = this;
    const needsLogs = transaction.conditions.some(({ ofPair }) => !ofPair);
    return !needsLogs || (log.readBack.findOlderTrims() && this.searchOf(transaction).step(log.writtenIndex));
  }

  /** The failed condition of a transaction; null if all its conditions hold. */
  failedBy(transaction: PushedTransaction): FailedCondition | null {
    const { log } = this;
    invariant(this.search(transaction), () => 'a transaction is checked before its search has ended');
    const state: CheckedState = {
      lastLogNumber: log.lastLogNumber,
      floor: log.comingFloor,
      pairOf: (key) => this.pairs.logNumberOf(key),
      unsearchedLogOf: (key) => this.lastLogs.stagedOf(keyTextOf(key)),
    };
    const found = this.searchOf(transaction).unmetIn(state);
    if (found === null) return null;
    const { lastLogNumber, ...unmet } = found;
    const failed = { lastLogNumber, unmet, checkedAtIndex: log.lastIndex };
    return unmet.reason === 'unreached' ? { ...failed, needsQuorum: true } : failed;
  }

  private searchOf(transaction: PushedTransaction): ConditionSearch {
    let search = this.searches.get(transaction);
    if (search === undefined)
      this.searches.set(transaction, (search = new ConditionSearch(transaction.conditions, this.log)));
    return search;
  }
}
