import type { PushApi, RenewalApi, TransactionApi } from '../../api';
import type { GuardedNode } from './KeptLogs';
import type { LeaderCalls } from './LeaderCalls';
import type { NodeReads } from './NodeReads';

/** The parts of a node that `src/consumers` gets. */
export interface ConsumerNode extends GuardedNode {
  readonly reads: GuardedNode['reads'] & Pick<NodeReads, 'storedLogs' | 'readOfKey'>;
  readonly identity: () => string | null;
  readonly logApi: PushApi & TransactionApi;
  readonly renewals: RenewalApi;
  readonly calls: Pick<LeaderCalls, 'call' | 'newService'>;
}
