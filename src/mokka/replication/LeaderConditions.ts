import { EntryKind, KEY_AT, keyEnd } from '../../entry/Entry';
import { keyTextOf } from '../../entry/payload';
import { invariant } from '../../shared/errors';
import { ConditionSearch, type CheckedState } from '../log/ConditionSearch';
import type { LocalLog } from '../log/LocalLog';
import type { PushedTransaction } from '../messages/LogMessage';
import type { LeaderPairs } from '../pairs/LeaderPairs';
import type { FailedCondition } from './Proposal';

/**
 * On a leader, for one term: checks the conditions of transactions against the state after the leader's last
 * entry, committed or not.
 */
export class LeaderConditions {
  private readonly searches = new WeakMap<PushedTransaction, ConditionSearch>();
  /**
   * The last log number of each key among the entries after `stagedAfter`, up to `stagedTo`. These entries
   * are not in the store yet.
   */
  private readonly staged = new Map<string, number>();
  private stagedAfter = 0;
  private stagedTo = 0;

  constructor(
    private readonly log: LocalLog,
    private readonly pairs: Pick<LeaderPairs, 'logNumberOf'>,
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
      unsearchedLogOf: (key) => this.lastStaged(key),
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

  private lastStaged(key: Buffer): number {
    const { log, staged } = this;
    if (this.stagedAfter !== log.writtenIndex) {
      staged.clear();
      this.stagedAfter = this.stagedTo = log.writtenIndex;
    }
    while (this.stagedTo < log.lastIndex) {
      const entry = log.entryAt(++this.stagedTo);
      if (entry?.kind === EntryKind.Log)
        staged.set(entry.bytes.toString('latin1', KEY_AT, keyEnd(entry.bytes)), entry.logNumber);
    }
    return staged.get(keyTextOf(key)) ?? 0;
  }
}
