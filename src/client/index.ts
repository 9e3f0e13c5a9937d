/** `mokka-cluster/client`: the log of a cluster over HTTP, for any program. It contains no code of a node. */
import { badArgument } from '../shared/requestErrors';
import type { ConnectArguments } from './contract';
import { LogClient } from './LogClient';

export {
  ConditionFailedError,
  ForbiddenKeyError,
  RequestError,
  TrimmedError,
  type RequestErrorCode,
} from '../shared/requestErrors';
export { AppendManyError } from './clientErrors';
export type * from './consumerContract';
export {
  consume,
  consumeBatches,
  type ConsumeBatchesOptions,
  type ConsumeOptions,
} from './consumers/consume';
export { GiveUp } from './consumers/GiveUp';
export { listConsumers, type ListConsumersOptions } from './consumers/listConsumers';
export {
  pauseConsumer,
  removeConsumer,
  resetConsumer,
  resumeConsumer,
  retryConsumer,
  skipDeadEvents,
  skipEvent,
  skipFailingEvents,
  skipTrimmedEvents,
  type RetryOptions,
} from './consumers/operations';
export { RetryLater, type RetryLaterOptions } from './consumers/RetryLater';
export type * from '../shared/consumers/consumerStatus';
export type * from './contract';
export type {
  Erased,
  ErasingMember,
  LogEntry,
  LogHistory,
  LogPage,
  Membership,
  NodeInfo,
  PairWrite,
  PassedConsumers,
  PeerInfo,
  TransactionRange,
  Trimmed,
} from '../shared/contract';
export type * from './eventContract';
export { keepHolding } from './locks/keepHolding';
export { LogClient } from './LogClient';
export type * from './pairContract';
export type * from './transactionContract';

/**
 * Returns a client for the cluster at these endpoints. It sends nothing yet, so a node that is down causes no
 * error here.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function connect(options: ConnectArguments): LogClient {
  if (!('withResolvers' in Promise))
    throw badArgument(
      'this runtime is too old for mokka-cluster: use Node.js 26, or a current browser, Bun or Deno',
    );
  return new LogClient(options);
}
