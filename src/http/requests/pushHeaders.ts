/** Reads the headers of an append: the id that makes a retry safe, the conditions, and the preferences. */
import type { IncomingHttpHeaders } from 'node:http';
import { IDEMPOTENCY_KEY_BYTES_MAX } from '../../shared/limits';
import { SESSION, readSession, SESSION_BYTES } from '../../entry/payload';
import { sha256OfText } from '../../entry/sha256';
import { badArgument, UnknownFieldsError } from '../../shared/requestErrors';
import type { Conditions, PushOptions, TransactionLog } from '../../api';
import { identitySchema, isWholeNumber } from '../contract/schemas';
import type { Incoming } from '../answers/messages';
import { isEarlierClient } from './earlierClient';

/** Identifies the push of a request, and holds its conditions. */
export interface PushName {
  /** The push's nonce; undefined: the node picks one. */
  readonly nonce: number | undefined;
  readonly options: PushOptions;
}

/** The headers that identify a push or set conditions for it. */
export const PUSH_HEADERS = [
  'mokka-session',
  'mokka-nonce',
  'mokka-since',
  'mokka-if-last',
  'mokka-if-key-last',
  'idempotency-key',
  'mokka-if-index',
  'mokka-if-identity',
] as const;

/** The values that identify a push and its conditions, from headers or from a line of NDJSON. */
export interface PushFields {
  /** The idempotency key as Node.js reads a header: one character for each byte. */
  readonly idempotencyKey?: string | undefined;
  readonly session?: string | undefined;
  readonly nonce?: number | undefined;
  readonly since?: string | undefined;
  readonly ifLast?: number | undefined;
  readonly ifKeyLast?: number | undefined;
  readonly ifIndex?: number | undefined;
}

/**
 * Returns the headers of a request, with any repeated header of the push reduced to one value. Node joins
 * repeated values with a comma, which would identify another push.
 *
 * @throws RequestError BAD_ARGUMENT when the values differ
 */
export function withoutRepeats(incoming: Incoming): IncomingHttpHeaders {
  let { headers } = incoming;
  for (const name of PUSH_HEADERS) {
    if (headers[name]?.includes(',') !== true) continue;
    const [value, ...others] = new Set(incoming.headersDistinct[name]);
    if (others.length > 0)
      throw badArgument(`the header ${name} was sent twice, with different values: send it once`);
    headers = { ...headers, [name]: value };
  }
  return headers;
}

/**
 * Matches the name of a header or parameter that begins as a condition does, as in `If-Index` or `ifIndex`.
 */
const CONDITION = /^([xX][-_])?([mM]okka[-_]?)?[iI]f([-_A-Z]|$)/;

/**
 * Matches the further names that are meant as a push's condition or id. Remove hyphens and underscores first.
 */
const OF_A_PUSH =
  /^x?(mokka)?(if(key|last|index|identity|match|no|exists)|idempotencykey$)|^x?mokka(session|nonce|since|(key)?last)$/i;

/** These conditions are only about reads, and a write must ignore them (RFC 9110, 13.1). */
const OF_READS = ['if-modified-since', 'if-range'];

function isOfAPush(name: string): boolean {
  return CONDITION.test(name) || OF_A_PUSH.test(name.replace(/[-_]/g, ''));
}

/**
 * Refuses a condition or id of a write that its route would ignore, in a header or in the query. Other
 * headers and parameters are the caller's own.
 *
 * @param applied the headers that the route describes
 * @throws RequestError BAD_ARGUMENT
 */
export function refuseIgnored(
  { headers }: Incoming,
  query: Readonly<Record<string, string>>,
  applied: Readonly<Record<string, string>> = {},
): void {
  const ours: readonly string[] = PUSH_HEADERS;
  const isKnown = (name: string): boolean =>
    ours.includes(name) ? 'Idempotency-Key' in applied || !CONDITION.test(name) : OF_READS.includes(name);
  const isApplied = (name: string): boolean =>
    Object.keys(applied).some((each) => each.toLowerCase() === name);
  const header = Object.keys(headers).find(
    (name) => /if|mokka|idem/.test(name) && !isKnown(name) && isOfAPush(name) && !isApplied(name),
  );
  const name = header ?? ignoredParameter(query);
  if (name === undefined) return;
  const kind = header === undefined ? 'query parameter' : 'header';
  const taken = Object.keys(applied).filter(isOfAPush);
  throw new UnknownFieldsError([name], {
    cause: `the ${kind} ${name} is not supported here`,
    outcome: 'nothing was stored',
    advice: taken.length === 0 ? 'leave it out' : `use the headers ${taken.join(', ')}`,
  });
}

