/** Draws pairs: as the rows of a table, or one pair whole. */
import { newButton, newElement, part } from './elements.js';
import { durationWords } from './pairWords.js';
import { showFields } from './wholeFields.js';
import { counted, dayAndTime, keyWords, number, shortKey, shortValue, VALUE_LENGTH_MAX } from './words.js';

/** @typedef {import('./pairWords.js').Pair} Pair */
/** @typedef {Record<'lookUp' | 'show' | 'edit' | 'delete', (key: string) => void>} PairActions the actions of a row's buttons */
/** @typedef {{ element: HTMLElement, show: (pair: Pair) => void }} Row */

/**
 * The rows by their keys. A row stays while its key does, and so keeps the focus.
 *
 * @type {Map<string, Row>}
 */
const rows = new Map();

/** @param {readonly Pair[]} pairs in the node's order @param {PairActions} actions */
export function showPairs(pairs, actions) {
  const keys = new Set(pairs.map(({ key }) => key));
  for (const [key, { element }] of rows) {
    if (keys.has(key)) continue;
    element.remove();
    rows.delete(key);
  }
  // The order of keys never changes, so no row that stays has to move.
  const body = part('pair-rows');
  for (const [at, pair] of pairs.entries()) {
    const row = rows.get(pair.key) ?? newRow(pair.key, actions);
    rows.set(pair.key, row);
    row.show(pair);
    if (!row.element.isConnected) body.insertBefore(row.element, body.children[at] ?? null);
  }
  part('pair-table').hidden = pairs.length === 0;
}

/** @param {string} key @param {PairActions} actions @returns {Row} */
function newRow(key, actions) {
  const name = shortKey(key);
  /** @param {string} text @param {keyof PairActions} action */
  const buttonFor = (text, action) => {
    const button = newButton(text, 'quiet', () => actions[action](key));
    button.setAttribute('aria-label', action === 'show' ? `See ${name} whole` : `${text} ${name}`);
    return button;
  };
  const keyButton = newButton(name, 'key', () => actions.lookUp(key));
  keyButton.title = 'Look up this key';
  const value = newElement('span', '', 'value');
  const whole = buttonFor('', 'show');
  const index = newElement('td', '', 'index');
  const ttl = newElement('td', '', 'ttl');
  const buttons = newElement('td', [buttonFor('Edit', 'edit'), ' ', buttonFor('Delete', 'delete')], 'writes');
  const content = newElement('td', [value, ' ', whole], 'content');
  const element = newElement('tr', [newElement('td', [keyButton], 'name'), content, index, ttl, buttons]);
  let drawn = '';
  /** @param {Pair} pair */
  const show = (pair) => {
    // After a restore, the same index may have another value.
    const texts = JSON.stringify([pair.index, pair.ttlMs, pair.value.length, shortValue(pair.value)]);
    if (texts === drawn) return;
    drawn = texts;
    value.textContent = shortValue(pair.value);
    whole.textContent = `whole (${counted(pair.value.length, 'character')})`;
    whole.hidden = pair.value.length <= VALUE_LENGTH_MAX && name === keyWords(key);
    index.textContent = `#${pair.index}`;
    if (pair.ttlMs === undefined) ttl.replaceChildren();
    else ttl.replaceChildren(number(pair.ttlMs), ' ', newElement('small', durationWords(pair.ttlMs)));
  };
  return { element, show };
}

/** Shows a pair whole. @param {'key-pair' | 'pair-stored'} id @param {Pair | null} pair null for none */
export function showPair(id, pair) {
  if (pair === null) return showFields(id, null);
  const { key, value, index, createdAt, ttlMs } = pair;
  showFields(id, {
    key: keyWords(key),
    value,
    index: String(index),
    'put at': dayAndTime(createdAt),
    ttlMs: ttlMs === undefined ? undefined : `${ttlMs} (${durationWords(ttlMs)})`,
  });
}
