/**
 * The dialog that shows, creates, edits or deletes one pair. Each change has the condition that the pair is
 * as shown.
 */
import * as api from './api.js';
import { field, guardEnter, lockForm, onSubmit, part, say, dialog } from './elements.js';
import { describeValue, enteredFields, fillFields, refillFields } from './pairFields.js';
import { showPair } from './pairRows.js';
import { conflictSentence, holderWarning, recordWarning } from './pairWords.js';
import { Push } from './Push.js';
import { CANCELLING, keyWords, number, shortKey } from './words.js';

/** @typedef {import('./pairWords.js').Pair} Pair */
/**
 * @typedef {object} Task the state of the dialog, from its opening to its closing
 * @property {'show' | 'create' | 'edit' | 'delete'} action
 * @property {string} key
 * @property {Pair | null} pair the pair that the person has seen; null for none
 * @property {string | null} identity the identity of the cluster that the pair was read from
 * @property {string} conflict the sentence about the last conflict; '' for none
 * @property {Push | null} push the last change that was submitted
 * @property {boolean} isBusy
 */

const TITLES = { show: 'The pair', create: 'New pair', edit: 'Edit', delete: 'Delete' };

/** The state of the open dialog; null while it is closed. @type {Task | null} */
let current = null;
/** Called after a change, or a conflict. @type {() => void} */
let onChange = () => undefined;

/** @param {() => void} changed */
export function listenToDialog(changed) {
  onChange = changed;
  part('pair-cancel').addEventListener('click', closePair);
  dialog('pair-dialog').addEventListener('close', () => {
    if (!dialog('pair-dialog').open) closePair();
  });
  part('pair-submit').addEventListener('click', (event) => {
    // The second click of a double click could come after a conflict, and overwrite the newer value before
    // the person has read it.
    if (event.detail > 1) event.preventDefault();
  });
  guardEnter('pair-key', 'pair-value');
  onSubmit('pair-form', () => {
    if (current !== null && !current.isBusy) void submit(current);
  });
  part('pair-value').addEventListener('input', describeValue);
  part('pair-key').addEventListener('input', () => {
    if (current === null) return;
    Object.assign(current, { key: field('pair-key').value, pair: null, conflict: '' });
    draw(current);
  });
}

/** @param {string} prefix the beginning of the key */
export function createPair(prefix) {
  open({ action: 'create', key: prefix, pair: null, identity: null });
  field('pair-key').focus();
}

/** @param {'show' | 'edit' | 'delete'} action @param {Pair} pair @param {string | null} identity */
export function openPair(action, pair, identity) {
  open({ action, key: pair.key, pair, identity });
  part(action === 'edit' ? 'pair-value' : 'pair-cancel').focus();
}

/** Closes the dialog. A change is not tried again, and the view of pairs shows its outcome. */
export function closePair() {
  const task = current;
  current = null;
  dialog('pair-dialog').close();
  fillFields('', null);
  showPair('pair-stored', null);
  task?.push?.cancel();
  if (task?.isBusy) showStatus(task, CANCELLING);
  else if (task?.push?.mayBeStored)
    say('pairs-result', `The change of ${shortKey(task.key)} may have been stored.`, 'bad');
}

/** @param {Pick<Task, 'action' | 'key' | 'pair' | 'identity'>} given */
function open(given) {
  current = { ...given, conflict: '', push: null, isBusy: false };
  fillFields(given.key, given.action === 'edit' ? given.pair : null);
  lockForm('pair-form', false);
  say('pair-result', '');
  say('pairs-result', '');
  draw(current);
  dialog('pair-dialog').showModal();
}

