/** Follows the node that served the page, and handles the page's forms and buttons. */
import * as api from './api.js';
import { closeKey, listenForKeys, lookUpKey } from './keyHistory.js';
import {
  field,
  LOGS_SHOWN_MAX,
  part,
  RATES_SHOWN_MAX,
  say,
  showEntry,
  showLogs,
  showMembers,
  showRates,
} from './show.js';
import {
  beginSentence,
  leaderSentence,
  levelSentence,
  number,
  problemSentence,
  rateWords,
  timeOfDay,
  visible,
} from './words.js';

/** How often the node's state is polled, ms. */
const POLL_MS = 1000;
/**
 * Pause before a lost node is tried again, ms. It starts with the first value and doubles each time, up to the second.
 */
const PAUSE_MS_MIN = 1000;
const PAUSE_MS_MAX = 15_000;
/** A page that lags by this number of logs skips to the latest ones: nobody could read them all. */
const SKIP_LOGS = 1000;
/** How often a push is sent before the page gives up. */
const PUSH_TRIES_MAX = 5;

/** Ends everything that uses the current token, when another one replaces it. */
let session = new AbortController();
/** The committed index in the latest state, and when that state came. */
let committed = { index: 0, at: 0 };
/** @type {number[]} */
const rates = [];
/** Index of the next log to show; 0: not known yet. */
let next = 0;
/** The cluster whose logs are shown. @type {string | null | undefined} */
let cluster;
let paused = false;
/** Ends the current stream of logs. The next one may begin at another index. */
let following = new AbortController();
/** A push whose outcome is not known. @type {api.Push | null} */
let pending = null;

