import { isUtf8 } from 'node:buffer';
import type { PushOptions } from '../../api';
import { badArgument } from '../../shared/requestErrors';
import { checkBareKey, checkLineValue } from './storedWords';
import { wholeNumber } from './wholeNumber';

/** The condition of an add. Without one the log is always stored. */
export type AddCondition = Pick<PushOptions, 'ifLast' | 'ifKeyLast'>;

/** The arguments of `add_log`, `add_log_if` and `add_log_if_key`. */
export interface AddWords {
  readonly key: string;
  readonly value: string;
  readonly condition: AddCondition;
}

/** A dummy push id, for checks that only concern key and value. */
export const NO_PUSH = { session: '0'.repeat(16), nonce: 0 };

/**
 * The conditional adds. Their first argument is the index that the last log, or the key's last log, must
 * have.
 */
const CONDITIONAL = ['add_log_if', 'add_log_if_key'] as const;

export type ConditionalAdd = (typeof CONDITIONAL)[number];

/** Whether a command is an add, whose arguments are never read as options. */
export function storesItsWords(name: string | undefined): boolean {
  return name === 'add_log' || isConditionalAdd(name);
}

/** Whether a command is an add that takes an index as its condition, before the key and value. */
export function isConditionalAdd(name: string | undefined): name is ConditionalAdd {
  return CONDITIONAL.some((each) => each === name);
}

const QUOTE = '"';
const END_OF_OPTIONS = /^ *--(?: |$)/;

/**
 * Parses the text after `add_log`: a key, one space, and the value, which is the unchanged rest of the line.
 * The key may be in double quotes (with \" and \\ in it). The value cannot be empty: at a prompt that is most
 * likely a mistake, and a log cannot be taken back. `--` may come before the key.
 *
 * @throws RequestError BAD_ARGUMENT, with advice.
 */
export function parseAddLine(line: string, name: 'add_log' | ConditionalAdd = 'add_log'): AddWords {
  const text = line.replace(END_OF_OPTIONS, '');
  const isChecked = text.length === line.length;
  const start = name === 'add_log' ? name : `${name} INDEX`;
  if (keyStart(text) === text.length)
    throw badArgument(`${name} needs a key and a value: ${start} KEY VALUE…`);
  const { key, end } = readKey(text, `${start} "KEY" VALUE…`);
  if (isChecked && text[keyStart(text)] !== QUOTE) checkBareKey(key);
  if (end < text.length && text[end] !== ' ')
    throw badArgument('put a space between the key’s closing " and the value');
  if (end >= text.length - 1)
    throw badArgument(
      `${name} needs a value after the key: ${start} KEY VALUE…; to store an empty value, run at a shell: npx mokka-cluster ${start} KEY ""`,
    );
  const value = text.slice(end + 1);
  if (isChecked) checkLineValue(value);
  return { key, value, condition: {} };
}

/**
 * Parses the text after `add_log_if` or `add_log_if_key`: an index, then as for `add_log`.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function parseConditionalAdd(name: ConditionalAdd, text: string): AddWords {
  const [, dashes = '', word = '', rest = ''] = /^ *(-- +)?([^ ]*) ?(.*)$/s.exec(text) ?? [];
  const condition = parseCondition(name, word);
  return { ...parseAddLine(dashes + rest, name), condition };
}

/** Parses the index before the key, which is the condition. @throws RequestError BAD_ARGUMENT */
export function parseCondition(name: ConditionalAdd, word: string): AddCondition {
  const index = wholeNumber(word, 0);
  const ofKey = name === 'add_log_if_key';
  if (index !== null) return ofKey ? { ifKeyLast: index } : { ifLast: index };
  throw badArgument(
    `${name} needs the index of the ${ofKey ? 'key’s ' : ''}last log, 0 for none, before the key: ${name} INDEX KEY VALUE…`,
  );
}

/** In a line of `add_base64`, this word before the index shows that it is the index of the key's last log. */
const OF_KEY = 'key';

/** Parses the text after `add_base64`. @throws RequestError BAD_ARGUMENT */
export function parseExactAdd(text: string): AddWords {
  const [keyBase64 = '', valueBase64, ...last] = text.split(' ');
  const key = fromBase64(keyBase64);
  const value = valueBase64 === undefined ? null : fromBase64(valueBase64);
  const ofKey = last[0] === OF_KEY;
  const [index, ...others] = ofKey ? last.slice(1) : last;
  if (key === null || value === null || others.length > 0 || (ofKey && index === undefined))
    throw badArgument(
      'add_base64 needs a key and a value, each UTF-8 in base64, separated by one space: add_base64 KEY VALUE [[key] INDEX]',
    );
  if (index === undefined) return { key, value, condition: {} };
  return { key, value, condition: parseCondition(ofKey ? 'add_log_if_key' : 'add_log_if', index) };
}

/**
 * Reads the key at the beginning of a text, after any spaces, and returns where it ends. `usage` is for the
 * error.
 * @throws RequestError BAD_ARGUMENT
 */
export function readKey(text: string, usage: string): { key: string; end: number } {
  const start = keyStart(text);
  if (text[start] === QUOTE) return quotedKey(text, start, usage);
  const space = text.indexOf(' ', start);
  const end = space === -1 ? text.length : space;
  return { key: text.slice(start, end), end };
}

function keyStart(text: string): number {
  let start = 0;
  while (text[start] === ' ') start++;
  return start;
}

function quotedKey(text: string, start: number, usage: string): { key: string; end: number } {
  for (let at = start + 1; at < text.length; at++) {
    const character = text[at];
    if (character === QUOTE)
      return { key: text.slice(start + 1, at).replace(/\\(["\\])/g, '$1'), end: at + 1 };
    if (character === '\\' && text[++at] !== QUOTE && text[at] !== '\\')
      throw badArgument('in a quoted key, a backslash may only come before " or \\');
  }
  throw badArgument(`the key has no closing ": write ${usage}, with \\" for a quote inside the key`);
}

export function toBase64(text: string): string {
  return Buffer.from(text).toString('base64');
}

/** Decodes UTF-8 in base64; null when the text is not that. */
export function fromBase64(base64: string): string | null {
  if (base64.length % 4 !== 0 || !/^[A-Za-z0-9+/]*={0,2}$/.test(base64)) return null;
  const bytes = Buffer.from(base64, 'base64');
  return isUtf8(bytes) ? bytes.toString() : null;
}
