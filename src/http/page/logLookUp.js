/** Looks up a log by its index. */
import * as api from './api.js';
import { field, part, say } from './elements.js';
import { showEntry } from './logRows.js';

/** Changes with each look-up. Answers to earlier ones are not shown. */
let generation = 0;

/** @param {string} index */
export async function lookUpLog(index) {
  const mine = ++generation;
  field('look-index').value = index;
  say('look-result', 'Looking…');
  try {
    const entry = await api.entry(index);
    if (mine !== generation) return;
    showEntry('look-entry', entry);
    say('look-result', `Log #${index}:`);
    part('look-entry').focus();
  } catch (thrown) {
    if (mine !== generation) return;
    showEntry('look-entry', null);
    say('look-result', `Not shown: ${api.reason(thrown)}.`, 'bad');
  }
}

/** Shows a log of a list whole. @param {number} index */
export function whole(index) {
  void lookUpLog(String(index));
}
