/** Draws logs: as the rows of a list, or one log whole. */
import { newButton, newElement, part } from './elements.js';
import { durationWords } from './pairWords.js';
import { showFields } from './wholeFields.js';
import {
  counted,
  dayAndTime,
  KEY_LENGTH_MAX,
  keyWords,
  shortKey,
  shortValue,
  VALUE_LENGTH_MAX,
} from './words.js';

/** @typedef {{ whole: (index: number) => void, ofKey: (key: string) => void }} LogActions the actions of a log's buttons */

/**
 * Shows a page of logs, the latest on top. A row stays while its log does, and so keeps the focus.
 *
 * @param {readonly import('./words.js').Entry[]} entries in their order
 * @param {LogActions} actions
 */
export function showLogs(entries, actions) {
  const list = part('logs');
  const ids = new Set(entries.map(rowId));
  for (const item of list.querySelectorAll('li')) if (!ids.has(item.id)) item.remove();
  for (const [at, entry] of entries.toReversed().entries()) {
    const below = list.children.item(at);
    if (below?.id === rowId(entry)) continue;
    const item = logItem(entry, keyButton(entry, actions), actions.whole);
    list.insertBefore(item, below).id = rowId(entry);
  }
}

/** An erased log keeps its hash, but needs a new row. @param {import('./words.js').Entry} entry */
function rowId({ hash, erased }) {
  return erased ? `${hash}-erased` : hash;
}

/**
 * Shows a page of one key's logs.
 *
 * @param {readonly import('./words.js').Entry[]} entries the latest first
 * @param {(index: number) => void} whole
 */
export function showKeyLogs(entries, whole) {
  part('key-logs').replaceChildren(...entries.map((entry) => logItem(entry, null, whole)));
}

/** @param {import('./words.js').Entry} entry @param {LogActions} actions */
function keyButton({ log: { key } }, { ofKey }) {
  const button = newButton(shortKey(key), 'key', () => ofKey(key));
  button.title = 'Look up this key';
  return button;
}

/**
 * @param {import('./words.js').Entry} entry
 * @param {HTMLElement | null} ofKey null if all logs have the same key
 * @param {(index: number) => void} whole
 */
function logItem(entry, ofKey, whole) {
  const { index, log, transaction } = entry;
  const { value } = log.value;
  const shown = newElement('span', [...marks(entry), entry.erased ? '' : shortValue(value)], 'value');
  if (transaction !== undefined)
    shown.append(
      newElement('small', `transaction #${transaction.first}–${transaction.last}`, 'mark together'),
    );
  if ((ofKey !== null && log.key.length > KEY_LENGTH_MAX) || value.length > VALUE_LENGTH_MAX) {
    const button = newButton(`whole (${counted(value.length, 'character')})`, 'quiet', () => whole(index));
    button.setAttribute('aria-label', `See log ${index} whole`);
    shown.append(' ', button);
  }
  const place = [newElement('span', `#${index}`), newElement('span', dayAndTime(entry.createdAt), 'at')];
  return newElement('li', [...place, ofKey ?? '', shown], transactionClass(entry));
}

/**
 * The CSS class for the bar that joins the rows of one transaction.
 *
 * @param {import('./words.js').Entry} entry
 */
function transactionClass({ index, transaction }) {
  if (transaction === undefined) return '';
  return index === transaction.first ? 'joined first' : 'joined';
}

/** @param {import('./words.js').Entry} entry */
function marks({ kv, expired, erased, ttlMs }) {
  if (erased) return [newElement('small', 'erased', 'mark erased')];
  if (kv === undefined) return [];
  const kind = expired ? 'expired' : kv;
  return [
    newElement('small', ttlMs === undefined ? kind : `put for ${durationWords(ttlMs)}`, `mark ${kind}`),
  ];
}

/**
 * Shows a log whole.
 *
 * @param {'look-entry' | 'key-entry'} id
 * @param {import('./words.js').Entry | null} entry null for none
 */
export function showEntry(id, entry) {
  if (entry === null) return showFields(id, null);
  const { index, term, hash, createdAt, log, kv, expired, erased, ttlMs, transaction } = entry;
  showFields(id, {
    index: String(index),
    key: keyWords(log.key),
    value: kv === 'delete' || erased ? undefined : log.value.value,
    erased: erased && 'its value is erased',
    kv: expired ? 'delete, because the pair expired' : kv,
    ttlMs: ttlMs?.toString(),
    transaction: transaction && `logs ${transaction.first} to ${transaction.last}`,
    term: String(term),
    createdAt: new Date(createdAt).toISOString(),
    nonce: String(log.value.nonce),
    hash,
  });
}
