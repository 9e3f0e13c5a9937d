import {
  isTemporary,
  noAnswer,
  refusalOf,
  reportedError,
  staysInDoubt,
  type NodeAnswer,
} from '../answers/answers';
import { parse } from '../../shared/shapes';
import { isAppendResult, isTransactionResult, type AppendResult } from '../answers/answerShapes';
import { isAscii, sessionOfKey } from '../arguments/sessions';
import { TransactionRefusedError, type RequestError } from '../../shared/requestErrors';
import { Fault } from '../clientErrors';
import type { LogEntry } from '../../shared/contract';
import type { RequestContent } from '../nodes/NodeRequests';
import { isPassed, passableIndex } from '../../shared/isPassed';

/** The requests that append logs, and their answers. */

/** The content of one log that is to be written. */
export interface LogContent {
  readonly key: string;
  readonly value: string;
  readonly kv?: LogEntry['kv'];
  /** The pair's TTL, ms. Only for a put. */
  readonly ttlMs?: number | undefined;
}

/** The id of a write, by which a node recognises a retry. */
interface Name {
  /** If set, this key identifies the write, and the nonce is 0. */
  readonly idempotencyKey: string | undefined;
  readonly nonce: number;
  readonly since: string | undefined;
}

/** One append, as a node gets it. */
export interface NamedLog extends LogContent, Name {
  readonly ifLast: number | undefined;
  readonly ifKeyLast: number | undefined;
  readonly ifIndex?: number | undefined;
  /** The identity of the cluster that `ifIndex` was read from. */
  readonly identity?: string | undefined;
  /** Whether no later log of its request may be stored if its condition fails, as for `appendMany`. */
  readonly stopsRest?: boolean;
  readonly logs?: undefined;
}

/** The commit of a transaction. It is queued and sent like an append. */
export interface NamedTransaction extends Name {
  readonly logs: readonly LogContent[];
  /** The transaction's logs, conditions and identity, as JSON without the outer braces. */
  readonly fields: string;
}

/** An append or a transaction with its id. It is sent as a JSON body, or as one NDJSON line. */
export type NamedWrite = NamedLog | NamedTransaction;

/** The entry of an append, or the entries of a transaction. */
export type Stored = LogEntry | LogEntry[];

/** The result of a request. */
export interface Outcome {
  /**
   * The results of the request's first writes: their entries, or the errors of conflicts that the node
   * skipped.
   */
  readonly results: readonly (Stored | RequestError)[];
  /** Why the first write without a result has failed; null if all have a result. */
  readonly failure: Fault | RequestError | null;
  /** Whether the request may have stored writes that have no result. */
  readonly mayHaveStoredMore: boolean;
}

/**
 * A request of NDJSON lines was refused as a whole, so no single append is to blame. A proxy may take no
 * long request. The first append is then tried alone.
 */
export class LinesRefused extends Fault {}

const NDJSON = 'application/x-ndjson';

/** Each field is written out, because spreading an object and adding fields is slow. */
function post(headers: Record<string, string>, body: string, staysOpen = false): RequestContent {
  return { path: '/v1/log', method: 'POST', headers, body, staysOpen };
}

/**
 * An append request with an empty body. It stores nothing. Its answer has a fresh `since`, and the node's
 * role.
 */
export const NO_APPENDS: RequestContent = { ...post({ 'content-type': NDJSON }, ''), isShared: true };

/** The request for one write. */
export async function requestForOne(write: NamedWrite, session: string): Promise<RequestContent> {
  const { idempotencyKey, nonce, since } = write;
  const headers: Record<string, string> = { 'content-type': 'application/json', prefer: 'return=minimal' };
  if (idempotencyKey !== undefined && isAscii(idempotencyKey)) headers['idempotency-key'] = idempotencyKey;
  else {
    headers['mokka-session'] = idempotencyKey === undefined ? session : await sessionOfKey(idempotencyKey);
    headers['mokka-nonce'] = String(nonce);
  }
  if (since !== undefined) headers['mokka-since'] = since;
  if (write.logs !== undefined) return post(headers, `{${write.fields}}`);
  const { key, value, ifLast, ifKeyLast, kv, ttlMs, ifIndex, identity } = write;
  if (ifLast !== undefined) headers['mokka-if-last'] = String(ifLast);
  if (ifKeyLast !== undefined) headers['mokka-if-key-last'] = String(ifKeyLast);
  if (ifIndex !== undefined) headers['mokka-if-index'] = String(ifIndex);
  if (identity !== undefined) headers['mokka-if-identity'] = identity;
  return post(headers, JSON.stringify({ key, value, kv, ttlMs }));
}

/**
 * Whether the node should continue with these writes after a conflict. A conflict is a condition that has
 * failed for good, because a committed log has a higher index than the condition requires. No try can store
 * such a write, so the order holds even if the response is lost.
 */
export function maySkipConflicts(writes: readonly NamedWrite[]): boolean {
  const mayConflict = writes.some((write) => write.logs !== undefined || passableIndex(write) !== undefined);
  return mayConflict && !writes.some(stopsRest);
}

/** Whether a failed condition of this write must stop the later writes of its request. */
export function stopsRest(write: NamedWrite): boolean {
  return write.logs === undefined && write.stopsRest === true;
}