/** @param {Task} task */
function draw({ action, key, pair, conflict }) {
  const puts = action === 'create' || action === 'edit';
  // An edit has the whole key in its title. It shows the key nowhere else, and long keys may differ only at
  // their end.
  const name = action === 'create' ? '' : ` ${puts ? keyWords(key) : shortKey(key)}`;
  say('pair-title', `${TITLES[action]}${name}${action === 'delete' ? '?' : ''}`);
  say('pair-conflict', conflict, 'notice');
  showPair('pair-stored', puts && conflict === '' ? null : pair);
  part('pair-fields').hidden = !puts;
  part('pair-key-field').hidden = action !== 'create';
  field('pair-key').required = action === 'create';
  say('pair-warning', action === 'show' ? '' : recordWarning(key) || holderWarning(pair), 'notice');
  const submits = puts || (action === 'delete' && pair !== null);
  part('pair-submit').hidden = !submits;
  say('pair-cancel', submits ? 'Cancel' : 'Close', 'quiet');
  if (!puts) say('pair-submit', 'Delete', 'danger');
  else if (pair === null) say('pair-submit', 'Create');
  else say('pair-submit', conflict === '' ? 'Save' : 'Overwrite');
}

/** @param {Task} task */
async function submit(task) {
  const { action, key, pair, identity } = task;
  const deletes = action === 'delete';
  const content = deletes ? { value: '' } : enteredFields();
  const condition = pair === null ? { ifIndex: 0, identity: null } : { ifIndex: pair.index, identity };
  const push = new Push({ key, ...content, kv: deletes ? 'delete' : 'put' }, condition).orPending(task.push);
  task.push = push;
  task.isBusy = true;
  lockForm('pair-form', true);
  showStatus(task, deletes ? 'Deleting…' : 'Saving…');
  try {
    const { index } = await push.store((why) => showStatus(task, `Trying again: ${why}.`, 'bad'));
    const done = `${deletes ? 'Deleted' : 'Saved'} ${shortKey(key)} as #${number(index)}.`;
    if (task === current) {
      closePair();
      // The button that opened the dialog is about to be removed with its row, so the title gets the focus.
      if (deletes) part('pairs-title').focus({ preventScroll: true });
      say('pairs-result', done, 'well');
    } else say('pairs-result', `Too late to cancel. ${done}`, 'bad');
  } catch (thrown) {
    await fail(task, push, thrown);
  }
  task.isBusy = false;
  if (task === current) lockForm('pair-form', false);
  onChange();
}

/** @param {Task} task @param {Push} push @param {unknown} thrown */
async function fail(task, push, thrown) {
  const done = task.action === 'delete' ? 'deleted' : 'saved';
  const outcome = push.mayBeStored
    ? `It may have been ${done}, because one try got no answer`
    : `Not ${done}`;
  const code = thrown instanceof api.Refusal ? thrown.code : '';
  if (task !== current || !['CONDITION_FAILED', 'POSITION_FOREIGN'].includes(code)) {
    const last = push.mayBeStored ? '. The last try failed' : '';
    const advice = push.isPending && task === current ? ' Try again: it is stored once.' : '';
    showStatus(task, `${outcome}${last}: ${api.reason(thrown)}.${advice}`, 'bad');
    return;
  }
  try {
    const { identity } = await api.info();
    const now = await api.pair(task.key);
    if (task !== current) throw thrown;
    if (now !== null && task.action !== 'delete') refillFields(task.pair, now);
    const conflict = `${outcome}. ${conflictSentence(task.pair, now, code === 'POSITION_FOREIGN')}`;
    Object.assign(task, { pair: now, identity, conflict });
    say('pair-result', '');
    draw(task);
    // A second press of Enter must not overwrite what the person has not read yet.
    part('pair-conflict').focus();
  } catch (unread) {
    showStatus(task, `${outcome}. The pair has changed, and is not shown: ${api.reason(unread)}.`, 'bad');
  }
}

/**
 * Reports in the dialog, or in the view of pairs if the person has closed the dialog.
 *
 * @param {Task} task
 * @param {string} text
 */
function showStatus(task, text, className = '') {
  if (task === current) say('pair-result', text, className);
  else say('pairs-result', `${shortKey(task.key)}: ${text}`, className);
}
