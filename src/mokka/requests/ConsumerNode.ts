import type { PushApi, RenewalApi, TransactionApi } from '../../api';
import type { GuardedNode } from './KeptLogs';
import type { LeaderCalls } from './LeaderCalls';
import type { NodeReads } from './NodeReads';
import type { ErasureOrder } from '../../entry/order';

/** The parts of a node that `src/consumers` gets. */
export interface ConsumerNode extends GuardedNode {
  readonly reads: GuardedNode['reads'] & Pick<NodeReads, 'storedLogs' | 'readOfKey'>;
  readonly identity: () => string | null;
  /** Adds a listener for orders to erase. It is called when one is committed, and reads hide its values. */
  readonly onErased: (listener: (order: ErasureOrder) => void) => void;
  /** No log after this one is erased. */
  readonly erasedTo: () => number;
  /** Sets what an erasure of records waits for. */
  readonly beforeErasingRecords: (wait: () => Promise<void>) => void;
  readonly logApi: PushApi & TransactionApi;
  readonly renewals: RenewalApi;
  readonly calls: Pick<LeaderCalls, 'call' | 'newService'>;
}
