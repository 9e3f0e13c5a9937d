/** The fields in which a person enters a pair. */
import { field, part, say } from './elements.js';
import { textOf, valueOf } from './pairText.js';

/** @typedef {import('./pairWords.js').Pair} Pair */

/** Whether the text of the value has escapes. */
let hasEscapes = false;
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
  if (valueOf(field('pair-value').value, hasEscapes) === read?.value) fillValue(now.value);
  if (field('pair-ttl').value === ttlText(read)) field('pair-ttl').value = ttlText(now);
}

/** @returns {{ value: string, ttlMs?: number } | null} null if the value has a wrong escape */
export function enteredFields() {
  const value = valueOf(field('pair-value').value, hasEscapes);
  const ttl = field('pair-ttl').value;
  return value === null ? null : { value, ...(ttl === '' ? {} : { ttlMs: Number(ttl) }) };
}

/** @param {string} value */
function fillValue(value) {
  const edited = textOf(value);
  hasEscapes = edited.hasEscapes;
  field('pair-value').value = edited.text;
  part('pair-escapes').hidden = !hasEscapes;
  wasJson = isJson(value);
  warnOfJson();
}

/**
 * Warns if the stored value is JSON and the entered one is not. A program that parses the value could crash.
 */
export function warnOfJson() {
  const isBroken = wasJson && !isJson(enteredFields()?.value ?? '');
  say(
    'pair-json',
    isBroken ? 'The stored value is JSON, and this text is not. Programs may refuse it.' : '',
    'notice',
  );
}

/** @param {string} text */
function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** @param {Pair | null} pair */
function ttlText(pair) {
  return String(pair?.ttlMs ?? '');
}
