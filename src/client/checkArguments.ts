import { badArgument, type RequestError } from './clientErrors';
import { IDEMPOTENCY_KEY_BYTES_MAX } from './clientLimits';
import { isAscii } from './sessions';

/** Checks of arguments, for programs in plain JavaScript or with casts. A mistake that would change a result is refused. */

const REQUEST = ['signal', 'deadline'];
const CONDITIONS = ['ifLast', 'ifKeyLast'];
const KEYS = ['key', 'keyPrefix'];
const NAME = ['idempotencyKey', 'nonce', 'since'];

/** For each call: its own options, and those of other calls that it would ignore with another result. */
const OPTIONS = {
  connect: {
    own: ['endpoints', 'token', 'session', 'deadline', 'idle', 'underWay', 'fetch'],
    foreign: [...CONDITIONS, 'idempotencyKey'],
  },
  append: { own: [...REQUEST, ...CONDITIONS, ...NAME], foreign: ['session', 'identity'] },
  appendMany: {
    own: [...REQUEST, 'since'],
    foreign: [...CONDITIONS, 'idempotencyKey', 'nonce', 'session', 'identity'],
  },
  'a log of appendMany': { own: ['key', 'value', ...CONDITIONS, ...NAME], foreign: [] },
  get: { own: REQUEST, foreign: ['identity'] },
  latest: { own: REQUEST, foreign: ['before', 'from', 'identity'] },
  history: { own: [...REQUEST, 'limit', 'before'], foreign: ['from', 'identity'] },
  entries: { own: [...REQUEST, ...KEYS, 'from', 'limit', 'identity', 'wait'], foreign: ['before'] },
  follow: { own: [...REQUEST, ...KEYS, 'from', 'identity'], foreign: ['limit', 'before'] },
  scan: { own: [...REQUEST, ...KEYS, 'from', 'identity'], foreign: ['limit', 'before', 'wait', 'prefix'] },
  trim: { own: REQUEST, foreign: [...CONDITIONS, 'identity'] },
  info: { own: REQUEST, foreign: [] },
  since: { own: REQUEST, foreign: [] },
} satisfies Record<string, { own: string[]; foreign: string[] }>;

/**
 * Refuses a misspelt option, and one of another call that would change the result. Other fields are the caller's own.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function checkOptions(call: keyof typeof OPTIONS, options: unknown): void {
  const { own, foreign }: { own: string[]; foreign: string[] } = OPTIONS[call];
  if (typeof options !== 'object' || options === null) {
    if (meansNone(call, options)) return;
    throw wrongType(`${call} takes an object with { ${own.join(', ')} }`, options);
  }
  const fields = options as Record<string, unknown>;
  for (const name in fields) {
    if (own.includes(name) || fields[name] === undefined || fields[name] === null) continue;
    if (foreign.includes(name))
      throw badArgument(`${name} is no option of ${call}, which takes ${own.join(', ')}`);
    const meant = own.find((known) => !(known in fields) && isMisspelt(name, known));
    if (meant !== undefined) throw badArgument(`${name} is no option of ${call}: write ${meant}`);
  }
  const { signal, deadline } = fields;
  if (
    own.includes('signal') &&
    signal != null &&
    typeof (signal as AbortSignal).addEventListener !== 'function'
  )
    throw wrongType('signal is the signal of an AbortController', signal);
  if (own.includes('deadline') && deadline !== undefined) msOf(deadline);
}

/** `cond && { … }` may be false or 0. `map` passes a number to a function like `get`, where it cannot have a meaning. */
function meansNone(call: keyof typeof OPTIONS, options: unknown): boolean {
  if (call === 'connect' || call === 'a log of appendMany' || options === null) return false;
  return OPTIONS[call].own === REQUEST || options === false || options === 0;
}

/** Returns a deadline. One from an environment variable is a text. @throws RequestError BAD_ARGUMENT */
export function msOf(deadline: unknown): number {
  // `Number` of a variable that is not set has never ended a call.
  if (Number.isNaN(deadline)) return Infinity;
  const ms = Number(deadline);
  if (Number.isNaN(ms)) throw wrongType('deadline is a number of ms', deadline);
  return ms;
}

