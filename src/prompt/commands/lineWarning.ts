/** Warns of quotes and white space that a typed line stores by accident. The line is still stored. */
import type { JoinedCommands } from './suggestions';

/**
 * Characters that look like quotes, but do not quote a key. Only the plain double quote does. People type
 * them, and editors put them in place of double quotes.
 */
export const MARKS = "'`´‘’‚‛“”„‟‹›«»";
export const BEGINS_WITH_MARK = new RegExp(`^[${MARKS}]`);

/** White space that does not end a word. */
const OTHER_SPACE = /[^\S ]/;

export interface StoredWords {
  readonly key: string;
  readonly value?: string | undefined;
}

/**
 * The warning for a line that writes; null if it looks right. Words in base64, and a key in double quotes,
 * are meant as they are.
 *
 * @param text the line after the command's name
 */
export function lineWarning(
  { key, value = '' }: StoredWords,
  text: string,
  joined: JoinedCommands,
): string | null {
  const ofKey = keyMistake(key);
  const ofValue = joined.warningFor(key, value) ?? valueMistake(value);
  // Most lines are right, and a value may have a million characters. So the text is searched last.
  if (ofKey !== null && ` ${text} `.includes(` ${key} `))
    return ofValue === null ? ofKey : `${ofKey}; ${ofValue}`;
  return ofValue !== null && text.endsWith(value) ? ofValue : null;
}

function keyMistake(key: string): string | null {
  if (BEGINS_WITH_MARK.test(key)) return 'the quotation mark is part of the key: only " quotes a key';
  if (!OTHER_SPACE.test(key)) return null;
  return 'a tab, no-break space or other white space is part of the key: only a plain space ends a key';
}

function valueMistake(value: string): string | null {
  if (value === '""' || value === "''")
    return 'the quotes are part of the value: kv put --empty KEY stores an empty one, as does "" at a shell';
  if (isQuoted(value)) return 'the quotes are part of the value';
  if (/\s/.test(value.charAt(0)))
    return 'the white space at the start is part of the value: put one space after the key';
  return /\s/.test(value.slice(-1))
    ? 'the white space at the end is part of the value: end the line after the value'
    : null;
}

function isQuoted(value: string): boolean {
  return value.length > 1 && ['"', "'"].some((quote) => value.startsWith(quote) && value.endsWith(quote));
}
