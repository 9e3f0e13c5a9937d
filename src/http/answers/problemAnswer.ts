import type { ErrorParts, Wording } from '../../shared/errorParts';
import { toError } from '../../shared/errors';
import {
  errorFields,
  outcomeOf,
  RequestError,
  type ErrorFields,
  type Outcome,
  type RequestErrorCode,
} from '../../shared/requestErrors';
import type { JsonText } from './JsonText';

/**
 * Characters of an error's message. It may quote the request, and the longest advice has a quarter of this.
 */
export const HTTP_DETAIL_LENGTH_MAX = 4096;

/** How long, in seconds, a client should wait before it tries a refused request again. */
const RETRY_AFTER_S = 1;

/** For each code: its status, what happened, and what to do. */
const ROWS: Readonly<Record<RequestErrorCode, readonly [number, string, string]>> = {
  BAD_COMMAND: [404, 'There is no such path or method', '/openapi.json lists them'],
  BAD_ARGUMENT: [400, 'Part of the request is missing or malformed', 'the detail says what is allowed'],
  UNAUTHENTICATED: [401, 'A token is needed', 'send one as Authorization: Bearer TOKEN'],
  FORBIDDEN: [403, 'The request is not permitted', 'the detail says what is missing'],
  NOT_FOUND: [
    404,
    'There is no such log, pair or member',
    'GET /v1/info has the last index, GET /v1/kv the pairs, GET /v1/members the members',
  ],
  TRIMMED: [
    410,
    'The requested logs were trimmed on every node',
    'continue at floor + 1; backups and archives may have the earlier logs',
  ],
  POSITION_FOREIGN: [
    409,
    'The position or index belongs to another cluster',
    'GET /v1/info has the new identity. Before a write, read again; to follow, find where the logs differ, and continue there',
  ],
  STALE_NONCE: [
    409,
    'The log cannot show whether this append was stored; it was not appended again',
    'look for it in the log, a backup or an archive; do not try it again',
  ],
  CONDITION_FAILED: [
    412,
    'The last log, the key’s last log or the pair does not have the index in the condition; nothing was stored',
    'read the newer logs or the pair, then try again with the new index',
  ],
  TOO_LARGE: [
    413,
    'The key is over 1 KiB, the value over 1 MiB, the body or line over 6.25 MiB, or a transaction over its limits; nothing was stored',
    'send less; split a long value into several logs',
  ],
  NONCE_REUSED: [
    422,
    'This Idempotency-Key, or this session and nonce, was already used for another log; nothing was stored',
    'a retry must send the same key and value as the first try; only a new log needs a new Idempotency-Key or nonce',
  ],
  INTERNAL: [500, 'Internal error', 'report it, with the log of the node'],
  NO_LEADER: [503, 'There is no leader; nothing was stored or read', 'try again, here or at another node'],
  CHANGE_REFUSED: [
    409,
    'This change of members or pairs, transaction, trim or erasure is not possible now; nothing was changed',
    'read the detail, which says why and what to do first',
  ],
  // Only the client makes these two errors.
  ERASED: [410, 'The value of the event is erased', 'read the later logs of its key'],
  LOCK_LOST: [409, 'The lock is no longer held', 'hold it again'],
  BUSY: [
    503,
    'The node has too many requests; nothing was stored or read',
    'try again, here or at another node',
  ],
  NODE_UNREACHABLE: [503, 'This node has stopped, or is about to', 'try again at another node'],
  HISTORIES_DIFFER: [
    503,
    'The members disagree about which logs are committed; nothing was stored or read',
    'GET /v1/info says what to do',
  ],
  STORE_FULL: [
    507,
    'Too few nodes have disk space for more logs or for a trim’s copies, or the pairs are at their limit',
    'GET /v1/info says whether to trim the log, delete pairs, or free disk space',
  ],
  UNKNOWN_OUTCOME: [
    504,
    'No answer came in time: it may have been done, or may still be',
    'repeat a change of members; repeat an append with the same session and nonce, or Idempotency-Key, and the same Mokka-Since: it is stored once',
  ],
};

/** A body of application/problem+json (RFC 9457). */
export interface Problem extends ErrorFields, OutcomeFields {
  /** A stable URN that contains the code. It is not an address. */
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail: string;
  readonly code: string;
  readonly advice: string;
}

/** An answer that is whole in memory. */
export interface HttpAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Pick<JsonText, 'length' | 'toSend'>;
}

/**
 * Returns the error body (RFC 9457) that the client gets for an error. An error that is no RequestError
 * becomes INTERNAL, and its message goes to the node's log only.
 */
export function problemOf(thrown: unknown): Problem {
  const error =
    thrown instanceof RequestError
      ? thrown
      : new RequestError('INTERNAL', 'the request failed because of an internal error: see the node’s log', {
          cause: toError(thrown),
        });
  const [status, title, advice] = ROWS[error.code];
  return {
    type: `urn:mokka-cluster:problem:${error.code}`,
    title,
    status: error instanceof StatusError ? error.status : status,
    detail: shortened(error.message),
    code: error.code,
    advice,
    ...errorFields(error),
    ...outcomeFields(error),
  };
}

/** What became of the request. With the parts, a client can say that of a call with many requests instead. */
interface OutcomeFields {
  readonly outcome: Outcome;
  readonly parts?: ErrorParts;
}

function outcomeFields(error: RequestError): OutcomeFields {
  const { parts } = error;
  const hasParts = parts.outcome !== undefined && error.message.length <= HTTP_DETAIL_LENGTH_MAX;
  return { outcome: outcomeOf(error), ...(hasParts && { parts }) };
}

function shortened(message: string): string {
  if (message.length <= HTTP_DETAIL_LENGTH_MAX) return message;
  return `${message.slice(0, HTTP_DETAIL_LENGTH_MAX - 1).replace(/\p{Surrogate}$/u, '')}…`;
}

/** An error whose HTTP status is not that of its code. */
export class StatusError extends RequestError {
  constructor(
    readonly status: number,
    code: RequestErrorCode,
    message: Wording,
    /** Additional headers of the error's response. */
    readonly headers: Readonly<Record<string, string>> = {},
  ) {
    super(code, message);
  }
}

export function problemAnswer(thrown: unknown): HttpAnswer {
  const problem = problemOf(thrown);
  return {
    status: problem.status,
    headers: {
      'content-type': 'application/problem+json',
      'cache-control': 'no-store',
      ...(problem.status === 503 ? { 'retry-after': String(RETRY_AFTER_S) } : {}),
      // A balancer may lead a new connection to another node.
      ...(problem.code === 'NO_LEADER' ? { connection: 'close' } : {}),
      ...(thrown instanceof StatusError ? thrown.headers : {}),
    },
    body: JSON.stringify(problem),
  };
}
