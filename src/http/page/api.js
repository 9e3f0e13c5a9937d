/** Sends HTTP requests to the node that served the page. */
import { visible } from './words.js';

/**
 * How long the page waits for an answer, ms: longer than the node's own timeouts, so that the node's message
 * is shown.
 */
const ANSWER_MS_MAX = 15_000;
/**
 * The node sends a reader something at least every 10 s. After this time without anything, ms, the connection
 * counts as dead.
 */
const SILENCE_MS_MAX = 25_000;
/** Logs on one page of a key: as many as in the list of last logs. */
const KEY_LOGS_MAX = 50;
/** Pairs on one page: as many as a person reads. */
const PAIRS_MAX = 50;
const HALF_CHARACTER = /\p{Surrogate}/u;
const TOKEN_KEY = 'mokka-cluster token';
const TOKEN = /^[\w.~+/-]+=*$/;

/** An answer that is not a success, with the node's own message. */
export class Refusal extends Error {
  /**
   * @param {number} status
   * @param {string} message
   * @param {string} code
   * @param {{ floor?: unknown, lastIndex?: unknown }} fields
   */
  constructor(status, message, code, { floor, lastIndex } = {}) {
    super(message);
    this.status = status;
    this.code = code;
    /** With TRIMMED: index of the last trimmed log; otherwise 0. */
    this.floor = typeof floor === 'number' ? floor : 0;
    /** With CONDITION_FAILED: index of the pair; otherwise 0. */
    this.lastIndex = typeof lastIndex === 'number' ? lastIndex : 0;
  }
}

/** Why a request failed, as a part of a sentence. @param {unknown} thrown */
export function reason(thrown) {
  return thrown instanceof Refusal ? visible(thrown.message) : 'this node does not answer';
}

/** Takes the token out of the page's URL, where it must not stay. Returns whether there was one. */
export function takeTokenFromAddress() {
  const token = new URLSearchParams(location.hash.slice(1)).get('token');
  if (token === null) return false;
  history.replaceState(null, '', location.pathname + location.search);
  keepToken(token);
  return true;
}

/** Keeps a token until the tab is closed, and drops the prefixes of the last one. @param {string} token */
export function keepToken(token) {
  sessionStorage.clear();
  sessionStorage.setItem(TOKEN_KEY, token.trim());
}

/** The token; null if there is none that can be sent. */
export function keptToken() {
  const token = sessionStorage.getItem(TOKEN_KEY);
  return token !== null && TOKEN.test(token) ? token : null;
}

/**
 * The value that a push sends as its `since`: the header Mokka-Since of the last answer.
 *
 * @type {string | null}
 */
let since = null;

/**
 * Sends a request, and returns the answer if it is a success.
 *
 * @param {string} path
 * @param {RequestInit} [options]
 * @throws Refusal; TypeError or DOMException when no answer comes
 */
async function request(path, options = {}) {
  const headers = new Headers(options.headers);
  headers.set('Authorization', `Bearer ${keptToken() ?? ''}`);
  const answer = await fetch(path, { ...options, headers, cache: 'no-store', credentials: 'omit' });
  since = answer.headers.get('Mokka-Since') ?? since;
  if (answer.ok) return answer;
  const { detail = answer.statusText, code = '', ...fields } = await answer.json().catch(() => ({}));
  throw new Refusal(answer.status, String(detail), String(code), fields);
}

/** @param {string} path @param {RequestInit} [options] */
async function requestJson(path, options = {}) {
  const either = new AbortController();
  const end = () => either.abort();
  const timer = setTimeout(end, ANSWER_MS_MAX);
  options.signal?.throwIfAborted();
  options.signal?.addEventListener('abort', end);
  try {
    return await (await request(path, { ...options, signal: either.signal })).json();
  } finally {
    clearTimeout(timer);
    options.signal?.removeEventListener('abort', end);
  }
}

/**
 * Builds a query string, which unlike a path can carry any key. Empty values are left out.
 *
 * @param {Record<string, string | number>} parameters
 * @throws Refusal for half a surrogate pair, which would silently become another key
 */
function query(parameters) {
  const given = Object.entries(parameters).filter(([, value]) => value !== '');
  if (given.some(([, value]) => HALF_CHARACTER.test(String(value))))
    throw new Refusal(400, 'the key has half a surrogate pair', 'BAD_ARGUMENT');
  return given.map(([name, value]) => `${name}=${encodeURIComponent(value)}`).join('&');
}

/** @returns {Promise<import('./words.js').Info>} */
export function info() {
  return requestJson('/v1/info');
}

/** @returns {Promise<{ members: import('./words.js').Member[], consumerProblem?: string }>} */
export function status() {
  return requestJson('/v1/status');
}

/** @param {string} index @returns {Promise<import('./words.js').Entry>} */
export function entry(index) {
  return requestJson(`/v1/log/${encodeURIComponent(index)}`);
}

