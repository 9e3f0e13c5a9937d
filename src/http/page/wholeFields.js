/** Draws all fields of a log or a pair, with a button that copies the value. */
import { newButton, newElement, part } from './elements.js';
import { indented } from './json.js';
import { visible } from './words.js';

/** A value is not indented if it would get more characters than this. They make a browser slow. */
const INDENTED_LENGTH_MAX = 2_000_000;

/**
 * Fills a description list, or hides it. Give the field `value` as it is stored, without escapes.
 *
 * @param {string} id
 * @param {Record<string, string | undefined> | null} fields those without a text are left out
 */
export function showFields(id, fields) {
  const list = part(id);
  list.hidden = fields === null;
  list.replaceChildren();
  for (const [name, text] of Object.entries(fields ?? {}))
    if (text !== undefined)
      list.append(
        newElement('dt', name),
        ...(name === 'value' ? valueParts(text) : [newElement('dd', text)]),
      );
}

/** @param {string} value */
function valueParts(value) {
  const spread = indented(value);
  const text = spread.length > INDENTED_LENGTH_MAX ? value : spread;
  const shown = newElement('dd', visible(text, true));
  // A long value scrolls, so the keyboard must be able to reach it.
  shown.tabIndex = 0;
  const note = newElement('span', text === value ? '' : 'Shown with indents, and copied as stored.', 'hint');
  note.role = 'status';
  const button = newButton('Copy value', 'quiet', () => {
    note.textContent = copy(value) ? 'Copied as stored.' : 'Not copied: the browser refuses it.';
  });
  return [shown, newElement('dd', [button, ' ', note], 'copy')];
}

/**
 * Copies a text, and returns whether that worked. It does without `navigator.clipboard`, which a page from
 * another machine has only with TLS.
 *
 * @param {string} text
 */
function copy(text) {
  document.oncopy = (event) => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  const isCopied = document.execCommand('copy');
  document.oncopy = null;
  return isCopied;
}
