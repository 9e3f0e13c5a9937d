/** The syntax of the `kv` commands, in a line at the prompt and as command-line arguments. */
import { IDENTITY } from '../../shared/contract';
import { badArgument, UnknownFieldsError } from '../../shared/requestErrors';
import { isTtl, PAGE_LOGS_MAX, TTL_MS_MAX, TTL_MS_MIN } from '../../shared/limits';
import { DURATION_FORMS, durationMs, durationText } from '../../text/duration';
import { fromBase64, readKey } from './addWords';
import { wholeNumber } from './wholeNumber';
import { checkLineValue } from './storedWords';

/** The first word of `kv put`, `kv get`, `kv delete` and `kv list`. */
export const KV = 'kv';

export const PAIR_OPTIONS = {
  'if-index': { type: 'string' },
  identity: { type: 'string' },
  ttl: { type: 'string' },
  empty: { type: 'boolean' },
  after: { type: 'string' },
  limit: { type: 'string' },
  base64: { type: 'boolean' },
  raw: { type: 'boolean' },
} as const;

type OptionName = keyof typeof PAIR_OPTIONS;

/** The options that were given, unchecked. */
export type PairOptions = Partial<Record<OptionName, string | boolean>>;

const SYNTAX = {
  'kv put': {
    usage: '[--if-index INDEX] [--ttl TIME] KEY VALUE…',
    options: ['if-index', 'identity', 'ttl', 'empty', 'base64'],
  },
  'kv get': { usage: 'KEY', options: ['base64', 'raw'] },
  'kv delete': { usage: '[--if-index INDEX] KEY', options: ['if-index', 'identity', 'base64'] },
  'kv list': { usage: '[PREFIX] [--after KEY] [--limit COUNT]', options: ['after', 'limit', 'base64'] },
};

export type PairCommandName = keyof typeof SYNTAX;

/** The arguments of any `kv` command. */
export interface PairWords {
  /** The pair's key, or the prefix for `kv list`. */
  readonly key: string;
  readonly value?: string | undefined;
  readonly ifIndex?: number | undefined;
  /** The identity of the cluster from which `ifIndex` was read. */
  readonly identity?: string | undefined;
  readonly ttlMs?: number | undefined;
  readonly after?: string | undefined;
  readonly limit?: number | undefined;
}

export function isPairCommand(name: string | undefined): name is PairCommandName {
  return name !== undefined && Object.hasOwn(SYNTAX, name);
}

/**
 * Refuses each option of the `kv` commands that the command `name` does not take. `name` need not be a `kv`
 * command.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function checkPairOptions(name: string | undefined, given: PairOptions): void {
  for (const option of Object.keys(given).filter(isOption)) {
    const names = Object.entries(SYNTAX).flatMap(([each, { options }]) =>
      options.includes(option) ? each : [],
    );
    if (!names.includes(name ?? ''))
      throw badArgument(`--${option} only works with ${names.join(', ')}: leave it out`);
  }
}

/**
 * Parses the text after a command's name. Keys may be in double quotes. The value of a put is the unchanged
 * rest of the line.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function parsePairLine(name: PairCommandName, text: string): PairWords {
  const options: PairOptions = {};
  const words: string[] = [];
  let takesOptions = true;
  // Parsing ends at the second positional argument. It is the value of a put, and an error in any other
  // command.
  for (let rest = text; words.length < 2 && /[^ ]/.test(rest);) {
    const [found, option = ''] = (takesOptions ? /^ *--([^ =]*)/.exec(rest) : null) ?? [];
    if (found === undefined) {
      const next = nextWord(name, rest);
      words.push(next.word);
      rest = next.rest;
      if (name === 'kv put' && rest.length > 1) words.push(rest.slice(1));
    } else {
      rest = rest.slice(found.length);
      if (option === '' && !rest.startsWith('=')) takesOptions = false;
      else rest = readOption(name, option, rest, options);
    }
  }
  if (options.raw === true)
    throw badArgument('--raw only works with kv get at a shell: npx mokka-cluster kv get --raw KEY');
  if (takesOptions && name === 'kv put') checkLineValue(words[1] ?? '');
  return pairWords(name, words, options);
}

/**
 * Checks a command's key or prefix, the value of a put, and the options.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function pairWords(name: PairCommandName, words: readonly string[], options: PairOptions): PairWords {
  checkPairOptions(name, options);
  const decode = (word: string): string => (options.base64 === true ? decoded(word) : word);
  const [key = '', value] = words.map(decode);
  if (key === '' && name !== 'kv list') throw badArgument(`a key is missing: ${usageOf(name)}`);
  if (name === 'kv put') checkValue(value, options.empty === true);
  else if (value !== undefined)
    throw badArgument(`there are too many words: ${usageOf(name)}; put a key with spaces in double quotes`);
  const { 'if-index': index, identity, ttl, after, limit } = options;
  return {
    key,
    value,
    ifIndex: typeof index === 'string' ? parseIndex(index) : undefined,
    identity: typeof identity === 'string' ? parseIdentity(identity) : undefined,
    ttlMs: typeof ttl === 'string' ? parseTtl(ttl) : undefined,
    after: typeof after === 'string' && after !== '' ? decode(after) : undefined,
    limit: typeof limit === 'string' ? parseLimit(limit) : undefined,
  };
}

/**
 * Adds an option to `options`. `text` is the rest of the line after the option's name. Returns the rest after
 * the option's value.
 */
