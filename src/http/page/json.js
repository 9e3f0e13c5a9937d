/** Recognizes and indents JSON. This file needs no browser. */

/** JSON of up to this many characters is readable on one line. */
const LINE_LENGTH_MAX = 80;
/** Deeper levels are not indented further, since they would leave no width for their text. */
const DEPTH_MAX = 12;
/** A string, an empty object or array, a bracket or a separator, or white space. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;

/** @param {string} text */
export function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/**
 * Indents long JSON, and returns any other text as it is. Only white space changes: JSON.stringify would
 * round large numbers, reorder fields and drop repeated ones.
 *
 * @param {string} text
 */
export function indented(text) {
  if (text.length <= LINE_LENGTH_MAX || !isJson(text)) return text;
  let depth = 0;
  /** @param {number} step */
  const newLine = (step) => `\n${'  '.repeat(Math.min((depth += step), DEPTH_MAX))}`;
  return text.replace(TOKEN, (token) => {
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine(0);
    return token === ':' ? ': ' : token.trim();
  });
}
