/** Looks up a log by its index. */
import * as api from './api.js';
import { field, part, say } from './elements.js';
import { showEntry } from './logRows.js';

/** @param {string} index */
export async function lookUpLog(index) {
  field('look-index').value = index;
  say('look-result', 'Looking…');
  try {
    showEntry('look-entry', await api.entry(index));
    say('look-result', `Log #${index}:`);
    part('look-entry').focus();
  } catch (thrown) {
    showEntry('look-entry', null);
    say('look-result', `Not shown: ${api.reason(thrown)}.`, 'bad');
  }
}

/** Shows a log of a list whole. @param {number} index */
export function whole(index) {
  void lookUpLog(String(index));
}
