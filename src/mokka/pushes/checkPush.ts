/** Checks and parses the arguments of `push`. */
import { conversionAdvice } from '../../shared/conversionAdvice';
import { isTtl, TTL_MS_MIN } from '../../shared/limits';
import { SESSION } from '../../entry/payload';
import { IDENTITY_BYTES } from '../../entry/LogPoint';
import { badArgument, RequestError } from '../../shared/requestErrors';
import { isEntryNumber } from '../messages/shapes';

/** Those after the first row are for puts, deletes and transactions. */
const PUSH_OPTIONS: ReadonlySet<string> = new Set([
  ...['session', 'deadline', 'since', 'ifLast', 'ifKeyLast'],
  ...['kv', 'ifIndex', 'ifPresent', 'identity', 'ttlMs', 'nonce'],
]);

/**
 * Checks the types of the arguments of `push`, for programs in plain JavaScript or with casts. Their contents
 * are checked by payloadBytes.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function checkPush(key: unknown, value: unknown, options: unknown): void {
  if (typeof key !== 'string') throw wrongArgument('a key must be a string', key);
  if (!isObject(value) || typeof value['value'] !== 'string') throw badValue(value);
  if (value['nonce'] !== undefined && typeof value['nonce'] !== 'number')
    throw wrongArgument('a nonce must be a whole number from 0 to 2^53 - 1', value['nonce']);
  if (!isObject(options))
    throw wrongArgument(
      'the options of push are { session?, deadline?, since?, ifLast?, ifKeyLast? }',
      options,
    );
  checkCondition(options);
  if (options['kv'] !== undefined) checkPairWrite(value['value'], options);
  const { session, deadline, since } = options;
  if (session !== undefined && !(typeof session === 'string' && SESSION.test(session)))
    throw wrongArgument('a session must be a string of 16 hex digits (0-9, a-f)', session);
  if (deadline !== undefined && (typeof deadline !== 'number' || !(deadline >= 0)))
    throw wrongArgument('a deadline must be a number of ms from 0, or Infinity', deadline);
  if (since !== undefined && typeof since !== 'string')
    throw wrongArgument('since must be a string from logApi.since', since);
  if (since !== undefined && session === undefined) throw wrongArgument('since needs a session', session);
}

function badValue(given: unknown): RequestError {
  const rule = 'push takes its value as { value: string, nonce?: number }';
  if (!isObject(given)) return wrongArgument(rule, given);
  const value = 'value' in given ? given['value'] : given;
  const advice = conversionAdvice(value);
  const inner = `${rule}; value must be a string`;
  return advice === null ? wrongArgument(inner, value) : badArgument(`${inner}, ${advice}`);
}

function checkCondition(options: Record<string, unknown>): void {
  const { ifLast, ifKeyLast } = options;
  for (const name in options)
    if (!PUSH_OPTIONS.has(name) && options[name] != null)
      throw badArgument(
        `${name} is not an option of push: it takes session, deadline, since, ifLast, ifKeyLast`,
      );
  if ('ifLast' in options && !isEntryNumber(ifLast))
    throw wrongArgument('ifLast must be the index of a log, 0 for none', ifLast);
  if ('ifKeyLast' in options && !isEntryNumber(ifKeyLast))
    throw wrongArgument('ifKeyLast must be the index of a log, 0 for none', ifKeyLast);
  if (ifLast !== undefined && ifKeyLast !== undefined)
    throw badArgument('give ifLast or ifKeyLast, not both');
}

function checkPairWrite(
  value: string,
  { kv, ifIndex, ifLast, ifKeyLast, ttlMs }: Record<string, unknown>,
): void {
  if (kv !== 'put' && kv !== 'delete') throw badArgument('kv must be "put" or "delete"');
  if (kv === 'delete' && value !== '') throw badArgument('a delete has no value: leave it empty');
  if (ifLast !== undefined || ifKeyLast !== undefined)
    throw badArgument(`a ${kv} takes ifIndex, and no other condition`);
  if (ifIndex !== undefined && !isEntryNumber(ifIndex))
    throw wrongArgument('ifIndex must be the index of a pair, 0 for none', ifIndex);
  if (ttlMs === undefined) return;
  if (kv === 'delete') throw badArgument('a delete takes no ttlMs: leave it out');
  if (!isTtl(ttlMs))
    throw wrongArgument(`ttlMs must be a whole number of ms from ${TTL_MS_MIN} to ten years`, ttlMs);
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}

/**
 * Makes a BAD_ARGUMENT error. Its message contains the wrong value only if that is a number. Otherwise it
 * names the type, since the value may be large or confidential.
 */
export function wrongArgument(rule: string, given: unknown): RequestError {
  const type = given === null ? 'null' : typeof given === 'object' ? 'an object' : typeof given;
  const what = typeof given === 'number' ? String(given) : type;
  return badArgument(`${rule}, not ${what}`);
}

/** An index in the log of one cluster. All entries up to it are committed. */
export interface Since {
  /** The cluster's identity, 32 hex digits. */
  readonly identity: string;
  readonly index: number;
}

const SINCE = new RegExp(`^([0-9a-f]{${2 * IDENTITY_BYTES}})-(0|[1-9][0-9]{0,15})$`);

/** Formats a `since` as the text that callers keep and pass to a later push. */
export function formatSince({ identity, index }: Since): string {
  return `${identity}-${index}`;
}

/** Caches the last result of {@link parseSince}, because the pushes of a batch have the same `since`. */
let last: { readonly text: string; readonly since: Since } | null = null;

/** @throws RequestError BAD_ARGUMENT */
export function parseSince(text: string): Since {
  if (text === last?.text) return last.since;
  const [, identity, digits] = SINCE.exec(text) ?? [];
  const index = Number(digits);
  if (identity === undefined || !isEntryNumber(index))
    throw badArgument(
      'since is malformed: pass the exact text from await log.since(), the header Mokka-Since, or logApi.since',
    );
  last = { text, since: { identity, index } };
  return last.since;
}