/**
 * Returns a whole number from 0 on. Its digits as a text, and a bigint, count too: databases return ids like that.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function wholeNumber(name: string, given: unknown): number {
  const isDigits = typeof given === 'bigint' || (typeof given === 'string' && /^\d+$/.test(given.trim()));
  const number = isDigits ? Number(given) : given;
  if (typeof number === 'number' && Number.isSafeInteger(number) && number >= 0) return number;
  throw wrongType(`${name} is a whole number from 0 to 2^53 - 1`, given);
}

/** Returns a key or value. An object whose JSON is a text, such as a Date, counts as that text. @throws RequestError */
export function textOf(name: 'key' | 'value', given: unknown): string {
  if (typeof given === 'string') return given;
  const json =
    given instanceof String
      ? String(given)
      : (given as { toJSON?: () => unknown } | null | undefined)?.toJSON?.();
  if (typeof json === 'string') return json;
  throw wrongType(`the ${name} of a log is a string`, given);
}

/** Returns a key that is asked for. A number counts as its digits, and a Buffer as its text. @throws RequestError */
export function askedKeyOf(given: unknown): string {
  // A Buffer, unlike another Uint8Array, has its text as its string.
  const isBuffer = given instanceof Uint8Array && given.toString !== Uint8Array.prototype.toString;
  return typeof given === 'number' || typeof given === 'bigint' || isBuffer
    ? String(given)
    : textOf('key', given);
}

/** Returns a text that a header can hold, without white space at its ends. @throws RequestError BAD_ARGUMENT */
export function headerText(name: string, given: unknown): string {
  const text = String(given).trim();
  if (!isAscii(text)) throw badArgument(`${name} has a line end, or another character that no ${name} has`);
  return text;
}

/** Returns an idempotency key. It must name the same append in a header and in a line. @throws RequestError BAD_ARGUMENT */
export function idempotencyKeyOf(given: unknown): string {
  if (typeof given !== 'string') throw wrongType('idempotencyKey is a string, such as String(row.id)', given);
  const isLong =
    3 * given.length > IDEMPOTENCY_KEY_BYTES_MAX &&
    new TextEncoder().encode(given).length > IDEMPOTENCY_KEY_BYTES_MAX;
  if (given === '' || isLong || /^ | $|[\p{Cc}\p{Surrogate}]/u.test(given))
    throw badArgument(
      `idempotencyKey has 1 to ${IDEMPOTENCY_KEY_BYTES_MAX} bytes of UTF-8, no control character, and no space at its ends`,
    );
  return given;
}

/** The message has a wrong value only if it is a number, since it may be confidential. */
export function wrongType(rule: string, given: unknown): RequestError {
  const isDigits = typeof given === 'string' && /^[-\d.]{1,20}$/.test(given);
  if (isDigits) return badArgument(`${rule}, not the string '${given}'`);
  if (typeof given === 'number' || typeof given === 'bigint')
    return badArgument(`${rule}, not the ${typeof given} ${given}`);
  const type =
    given === null || given === undefined
      ? String(given)
      : typeof given === 'object'
        ? 'an object'
        : `a ${typeof given}`;
  return badArgument(`${rule}, not ${type}`);
}

/** Whether two names differ only by case, by `_` and `-`, and by one letter that is wrong, missing, extra or swapped. */
function isMisspelt(name: string, known: string): boolean {
  const [one, other] = [name.toLowerCase().replace(/[-_]/g, ''), known.toLowerCase()];
  let at = 0;
  while (at < one.length && one[at] === other[at]) at++;
  const restsAgree = (skipOne: number, skipOther: number): boolean =>
    one.slice(at + skipOne) === other.slice(at + skipOther);
  const isSwapped = one[at] === other[at + 1] && one[at + 1] === other[at] && restsAgree(2, 2);
  return restsAgree(1, 1) || restsAgree(1, 0) || restsAgree(0, 1) || isSwapped;
}