function readOption(name: PairCommandName, option: string, text: string, options: PairOptions): string {
  if (option === 'prefix' && name === 'kv delete')
    throw badArgument('--prefix only works at a shell: npx mokka-cluster kv delete --prefix PREFIX');
  if (!isOption(option))
    throw new UnknownFieldsError(
      [`--${option}`],
      `there is no such option: ${usageOf(name)}; put a key that begins with -- in double quotes`,
    );
  if (option in options) throw badArgument(`--${option} is given twice: give it once`);
  if (PAIR_OPTIONS[option].type === 'boolean') {
    if (text.startsWith('=')) throw badArgument(`--${option} does not take a value`);
    options[option] = true;
    return text;
  }
  if (/^(?:=? *$|= | +--)/.test(text)) throw badArgument(`--${option} needs a value: ${usageOf(name)}`);
  const { word, rest } = nextWord(name, text.slice(1));
  options[option] = word;
  return rest;
}

function nextWord(name: PairCommandName, text: string): { word: string; rest: string } {
  const { key, end } = readKey(text, `${name} "KEY"`);
  if (end < text.length && text[end] !== ' ')
    throw badArgument(`put a space after the key’s closing ": ${usageOf(name)}`);
  return { word: key, rest: text.slice(end) };
}

function checkValue(value: string | undefined, isEmpty: boolean): void {
  if (isEmpty && value !== undefined) throw badArgument('give either --empty or a value');
  if (!isEmpty && value === undefined)
    throw badArgument(`a value is missing: ${usageOf('kv put')}; kv put --empty KEY stores an empty one`);
}

function parseIndex(word: string): number {
  const index = wholeNumber(word, 0);
  if (index !== null) return index;
  throw badArgument('--if-index needs the index of the pair, which kv get shows, or 0 for none');
}

/** The value of --identity. @throws RequestError BAD_ARGUMENT */
export function parseIdentity(word: string): string {
  if (IDENTITY.test(word)) return word;
  throw badArgument('--identity must be 32 hex digits: copy it from the output of info');
}

/** The value of --ttl, ms. @throws RequestError BAD_ARGUMENT */
export function parseTtl(word: string, max = TTL_MS_MAX): number {
  const ms = durationMs(word);
  if (isTtl(ms, max)) return ms;
  throw badArgument(
    Number.isNaN(ms)
      ? `--ttl needs a whole number with a unit, such as ${DURATION_FORMS}`
      : `--ttl must be from ${durationText(TTL_MS_MIN)} to ${durationText(max)}`,
  );
}

function parseLimit(word: string): number {
  const limit = wholeNumber(word);
  if (limit !== null && limit <= PAGE_LOGS_MAX) return limit;
  throw badArgument(`--limit must be a whole number from 1 to ${PAGE_LOGS_MAX}`);
}

/** Decodes a key or value that was given with --base64. @throws RequestError BAD_ARGUMENT */
export function decoded(base64: string): string {
  const text = fromBase64(base64);
  if (text !== null) return text;
  throw badArgument('with --base64, each key and value must be UTF-8 in base64');
}

function isOption(word: string): word is OptionName {
  return Object.hasOwn(PAIR_OPTIONS, word);
}

function usageOf(name: PairCommandName): string {
  return `${name} ${SYNTAX[name].usage}`;
}
