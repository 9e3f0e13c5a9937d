import { EntryKind, KEY_AT, keyEnd } from '../../entry/Entry';
import { keyTextOf } from '../../entry/payload';
import { invariant } from '../../errors';
import { ConditionSearch, type CheckedState } from '../log/ConditionSearch';
import type { LocalLog } from '../log/LocalLog';
import type { PushedTransaction } from '../messages/LogMessage';
import type { LeaderPairs } from '../pairs/LeaderPairs';
import type { FailedCondition } from './Proposal';

/** On a leader, for one term: checks the conditions of transactions at the end of its log. */
export class LeaderConditions {
  private readonly searches = new WeakMap<PushedTransaction, ConditionSearch>();
  /**
   * The last log number of each key among the entries after `stagedAfter`, up to `stagedTo`. The store lacks
   * these.
   */
  private readonly staged = new Map<string, number>();
  private stagedAfter = 0;
  private stagedTo = 0;

  constructor(
    private readonly log: LocalLog,
    private readonly pairs: Pick<LeaderPairs, 'logNumberOf'>,
  ) {}

  /**
   * Continues the searches for later logs of the conditions' keys, and for trims. Returns whether
   * {@link failedBy} may be called now.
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
