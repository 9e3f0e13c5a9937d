/** Keeps the list of the last logs up to date. */
import * as api from './api.js';
import { part, say } from './elements.js';
import { lookUpKey } from './keyHistory.js';
import { whole } from './logLookUp.js';
import { LOGS_SHOWN_MAX, showLogs } from './logRows.js';
import { repeat } from './repeat.js';

/** A page that lags by this number of logs skips to the latest ones: nobody could read them all. */
const SKIP_LOGS = 1000;

/** Index of the next log to show; 0: not known yet. */
let next = 0;
/** The cluster whose logs are shown. @type {string | null | undefined} */
let cluster;
let paused = false;
/** Ends the current stream of logs. The next one may begin at another index. */
let following = new AbortController();

export function listenForPauses() {
  part('pause').addEventListener('click', () => {
    paused = !paused;
    part('pause').setAttribute('aria-pressed', String(paused));
    say('logs-note', paused ? 'Paused: new logs are not shown.' : '', 'hint');
    if (paused) following.abort();
  });
  document.addEventListener('visibilitychange', () => {
    // A browser opens at most six connections to a node. So a tab that nobody sees keeps none.
    if (document.hidden) following.abort();
  });
}

/** Ends a stream that is far behind. @param {number} committedIndex */
export function skipIfBehind(committedIndex) {
  if (next !== 0 && committedIndex - next > SKIP_LOGS) following.abort();
}

/** @param {AbortSignal} signal */
export async function followLogs(signal) {
  next = 0;
  part('logs').replaceChildren();
  signal.addEventListener('abort', () => following.abort());
  const once = async () => {
    if (paused) return;
    const { committedIndex, floor, identity } = await api.info();
    if (part('logs-note').className === 'bad') say('logs-note', '');
    // After a restore, or after the data were removed, this is another cluster with other logs.
    if (identity !== cluster || next > committedIndex + 1) {
      part('logs').replaceChildren();
      next = 0;
      cluster = identity;
    }
    if (next === 0 || committedIndex - next > SKIP_LOGS) {
      const from = Math.max(floor + 1, committedIndex - LOGS_SHOWN_MAX + 1);
      if (next !== 0 && from > next) say('logs-note', 'Logs arrive too fast to show them all.', 'hint');
      next = from;
    }
    following = new AbortController();
    const stopped = following.signal;
    try {
      await showComing(stopped);
    } catch (thrown) {
      if (stopped.aborted) return;
      if (!(thrown instanceof api.Refusal) || thrown.floor < next) throw thrown;
      // The logs before this one are trimmed.
      next = thrown.floor + 1;
    }
  };
  await repeat(signal, once, (thrown) =>
    say('logs-note', `Cannot receive new logs: ${api.reason(thrown)}.`, 'bad'),
  );
}

/** Shows new logs as they come, once a frame. @param {AbortSignal} signal */
async function showComing(signal) {
  /** @type {import('./words.js').Entry[]} */
  let coming = [];
  let drawn = true;
  const draw = () => {
    drawn = true;
    showLogs(coming, { whole, ofKey: (key) => void lookUpKey(key) });
    coming = [];
  };
  for await (const entry of api.follow(next, signal)) {
    if (signal.aborted) return;
    next = entry.index + 1;
    coming.push(entry);
    if (coming.length > LOGS_SHOWN_MAX) coming.shift();
    if (!drawn) continue;
    drawn = false;
    requestAnimationFrame(draw);
  }
}
