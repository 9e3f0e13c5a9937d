import {
  contentOf,
  isTemporary,
  noAnswer,
  parse,
  refusalOf,
  reportedError,
  staysInDoubt,
  type NodeAnswer,
} from '../answers/answers';
import { isAppendResult, type AppendResult } from '../answers/answerShapes';
import { isAscii, sessionOfKey } from '../arguments/sessions';
import { Fault, type RequestError } from '../clientErrors';
import type { LogEntry } from '../contract';
import type { RequestContent } from '../nodes/NodeRequests';
import { isPassed, passableIndex } from './isPassed';

/** The requests that append logs, and their answers. */

/** One append, as a node gets it. */
export interface NamedLog {
  readonly key: string;
  readonly value: string;
  /** If there is one, it names the append, and the nonce is 0. */
  readonly idempotencyKey: string | undefined;
  readonly nonce: number;
  readonly since: string | undefined;
  readonly ifLast: number | undefined;
  readonly ifKeyLast: number | undefined;
  readonly kv?: LogEntry['kv'];
  readonly ifIndex?: number | undefined;
  /** Whether no later log of its request may be stored if its condition fails, as for `appendMany`. */
  readonly stopsRest?: boolean;
}

/** The result of a request. */
export interface Outcome {
  /** The entries of its first logs, or their conflicts: see {@link maySkipConflicts}. */
  readonly results: readonly (LogEntry | RequestError)[];
  /** Why the next log has none; null if all have one. */
  readonly failure: Fault | RequestError | null;
  /** Whether the request may have stored logs after that one. */
  readonly mayHaveStoredMore: boolean;
}

/**
 * A request of lines was refused as a whole, so no single append is to blame. The node may run an earlier release by now, or a
 * proxy may take no long request. The first append is then tried alone.
 */
export class LinesRefused extends Fault {}

const POST = { path: '/v1/log', method: 'POST' } as const;
const NDJSON = { 'content-type': 'application/x-ndjson' };

/** A request without any line. It stores nothing. Its answer has a fresh `since`, and the node's role. */
export const NO_APPENDS: RequestContent = { ...POST, headers: NDJSON, body: '', isShared: true };

/**
 * The request for one log, which nodes of all releases accept.
 *
 * For earlier releases: their nodes do not allow a browser to send Prefer, so it is only sent if `knowsPrefer`. They ignore unknown
 * headers, but refuse unknown fields. So `kv` is in the body.
 */
export async function requestForOne(
  log: NamedLog,
  session: string,
  knowsPrefer: boolean,
): Promise<RequestContent> {
  const { key, value, idempotencyKey, nonce, since, ifLast, ifKeyLast, kv, ifIndex } = log;
  const headers: Record<string, string> = { 'content-type': 'application/json' };
  if (idempotencyKey !== undefined && isAscii(idempotencyKey)) headers['idempotency-key'] = idempotencyKey;
  else {
    headers['mokka-session'] = idempotencyKey === undefined ? session : await sessionOfKey(idempotencyKey);
    headers['mokka-nonce'] = String(nonce);
  }
  if (since !== undefined) headers['mokka-since'] = since;
  if (ifLast !== undefined) headers['mokka-if-last'] = String(ifLast);
  if (ifKeyLast !== undefined) headers['mokka-if-key-last'] = String(ifKeyLast);
  if (ifIndex !== undefined) headers['mokka-if-index'] = String(ifIndex);
  if (knowsPrefer) headers['prefer'] = 'return=minimal';
  return { ...POST, headers, body: JSON.stringify({ key, value, kv }) };
}

/**
 * Whether a request for these logs asks the node to go on after a conflict: a condition that a committed log has passed. No try
 * can store such a log, so the order holds even if the answer is lost.
 */
export function maySkipConflicts(logs: readonly NamedLog[]): boolean {
  const conditional = logs.filter((log) => passableIndex(log) !== undefined);
  return conditional.length > 0 && conditional.every(({ stopsRest }) => stopsRest !== true);
}

/**
 * The request for lines. A node stores each only after all earlier ones. A node that cannot promise this refuses the whole
 * request, because of its header Mokka-Session.
 */
export function requestForLines(
  body: string,
  session: string,
  since: string,
  { staysOpen = false, skipsConflicts = false } = {},
): RequestContent {
  const headers = {
    ...NDJSON,
    // Some proxies damage a body whose answer has begun. A request stays open only where there is no proxy.
    prefer: `ordered, return=minimal${staysOpen ? '' : ', answers=late'}${skipsConflicts ? ', conflicts=skip' : ''}`,
    'mokka-session': session,
    'mokka-since': since,
  };
  return { ...POST, headers, body, staysOpen };
}

/** @param shared the `since` of their request */
export function linesOf(logs: readonly NamedLog[], shared: string): string {
  let body = '';
  for (const { key, value, idempotencyKey, nonce, since, ifLast, ifKeyLast, kv, ifIndex } of logs) {
    body += `{"key":${JSON.stringify(key)},"value":${JSON.stringify(value)}`;
    body +=
      idempotencyKey === undefined
        ? `,"nonce":${nonce}`
        : `,"idempotencyKey":${JSON.stringify(idempotencyKey)}`;
    if (since !== shared) body += `,"since":${JSON.stringify(since)}`;
    if (ifLast !== undefined) body += `,"ifLast":${ifLast}`;
    if (ifKeyLast !== undefined) body += `,"ifKeyLast":${ifKeyLast}`;
    if (kv !== undefined) body += `,"kv":"${kv}"`;
    if (ifIndex !== undefined) body += `,"ifIndex":${ifIndex}`;
    body += '}\n';
  }
  return body;
}

/** Reads the answer to {@link requestForOne}. @throws RequestError or Fault if the log was not stored */
export function outcomeOfOne(log: NamedLog, answer: NodeAnswer): Outcome {
  return {
    results: [entryOf(log, contentOf(answer, isAppendResult))],
    failure: null,
    mayHaveStoredMore: false,
  };
}

/** Reads the answer to {@link requestForLines}. @throws Fault if the request failed as a whole */
export function outcomeOfMany(
  logs: readonly NamedLog[],
  answer: NodeAnswer,
  skipsConflicts = false,
): Outcome {
  if (answer.status >= 400) {
    const refusal = refusalOf(answer);
    throw refusal instanceof Fault ? refusal : new LinesRefused(refusal, refusal.code === 'INTERNAL');
  }
  const lines = answer.text.split('\n');
  const lineAt = (at: number): Line => parse(lines[at] ?? '') ?? {};
  const results: (LogEntry | RequestError)[] = [];
  for (const log of logs) {
    const { result, error } = lineAt(results.length);
    if (isAppendResult(result, answer.isStrict === true)) {
      results.push(entryOf(log, result));
      continue;
    }
    const reported = reportedError(error ?? null, 'message');
    if (reported === null) return { results, failure: noAnswer(answer), mayHaveStoredMore: true };
    const isConflict = reported.code === 'CONDITION_FAILED' && isPassed(reported, passableIndex(log));
    // For earlier releases: a node of 0.4.0 ignores the preference, and answers the next line with BUSY.
    if (skipsConflicts && isConflict && lineAt(results.length + 1).error?.code !== 'BUSY') {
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
  readonly error?: { readonly code?: unknown };
}

function entryOf({ key, value, nonce, kv }: NamedLog, result: AppendResult): LogEntry {
  const entry: { log?: LogEntry['log']; kv?: LogEntry['kv'] } = result;
  entry.log ??= { key, value: { value, nonce } };
  if (kv !== undefined) entry.kv = kv;
  return entry as LogEntry;
}
