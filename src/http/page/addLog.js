/** The form "Add a log". */
import { pair, reason, Refusal } from './api.js';
import { field, guardEnter, lockForm, onSubmit, part, say } from './elements.js';
import { Push } from './Push.js';
import { CANCELLING, number, shortKey } from './words.js';

/** The last push. It is sent again if its outcome is not known. @type {Push | null} */
let last = null;
let isBusy = false;

/** Ends the look-up of the entered key's pair. */
let checking = new AbortController();
/** The key that was looked up last. */
let checked = '';

/** @param {(key: string) => void} showInPairs */
export function listenForAdds(showInPairs) {
  guardEnter('add-key', 'add-value');
  onSubmit('add-form', () => {
    if (!isBusy) void add();
  });
  part('add-cancel').addEventListener('click', () => {
    field('add-value').focus();
    cancelAdd();
  });
  part('add-key').addEventListener('input', forgetCheck);
  part('add-key').addEventListener('change', () => void checkForPair(field('add-key').value));
  part('add-to-pair').addEventListener('click', () => showInPairs(checked));
}

export function cancelAdd() {
  last?.cancel();
  if (isBusy) say('add-result', CANCELLING);
}

/** @param {boolean} busy */
function setBusy(busy) {
  isBusy = busy;
  lockForm('add-form', busy);
  part('add-cancel').hidden = !busy;
}

function forgetCheck() {
  checking.abort();
  say('add-pair', '');
  part('add-to-pair').hidden = true;
}

/** Warns if a key has a pair, since the person may believe that a log changes it. @param {string} key */
async function checkForPair(key) {
  checking.abort();
  checking = new AbortController();
  const { signal } = checking;
  if (key === '') return;
  try {
    const hasPair = (await pair(key, signal)) !== null;
    if (signal.aborted) return;
    checked = key;
    say(
      'add-pair',
      hasPair ? `The key ${shortKey(key)} has a pair. Adding a log does not change that pair.` : '',
    );
    part('add-to-pair').hidden = !hasPair;
  } catch (thrown) {
    // The add itself reports a key that is refused.
    if (signal.aborted || (thrown instanceof Refusal && thrown.status < 500)) return;
    say('add-pair', `Not known whether this key has a pair: ${reason(thrown)}.`);
  }
}

async function add() {
  const key = field('add-key').value;
  const push = new Push({ key, value: field('add-value').value }).orPending(last);
  last = push;
  setBusy(true);
  say('add-result', 'Adding…');
  try {
    const { index } = await push.store((why) => say('add-result', `Trying again: ${why}.`, 'bad'));
    say('add-result', `Added ${shortKey(key)} as #${number(index)}.`, 'well');
    void checkForPair(key);
    field('add-value').value = '';
    field('add-key').select();
    field('add-key').focus();
  } catch (thrown) {
    const what = push.mayBeStored
      ? 'The log may have been added, because one try got no answer. The last try failed'
      : 'Not added';
    const advice = push.isPending ? ' Add again: it is stored once.' : '';
    say('add-result', `${what}: ${reason(thrown)}.${advice}`, 'bad');
  }
  setBusy(false);
}
