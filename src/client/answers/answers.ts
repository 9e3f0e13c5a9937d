import {
  badArgument,
  ConditionFailedError,
  ForbiddenKeyError,
  isCode,
  RequestError,
  TransactionRefusedError,
  TrimmedError,
  UnknownFieldsError,
} from '../../shared/requestErrors';
import { Fault } from '../clientErrors';
import { joinParts, withoutOutcome, type ErrorParts, type Wording } from '../../shared/errorParts';
import { isErrorParts, isPrefixes } from './answerShapes';
import { whole, type Shape, parse } from '../../shared/shapes';

/**
 * The longest pause for a Retry-After, ms. Proxies count requests by the minute at most, and a wrong date
 * must not stop a client.
 */
export const CLIENT_RETRY_AFTER_MS_MAX = 60_000;

/** Statuses after which a retry may succeed. */
const TRIED_AGAIN = [503, 504];
/** Error codes after which a retry may succeed. They are for NDJSON lines, which have no status. */
const TRIED_AGAIN_CODES = ['NO_LEADER', 'BUSY', 'NODE_UNREACHABLE', 'HISTORIES_DIFFER', 'UNKNOWN_OUTCOME'];
/** The only retried status after which a node may have carried out the request. */
const MAY_BE_DONE = 504;
/** The status with which a proxy asks for credentials. */
const PROXY_REFUSES = 407;
/** The status for a request that arrived too slowly, for instance because this program was blocked. */
const TOO_SLOW = 408;
/** The status with which a proxy's rate limit refuses a request. The proxy has not passed the request on. */
const TOO_MANY = 429;
/** From this status on, the failure came after the server got the request. */
const SERVER_FAULT = 500;

/** The status and headers of a response. */
export interface AnswerHead {
  readonly status: number;
  /** The port of the client's end of the connection, if the transport knows it. */
  readonly localPort?: number | undefined;
  /** @param name in lower case */
  header(name: string): string | null;
}

/** A complete answer. */
export interface NodeAnswer {
  readonly status: number;
  readonly text: string;
  /** The header Mokka-Since; null if the response has none. */
  readonly since: string | null;
  readonly head?: AnswerHead;
  /** The node's address, for error messages. */
  readonly url: string;
}

/**
 * Makes a NodeAnswer of a response's head and body.
 *
 * @throws Fault if a proxy's rate limit has refused the request
 */
