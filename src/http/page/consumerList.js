/** The view of consumers. It changes nothing, and polls only while it is visible. */
import * as api from './api.js';
import { showConsumers, showFailing } from './consumerRows.js';
import { failingSentence, listSentence } from './consumerWords.js';
import { part, say } from './elements.js';
import { whole } from './logLookUp.js';
import { repeat } from './repeat.js';
import { isInView, showView } from './views.js';
import { shortKey } from './words.js';

/** The consumer whose failing events are shown. @type {string | null} */
let chosen = null;
let polling = new AbortController();

/** Drops all that was read with the previous token. */
export function forgetConsumers() {
  polling.abort();
  showConsumers([], choose);
  setChosen(null);
  say('consumers-note', 'Looking…', 'hint');
  say('consumers-problem', '');
}

/** Polls from now on if the view is shown, and otherwise ends the polls. */
export function pollConsumers() {
  polling.abort();
  if (!isInView('consumers') || part('cluster').hidden) return;
  const { signal } = (polling = new AbortController());
  void repeat(
    signal,
    () => read(signal),
    (thrown) => say('consumers-problem', `Not up to date: ${api.reason(thrown)}.`, 'bad'),
  );
}

/** @param {AbortSignal} signal */
async function read(signal) {
  const list = await api.consumers('', signal);
  showConsumers(list.consumers, choose);
  say('consumers-note', listSentence(list), 'hint');
  if (!list.consumers.some(({ name }) => name === chosen)) setChosen(null);
  const [consumer] = chosen === null ? [] : (await api.consumers(chosen, signal)).consumers;
  say('consumers-problem', '');
  if (consumer === undefined) return;
  showFailing(consumer.failing ?? [], showLog);
  say('failing-note', failingSentence(consumer), 'hint');
}

/** @param {string} name */
function choose(name) {
  setChosen(name);
  part('failing-title').focus();
  pollConsumers();
}

/** @param {number} index */
function showLog(index) {
  showView('log');
  // If the log is trimmed or forbidden, the reason appears below this field.
  part('look-index').focus();
  whole(index);
}

/** @param {string | null} name */
function setChosen(name) {
  chosen = name;
  part('failing-section').hidden = name === null;
  say('failing-title', name === null ? '' : `Failing events of ${shortKey(name)}`);
  say('failing-note', 'Looking…', 'hint');
  showFailing([], showLog);
}
