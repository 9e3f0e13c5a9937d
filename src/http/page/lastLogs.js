/** Keeps the list of the last logs up to date. */
import * as api from './api.js';
import { field, onSubmit, part, say } from './elements.js';
import { lookUpKey } from './keyHistory.js';
import { whole } from './logLookUp.js';
import { LOGS_SHOWN_MAX, showLogs } from './logRows.js';
import { SEARCHED_LOGS_MAX, searchLast } from './prefixSearch.js';
import { repeat } from './repeat.js';
import { isInView } from './views.js';
import { searchSentence } from './words.js';

/** A list that lags by this number of logs skips to the latest ones: nobody could read them all. */
const SKIP_LOGS = 1000;
/** @type {import('./logRows.js').LogActions} */
const ACTIONS = { whole, ofKey: (key) => void lookUpKey(key) };

/** The list has only logs whose keys begin with this. */
let prefix = '';
/** Index of the next log to show; 0: not known yet. */
let next = 0;
/** The number of logs that came since the last poll of the node's state. */
let received = 0;
/** The cluster whose logs are shown. @type {string | null | undefined} */
let cluster;
let paused = false;
/** Whether the search has ended. Polls must not restart a slow one, or it would never end. */
let isStreaming = false;
/** Aborted when the token or the prefix changes, which ends the present list. */
let listing = new AbortController();
/** Ends the current stream of logs. The next one may begin at another index. */
let following = new AbortController();

export function listenForFilters() {
  onSubmit('logs-form', () => {
    setPaused(false);
    followLogs(field('logs-prefix').value);
  });
}

/** @param {boolean} isPaused */
function setPaused(isPaused) {
  paused = isPaused;
  part('pause').setAttribute('aria-pressed', String(paused));
  say('logs-note', paused ? 'Paused: new logs are not shown.' : '', 'hint');
  endUnseenStream();
}

export function listenForPauses() {
  part('pause').addEventListener('click', () => setPaused(!paused));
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
  // A quiet stream only seems to lag, since it seldom reports the logs that it skips.
  const lagMax = received > (prefix === '' ? 0 : LOGS_SHOWN_MAX) ? SKIP_LOGS : SEARCHED_LOGS_MAX;
  received = 0;
  if (isStreaming && next !== 0 && committedIndex - next > lagMax) following.abort();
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
  field('logs-prefix').value = prefix = keyPrefix;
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
    isStreaming = false;
    await findPosition(signal);
    isStreaming = true;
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
  const { committedIndex: last, floor, identity, leader } = await api.info();
  signal.throwIfAborted();
  // After a restore, or after the data were removed, this is another cluster with other logs.
  if (identity !== cluster || next > last + 1) empty();
  cluster = identity;
  if (next !== 0 && last - next <= SKIP_LOGS) return;
  const { from, isComplete } = await search(Math.max(floor + 1, next), last, leader !== null, signal);
  signal.throwIfAborted();
  if (next !== 0 && from > next) say('logs-note', 'Logs arrive too fast to show them all.', 'hint');
  if (next === 0 && !isComplete) say('logs-searched', searchSentence(from), 'hint');
  next = from;
}

/**
 * Finds where the list begins.
 *
 * @param {number} first
 * @param {number} last
 * @param {boolean} hasLeader without one, a node sends no page that reaches the end of its log
 * @param {AbortSignal} signal
 */
async function search(first, last, hasLeader, signal) {
  const count = LOGS_SHOWN_MAX;
  /** @param {number} from */
  const pageFrom = (from) => api.logPage(prefix, from, count, signal);
  if (prefix === '') {
    const from = Math.max(first, last - count + 1);
    const page = hasLeader ? await pageFrom(from) : null;
    // Unless records of consumers were left out, the last logs fill the list.
    if (page === null || page.logs.length === page.next - from) return { from, isComplete: true };
  }
  return searchLast({ first, last, count }, pageFrom);
}

/** Shows new logs as they come, once a frame. @param {AbortSignal} signal */
async function showComing(signal) {
  const listed = listing.signal;
  /** @type {import('./words.js').Entry[]} */
  let coming = [];
  const draw = () => {
    if (!listed.aborted) showLogs(coming, ACTIONS);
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