export function answerOf(url: string, head: AnswerHead, text: string): NodeAnswer {
  if (head.status === TOO_MANY) {
    const error = new RequestError(
      'BUSY',
      `${url} answered 429: send fewer requests, or raise the proxy's limit`,
    );
    throw new Fault(error, false, retryAfterOf(head));
  }
  // A long poll with keep-alives sends the status 200 before its result is known. An error has its true
  // status in its body.
  const late = head.header('mokka-keep-alive') === null ? null : /^\s*\{"type":.*?"status":(\d+)/.exec(text);
  return {
    status: Number(late?.[1] ?? head.status),
    text,
    since: head.header('mokka-since'),
    head,
    url,
  };
}

/**
 * How long, in ms, a node lets a client keep a request open for further batches; 0: not at all.
 *
 * The header Mokka-Keep-Open has that time, and the client port that the node sees. If that is not our port,
 * a proxy is in between, and the header is ignored. A proxy may have only a few connections to the node, and
 * idle requests would block them.
 */
export function keepOpenMsOf(head: AnswerHead): number {
  const [, ms = 0, port] = /^(\d+); port=(\d+)/.exec(head.header('mokka-keep-open') ?? '') ?? [];
  return Number(port) === head.localPort ? Number(ms) : 0;
}

/** The pause that Retry-After demands, ms. The header has seconds, or a date by the server's clock. */
function retryAfterOf(head: AnswerHead): number {
  const text = head.header('retry-after')?.trim() ?? '';
  const now = Date.parse(head.header('date') ?? '') || Date.now();
  const ms = /^[\d.]+$/.test(text) ? 1000 * Number(text) : Date.parse(text) - now;
  return ms > 0 ? Math.min(ms, CLIENT_RETRY_AFTER_MS_MAX) : 0;
}

/**
 * The content of an answer.
 *
 * @throws RequestError or Fault when the answer is an error, or did not come from a node.
 */
export function contentOf<T>(answer: NodeAnswer, shape: Shape<T>): T {
  const content = parse(answer.text);
  if (answer.status >= 400) throw refusalOf(answer, content);
  if (!shape(content)) throw noAnswer(answer);
  return content;
}

/** Makes the error of an answer with an error status. */
export function refusalOf(answer: NodeAnswer, content = parse(answer.text)): RequestError | Fault {
  const { status } = answer;
  const error = reportedError(content, 'detail');
  if (error !== null && status === TOO_SLOW) return new Fault(unreachable(answer.url, error.message), false);
  if (error !== null && staysInDoubt(content)) return error;
  if (error !== null) return TRIED_AGAIN.includes(status) ? new Fault(error, status === MAY_BE_DONE) : error;
  // The status of a proxy that lost its node, perhaps after it sent the request. So even 503 does not promise
  // here that nothing was done.
  if (status >= SERVER_FAULT || status === TOO_SLOW)
    return new Fault(unreachable(answer.url, `it answered ${status}`), true);
  if (status === PROXY_REFUSES)
    return badArgument(
      `the proxy for ${answer.url} answered 407: give it its user and password, or add the node to NO_PROXY`,
    );
  return badArgument(`${answer.url} is not a mokka-cluster node: it answered ${status}`);
}

/** The error that a node sent, with its code and message; null: the content is no such error. */
export function reportedError(
  content: object | null,
  messageField: 'detail' | 'message',
): RequestError | null {
  const fields = (content ?? {}) as Record<string, unknown>;
  const { code, lastIndex, floor, condition, key, final, unknownFields, [messageField]: sentence } = fields;
  if (!isCode(code) || typeof sentence !== 'string') return null;
  const message = partsIn(fields, sentence);
  if (code === 'CONDITION_FAILED' && whole(lastIndex))
    return whole(condition) && typeof key === 'string'
      ? new TransactionRefusedError({ condition, key, final: final === true }, lastIndex, message)
      : new ConditionFailedError(lastIndex, message);
  if (code === 'TRIMMED' && whole(floor)) return new TrimmedError(floor, message);
  if (code === 'BAD_ARGUMENT' && Array.isArray(unknownFields))
    return new UnknownFieldsError(
      unknownFields.filter((name) => typeof name === 'string'),
      message,
    );
  return code === 'FORBIDDEN' ? forbiddenOf(fields, message) : new RequestError(code, message);
}

/** The parts of a node's error. A node of 0.8.0 sends neither them nor `outcome`. */
function partsIn({ outcome, parts }: Record<string, unknown>, message: string): ErrorParts {
  if (!isErrorParts(parts)) return { cause: message, isWhole: outcome === undefined };
  return { cause: parts.cause, outcome: parts.outcome, advice: parts.advice };
}

/** Makes the error for FORBIDDEN. A response without `prefixes` means that the token lacks a scope. */
function forbiddenOf(
  { prefixes, index, createdAt }: Record<string, unknown>,
  message: Wording,
): RequestError {
  if (!isPrefixes(prefixes)) return new RequestError('FORBIDDEN', message);
  const log = whole(index) && whole(createdAt) ? { index, createdAt } : undefined;
  return new ForbiddenKeyError(prefixes, message, log);
}

/** Whether another try may succeed after this error in a line of NDJSON. */
export function isTemporary({ code }: RequestError): boolean {
  return TRIED_AGAIN_CODES.includes(code);
}

/**
 * Describes the error of one request, for a message about many. That message has its own outcome. The advice
 * of a temporary error is left out too: to "try again" could repeat the requests that have succeeded.
 */
export function describeOneOfMany(error: Error): string {
  if (!(error instanceof RequestError)) return error.message;
  const parts = withoutOutcome(error.parts);
  const advice = isTemporary(error) ? undefined : parts.advice;
  // The message goes on after a problem's last sentence.
  return joinParts({ ...parts, advice, problem: parts.problem?.replace(/\.$/, '') });
}

/**
 * Whether a node's error says that a write was refused while another try is in flight. A retry could not
 * find out whether that try will be stored, and would hold back all later writes.
 */
export function staysInDoubt(content: object | null): boolean {
  const { code, refused } = (content ?? {}) as Record<string, unknown>;
  return code === 'UNKNOWN_OUTCOME' && refused === true;
}

/** The error for a node that did not answer, or whose answer is not one of a node. */
export function unreachable(url: string, reason: string, cause?: unknown): RequestError {
  return new RequestError('NODE_UNREACHABLE', { address: url, cause: reason }, { cause });
}

/**
 * Reads the header Mokka-Since from the answer to an empty append request. Later appends send its value, so
 * that a node can find their earlier tries.
 *
 * @throws RequestError or Fault
 */
export function sinceIn(answer: NodeAnswer): string {
  if (answer.status !== 200) throw refusalOf(answer);
  if (answer.since !== null) return answer.since;
  // A node's response to an empty body is empty, so this is another server. It got nothing that it could have
  // stored.
  if (answer.text.trim() !== '') throw new Fault(noAnswer(answer).error, false);
  throw notJoined(answer.url, 'nothing was stored');
}

/** The fault for a node that does not know its cluster's identity. */
export function notJoined(address: string, outcome?: string): Fault {
  const cause = 'this node has not joined its cluster yet';
  return new Fault(
    new RequestError('NO_LEADER', {
      address,
      cause,
      outcome,
      advice: 'try again when the cluster has a leader',
    }),
    false,
  );
}

/** The cluster's identity at the start of a `since`; null if there is none. */
export function identityIn(since: string | null): string | null {
  return /^[0-9a-f]{32}(?=-)/.exec(since ?? '')?.[0] ?? null;
}

/** The fault for an answer that is not one of a node. */
export function noAnswer({ url, status }: NodeAnswer): Fault {
  return new Fault(unreachable(url, `its response (${status}) is not from a mokka-cluster node`), true);
}
