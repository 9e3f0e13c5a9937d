import type { ErasureOrder } from '../../entry/order';
import type { NodeReads } from '../requests/NodeReads';
import { Eraser, type EraserParts } from './Eraser';
import { ErasureReports, type ErasureReportsParts } from './ErasureReports';
import { ErasureRequests, type ErasureRequestsParts } from './ErasureRequests';

export interface NodeErasureParts
  extends
    Omit<EraserParts, 'log'>,
    Pick<ErasureReportsParts, 'self' | 'members' | 'reports' | 'links'>,
    Omit<ErasureRequestsParts, 'pairs' | 'reports'> {
  readonly reads: Pick<NodeReads, 'pairs' | 'forget'>;
}

/** Connects the parts of a node that erase values (docs/consensus.md, Erasure). */
export class NodeErasure {
  readonly eraser: Eraser;
  readonly reports: ErasureReports;
  readonly requests: ErasureRequests;
  /** They get each order that was committed, when reads hide its values already. */
  readonly listeners: ((order: ErasureOrder) => void)[] = [];

  constructor(private readonly parts: NodeErasureParts) {
    const { log, reads } = parts;
    const eraser = (this.eraser = new Eraser({ ...parts, log: log.localLog }));
    const reports = (this.reports = new ErasureReports({ ...parts, eraser }));
    this.requests = new ErasureRequests({ ...parts, pairs: reads.pairs, reports });
    log.localLog.orders.onCommit = (orders) => {
      reads.forget();
      for (const order of orders) for (const listener of this.listeners) listener(order);
      eraser.tick();
    };
  }

  /** The last log before the last committed order, so no later one is erased. 0 if the log has no order. */
  get erasedTo(): number {
    const { log, store } = this.parts;
    const { orders, commitIndex } = log.localLog;
    if (orders.lastCommitted > 0) return orders.erasedTo;
    // Only the store knows the orders that were done before this process began.
    const last = store.erasure?.orders.findLast((index) => index <= commitIndex);
    return last === undefined ? 0 : log.localLog.logNumberAt(last);
  }
}
