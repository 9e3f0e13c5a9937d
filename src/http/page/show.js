/** Draws the cluster. All text enters the page by textContent, so that a log cannot add markup. */
import {
  behindWords,
  beginning,
  clockWords,
  counted,
  dayAndTime,
  keyWords,
  number,
  timeOfDay,
  visible,
} from './words.js';
import { keptToken } from './api.js';

/** Characters of a key and of a value that the list shows. A button shows the whole log. */
const KEY_LENGTH_MAX = 80;
const VALUE_LENGTH_MAX = 200;
/** Characters that are shown of the value of a log that was looked up. More make a browser slow. */
const WHOLE_LENGTH_MAX = 2_000_000;
/** Logs in the list: as many as a person reads. */
export const LOGS_SHOWN_MAX = 50;
/** Points of the line of rates: two minutes, at one point a second. */
export const RATES_SHOWN_MAX = 120;

/** @param {string} id @returns {HTMLElement} */
export function part(id) {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`the page has no ${id}`);
  return found;
}

/** @param {string} id @returns {HTMLInputElement} */
export function field(id) {
  return /** @type {HTMLInputElement} */ (part(id));
}

/**
 * Changes a text only if it differs, since a screen reader reads each change aloud.
 *
 * @param {string} id
 * @param {string} text
 */
export function say(id, text, className = '') {
  const element = part(id);
  if (element.textContent !== text) element.textContent = text;
  if (element.className !== className) element.className = className;
}

/**
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @param {string} text
 */
function newElement(name, text, className = '') {
  const element = document.createElement(name);
  element.textContent = text;
  if (className !== '') element.className = className;
  return element;
}

/** The rows that are shown. Unchanged rows are not drawn again, so that a selection or a click is not lost. */
let rowsShown = '';

/** @param {readonly import('./words.js').Member[]} members @param {number} own the node that served the page */
export function showMembers(members, own) {
  const rows = JSON.stringify(members.map((member) => ({ ...member, clockOffset: clockCell(member, own) })));
  if (rows === rowsShown) return;
  rowsShown = rows;
  const focused = document.activeElement?.id ?? '';
  part('members').replaceChildren(
    ...members.map((member) => {
      const row = document.createElement('tr');
      row.append(nameCell(member, own), newElement('td', member.role), reachableCell(member));
      row.append(newElement('td', behindWords(member.behind)), newElement('td', clockCell(member, own)));
      return row;
    }),
  );
  // If the focus was on a link, it returns to that link in the new row.
  if (focused.startsWith('member-link-')) document.getElementById(focused)?.focus();
}

/** @param {import('./words.js').Member} member @param {number} own */
function clockCell({ node, clockOffset }, own) {
  return node === own ? 'this one' : clockWords(clockOffset);
}

/** @param {import('./words.js').Member} member @param {number} own */
function nameCell({ node, address, version, http }, own) {
  const cell = document.createElement('td');
  const name = `node ${node}`;
  if (node === own) cell.append(newElement('strong', name), newElement('small', 'this page'));
  else if (http === null || !/^https?:\/\//.test(http)) cell.append(name);
  else cell.append(memberLink(name, node, http));
  cell.append(newElement('small', visible(address.replace(/^tcp:\/\//, ''))));
  cell.append(newElement('small', `version ${visible(version ?? 'unknown')}`));
  return cell;
}

/**
 * A link to the page of another node. That page has another origin, and so needs the token again. A click adds the
 * token, which is never left in the link.
 *
 * @param {string} name
 * @param {number} node
 * @param {string} http
 */
function memberLink(name, node, http) {
  const link = newElement('a', name);
  link.id = `member-link-${node}`;
  link.href = `${http}/`;
  link.rel = 'noreferrer';
  link.addEventListener('click', () => {
    link.href = `${http}/#token=${keptToken() ?? ''}`;
    setTimeout(() => (link.href = `${http}/`));
  });
  return link;
}

/** @param {import('./words.js').Member} member */
function reachableCell({ reachable, reason }) {
  const cell = newElement('td', reachable ? 'yes' : 'no', reachable ? 'well' : 'bad');
  if (!reachable && reason !== undefined) cell.append(newElement('small', visible(reason)));
  return cell;
}

/** @param {readonly number[]} rates the latest last */
export function showRates(rates) {
  const most = Math.max(1, ...rates);
  const step = 300 / (RATES_SHOWN_MAX - 1);
  const left = 300 - step * (rates.length - 1);
  const points = rates.map(
    (rate, at) => `${(left + step * at).toFixed(1)},${(78 - (74 * rate) / most).toFixed(1)}`,
  );
  part('line').firstElementChild?.setAttribute('points', points.join(' '));
  say(
    'rate-range',
    `the last ${counted(rates.length, 'second')}; at most ${number(Math.round(most))}`,
    'hint',
  );
}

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