/**
 * The query parameter that is meant as a push's condition or id, if there is one. Callers often have a
 * `session` of their own. So that parameter counts only if it has 16 hex digits, and comes with a nonce.
 */
function ignoredParameter(query: Readonly<Record<string, string>>): string | undefined {
  const names = Object.keys(query);
  const namesPush =
    names.some((name) => /^nonce$/i.test(name)) &&
    names.some((name) => /^session$/i.test(name) && SESSION.test(query[name]?.toLowerCase() ?? ''));
  return namesPush ? 'session' : names.find(isOfAPush);
}

/** Identifies the push of a request by its headers. @throws RequestError BAD_ARGUMENT */
export function pushNameOf(headers: IncomingHttpHeaders): PushName {
  const [session, nonce, since, ifLast, ifKeyLast, idempotencyKey, ifIndex, identity] = PUSH_HEADERS.map(
    (name) => headerOf(headers, name),
  );
  const name = namedBy({
    idempotencyKey,
    session,
    nonce: numberOf('Mokka-Nonce', nonce),
    since,
    ifLast: numberOf('Mokka-If-Last', ifLast),
    ifKeyLast: numberOf('Mokka-If-Key-Last', ifKeyLast),
    ifIndex: numberOf('Mokka-If-Index', ifIndex),
  });
  if (identity === undefined) return name;
  if (!identitySchema.safeParse(identity).success)
    throw badArgument('Mokka-If-Identity must be 32 hex digits, as the identity in /v1/info');
  return { ...name, options: { ...name.options, identity } };
}

/**
 * Identifies the push of a line of NDJSON.
 *
 * @param shared defaults from the request's headers: the session for lines with a nonce, and the `since` for
 * lines with an id
 * @throws RequestError BAD_ARGUMENT
 */
export function lineNameOf(line: PushFields, shared: Pick<PushFields, 'session' | 'since'>): PushName {
  const { idempotencyKey: key, nonce, ifLast, ifKeyLast, ifIndex } = line;
  const session = line.session ?? (nonce === undefined ? undefined : shared.session);
  const since = line.since ?? ((session ?? key) === undefined ? undefined : shared.since);
  // Convert the key to the form in which a header arrives, so that it identifies the same push in a line as
  // in a header.
  const idempotencyKey = key === undefined ? undefined : Buffer.from(key).toString('latin1');
  return namedBy({ idempotencyKey, session, nonce, since, ifLast, ifKeyLast, ifIndex });
}

/**
 * Adds `kv`, `ttlMs` and `identity` of a put or delete to the options of its push.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function markedAs(
  { kv, ttlMs, identity }: Pick<TransactionLog, 'kv' | 'ttlMs'> & Pick<Conditions, 'identity'>,
  options: PushOptions,
): PushOptions {
  if (ttlMs !== undefined && kv !== 'put')
    throw badArgument({
      cause: 'ttlMs is only for a put',
      outcome: 'nothing was stored',
      advice: 'send "kv":"put", or leave it out',
    });
  if (kv === undefined) {
    if ((identity ?? options.identity) !== undefined)
      throw badArgument({
        cause: 'identity (the header mokka-if-identity) is only for a put or a delete',
        outcome: 'nothing was stored',
        advice: 'leave it out',
      });
    if (options.ifIndex === undefined) return options;
    throw badArgument({
      cause: 'ifIndex (the header mokka-if-index) is only for a put or a delete',
      outcome: 'nothing was stored',
      advice: 'use mokka-if-last or mokka-if-key-last',
    });
  }
  if (identity !== undefined) Object.assign(options, { identity });
  return Object.assign(options, ttlMs === undefined ? { kv } : { kv, ttlMs });
}

function namedBy({
  idempotencyKey,
  session,
  nonce,
  since,
  ifLast,
  ifKeyLast,
  ifIndex,
}: PushFields): PushName {
  const options: { -readonly [Name in keyof PushOptions]: PushOptions[Name] } = {};
  if (ifLast !== undefined) options.ifLast = ifLast;
  if (ifKeyLast !== undefined) options.ifKeyLast = ifKeyLast;
  if (ifIndex !== undefined) options.ifIndex = ifIndex;
  if (since !== undefined) options.since = since;
  if (idempotencyKey !== undefined) {
    if (session !== undefined || nonce !== undefined)
      throw badArgument('send either an Idempotency-Key, or Mokka-Session and Mokka-Nonce, not both');
    options.session = sessionOf(idempotencyKey);
    return { nonce: 0, options };
  }
  if (session === undefined) {
    if (nonce !== undefined) throw badArgument('a nonce (Mokka-Nonce) needs its session (Mokka-Session)');
    if (since !== undefined)
      throw badArgument('since (Mokka-Since) needs a session (Mokka-Session), or an Idempotency-Key');
    return { nonce, options };
  }
  if (!SESSION.test(session))
    throw badArgument('a session (Mokka-Session) must be 16 hex digits, 0-9 and a-f');
  if (nonce === undefined)
    throw badArgument('a session (Mokka-Session) needs a nonce (Mokka-Nonce) for each append');
  options.session = session;
  return { nonce, options };
}

const sessionBytes = Buffer.alloc(SESSION_BYTES);

/**
 * Derives a session from an idempotency key, so that each key has its own session. The IETF's draft puts the
 * key in quotes, which are not part of it.
 */
