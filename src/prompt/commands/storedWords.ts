/**
 * Refuses a write that would store something by mistake: one of our options, or the first line of a longer
 * value. After `--` before the key, nothing is refused.
 */
import { badArgument } from '../../shared/requestErrors';

/** The options of all commands, at a shell or a prompt. */
export const OPTION_NAMES = [
  ...['node', 'url', 'token-file', 'ca', 'json', 'help', 'version'],
  ...['if-index', 'identity', 'ttl', 'empty', 'after', 'limit', 'base64', 'raw'],
  ...['follow', 'from', 'key', 'prefix', 'before', 'yes', 'force'],
];

const OPTION = `(--(?:${OPTION_NAMES.join('|')}))(?![^\\s=])`;
const OPTION_IN_TEXT = new RegExp(`(?:^|\\s)${OPTION}`);
const OPTION_AS_ARGUMENT = new RegExp(`^${OPTION}(?!\\s)`);

/** The start of an object or array. It may follow a quote, as at a shell. */
const JSON_START = /^\s*['`]?[[{]/;

/** A part of JSON, or a comment. The line may end inside a string. */
const JSON_TOKEN = /(?<!\w)"[^"\\]*(?:\\.[^"\\]*)*"?|-?\d[\d.eE+-]*|true|false|null|[\s[\]{},:]|\/[/*].*/gs;

/** The first line of a certificate or a private key. */
const PEM_START = /^\s*-----BEGIN [A-Z\d ]+-----\s*$/;

const AS_IT_IS = 'to store it as it is, put -- before the key';

/** Checks the value of a line. @throws RequestError BAD_ARGUMENT */
export function checkLineValue(value: string): void {
  const option = value.includes('--') ? OPTION_IN_TEXT.exec(value)?.[1] : undefined;
  // In JSON, the word can only be inside a string.
  if (option !== undefined && !isJson(value)) throw storedOption(option);
  // A user has seen all lines of a pasted value.
  const begun = value.includes('\n') ? null : beginningIn(value);
  if (begun !== null)
    throw badArgument({
      cause: `the value begins ${begun}, but does not close it`,
      outcome: 'nothing was stored',
      advice: `write it on one line, or give it at a shell with - as VALUE; ${AS_IT_IS}`,
    });
}

/** Checks the arguments that make a value at a shell. @throws RequestError BAD_ARGUMENT */
export function checkValueArguments(words: readonly string[]): void {
  const option = words.map((word) => OPTION_AS_ARGUMENT.exec(word)?.[1]).find((found) => found !== undefined);
  if (option !== undefined) throw storedOption(option);
}

/** Checks a key of an add that is not in quotes. @throws RequestError BAD_ARGUMENT */
export function checkBareKey(key: string): void {
  if (key.startsWith('--')) throw storedOption(key.replace(/=.*/s, '').slice(0, 32));
}

function storedOption(option: string): Error {
  return badArgument({
    cause: `${option} would be stored, and not used as an option`,
    outcome: 'nothing was stored',
    advice: `put the options of kv put before the key, and those of the shell before the command; ${AS_IT_IS}`,
  });
}

function beginningIn(value: string): string | null {
  if (PEM_START.test(value)) return 'a PEM block';
  if (!JSON_START.test(value) || closingOffset(value) !== null) return null;
  // An object may be written loosely. But a text such as `[draft` is no JSON.
  const isLikeJson =
    /^[\s'`[]*\{/.test(value) || value.replace(JSON_START, '').replace(JSON_TOKEN, '') === '';
  return isLikeJson ? 'JSON' : null;
}

/** The offset of the bracket that closes the first one; null if it stays open. Strings are skipped. */
export function closingOffset(json: string): number | null {
  let depth = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    const character = json[at];
    if (character === '"') isInString = !isInString;
    else if (isInString) at += character === '\\' ? 1 : 0;
    else if (character === '{' || character === '[') depth++;
    else if ((character === '}' || character === ']') && --depth === 0) return at;
  }
  return null;
}

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
