/** For earlier releases: the features that the client's calls need of a node. */
import type { RequestError } from '../clientErrors';
import { explainRefusal, missingFeature } from './nodeFeatures';

/** Names the cause if a node is too old for a call of `kv`. Returns other errors as they are. */
export function explainPairRefusal(cause: RequestError): RequestError {
  return explainRefusal(cause, ['pairWrites', 'ttl', 'writeIdentity', 'pairReads']);
}

/** Names the cause if a node is too old for a transaction. Returns other errors as they are. */
export function explainTransactionRefusal(cause: RequestError): RequestError {
  return explainRefusal(cause, ['transactions']);
}

/** The error for a node that knows no transactions. */
export function withoutTransactions(): RequestError {
  return missingFeature('transactions');
}
