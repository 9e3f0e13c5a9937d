/** The requests that get pairs by their keys, and their answers. */
import { contentOf, identityIn, noAnswer, reportedError, type NodeAnswer } from '../answers/answers';
import { isPairPage, isPairResults } from '../answers/answerShapes';
import type { RequestError } from '../../shared/requestErrors';
import type { NodePair } from '../../shared/contract';
import type { RequestContent } from '../nodes/NodeRequests';
import { PAGE_LOGS_MAX } from '../../shared/limits';

/** The pair of a key, null if it has none, or why a node refuses the key. */
export type KeyResult = NodePair | null | RequestError;

/**
 * The moment of a read: after the log with this index, in this cluster. `identity` is null if the node has
 * not sent it.
 */
export interface AsOf {
  readonly index: number;
  readonly identity: string | null;
  /**
   * The header Mokka-Since of the answer. A write that follows the read can send its value as `since`, and so
   * saves the request for one.
   */
  readonly since?: string | null;
}

/** The results of the first keys of a request. */
export interface KeyResults extends AsOf {
  readonly results: readonly KeyResult[];
}

/** No key has a result. */
export const NO_RESULTS: KeyResults = { results: [], index: 0, identity: null };

const JSON_BODY = { 'content-type': 'application/json' };
const NDJSON_BODY = { 'content-type': 'application/x-ndjson' };

/**
 * The request that reads one key. The key is in the
 * query: in a path, `fetch` and proxies would change keys like `..` and `a//b`.
 */
export function requestForKey(key: string): RequestContent {
  return { path: `/v1/kv?limit=${PAGE_LOGS_MAX}&key=${encodeURIComponent(key)}` };
}

/** Reads the answer to {@link requestForKey}. @throws RequestError or Fault */
export function pairIn(answer: NodeAnswer, key: string): [NodePair | null, AsOf] {
  const { pairs, next, index } = contentOf(answer, isPairPage);
  // A proxy may have dropped the query.
  if (pairs.some((pair) => pair.key !== key) || (next !== null && pairs.length === 0)) throw noAnswer(answer);
  return [pairs[0] ?? null, { index, identity: identityIn(answer.since), since: answer.since }];
}

/**
 * The request for many keys. Send it only to a node that has announced its support with the header
 * Mokka-Read-Keys. If the request stays open, `body` is the first of several lines.
 */
export function requestForKeys(body: string, staysOpen: boolean): RequestContent {
  return { path: '/v1/read', method: 'POST', headers: staysOpen ? NDJSON_BODY : JSON_BODY, body, staysOpen };
}

/**
 * Reads the answer to {@link requestForKeys}: the results of the first keys, and at least one.
 *
 * @throws RequestError or Fault
 */
export function resultsIn(answer: NodeAnswer, keys: readonly string[]): KeyResults {
  const { results, index } = contentOf(answer, isPairResults);
  if (results.length === 0 || results.length > keys.length) throw noAnswer(answer);
  const checked = results.map((result, at) => {
    if (result === null || ('key' in result && result.key === keys[at])) return result;
    const refusal = 'error' in result ? reportedError(result.error, 'message') : null;
    if (refusal === null) throw noAnswer(answer);
    return refusal;
  });
  return { results: checked, index, identity: identityIn(answer.since), since: answer.since };
}
