import type { LogLimits } from '../log/LogLimits';
import type { AddCounts } from './AddCounts';
import type { RequestError } from '../../errors';
import type { Clock } from '../replication/Clock';
import type { ReadableLog } from '../log/LocalLog';
import type { ReplicatedLog } from '../replication/ReplicatedLog';
import type { Outbox } from '../messages/Outbox';
import type { AnsweredLogs } from './AnsweredLogs';

/** Says whether a node takes requests. */
export interface Gate {
  /** Whether the node has not been connected yet. */
  readonly isNotYetOpen: boolean;
  /** Why the node takes no requests now; null if it takes them. */
  refusal(): RequestError | null;
}

/** Lets the parts of a node request a flush. */
export interface FlushRequests {
  /** Requests a flush soon. All requests in one turn of the event loop cause a single flush. */
  want(): void;
}

/** The part of the replicated log that LogApi uses. */
export type PushLog = Pick<
  ReplicatedLog,
  | 'leads'
  | 'agreedLeader'
  | 'agreesWithLeader'
  | 'takesPushes'
  | 'clusterCommitIndex'
  | 'canPropose'
  | 'foresee'
> & {
  readonly localLog: Pick<
    ReadableLog,
    'commitIndex' | 'entryAt' | 'floor' | 'identity' | 'lastOfKey' | 'rememberedEntry'
  >;
};

/** The parts of a node that LogApi works with. */
export interface LogApiParts {
  readonly limits: LogLimits;
  readonly log: PushLog;
  readonly gate: Gate;
  /** Is called with the number of each log that a push is answered with. */
  readonly answered: Pick<AnsweredLogs, 'answered'>;
  readonly counts: AddCounts;
  readonly outbox: Outbox;
  /** Whether a peer supports the message `forwardInOrder`. */
  readonly knowsOrder: (peer: string) => boolean;
  readonly flushes: FlushRequests;
  readonly clock: Clock;
  /** For the nonces of pushes whose caller gave none. */
  readonly wallClock: Clock;
}
