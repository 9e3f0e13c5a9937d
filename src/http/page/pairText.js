/**
 * The text by which a person edits a value. A text area turns CR LF into LF, and hides control characters. So
 * a value with such characters is edited with escapes. This file needs no browser.
 */
import { visible } from './words.js';

const ESCAPE = /\\(?:\\|x([\da-f]{2})|u([\da-f]{4})|u\{(10[\da-f]{4}|[\da-f]{1,5})\})?/gi;

/** @param {string} value @returns {{ text: string, hasEscapes: boolean }} */
export function textOf(value) {
  if (visible(value, true) === value) return { text: value, hasEscapes: false };
  return { text: visible(value.replaceAll('\\', '\\\\'), true), hasEscapes: true };
}

/**
 * The reverse of {@link textOf}.
 *
 * @param {string} text
 * @param {boolean} hasEscapes
 * @returns {string | null} null if a backslash begins no escape
 */
export function valueOf(text, hasEscapes) {
  if (!hasEscapes) return text;
  let isValid = true;
  const value = text.replace(ESCAPE, (escape, two, four, more) => {
    if (escape === '\\') isValid = false;
    const hex = two ?? four ?? more;
    return hex === undefined ? '\\' : String.fromCodePoint(parseInt(hex, 16));
  });
  return isValid ? value : null;
}