/**
 * Whether a key can be in a URL. In a path, a browser takes `.` and `..` for folders, and half a surrogate
 * pair cannot be encoded.
 *
 * @param {string} key
 */
export function fitsInPath(key) {
  return key !== '.' && key !== '..' && !HALF_CHARACTER.test(key);
}

/**
 * A page of a key's logs, the latest first: the last ones, or those before an index.
 *
 * @param {string} key
 * @param {number | null} before
 * @returns {Promise<import('./words.js').KeyPage>}
 */
export function keyPage(key, before) {
  const range = before === null ? '' : `&before=${before}`;
  return requestJson(`/v1/keys/${encodeURIComponent(key)}/log?limit=${KEY_LOGS_MAX}${range}`);
}

/**
 * The first logs of a prefix from an index on.
 *
 * @param {string} keyPrefix
 * @param {number} from
 * @param {number} limit
 * @param {AbortSignal} signal
 * @returns {Promise<import('./prefixSearch.js').LogPage>}
 */
export function logPage(keyPrefix, from, limit, signal) {
  return requestJson(`/v1/log?${query({ keyPrefix, from, limit })}`, { signal });
}

/**
 * @param {string} keyPrefix
 * @param {string} after '' for the first page
 * @param {AbortSignal} signal
 * @returns {Promise<import('./pairWords.js').PairPage>}
 */
export function pairPage(keyPrefix, after, signal) {
  return requestJson(`/v1/kv?${query({ keyPrefix, after, limit: PAIRS_MAX })}`, { signal });
}

/**
 * @param {string} key
 * @param {AbortSignal | null} signal
 * @returns {Promise<import('./pairWords.js').Pair | null>}
 */
export async function pair(key, signal = null) {
  try {
    return (await requestJson(`/v1/kv?${query({ key })}`, { signal })).pairs[0] ?? null;
  } catch (thrown) {
    // A node whose store does not support pairs.
    if (thrown instanceof Refusal && thrown.code === 'BAD_COMMAND') return null;
    throw thrown;
  }
}

/**
 * @param {string} name '' for all; a name also brings its failing, paused and dead events
 * @param {AbortSignal} signal
 * @param {number | ''} after the index after which those events begin
 * @returns {Promise<import('./consumerWords.js').ConsumerList>}
 */
export function consumers(name, signal, after = '') {
  return requestJson(`/v1/consumers?${query({ name, after })}`, { signal });
}

/** @param {import('../../shared/consumers/changes.js').ChangeAction} action @param {object} body */
export function changeConsumer(action, body) {
  return postJson(`/v1/consumers/${action}`, body);
}

/**
 * Whether the token may append. The page tries it with an NDJSON request without a log, which stores nothing.
 */
export async function mayAppend() {
  try {
    const headers = { 'Content-Type': 'application/x-ndjson' };
    const signal = AbortSignal.timeout(ANSWER_MS_MAX);
    await (await request('/v1/log', { method: 'POST', headers, body: '\n', signal })).text();
    return true;
  } catch (thrown) {
    if (thrown instanceof Refusal && thrown.status === 403) return false;
    throw thrown;
  }
}

/**
 * The header Mokka-Since of the last answer. A push sends its value, so that a node can find the push's
 * earlier tries.
 */
export function lastSince() {
  return since;
}

/**
 * @param {object} log
 * @param {Record<string, string>} headers
 * @returns {Promise<import('./words.js').Entry>}
 */
export function append(log, headers) {
  return postJson('/v1/log', log, headers);
}

/** @param {string} path @param {object} body @param {Record<string, string>} headers */
function postJson(path, body, headers = {}) {
  return requestJson(path, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...headers },
    body: JSON.stringify(body),
  });
}

/**
 * Yields the logs from an index on, and new ones as they come. Ends when the node ends the stream.
 *
 * @param {string} keyPrefix
 * @param {number} from
 * @param {AbortSignal} signal
 * @returns {AsyncGenerator<import('./words.js').Entry>}
 */
export async function* follow(keyPrefix, from, signal) {
  const own = new AbortController();
  const end = () => own.abort();
  let timer = setTimeout(end, SILENCE_MS_MAX);
  try {
    const { body } = await request(`/v1/log?${query({ keyPrefix, from, follow: 'ndjson' })}`, {
      signal: AbortSignal.any([signal, own.signal]),
    });
    if (body === null) return;
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = '';
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      clearTimeout(timer);
      timer = setTimeout(end, SILENCE_MS_MAX);
      const lines = (rest + value).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) {
        if (line === '') continue;
        const parsed = JSON.parse(line);
        if (parsed.error !== undefined)
          throw new Refusal(503, parsed.error.message, parsed.error.code, parsed.error);
        // Other lines give the position after skipped logs.
        if ('log' in parsed) yield parsed;
      }
    }
  } finally {
    clearTimeout(timer);
    end();
  }
}
