import { badArgument, type RequestError } from '../../shared/requestErrors';
import { IDEMPOTENCY_KEY_BYTES_MAX, RENEWABLE_MS_MAX, TTL_MS_MAX, TTL_MS_MIN } from '../../shared/limits';
import { isAscii } from './sessions';
import { IDENTITY } from '../../shared/contract';
import { conversionAdvice } from '../../shared/conversionAdvice';

/**
 * Checks of arguments, for programs in plain JavaScript or with casts. A mistake that would change a result
 * is refused.
 */

const TTL_RANGE = `of ms from ${TTL_MS_MIN} to ${TTL_MS_MAX} (ten years)`;
const LOCK_RANGE = `of ms from ${TTL_MS_MIN} to ${RENEWABLE_MS_MAX} (5 minutes)`;

/**
 * Converts a deadline to a number of ms. It may be a string, as from an environment variable.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function msOf(deadline: unknown): number {
  const ms = typeof deadline === 'string' && deadline.trim() !== '' ? Number(deadline) : deadline;
  if (typeof ms !== 'number' || Number.isNaN(ms))
    throw wrongType('deadline must be a number of ms', deadline);
  return ms;
}

/**
 * Returns a whole number from 0 on. A text, bigint or object with its digits counts too: databases return ids
 * like that.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function wholeNumber(name: string, given: unknown): number {
  return between(0, Infinity, name, given, 'from 0 to 2^53 - 1');
}

/** As {@link wholeNumber}, within a range. @param range its words for the error */
export function between(min: number, max: number, name: string, given: unknown, range?: string): number {
  const number = wholeNumberIn(given);
  if (number !== null && number >= min && number <= max) return number;
  throw wrongType(`${name} must be a whole number ${range ?? `from ${min} to ${max}`}`, given);
}

/**
 * Converts a number, or a string, bigint or object with its digits, to a whole number from 0 on; null if it
 * is none.
 */
export function wholeNumberIn(given: unknown): number | null {
  const text = typeof given === 'number' ? null : ownText(given);
  const number = text !== null && /^\d+$/.test(text.trim()) ? Number(text) : given;
  return typeof number === 'number' && Number.isSafeInteger(number) && number >= 0 ? number : null;
}

/** Returns the TTL of a put; undefined if it has none. @throws RequestError BAD_ARGUMENT */
export function ttlMsOf(given: unknown): number | undefined {
  return given == null ? undefined : between(TTL_MS_MIN, TTL_MS_MAX, 'ttlMs', given, TTL_RANGE);
}

/** Returns the TTL of a lock. @throws RequestError BAD_ARGUMENT */
export function lockMsOf(given: unknown): number {
  return between(TTL_MS_MIN, RENEWABLE_MS_MAX, 'ttlMs of hold', given, LOCK_RANGE);
}

/**
 * Returns the index for `get`. A text that is no number is probably a key.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function askedIndexOf(given: unknown): number {
  if (typeof given === 'string' && Number.isNaN(Number(given)))
    throw badArgument('index must be a whole number, not a string: to read by key, use latest(key)');
  return wholeNumber('index', given);
}

/** Whether a value is a Date. `instanceof` would miss a Date of another realm, as in a test runner. */
export function isDate(given: unknown): given is Date {
  return Object.prototype.toString.call(given) === '[object Date]';
}

/**
 * Returns a key or value. An object whose JSON is a text, such as a Date, counts as that text.
 *
 * @throws RequestError
 */
export function textOf(name: 'key' | 'value', given: unknown): string {
  const text = jsonText(given);
  if (text !== null) return text;
  const rule = `the ${name} of a log must be a string`;
  const advice = name === 'value' ? conversionAdvice(given) : null;
  throw advice === null ? wrongType(rule, given) : badArgument(`${rule}, ${advice}`);
}

/**
 * Returns a key that is read. A number, a Buffer and an object with its own `toString` count too.
 *
 * @throws RequestError
 */
export function askedKeyOf(given: unknown): string {
  return jsonText(given) ?? ownText(given) ?? textOf('key', given);
}

/** Checks a key that is read. @throws RequestError BAD_ARGUMENT */
export function checkKey(key: string): void {
  if (key === '' || !key.isWellFormed())
    throw badArgument('a key must not be empty or contain half a surrogate pair');
}

/**
 * The path and query for reading a key. The keys `.` and `..` go in the query, which needs a node of 0.9.0.
 *
 * @param historyQuery for the key's history; left out for its last log
 * @throws RequestError BAD_ARGUMENT
 */
export function keyPathOf(given: unknown, historyQuery?: string): string {
  const key = askedKeyOf(given);
  checkKey(key);
  const isHistory = historyQuery !== undefined;
  if (key === '.' || key === '..') return `/v1/key${isHistory ? `/log?${historyQuery}&` : '?'}key=${key}`;
  return `/v1/keys/${encodeURIComponent(key)}${isHistory ? `/log?${historyQuery}` : ''}`;
}

function jsonText(given: unknown): string | null {
  if (typeof given === 'string') return given;
  if (given instanceof String) return String(given);
  const json = (given as { toJSON?: () => unknown } | null | undefined)?.toJSON?.();
  return typeof json === 'string' ? json : null;
}

/**
 * The text that a value stands for. A plain object and a list have none: their strings would name a key by
 * accident.
 */
function ownText(given: unknown): string | null {
  if (typeof given === 'string' || typeof given === 'number' || typeof given === 'bigint')
    return String(given);
  if (typeof given !== 'object' || given === null || Array.isArray(given)) return null;
  const { toString } = given as { toString?: unknown };
  if (typeof toString !== 'function' || toString === Uint8Array.prototype.toString) return null;
  const text = String(toString.call(given));
  return text === Object.prototype.toString.call(given) ? null : text;
}

/**
 * Returns a text that a header can hold, without white space at its ends.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function headerText(name: string, given: unknown): string {
  const text = String(given).trim();
  if (!isAscii(text))
    throw badArgument(`${name} contains a line break or another character that is not allowed`);
  return text;
}

/**
 * Returns an idempotency key. It must identify the same append whether it is sent in a header or in a line of
 * NDJSON.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function idempotencyKeyOf(given: unknown): string {
  if (typeof given !== 'string')
    throw wrongType('idempotencyKey must be a string, such as String(row.id)', given);
  const isLong =
    3 * given.length > IDEMPOTENCY_KEY_BYTES_MAX &&
    new TextEncoder().encode(given).length > IDEMPOTENCY_KEY_BYTES_MAX;
  if (given === '' || isLong || /^ | $|[\p{Cc}\p{Surrogate}]/u.test(given))
    throw badArgument(
      `idempotencyKey must have 1 to ${IDEMPOTENCY_KEY_BYTES_MAX} bytes of UTF-8, no control character, and no space at its ends`,
    );
  return given;
}

/** Returns the identity of a cluster; null if none is given. @throws RequestError BAD_ARGUMENT */
export function identityOf(given: unknown): string | null {
  if (given == null) return null;
  if (typeof given === 'string' && IDENTITY.test(given)) return given;
  throw badArgument('identity must be a cluster’s identity, as clusterIdentity() returns it');
}

/** Returns an upper bound from `min` on; Infinity if none is given. @throws RequestError BAD_ARGUMENT */
export function boundOf(name: string, given: unknown, min = 0): number {
  if (given == null || given === Infinity) return Infinity;
  return between(min, Infinity, name, given, `of at least ${min}`);
}

/**
 * The error for an argument that breaks a rule. The message quotes only numbers, since other values may be
 * confidential.
 */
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
