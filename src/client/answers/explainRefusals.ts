import { RequestError } from '../clientErrors';

const EARLIER = 'the node runs a release before 0.5.0, which has no pairs';

/**
 * For earlier releases: their nodes refuse a call of `kv` as malformed. This names the cause, and returns
 * other errors as they are.
 */
export function explainPairRefusal(cause: RequestError): RequestError {
  const { code, message } = cause;
  if (code === 'BAD_ARGUMENT' && /Unrecognized keys?: .*"kv"|header mokka-if-index/.test(message))
    return new RequestError('CHANGE_REFUSED', `${EARLIER}; nothing was stored: upgrade all members`, {
      cause,
    });
  if (code === 'BAD_ARGUMENT' && /Unrecognized keys?: .*"ttlMs"/.test(message))
    return new RequestError(
      'CHANGE_REFUSED',
      'the node runs a release before 0.6.0, whose pairs do not expire; nothing was stored: upgrade all members',
      { cause },
    );
  if (
    code === 'BAD_ARGUMENT' &&
    /Unrecognized keys?: .*"identity"|header mokka-if-identity is not/.test(message)
  )
    return new RequestError(
      'CHANGE_REFUSED',
      'the node runs a release before 0.6.0, which cannot check the identity of a put or delete; nothing was stored: upgrade all members',
      { cause },
    );
  if (code === 'BAD_COMMAND' && message.includes('/openapi.json'))
    return new RequestError(
      code,
      `${EARLIER}, or the endpoint has a wrong path: check it, and upgrade all members`,
      { cause },
    );
  return cause;
}

/**
 * For earlier releases: their nodes refuse a transaction, or the check of its reads, as malformed. This names
 * the cause, and returns other errors as they are.
 */
export function explainTransactionRefusal(cause: RequestError): RequestError {
  const { code, message } = cause;
  const isUnknown =
    (code === 'BAD_ARGUMENT' && /Unrecognized keys?: .*"conditions"/.test(message)) ||
    (code === 'BAD_COMMAND' && message.includes('/openapi.json'));
  return isUnknown ? withoutTransactions(cause) : cause;
}

/** The error for a node that knows no transactions. */
export function withoutTransactions(cause?: RequestError): RequestError {
  return new RequestError(
    'CHANGE_REFUSED',
    'the node runs a release before 0.6.0, which has no transactions or locks; nothing was stored: upgrade all members',
    { cause },
  );
}
