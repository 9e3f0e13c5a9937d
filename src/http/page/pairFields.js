/** The fields in which a person enters a pair. A value is saved as its field has it, without escapes. */
import { digitsIn, field, say } from './elements.js';
import { isJson } from './json.js';
import { unseenIn } from './words.js';

/** @typedef {import('./pairWords.js').Pair} Pair */

/** The invisible characters that the hint names: as many as fit on a line. */
const UNSEEN_NAMED_MAX = 8;

/**
 * A text area turns a carriage return into a line feed. So it gets this sign for each one, which the stored
 * value does not contain; null if that has no carriage return.
 *
 * @type {string | null}
 */
let returnSign = null;
/** Whether the stored value is JSON. */
let wasJson = false;

/** @param {string} key @param {Pair | null} pair */
export function fillFields(key, pair) {
  field('pair-key').value = key;
  fillValue(pair?.value ?? '');
  field('pair-ttl').value = ttlText(pair);
}

/**
 * After a conflict, fills the fields that the person has not changed from the newer pair.
 *
 * @param {Pair | null} read
 * @param {Pair} now
 */
export function refillFields(read, now) {
  if (enteredFields().value === read?.value) fillValue(now.value);
  if (field('pair-ttl').value === ttlText(read)) field('pair-ttl').value = ttlText(now);
}

/** @returns {{ value: string, ttlMs?: number }} */
export function enteredFields() {
  const text = field('pair-value').value;
  const value = returnSign === null ? text : text.replaceAll(returnSign, '\r');
  const ttl = digitsIn('pair-ttl');
  return { value, ...(ttl === '' ? {} : { ttlMs: Number(ttl) }) };
}

/** @param {string} value */
function fillValue(value) {
  returnSign = value.includes('\r') ? signOutside(new Set(value)) : null;
  field('pair-value').value = returnSign === null ? value : value.replaceAll('\r', returnSign);
  wasJson = isJson(value);
  describeValue();
}

/** ␍, or else the next character that is not used. @param {Set<string>} used */
function signOutside(used) {
  let code = 0x240d;
  while (used.has(String.fromCodePoint(code))) code++;
  return String.fromCodePoint(code);
}

/**
 * Names the characters that the field hides. Warns if the stored value is JSON and the entered one is not,
 * since a program that parses the value could crash.
 */
export function describeValue() {
  const { value } = enteredFields();
  const unseen = unseenIn(value).slice(0, UNSEEN_NAMED_MAX).join(', ');
  const named = unseen === '' ? '' : `This text has invisible characters, which are saved too: ${unseen}.`;
  const sign = returnSign === null ? '' : String.raw` ${returnSign} stands for \x0d, a carriage return.`;
  say('pair-unseen', named + sign, 'hint');
  const isBroken = wasJson && !isJson(value);
  say(
    'pair-json',
    isBroken ? 'The stored value is JSON, and this text is not. Programs may refuse it.' : '',
    'notice',
  );
}

/** @param {Pair | null} pair */
function ttlText(pair) {
  return String(pair?.ttlMs ?? '');
}