/** @param {number} ms */
function pause(ms) {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Asks for a token. @param {string} why */
function askForToken(why) {
  session.abort();
  part('cluster').hidden = true;
  part('token-form').hidden = false;
  say('token-why', why);
  say('connection', 'not connected');
  field('token').focus();
}

function start() {
  session.abort();
  session = new AbortController();
  if (api.keptToken() === null) {
    askForToken('The page needs a token to read the log.');
    return;
  }
  part('token-form').hidden = true;
  closeKey();
  part('cluster').hidden = false;
  const { signal } = session;
  void pollState(signal);
  void followLogs(signal);
  void showAdding(signal);
}

/**
 * Whether the node refused the token. Then the page asks for another one, since trying again does not help.
 *
 * @param {unknown} thrown
 */
function refused(thrown) {
  if (!(thrown instanceof api.Refusal) || ![401, 403].includes(thrown.status)) return false;
  askForToken(`${visible(thrown.message)}.`);
  return true;
}

/**
 * Repeats an action for ever. When it fails, reports why, and makes longer and longer pauses.
 *
 * @param {AbortSignal} signal
 * @param {() => Promise<void>} once
 * @param {(why: string) => void} onFailure
 */
async function forever(signal, once, onFailure) {
  let wait = PAUSE_MS_MIN;
  while (!signal.aborted) {
    try {
      await once();
      wait = PAUSE_MS_MIN;
      await pause(POLL_MS);
    } catch (thrown) {
      if (signal.aborted || refused(thrown)) return;
      const why = thrown instanceof api.Refusal ? visible(thrown.message) : 'it does not answer';
      onFailure(why);
      await pause(wait);
      wait = Math.min(2 * wait, PAUSE_MS_MAX);
    }
  }
}

/** @param {AbortSignal} signal */
function pollState(signal) {
  committed = { index: 0, at: 0 };
  const once = async () => {
    if (document.hidden) return;
    const [info, members] = await Promise.all([api.info(), api.members()]);
    if (signal.aborted) return;
    document.title = `node ${info.node} – mokka-cluster`;
    say('connection', `connected to node ${info.node}`, 'well');
    say('leader', leaderSentence(info));
    const [sentence, isProblem] = problemSentence(info, members);
    say('problem', sentence, isProblem ? 'bad' : 'well');
    showMembers(members, info.node);
    say('level', levelSentence(info), 'hint');
    say('logs-begin', beginSentence(info.floor), 'hint');
    showRate(info.committedIndex);
  };
  return forever(signal, once, (why) => {
    const at = committed.at === 0 ? '' : ` What is below is of ${timeOfDay(committed.at)}.`;
    say('connection', `Lost this node: ${why}. Trying again every few seconds.${at}`, 'bad');
  });
}

/** @param {number} index the committed one */
function showRate(index) {
  const now = Date.now();
  if (committed.at !== 0 && now > committed.at) {
    rates.push(Math.max(0, (1000 * (index - committed.index)) / (now - committed.at)));
    rates.splice(0, rates.length - RATES_SHOWN_MAX);
    say('rate', rateWords(rates.at(-1) ?? 0));
    showRates(rates);
  }
  committed = { index, at: now };
  if (next !== 0 && index - next > SKIP_LOGS && !paused) following.abort();
}

/** @param {AbortSignal} signal */
async function followLogs(signal) {
  next = 0;
  part('logs').replaceChildren();
  signal.addEventListener('abort', () => following.abort());
  const once = async () => {
    if (paused || document.hidden) return;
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
  await forever(signal, once, (why) => say('logs-note', `Cannot receive new logs: ${why}.`, 'bad'));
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

/** @param {AbortSignal} signal */
async function showAdding(signal) {
  part('add-form').hidden = true;
  for (let wait = PAUSE_MS_MIN; !signal.aborted; wait = Math.min(2 * wait, PAUSE_MS_MAX)) {
    try {
      const may = await api.mayAppend();
      if (!signal.aborted) part('add-form').hidden = !may;
      return;
    } catch {
      await pause(wait);
    }
  }
}

async function add() {
  const key = field('add-key').value;
  const value = field('add-value').value;
  if (pending?.key !== key || pending.value !== value) pending = new api.Push(key, value);
  const push = pending;
  say('add-result', 'Adding…');
  for (let tries = 1, wait = PAUSE_MS_MIN; ; tries++, wait *= 2) {
    try {
      const { index } = await push.send();
      pending = null;
      say('add-result', `Added as #${number(index)}.`, 'well');
      field('add-value').value = '';
      field('add-key').select();
      field('add-key').focus();
      return;
    } catch (thrown) {
      const why = thrown instanceof api.Refusal ? visible(thrown.message) : 'this node does not answer';
      if (tries === PUSH_TRIES_MAX || !isTriedAgain(thrown, push)) {
        notAdded(push, thrown, why);
        return;
      }
      say('add-result', `Trying again: ${why}.`, 'bad');
      await pause(wait);
    }
  }
}

/** @param {unknown} thrown @param {api.Push} push */
function isTriedAgain(thrown, push) {
  if (!(thrown instanceof api.Refusal) || [502, 503, 504].includes(thrown.status)) return true;
  return thrown.code === 'STALE_NONCE' && !push.mayBeStored;
}

/**
 * Reports the outcome of a push that the page does not try again, as far as it is known.
 *
 * @param {api.Push} push
 * @param {unknown} thrown
 * @param {string} why
 */
function notAdded(push, thrown, why) {
  const isStale = thrown instanceof api.Refusal && thrown.code === 'STALE_NONCE';
  if (!push.mayBeStored || isStale) pending = null;
  const what = push.mayBeStored
    ? 'The log may have been added, because one try got no answer. The last try failed'
    : 'Not added';
  const advice = push.mayBeStored && !isStale ? ' Add again: it is stored once.' : '';
  say('add-result', `${what}: ${why}.${advice}`, 'bad');
}

/** @param {string} index */
async function lookUp(index) {
  field('look-index').value = index;
  say('look-result', 'Looking…');
  try {
    showEntry('look-entry', await api.entry(index));
    say('look-result', `Log #${index}:`);
    part('look-entry').focus();
  } catch (thrown) {
    showEntry('look-entry', null);
    const why = thrown instanceof api.Refusal ? visible(thrown.message) : 'this node does not answer';
    say('look-result', `Not shown: ${why}.`, 'bad');
  }
}

/** @param {number} index */
function whole(index) {
  void lookUp(String(index));
}

/** Handles the submissions of a form, one at a time. @param {string} id @param {() => Promise<void> | void} submit */
function onSubmit(id, submit) {
  let busy = false;
  part(id).addEventListener('submit', async (event) => {
    event.preventDefault();
    if (busy) return;
    busy = true;
    try {
      await submit();
    } finally {
      busy = false;
    }
  });
}

onSubmit('token-form', () => {
  api.keepToken(field('token').value);
  field('token').value = '';
  if (api.keptToken() === null)
    say('token-why', 'That is not a token. A token has only letters, digits, - and _.');
  else start();
});
onSubmit('add-form', add);
onSubmit('look-form', () => lookUp(field('look-index').value));
onSubmit('key-form', () => lookUpKey(field('key').value));
listenForKeys(whole);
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
addEventListener('hashchange', () => {
  if (api.takeTokenFromAddress()) start();
});
api.takeTokenFromAddress();
start();
