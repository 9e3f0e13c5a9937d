/** Draws logs: as the rows of a list, or one log whole. */
import { newElement, part } from './elements.js';
import { beginning, counted, dayAndTime, keyWords, timeOfDay, visible } from './words.js';

/** Characters of a key and of a value that the list shows. A button shows the whole log. */
const KEY_LENGTH_MAX = 80;
const VALUE_LENGTH_MAX = 200;
/** Characters that are shown of the value of a log that was looked up. More make a browser slow. */
const WHOLE_LENGTH_MAX = 2_000_000;
/** Logs in the list: as many as a person reads. */
export const LOGS_SHOWN_MAX = 50;

/** @typedef {{ whole: (index: number) => void, ofKey: (key: string) => void }} LogActions the actions of a log's buttons */

/**
 * Adds logs to the list, the latest on top.
 *
 * @param {readonly import('./words.js').Entry[]} entries in their order
 * @param {LogActions} actions
 */
export function showLogs(entries, actions) {
  const list = part('logs');
  for (const entry of entries.slice(-LOGS_SHOWN_MAX))
    list.prepend(logItem(entry, timeOfDay(entry.createdAt), keyButton(entry, actions), actions.whole));
  while (list.childElementCount > LOGS_SHOWN_MAX) list.lastElementChild?.remove();
}

/**
 * Shows a page of one key's logs.
 *
 * @param {readonly import('./words.js').Entry[]} entries the latest first
 * @param {(index: number) => void} whole
 */
export function showKeyLogs(entries, whole) {
  part('key-logs').replaceChildren(
    ...entries.map((entry) => logItem(entry, dayAndTime(entry.createdAt), null, whole)),
  );
}

/** A key as rows and titles show it. @param {string} key */
export function shortKey(key) {
  return keyWords(key, KEY_LENGTH_MAX);
}

/** @param {import('./words.js').Entry} entry @param {LogActions} actions */
function keyButton({ log: { key } }, { ofKey }) {
  const button = newElement('button', shortKey(key), 'key');
  button.type = 'button';
  button.title = 'Look up this key';
  button.addEventListener('click', () => ofKey(key));
  return button;
}

/**
 * @param {import('./words.js').Entry} entry
 * @param {string} time
 * @param {HTMLElement | null} ofKey null if all logs have the same key
 * @param {(index: number) => void} whole
 */
function logItem({ index, log: { key, value } }, time, ofKey, whole) {
  const item = document.createElement('li');
  const isCut = (ofKey !== null && key.length > KEY_LENGTH_MAX) || value.value.length > VALUE_LENGTH_MAX;
  const mark = value.value.length > VALUE_LENGTH_MAX ? '…' : '';
  const shown = newElement('span', visible(beginning(value.value, VALUE_LENGTH_MAX)) + mark, 'value');
  if (isCut) {
    const button = newElement('button', `whole (${counted(value.value.length, 'character')})`, 'quiet');
    button.type = 'button';
    button.setAttribute('aria-label', `See log ${index} whole`);
    button.addEventListener('click', () => whole(index));
    shown.append(' ', button);
  }
  item.append(
    newElement('span', `#${index}`),
    newElement('span', time, 'at'),
    ...(ofKey === null ? [] : [ofKey]),
    shown,
  );
  return item;
}

/** Shows a log whole. @param {'look-entry' | 'key-entry'} id @param {import('./words.js').Entry | null} entry null for none */
export function showEntry(id, entry) {
  const list = part(id);
  list.hidden = entry === null;
  list.replaceChildren();
  if (entry === null) return;
  const { index, term, hash, createdAt, log, kv, transaction } = entry;
  const { value } = log.value;
  const rows = [
    ['index', String(index)],
    ['key', keyWords(log.key)],
    ['value', visible(beginning(value, WHOLE_LENGTH_MAX), true)],
    ...(kv === undefined ? [] : [['kv', kv]]),
    ...(transaction === undefined
      ? []
      : [['transaction', `logs ${transaction.first} to ${transaction.last}`]]),
    ['term', String(term)],
    ['createdAt', new Date(createdAt).toISOString()],
    ['nonce', String(log.value.nonce)],
    ['hash', hash],
  ];
  for (const [name = '', text = ''] of rows) {
    const shown = newElement('dd', text);
    // A long value scrolls, so the keyboard must be able to reach it.
    if (name === 'value') shown.tabIndex = 0;
    list.append(newElement('dt', name), shown);
  }
}
