import { RequestError } from '../../shared/requestErrors';
import type { Members } from '../members/Members';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { Gate } from '../pushes/NewPushes';

/**
 * Decides whether this node takes requests. It does from `connect` until it stops. It refuses them if it was
 * removed, or if its committed entries differ from those of the members that it needs for a quorum.
 */
export class RequestGate implements Gate {
  private state: 'not yet open' | 'open' | 'closed' = 'not yet open';

  constructor(
    private readonly log: ReplicatedLog,
    private readonly members: Pick<Members, 'isRemoved'>,
  ) {}

  get isOpen(): boolean {
    return this.state === 'open';
  }

  get isNotYetOpen(): boolean {
    return this.state === 'not yet open';
  }

  /** @throws RequestError NODE_UNREACHABLE when it has been closed */
  open(): void {
    if (this.state === 'closed') throw this.notRunning();
    this.state = 'open';
  }

  close(): void {
    this.state = 'closed';
  }

  /** The error with which this node refuses requests now; null if it takes them. */
  refusal(): RequestError | null {
    if (this.state !== 'open') return this.notRunning();
    return this.members.isRemoved ? removed() : this.historiesDiffer();
  }

  /** The error for a request to a node that has stopped, or was not connected yet. */
  notRunning(): RequestError {
    return new RequestError(
      'NODE_UNREACHABLE',
      this.state === 'closed'
        ? {
            cause: 'this node has stopped',
            outcome: 'nothing was done',
            advice: 'use another node, or restart this one',
          }
        : 'this node is not connected yet: call connect() first',
    );
  }

  /**
   * The HISTORIES_DIFFER error that refuses a read of the log with this number, or without a number any
   * request. null unless this node's committed entries have diverged from the other members' at or before
   * that log.
   */
  historiesDiffer(logNumber = Infinity): RequestError | null {
    const { sharedIndex, localLog } = this.log;
    if (sharedIndex === null) return null;
    const shared = localLog.logNumberAt(sharedIndex);
    if (logNumber <= shared) return null;
    return new RequestError(
      'HISTORIES_DIFFER',
      `this node and the members that it needs disagree about the logs after ${shared}: info says what to do`,
    );
  }
}

function removed(): RequestError {
  return new RequestError('NODE_UNREACHABLE', {
    cause: 'this node was removed from the cluster',
    outcome: 'nothing was done',
    advice: 'use another node, and stop this one',
  });
}
