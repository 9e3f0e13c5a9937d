/** The list of logs. Its first page has the last logs, and new ones as they come. Earlier pages stay. */
import * as api from './api.js';
import { field, fillAndKeep, onSubmit, part, say } from './elements.js';
import { lookUpKey } from './keyHistory.js';
import { whole } from './logLookUp.js';
import { showLogs } from './logRows.js';
import { searchLast } from './prefixSearch.js';
import { repeat } from './repeat.js';
import { isInView } from './views.js';
import { logPageSentence } from './words.js';

/** Logs on one page: as many as a person reads. */
const LOGS_SHOWN_MAX = 50;
/** A page is searched with one more log, which shows that there is an earlier page. */
const LOGS_KEPT_MAX = LOGS_SHOWN_MAX + 1;
/** After this many logs a stream ends, and a search follows. So a busy log cannot outrun the browser. */
const STREAM_LOGS_MAX = 1000;
const NOT_SEARCHED = `Without a leader, only the last ${LOGS_SHOWN_MAX} logs are searched.`;
/** @type {import('./logRows.js').LogActions} */
const ACTIONS = { whole, ofKey: (key) => void lookUpKey(key) };

/** The list has only logs whose keys begin with this. */
let prefix = '';
/** For each page after the first, up to the shown one: the index before which it ends. @type {number[]} */
let ends = [];
/** The logs of the page, in their order. @type {import('./words.js').Entry[]} */
let logs = [];
/** How the logs of the page were first read; null until then. @type {'search' | 'stream' | null} */
let source = null;
let paused = false;
/** `erasedTo` of the node when the logs were read. @type {number | undefined} */
let seenErasedTo;
/** Aborted when the token, the prefix or the page changes. */
let listing = new AbortController();
/** Ends the current search or stream. Another one follows. */
let following = new AbortController();

export function listenForLogs() {
  onSubmit('logs-form', () => followLogs(field('logs-prefix').value));
  part('logs-later').addEventListener('click', () => {
    if (ends.length > 0) turnTo(ends.slice(0, -1));
  });
  part('logs-earlier').addEventListener('click', () => {
    const earliest = logs.at(-LOGS_SHOWN_MAX);
    if (earliest !== undefined && hasEarlier()) turnTo([...ends, earliest.index]);
  });
  part('pause').addEventListener('click', () => setPaused(!paused));
  document.addEventListener('visibilitychange', endUnseenStream);
  addEventListener('hashchange', endUnseenStream);
}

/** @param {boolean} isPaused */
function setPaused(isPaused) {
  paused = isPaused;
  part('pause').setAttribute('aria-pressed', String(paused));
  say('logs-note', paused ? 'Paused: new logs are not shown.' : '', 'hint');
  endUnseenStream();
}

/** Ends the stream while nobody sees the list, because a browser opens at most six connections to a node. */
function endUnseenStream() {
  if (!isWatched()) following.abort();
}

function isWatched() {
  return !paused && !document.hidden && isInView('log');
}

/**
 * Reads the list anew after an erasure. So too if it began without a leader, once there is one.
 *
 * @param {import('./words.js').Info} info
 */
export function refreshLogs({ leader, erasedTo }) {
  if (leader === null || source === null || paused) return;
  if (source === 'stream' || erasedTo !== seenErasedTo) turnTo(ends);
}

/** Ends the list, and empties it. */
export function forgetLogs() {
  listing.abort();
  following.abort();
  logs = [];
  source = null;
  draw();
}

/** Shows the last logs of a prefix. @param {string} keyPrefix '' for all logs */
export function followLogs(keyPrefix) {
  prefix = keyPrefix;
  fillAndKeep('logs-prefix', prefix);
  turnTo([]);
}

/** @param {number[]} pageEnds */
function turnTo(pageEnds) {
  ends = pageEnds;
  forgetLogs();
  setPaused(false);
  listing = new AbortController();
  void repeat(listing.signal, listOnce, (thrown) => {
    if (logs.length === 0) say('logs-searched', '');
    say('logs-note', `${logs.length === 0 ? 'Not shown' : 'Not up to date'}: ${api.reason(thrown)}.`, 'bad');
  });
}

async function listOnce() {
  if (!isWatched() || (ends.length > 0 && source !== null)) return;
  const { signal } = (following = new AbortController());
  try {
    const from = await search(signal);
    if (from === null) return;
    say('logs-note', '');
    draw();
    if (ends.length === 0) await showComing(from, signal);
  } catch (thrown) {
    // After a trim, the next search begins at the new floor.
    if (!signal.aborted && !(thrown instanceof api.Refusal && thrown.code === 'TRIMMED')) throw thrown;
  }
}

/**
 * Finds the logs of the page. Returns the index at which a stream continues it, or null if it stays as it is.
 *
 * @param {AbortSignal} signal
 */
async function search(signal) {
  const { committedIndex, floor, leader, erasedTo } = await api.info();
  signal.throwIfAborted();
  const end = ends.at(-1) ?? committedIndex + 1;
  // Without a leader, a node sends no page that reaches the end of its log. It still sends a stream.
  if (leader === null && ends.length === 0) {
    if (source !== null) return null;
    source = 'stream';
    return Math.max(floor + 1, end - LOGS_SHOWN_MAX);
  }
  const found = await searchLast({ first: floor + 1, end, count: LOGS_KEPT_MAX }, (from) =>
    api.logPage(prefix, from, LOGS_KEPT_MAX, signal),
  );
  signal.throwIfAborted();
  logs = found;
  source = 'search';
  seenErasedTo = erasedTo;
  return end;
}

/** Shows new logs as they come, once a frame. @param {number} from @param {AbortSignal} signal */
async function showComing(from, signal) {
  let frame = 0;
  let count = 0;
  for await (const entry of api.follow(prefix, from, signal)) {
    if (signal.aborted) return;
    logs = [...logs, entry].slice(-LOGS_KEPT_MAX);
    cancelAnimationFrame(frame);
    frame = requestAnimationFrame(draw);
    if (++count === STREAM_LOGS_MAX) return;
  }
}

function hasEarlier() {
  return logs.length > LOGS_SHOWN_MAX;
}

function draw() {
  const shown = logs.slice(-LOGS_SHOWN_MAX);
  showLogs(shown, ACTIONS);
  const sentence = source === 'stream' ? NOT_SEARCHED : logPageSentence(shown.length, prefix, ends.at(-1));
  say('logs-searched', source === null ? 'Looking…' : sentence, 'hint');
  // A button with the attribute `disabled` would lose the focus.
  part('logs-later').setAttribute('aria-disabled', String(ends.length === 0));
  part('logs-earlier').setAttribute('aria-disabled', String(!hasEarlier()));
}
