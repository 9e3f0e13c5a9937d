/** Changes a consumer. A change that drops or repeats events is asked about first. */
import * as api from './api.js';
import { digitsIn, field, onSubmit, part, say, dialog } from './elements.js';
import { counted, keyWords, shortKey } from './words.js';

/** @typedef {import('../../shared/consumers/changes.js').ChangeAction} Action */
/** @typedef {{ name: string, index?: number, dead?: true, from?: number | 'end' }} Body */

/** Sends the change that the dialog asks about. @type {() => void} */
let confirmed = () => undefined;
/** @type {() => void} */
let onChange = () => undefined;
/** The last change. Only its outcome is shown. @type {Body | null} */
let last = null;

/** @param {() => void} changed */
export function listenForChanges(changed) {
  onChange = changed;
  part('change-cancel').addEventListener('click', () => dialog('change-dialog').close());
  onSubmit('change-form', () => {
    dialog('change-dialog').close();
    // The button that opened the dialog may be about to go with its row.
    part('event-title').focus({ preventScroll: true });
    confirmed();
  });
}

/** Drops the open question, and the outcome of the last change. */
export function forgetChange() {
  dialog('change-dialog').close();
  last = null;
  say('change-result', '');
}

/** @param {Action} action @param {Body} body */
export function change(action, body) {
  const question = questionOf(action, body);
  if (question === null) return void send(action, body);
  const from = field('change-from');
  from.value = '';
  from.disabled = part('change-start').hidden = action !== 'reset';
  const start = () => (from.value.includes('end') ? 'end' : Number(digitsIn('change-from')));
  confirmed = () => void send(action, action === 'reset' ? { ...body, from: start() } : body);
  say('change-title', keyWords(body.name));
  say('change-question', question);
  dialog('change-dialog').showModal();
  (action === 'reset' ? from : part('change-cancel')).focus();
}

/** @param {Action} action @param {Body} body */
function questionOf(action, { index, dead }) {
  if (action === 'skip') return `Drop the event #${index}? It will never run again.`;
  if (action === 'remove')
    return 'Remove this consumer, with its waiting and dead events? If it starts again, it may repeat all events.';
  if (action === 'reset')
    return 'Begin anew? All events from the index below on run, again if they were done. Earlier waiting and dead events are dropped.';
  if (action !== 'retry') return null;
  if (index !== undefined) return `Run the dead event #${index} again?`;
  return dead
    ? 'Run all dead events again?'
    : 'End all pauses? Failing events run now, and so do those that wait for a later time.';
}

/** @param {Action} action @param {Body} body */
async function send(action, body) {
  last = body;
  say('change-result', 'Changing…');
  try {
    const result = await api.changeConsumer(action, body);
    if (last === body)
      say('change-result', `${shortKey(body.name)} ${outcomeOf(action, body, result)}.`, 'well');
  } catch (thrown) {
    const isRefused = thrown instanceof api.Refusal && thrown.status < 500;
    const outcome = isRefused ? 'was not changed' : 'may or may not have been changed';
    if (last === body)
      say('change-result', `${shortKey(body.name)} ${outcome}: ${api.reason(thrown)}.`, 'bad');
  }
  if (last !== body) return;
  part('change-result').scrollIntoView({ block: 'nearest' });
  onChange();
}

/** @param {Action} action @param {Body} body @param {{ revived?: number, from?: number }} result */
function outcomeOf(action, { index, dead }, { revived = 0, from }) {
  return {
    retry:
      dead || index !== undefined ? `will run ${counted(revived, 'dead event')} again` : 'ends its pauses',
    skip: `skips #${index}`,
    reset: `begins anew at #${from}`,
    remove: 'is removed',
    pause: 'is paused. Running calls finish',
    resume: 'goes on',
  }[action];
}