/** Whether a refusal shows that no try of this write was stored, and that none will be. */
export function isFinal(refusal: RequestError, write: NamedWrite): boolean {
  if (write.logs === undefined) return isPassed(refusal, passableIndex(write));
  return refusal instanceof TransactionRefusedError && refusal.final;
}

/**
 * The request for several writes, as NDJSON lines. A node stores each line only after all earlier ones.
 */
export function requestForLines(
  body: string,
  session: string,
  since: string,
  { staysOpen = false, skipsConflicts = false } = {},
): RequestContent {
  const headers = {
    'content-type': NDJSON,
    // Some proxies damage a body whose answer has begun, which `answers=late` avoids. A request stays open
    // only where there is no proxy.
    prefer: `ordered, return=minimal, answers=${staysOpen ? 'early' : 'late'}${skipsConflicts ? ', conflicts=skip' : ''}`,
    'mokka-session': session,
    'mokka-since': since,
  };
  return post(headers, body, staysOpen);
}

/**
 * Encodes writes as NDJSON.
 *
 * @param shared the `since` in the request's header, which a line need not repeat
 */
export function linesOf(writes: readonly NamedWrite[], shared: string): string {
  let body = '';
  for (const write of writes) {
    const { idempotencyKey, nonce, since } = write;
    body += write.logs === undefined ? beginningOf(write) : `{${write.fields}`;
    body +=
      idempotencyKey === undefined
        ? `,"nonce":${nonce}`
        : `,"idempotencyKey":${JSON.stringify(idempotencyKey)}`;
    if (since !== shared) body += `,"since":${JSON.stringify(since)}`;
    body += '}\n';
  }
  return body;
}

/** The start of an append's NDJSON line: all fields but its id and `since`. */
function beginningOf({ key, value, ifLast, ifKeyLast, kv, ttlMs, ifIndex, identity }: NamedLog): string {
  let line = `{"key":${JSON.stringify(key)},"value":${JSON.stringify(value)}`;
  if (ifLast !== undefined) line += `,"ifLast":${ifLast}`;
  if (ifKeyLast !== undefined) line += `,"ifKeyLast":${ifKeyLast}`;
  if (kv !== undefined) line += `,"kv":"${kv}"`;
  if (ttlMs !== undefined) line += `,"ttlMs":${ttlMs}`;
  if (ifIndex !== undefined) line += `,"ifIndex":${ifIndex}`;
  if (identity !== undefined) line += `,"identity":"${identity}"`;
  return line;
}

/** Reads the answer to {@link requestForOne}. @throws RequestError or Fault if the log was not stored */
export function outcomeOfOne(write: NamedWrite, answer: NodeAnswer): Outcome {
  if (answer.status >= 400) throw refusalOf(answer);
  const stored = storedIn(parse(answer.text), write);
  if (stored === null) throw noAnswer(answer);
  return { results: [stored], failure: null, mayHaveStoredMore: false };
}

/** Reads the answer to {@link requestForLines}. @throws Fault if the request failed as a whole */
export function outcomeOfMany(
  writes: readonly NamedWrite[],
  answer: NodeAnswer,
  skipsConflicts = false,
): Outcome {
  if (answer.status >= 400) {
    const refusal = refusalOf(answer);
    throw refusal instanceof Fault ? refusal : new LinesRefused(refusal, refusal.code === 'INTERNAL');
  }
  const lines = answer.text.split('\n');
  const results: (Stored | RequestError)[] = [];
  for (const write of writes) {
    const { result, error }: Line = parse(lines[results.length] ?? '') ?? {};
    const stored = storedIn(result, write);
    if (stored !== null) {
      results.push(stored);
      continue;
    }
    const reported = reportedError(error ?? null, 'message');
    if (reported === null) return { results, failure: noAnswer(answer), mayHaveStoredMore: true };
    const isConflict = reported.code === 'CONDITION_FAILED' && isFinal(reported, write);
    if (skipsConflicts && isConflict) {
      results.push(reported);
      continue;
    }
    const isUnknown = reported.code === 'UNKNOWN_OUTCOME';
    const isRetried = isTemporary(reported) && !staysInDoubt(error ?? null);
    const failure = isRetried ? new Fault(reported, isUnknown) : reported;
    return { results, failure, mayHaveStoredMore: isUnknown || reported.code === 'INTERNAL' };
  }
  return { results, failure: null, mayHaveStoredMore: false };
}

interface Line {
  readonly result?: unknown;
  readonly error?: object;
}

/** The entries in a node's result for a write; null if the result does not fit that write. */
function storedIn(result: unknown, write: NamedWrite): Stored | null {
  const { logs, nonce } = write;
  if (logs === undefined) return isAppendResult(result) ? entryOf(write, nonce, result) : null;
  if (!isTransactionResult(result) || result.logs.length !== logs.length) return null;
  const first = result.logs[0]?.index ?? 0;
  return logs.map((log, at) =>
    Object.assign(entryOf(log, nonce, result.logs[at] as AppendResult), {
      transaction: { first, last: first + logs.length - 1 },
    }),
  );
}

function entryOf({ key, value, kv, ttlMs }: LogContent, nonce: number, result: AppendResult): LogEntry {
  const entry: { log?: LogEntry['log']; kv?: LogEntry['kv']; ttlMs?: number } = result;
  entry.log ??= { key, value: { value, nonce } };
  if (kv !== undefined) entry.kv = kv;
  if (ttlMs !== undefined) entry.ttlMs = ttlMs;
  return entry as LogEntry;
}
