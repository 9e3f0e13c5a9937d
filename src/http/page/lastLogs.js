/** Keeps the list of the last logs up to date. */
import * as api from './api.js';
import { part, say } from './elements.js';
import { lookUpKey } from './keyHistory.js';
import { whole } from './logLookUp.js';
import { LOGS_SHOWN_MAX, showLogs } from './logRows.js';
import { SEARCHED_LOGS_MAX, searchLast } from './prefixSearch.js';
import { repeat } from './repeat.js';
import { isInView } from './views.js';
import { searchSentence } from './words.js';

/** A list that lags by this number of logs skips to the latest ones: nobody could read them all. */
const SKIP_LOGS = 1000;

/** The list has only logs whose keys begin with this. */
let prefix = '';
/** Index of the next log to show; 0: not known yet. */
let next = 0;
/** The number of logs that came since the last poll of the node's state. */
let received = 0;
/** The cluster whose logs are shown. @type {string | null | undefined} */
let cluster;
let paused = false;
/** Aborted when the token or the prefix changes, which ends the present list. */
let listing = new AbortController();
/** Ends the current stream of logs. The next one may begin at another index. */
let following = new AbortController();

export function listenForPauses() {
  part('pause').addEventListener('click', () => {
    paused = !paused;
    part('pause').setAttribute('aria-pressed', String(paused));
    say('logs-note', paused ? 'Paused: new logs are not shown.' : '', 'hint');
    endUnseenStream();
  });
  document.addEventListener('visibilitychange', endUnseenStream);
  addEventListener('hashchange', endUnseenStream);
}

/** Ends the stream while nobody sees the list, because a browser opens at most six connections to a node. */
function endUnseenStream() {
  if (!isWatched()) following.abort();
}

function isWatched() {
  return !paused && !document.hidden && isInView('log');
}

/** Ends a stream that is far behind. @param {number} committedIndex */
export function skipIfBehind(committedIndex) {
  // A quiet stream of a prefix only seems to lag, since it seldom reports the logs that it skips.
  const lagMax = prefix === '' || received > LOGS_SHOWN_MAX ? SKIP_LOGS : SEARCHED_LOGS_MAX;
  received = 0;
  if (next !== 0 && committedIndex - next > lagMax) following.abort();
}

/** Ends the list, and empties it. */
export function forgetLogs() {
  listing.abort();
  following.abort();
  empty();
}

function empty() {
  next = 0;
  part('logs').replaceChildren();
  say('logs-searched', '');
}

/** Begins the list anew. @param {string} keyPrefix '' for all logs */
export function followLogs(keyPrefix) {
  forgetLogs();
  prefix = keyPrefix;
  listing = new AbortController();
  void repeat(listing.signal, followOnce, (thrown) =>
    say('logs-note', `Cannot receive new logs: ${api.reason(thrown)}.`, 'bad'),
  );
}

async function followOnce() {
  if (!isWatched()) return;
  following = new AbortController();
  const { signal } = following;
  try {
    await findPosition(signal);
    if (part('logs-note').className === 'bad') say('logs-note', '');
    await showComing(signal);
  } catch (thrown) {
    if (signal.aborted) return;
    if (!(thrown instanceof api.Refusal) || thrown.code !== 'TRIMMED') throw thrown;
    // Continue after the trimmed logs.
    if (next !== 0) next = Math.max(next, thrown.floor + 1);
  }
}

/** Sets the index at which the next stream begins. @param {AbortSignal} signal */
async function findPosition(signal) {
  const { committedIndex: last, floor, identity } = await api.info();
  signal.throwIfAborted();
  // After a restore, or after the data were removed, this is another cluster with other logs.
  if (identity !== cluster || next > last + 1) empty();
  cluster = identity;
  if (next !== 0 && last - next <= SKIP_LOGS) return;
  const first = Math.max(floor + 1, next);
  const count = LOGS_SHOWN_MAX;
  const { from, isComplete } =
    prefix === ''
      ? { from: Math.max(first, last - count + 1), isComplete: true }
      : await searchLast({ first, last, count }, (at) => api.logPage(prefix, at, count, signal));
  signal.throwIfAborted();
  if (next !== 0 && from > next) say('logs-note', 'Logs arrive too fast to show them all.', 'hint');
  if (next === 0 && !isComplete) say('logs-searched', searchSentence(from), 'hint');
  next = from;
}

/** Shows new logs as they come, once a frame. @param {AbortSignal} signal */
async function showComing(signal) {
  const listed = listing.signal;
  /** @type {import('./words.js').Entry[]} */
  let coming = [];
  const draw = () => {
    if (!listed.aborted) showLogs(coming, { whole, ofKey: (key) => void lookUpKey(key) });
    coming = [];
  };
  for await (const item of api.follow(prefix, next, signal)) {
    if (signal.aborted) return;
    if ('next' in item) {
      next = item.next;
      continue;
    }
    next = item.index + 1;
    received++;
    if (coming.length === 0) requestAnimationFrame(draw);
    coming.push(item);
    if (coming.length > LOGS_SHOWN_MAX) coming.shift();
  }
}
