import type { OrderSet } from '../../entry/OrderSet';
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
  /** They get the orders that were committed, when reads hide their values already. */
  readonly listeners: ((orders: OrderSet) => void)[] = [];

  constructor(parts: NodeErasureParts) {
    const { log, reads } = parts;
    const eraser = (this.eraser = new Eraser({ ...parts, log: log.localLog }));
    const reports = (this.reports = new ErasureReports({ ...parts, eraser }));
    this.requests = new ErasureRequests({ ...parts, pairs: reads.pairs, reports });
    log.localLog.orders.onCommit = (orders) => {
      reads.forget();
      for (const listener of this.listeners) listener(orders);
      eraser.tick();
    };
  }
}
