import type { Conditions } from '../../api';
import { keyTextOf } from '../../entry/payload';
import { invariant } from '../../shared/errors';
import { ConditionSearch, type CheckedState } from '../log/ConditionSearch';
import { requireIdentity } from '../pushes/pushErrors';
import { conditionUnmet, encodeConditions } from '../pushes/transactions';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { KeyReads } from './KeyReads';
import type { ConfirmedLogs, PairReads } from './PairReads';

/**
 * Checks the conditions of a transaction without writes. That is a linearizable read at any node, and makes
 * no entry.
 */
export class ConditionReads {
  constructor(
    private readonly logs: ConfirmedLogs,
    private readonly log: Pick<ReplicatedLog, 'pairs' | 'localLog'>,
    private readonly pairReads: Pick<PairReads, 'whenComplete'>,
    private readonly slots: Pick<KeyReads, 'withinReadLimit'>,
  ) {}

  /**
   * Resolves with the log number as of which all conditions hold, or rejects: see
   * {@link NodeTransactions.check}.
   */
  async check({ conditions: given, identity }: Conditions): Promise<{ index: number }> {
    const conditions = encodeConditions(given);
    const { logs, pairReads } = this;
    const { localLog, pairs } = this.log;
    const search = logs.readNow(() => new ConditionSearch(conditions, localLog));
    const step = (): boolean => search.step(pairs.indexedTo);
    const decide = (): { index: number } | null => {
      if (identity !== undefined) requireIdentity(identity, localLog.identity);
      if (!step()) return null;
      const state = this.state();
      const unmet = search.unmetIn(state);
      if (unmet === null) return { index: state.lastLogNumber };
      const condition = conditions[unmet.position];
      invariant(condition !== undefined, () => `no condition at ${unmet.position}`);
      throw conditionUnmet(condition, unmet);
    };
    return this.slots.withinReadLimit(async () => {
      for (;;) {
        const result = await pairReads.whenComplete(decide);
        if (result !== null) return result;
        // During a long search, a new floor may leave this node's pairs incomplete. So the loop confirms the
        // read again afterwards.
        do await logs.turn();
        while (!logs.readNow(step));
      }
    });
  }

  private state(): CheckedState {
    const { localLog, pairs } = this.log;
    return {
      lastLogNumber: localLog.logNumberAt(pairs.indexedTo),
      floor: localLog.floor.logNumber,
      pairOf: (key) => pairs.index.get(keyTextOf(key))?.logNumber ?? 0,
      unsearchedLogOf: () => 0,
    };
  }
}
