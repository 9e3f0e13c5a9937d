/** Takes the token, polls the state of the node that served the page, and starts the page's parts. */
import { cancelAdd, listenForAdds } from './addLog.js';
import * as api from './api.js';
import { forgetConsumers, listenForConsumers, pollConsumers } from './consumerList.js';
import { digitsIn, field, onSubmit, part, say } from './elements.js';
import { closeKey, listenForKeys, lookUpKey } from './keyHistory.js';
import { forgetLogs, listenForLogs, refreshLogs } from './lastLogs.js';
import { lookUpLog } from './logLookUp.js';
import { showMembers } from './members.js';
import { closePair } from './pairDialog.js';
import { forgetPairs, listenForPairs, listPairs, refreshPairs } from './pairList.js';
import { showRate } from './rates.js';
import { repeat } from './repeat.js';
import { offerPrefixes } from './tokenPrefixes.js';
import { drawView, shownView, showView } from './views.js';
import { beginSentence, dayAndTime, leaderSentence, levelSentence, problemSentence } from './words.js';

/** A node counts as lost while a poll has taken longer than this, ms. Its status waits 1 s for the leader. */
const POLL_LATE_MS = 3000;

/** Ends everything that uses the current token, when another one replaces it. */
let session = new AbortController();

function endSession() {
  session.abort();
  cancelAdd();
  closePair();
  closeKey();
  forgetLogs();
  forgetPairs();
  forgetConsumers();
}

/** Asks for a token. @param {string} why */
function askForToken(why) {
  endSession();
  part('views').hidden = true;
  part('cluster').hidden = true;
  part('token-form').hidden = false;
  say('token-why', why);
  say('connection', 'not connected');
  field('token').focus();
}

function start() {
  endSession();
  session = new AbortController();
  if (api.keptToken() === null) {
    askForToken('The page needs a token to read the log.');
    return;
  }
  part('token-form').hidden = true;
  part('views').hidden = false;
  part('cluster').hidden = false;
  const { signal } = session;
  void pollState(signal);
  void showWriting(signal);
  pollConsumers();
}

/**
 * Polls the node's state, and shows it. Only this poll decides that a token is refused, since other requests
 * may be refused for their key.
 *
 * @param {AbortSignal} signal
 */
function pollState(signal) {
  let seenAt = 0;
  const once = async () => {
    const late = setTimeout(() => signal.aborted || showLost('it does not answer', seenAt), POLL_LATE_MS);
    const answers = Promise.all([api.info(), api.status()]);
    const [info, { members, consumerProblem }] = await answers.finally(() => clearTimeout(late));
    if (signal.aborted) return;
    if (seenAt === 0) offerPrefixes(info.prefixes ?? []);
    seenAt = Date.now();
    document.title = `node ${info.node} – mokka-cluster`;
    say('connection', `connected to node ${info.node}`, 'well');
    say('leader', leaderSentence(info));
    const [sentence, isProblem] = problemSentence(info, members);
    say('problem', sentence, isProblem ? 'bad' : 'well');
    part('consumer-warning').hidden = consumerProblem === undefined;
    part('problem').hidden = !isProblem && consumerProblem !== undefined;
    showMembers(members, info.node);
    say('level', levelSentence(info), 'hint');
    say('logs-begin', beginSentence(info.floor), 'hint');
    showRate(info.committedIndex);
    refreshLogs(info);
    refreshPairs(info);
  };
  return repeat(signal, once, (thrown) => {
    const isRefusal = thrown instanceof api.Refusal;
    const why = isRefusal ? api.reason(thrown) : 'it does not answer';
    if (isRefusal && [401, 403].includes(thrown.status)) askForToken(`${why}.`);
    else showLost(why, seenAt);
  });
}

/** @param {string} why @param {number} seenAt the time of the node's last answer; 0 for none */
function showLost(why, seenAt) {
  const at = seenAt === 0 ? '' : ` What is below is of ${dayAndTime(seenAt)}.`;
  say('connection', `Lost this node: ${why}. Trying again every few seconds.${at}`, 'bad');
  say('leader', 'Lost this node');
  say('problem', 'The state of the cluster is not known.', 'bad');
  part('problem').hidden = false;
  say('rate', '–');
}

/** @param {string} key */
function showInPairs(key) {
  showView('pairs');
  // With the key as the prefix, its own pair is listed first.
  listPairs(key);
  part('pairs-title').focus();
}

/** Shows the forms and buttons that write, if the token allows it. @param {AbortSignal} signal */
function showWriting(signal) {
  part('cluster').className = '';
  let isKnown = false;
  const once = async () => {
    if (isKnown) return;
    const may = await api.mayAppend();
    isKnown = true;
    if (!signal.aborted) part('cluster').className = may ? 'may-write' : 'read-only';
  };
  return repeat(signal, once, () => undefined);
}

onSubmit('token-form', () => {
  api.keepToken(field('token').value);
  field('token').value = '';
  if (api.keptToken() === null)
    say('token-why', 'That is not a token. A token has only letters, digits, - and _.');
  else {
    start();
    // The field that had the focus is hidden now.
    part(`${shownView()}-link`).focus();
  }
});
onSubmit('look-form', () => void lookUpLog(digitsIn('look-index')));
onSubmit('key-form', () => void lookUpKey(field('key').value));
listenForAdds(showInPairs);
listenForKeys(showInPairs);
listenForPairs();
listenForLogs();
listenForConsumers();
addEventListener('hashchange', () => {
  if (api.takeTokenFromAddress()) start();
  drawView();
  refreshPairs();
  pollConsumers();
});
api.takeTokenFromAddress();
drawView();
start();
