/** Looks up a key: shows its pair and its latest log whole, and its logs page by page. */
import * as api from './api.js';
import { button, field, part, say } from './elements.js';
import { whole } from './logLookUp.js';
import { showEntry, showKeyLogs } from './logRows.js';
import { showPair } from './pairRows.js';
import { dayAndTime, keyPageSentence, noneBefore, noneOfKey, putTrimmed, shortKey } from './words.js';

const NOT_IN_PATH =
  'Not shown: a browser cannot ask for this key’s logs. get and history of the command line can.';

/**
 * The key that is shown, and the cursors of the pages so far and of the next page. A page has the logs before
 * the index in its cursor.
 */
let shown = {
  key: '',
  befores: /** @type {(number | null)[]} */ ([]),
  next: /** @type {number | null} */ (null),
};
/** Changes with each look-up, and when the section is closed. Answers to earlier look-ups are not shown. */
let generation = 0;

/** Listens to the buttons. @param {(key: string) => void} showInPairs */
export function listenForKeys(showInPairs) {
  part('key-to-pair').addEventListener('click', () => showInPairs(shown.key));
  part('key-earlier').addEventListener('click', () => void turn([...shown.befores, shown.next]));
  part('key-later').addEventListener('click', () => void turn(shown.befores.slice(0, -1)));
  part('key-close').addEventListener('click', leave);
  part('key-section').addEventListener('keydown', ({ key }) => {
    if (key === 'Escape') leave();
  });
}

/** Closes the section that shows a key. Answers that still come are not shown. */
export function closeKey() {
  generation++;
  part('key-section').hidden = true;
  showEntry('key-entry', null);
  showPair('key-pair', null);
  showKeyLogs([], whole);
  say('key-result', '');
}

function leave() {
  closeKey();
  field('key').focus();
}

/** Shows the pair and the latest logs of a key, or says why not. @param {string} key */
export async function lookUpKey(key) {
  closeKey();
  const mine = generation;
  const input = field('key');
  input.value = key;
  // An input field drops line ends. What remains would be another key, so the field is left empty.
  if (input.value !== key) input.value = '';
  say('key-result', 'Looking…');
  try {
    const [pair, page] = await Promise.all([api.pair(key), api.fitsInPath(key) ? pageOf(key, null) : null]);
    if (mine !== generation) return;
    const hasLogs = page !== null && page.logs.length > 0;
    const whyNone = page === null ? NOT_IN_PATH : noneOfKey(page.floor ?? 0);
    if (pair === null && !hasLogs) {
      say('key-result', whyNone, 'bad');
      input.focus();
      return;
    }
    say('key-result', '');
    say('key-shown', `${pair === null ? 'Logs' : 'Pair and logs'} of the key ${shortKey(key)}`);
    show(key, [null], page ?? { logs: [], next: null });
    if (!hasLogs) say('key-note', page === null ? whyNone : putTrimmed(page.floor ?? 0), 'hint');
    showItsPair(pair, page?.logs[0]);
    part('key-section').hidden = false;
    // With the title in view, the logs below it are in view too.
    part('key-section').scrollIntoView();
    part('key-shown').focus();
  } catch (thrown) {
    if (mine === generation) failed(api.reason(thrown));
  }
}

/**
 * @param {import('./pairWords.js').Pair | null} pair
 * @param {import('./words.js').Entry | undefined} latest
 */
function showItsPair(pair, latest) {
  part('key-has-pair').hidden = pair === null;
  showPair('key-pair', pair);
  const isPlain = latest !== undefined && latest.kv === undefined;
  say(
    'key-pair-note',
    `This key has a pair.${isPlain ? ' Its latest log is no put, and did not change the pair.' : ''}`,
  );
  // The same value need not be shown twice.
  if (pair !== null && pair.index === latest?.index) showEntry('key-entry', null);
}

/** @param {string} why */
function failed(why) {
  say('key-result', `Not shown: ${why}.`, 'bad');
  field('key').focus();
}

/**
 * Shows another page. If that fails, says why, and keeps the current page.
 *
 * @param {(number | null)[]} befores
 */
async function turn(befores) {
  const { key } = shown;
  const mine = ++generation;
  say('key-note', 'Looking…', 'hint');
  try {
    const page = await pageOf(key, befores.at(-1) ?? null);
    if (mine !== generation) return;
    if (page.logs.length > 0) show(key, befores, page);
    else {
      say('key-note', noneBefore(page.floor ?? 0), 'bad');
      button('key-earlier').disabled = true;
    }
    keepFocus();
  } catch (thrown) {
    if (mine === generation) say('key-note', `Not shown: ${api.reason(thrown)}.`, 'bad');
  }
}

/**
 * A page. It is empty if its logs are trimmed.
 *
 * @param {string} key
 * @param {number | null} before
 * @returns {Promise<import('./words.js').KeyPage>}
 */
async function pageOf(key, before) {
  try {
    return await api.keyPage(key, before);
  } catch (thrown) {
    if (thrown instanceof api.Refusal && thrown.floor > 0)
      return { logs: [], next: null, floor: thrown.floor };
    throw thrown;
  }
}

/** @param {string} key @param {(number | null)[]} befores @param {import('./words.js').KeyPage} page */
function show(key, befores, page) {
  shown = { key, befores, next: page.next };
  const isFirst = befores.length === 1;
  showEntry('key-entry', isFirst ? (page.logs[0] ?? null) : null);
  showKeyLogs(page.logs, whole);
  button('key-earlier').disabled = page.next === null;
  button('key-later').disabled = isFirst;
  say('key-note', `${keyPageSentence(page)} Seen at ${dayAndTime(Date.now())}.`, 'hint');
}

/** A button that is disabled loses the focus. Then the other button gets it, or the title. */
function keepFocus() {
  const earlier = button('key-earlier');
  const later = button('key-later');
  const focused = document.activeElement;
  if (focused === null || (focused !== document.body && !focused.matches(':disabled'))) return;
  const other = [earlier, later].find(({ disabled }) => !disabled) ?? part('key-shown');
  other.focus();
}
