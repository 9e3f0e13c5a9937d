import type {
  PushApi,
  PushOptions,
  RenewalApi,
  ServedNode,
  TransactionApi,
  TransactionOptions,
} from '../api';
import { toError } from '../shared/errors';
import { PUSH_DEADLINE_MS } from '../limits/pushes';
import type { MemberRequests } from './changes/MemberRequests';
import type { AddCounts } from './pushes/AddCounts';
import type { LogApi } from './pushes/LogApi';
import type { NodeReads } from './requests/NodeReads';
import type { TrimRequests } from './requests/TrimRequests';

/**
 * A node for HTTP and the commands. After it has stopped, their requests fail, and do not return the last
 * state. Their pushes wait for PUSH_DEADLINE_MS at most; those of the node's own program have no limit.
 */
export function servedNode(
  logApi: LogApi,
  reads: NodeReads,
  trims: TrimRequests,
  memberApi: MemberRequests,
  renewals: RenewalApi,
  log: { readonly leads: boolean },
  refusedTransactions: AddCounts,
): Omit<ServedNode, 'consumers' | 'erasures' | 'backedUpLog'> {
  return {
    logApi: {
      get since() {
        return logApi.since;
      },
      push: withDeadline(logApi),
    },
    orderedApi: {
      get leads() {
        return log.leads;
      },
      sequence: (skipsConflicts) => {
        const sequence = logApi.sequence(skipsConflicts);
        return { push: withDeadline(sequence), transact: servedTransact(sequence, refusedTransactions) };
      },
    },
    storedLogs: reads.storedLogs,
    getDb: () => reads.servedDb,
    trim: (index, options) => trims.trim(index, options),
    memberApi,
    pairs: reads.pairs,
    renewals,
    transactions: { ...reads.ofTransactions, transact: servedTransact(logApi, refusedTransactions) },
  };
}

/** Counts refusals here, because a ContinuingSequence may send one transaction to LogApi several times. */
function servedTransact(api: TransactionApi, counts: AddCounts): TransactionApi['transact'] {
  const count = (thrown: unknown): void => counts.refused(toError(thrown));
  return (transaction, { session, nonce, since, deadline = PUSH_DEADLINE_MS } = {}) => {
    const logs = api.transact(transaction, { session, nonce, since, deadline } as TransactionOptions);
    logs.catch(count);
    return logs;
  };
}

function withDeadline(api: PushApi): PushApi['push'] {
  // Copy each field, so that all options objects have one shape in V8. A spread made them slow to copy and to
  // read: a tenth of a leader's work on a push.
  return (
    key,
    value,
    {
      session,
      since,
      ifLast,
      ifKeyLast,
      kv,
      ttlMs,
      ifIndex,
      ifPresent,
      identity,
      deadline = PUSH_DEADLINE_MS,
    } = {},
  ) => {
    const options = { session, since, kv, ttlMs, ifIndex, ifPresent, identity, deadline } as PushOptions;
    // A condition that is present must not be undefined.
    if (ifLast !== undefined) Object.assign(options, { ifLast });
    if (ifKeyLast !== undefined) Object.assign(options, { ifKeyLast });
    return api.push(key, value, options);
  };
}