function sessionOf(idempotencyKey: string): string {
  const key = /^"(.*)"$/.exec(idempotencyKey)?.[1] ?? idempotencyKey;
  if (key === '' || key.length > IDEMPOTENCY_KEY_BYTES_MAX)
    throw badArgument(`an Idempotency-Key must have 1 to ${IDEMPOTENCY_KEY_BYTES_MAX} bytes`);
  // A slice of the hex digits would be slow as the key of a Map.
  sessionBytes.write(sha256OfText(`idempotency-key:${key}`), 'hex');
  return readSession(sessionBytes, 0);
}

export function headerOf(headers: IncomingHttpHeaders, name: string): string | undefined {
  const value = headers[name];
  if (Array.isArray(value)) throw badArgument(`the header ${name} was sent twice: send it once`);
  return value;
}

function numberOf(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (!isWholeNumber(text)) throw badArgument(`${name} must be a whole number from 0 to 2^53 - 1`);
  return Number(text);
}

/**
 * The preferences of an append that the node applies (RFC 7240). Others are ignored, as the standard
 * requires.
 */
export interface Preferences {
  /** `return=minimal`: an answer leaves out the key and the value, which the client has. */
  readonly minimal: boolean;
  /** `ordered`: a line is stored only after all earlier lines of its request. */
  readonly ordered: boolean;
  /**
   * `conflicts=skip`, with `ordered`: later lines are still stored after a line whose condition has failed
   * for good.
   */
  readonly skipsConflicts: boolean;
  /**
   * When lines are answered. `early`: while the body arrives. `last`: only after it. `late`: after the body,
   * unless that is very slow. Without a preference, as with `last`.
   */
  readonly answers?: 'early' | 'late' | 'last' | undefined;
}

/** Parses the header Prefer. @param canOrder whether `ordered` can be applied to this request */
export function preferencesOf(headers: IncomingHttpHeaders, canOrder: boolean): Preferences {
  const wanted = String(headers.prefer ?? '')
    .toLowerCase()
    .replace(/["\s]/g, '')
    .split(',')
    .map((preference) => preference.split(';', 1)[0]);
  // A proxy may add `early` to the preference of its client.
  const asked = (['last', 'late', 'early'] as const).find((when) => wanted.includes(`answers=${when}`));
  const ordered = canOrder && wanted.includes('ordered');
  // The client of 0.8.0 asks for nothing in an open request, which it makes only where there is no proxy.
  const answers = asked ?? (ordered && isEarlierClient(headers) ? 'early' : undefined);
  return {
    minimal: wanted.includes('return=minimal'),
    ordered,
    skipsConflicts: ordered && wanted.includes('conflicts=skip'),
    answers,
  };
}

export function appliedHeader(preferences: Preferences): Readonly<Record<string, string>> {
  const { minimal, ordered, skipsConflicts, answers } = preferences;
  const applied = [...(ordered ? ['ordered'] : []), ...(minimal ? ['return=minimal'] : [])];
  if (skipsConflicts) applied.push('conflicts=skip');
  if (answers !== undefined) applied.push(`answers=${answers}`);
  return applied.length === 0 ? {} : { 'preference-applied': applied.join(', ') };
}
