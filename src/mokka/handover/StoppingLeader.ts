import type { Election } from '../election/Election';
import type { ElectionLogger } from '../election/ElectionNode';
import type { HandoverView } from './Handover';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { LogApi } from '../pushes/LogApi';
import type { NodeView } from '../status/NodeView';
import type { Successor } from './Successor';

/** A leader that stops, as its {@link Handover} sees it. */
export class StoppingLeader implements HandoverView {
  constructor(
    private readonly log: ReplicatedLog,
    private readonly logApi: LogApi,
    private readonly election: Election,
    private readonly next: Successor,
    private readonly view: NodeView,
    private readonly logger: ElectionLogger,
  ) {}

  leads(): boolean {
    return this.log.leads;
  }

  done(): boolean {
    return this.log.leader !== null && this.logApi.idle;
  }

  successor(): string | null {
    return this.next.choose();
  }

  ask(publicKey: string): void {
    this.logger.info({ event: 'handover' }, `asking node ${this.view.memberIndex(publicKey)} to lead`);
    this.election.handOver(publicKey);
  }
}
