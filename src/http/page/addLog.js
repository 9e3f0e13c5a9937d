/** The form "Add a log". */
import { reason } from './api.js';
import { field, onSubmit, say } from './elements.js';
import { Push } from './Push.js';
import { number } from './words.js';

/** The last push. It is sent again if its outcome is not known. @type {Push | null} */
let last = null;

export function listenForAdds() {
  onSubmit('add-form', add);
}

async function add() {
  const fresh = new Push({ key: field('add-key').value, value: field('add-value').value });
  const push = last?.isPending && last.equals(fresh) ? last : fresh;
  last = push;
  say('add-result', 'Adding…');
  try {
    const { index } = await push.store((why) => say('add-result', `Trying again: ${why}.`, 'bad'));
    say('add-result', `Added as #${number(index)}.`, 'well');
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
}
