/** Checks an object of options. An option that would be ignored is refused, since its caller relies on it. */
import { badArgument, type RequestError } from '../../shared/requestErrors';
import { msOf, wrongType, isDate } from './checkArguments';
import {
  OF_APPENDS,
  OF_BATCHES,
  OF_CONNECT,
  OF_CONSUME,
  OF_CONSUME_BATCHES,
  OF_ERASE,
  OF_PAIR_WRITES,
  OF_READERS,
  OF_TRANSACTIONS,
  type MissingFeatures,
} from './missingFeatures';

const REQUEST = ['signal', 'deadline'];
const CONDITIONS = ['ifLast', 'ifKeyLast'];
const KEYS = ['key', 'keyPrefix'];
const NAME = ['idempotencyKey', 'nonce', 'since'];
const OF_PAIRS = ['kv', 'ifIndex', 'identity', 'ttlMs'];
const OF_FOLLOW = [...REQUEST, ...KEYS, 'from', 'identity'];
const OF_SCAN = [...REQUEST, ...KEYS, 'from', 'to', 'identity'];
const OF_HANDLING = [
  ...['keyPrefix', 'order', 'from', 'codec', 'source', 'minAgeMs', 'timeoutMs', 'retryMs', 'ttlMs'],
  ...['maxAttempts', 'shared', 'onInvalid', 'onError', 'onTrouble'],
];

/** The options of other writes, which a row must not have. */
const OF_WRITES = [...REQUEST, ...CONDITIONS, ...OF_PAIRS, 'session', 'holding', 'minAgeMs'];

/**
 * The conditions, locks and filters, each with a way to mean none. One that is undefined or null is a slip.
 */
const GUARDS: ReadonlyMap<string, string> = new Map([
  ['ifLast', 'give 0 for an empty log'],
  ['ifKeyLast', 'give 0 for a key without logs'],
  ['ifIndex', 'give 0 for a missing pair, as in pair?.index ?? 0'],
  ['holding', 'give the result of hold'],
  ['key', 'give a key'],
  ['keyPrefix', "give '' for all keys"],
  ['name', 'give a name'],
  ['index', 'give the index of a dead event'],
  ['only', 'give a list of indexes'],
]);

interface CallOptions {
  readonly own: readonly string[];
  readonly missing?: MissingFeatures;
  /** Set if the object may be a row of the program, with further fields. */
  readonly isRow?: boolean;
}

const OPTIONS = {
  connect: {
    own: ['endpoints', 'token', 'session', 'deadline', 'idle', 'underWay', 'fetch', 'trimmedAsMissing'],
    missing: OF_CONNECT,
  },
  append: { own: [...REQUEST, ...CONDITIONS, ...NAME], missing: OF_APPENDS },
  appendMany: { own: [...REQUEST, 'since'], missing: OF_BATCHES },
  'a log of appendMany': { own: ['key', 'value', ...CONDITIONS, ...NAME], missing: OF_APPENDS, isRow: true },
  'a put or delete of appendMany': {
    own: ['key', 'value', ...OF_PAIRS, ...NAME],
    missing: OF_PAIR_WRITES,
    isRow: true,
  },
  transaction: { own: [...REQUEST, 'holding'], missing: OF_TRANSACTIONS },
  put: { own: [...REQUEST, 'ifIndex', 'identity', 'ttlMs', ...NAME], missing: OF_PAIR_WRITES },
  delete: { own: [...REQUEST, 'ifIndex', 'identity', ...NAME], missing: OF_PAIR_WRITES },
  hold: { own: ['ttlMs', ...REQUEST] },
  keepHolding: { own: ['ttlMs', 'signal', 'graceMs', 'onError'] },
  consume: { own: [...OF_HANDLING, 'concurrency'], missing: OF_CONSUME },
  consumeBatches: { own: [...OF_HANDLING, 'maxEvents'], missing: OF_CONSUME_BATCHES },
  RetryLater: { own: ['allKeys'] },
  stop: { own: ['deadline'] },
  handled: { own: REQUEST },
  listConsumers: { own: [...REQUEST, 'name', 'after'] },
  retryConsumer: { own: [...REQUEST, 'index', 'dead'] },
  skipEvent: { own: REQUEST },
  skipFailingEvents: { own: [...REQUEST, 'only'] },
  skipDeadEvents: { own: [...REQUEST, 'only'] },
  skipTrimmedEvents: { own: REQUEST },
  resetConsumer: { own: [...REQUEST, 'from'] },
  removeConsumer: { own: REQUEST },
  pauseConsumer: { own: REQUEST },
  resumeConsumer: { own: REQUEST },
  list: { own: [...REQUEST, 'after', 'limit', 'onInvalid'] },
  watch: { own: [...REQUEST, 'key', 'onInvalid'] },
  get: { own: REQUEST },
  latest: { own: REQUEST },
  history: { own: [...REQUEST, 'limit', 'before'] },
  entries: { own: [...REQUEST, ...KEYS, 'from', 'to', 'limit', 'identity', 'wait'], missing: OF_READERS },
  follow: { own: OF_FOLLOW, missing: OF_READERS },
  scan: { own: OF_SCAN, missing: OF_READERS },
  'follow of events': { own: [...OF_FOLLOW, 'onInvalid'], missing: OF_READERS },
  'scan of events': { own: [...OF_SCAN, 'onInvalid'], missing: OF_READERS },
  trim: { own: [...REQUEST, 'force'] },
  erase: { own: [...REQUEST, ...KEYS], missing: OF_ERASE },
  info: { own: REQUEST },
  clusterIdentity: { own: REQUEST },
  since: { own: REQUEST },
} satisfies Record<string, CallOptions>;

export type Call = keyof typeof OPTIONS;

/** The options with a simple type. The others are checked where they are converted. */
const TYPES: ReadonlyMap<string, 'boolean' | 'function'> = new Map([
  ...['force', 'allKeys', 'shared', 'dead', 'trimmedAsMissing'].map((name) => [name, 'boolean'] as const),
  ...['fetch', 'onError', 'onTrouble', 'onInvalid'].map((name) => [name, 'function'] as const),
]);

/** @throws RequestError BAD_ARGUMENT */
export function checkOptions(call: Call, options: unknown): void {
  const { own }: CallOptions = OPTIONS[call];
  if (typeof options !== 'object' || options === null) {
    if (meansNone(call, options)) return;
    const place = call === 'hold' || call === 'keepHolding' ? ' after the key and the value' : '';
    throw wrongType(`${call} takes an object with { ${own.join(', ')} }${place}`, options);
  }
  if (Symbol.iterator in options) throw badArgument(`${call} takes an object of options, not a list`);
  if (typeof (options as { then?: unknown }).then === 'function')
    throw badArgument(`${call} takes an object of options, not a promise: await it`);
  if (isDate(options)) throw badArgument(`${call} takes an object of options, not a Date`);
  const fields = options as Record<string, unknown>;
  for (const name in fields) {
    const value = fields[name];
    if (!own.includes(name)) checkOtherField(call, name, fields);
    else if (value == null && GUARDS.has(name)) throw vanished(call, name, value);
    else if (value !== undefined) checkValue(name, value);
  }
}

/** The error for a condition, a lock or a filter that is undefined or null. */
function vanished(call: Call, name: string, value: unknown): RequestError {
  if (call === 'erase')
    return badArgument(`${name} of erase is ${String(value)}: give a text, or leave it out`);
  return badArgument(
    `${name} of ${call} is ${String(value)}: ${GUARDS.get(name) ?? ''}, or leave it out on purpose`,
  );
}

function checkValue(name: string, value: unknown): void {
  if (name === 'deadline') msOf(value);
  if (value === null) return;
  if (name === 'signal' && !isSignal(value)) throw wrongType('signal must be an AbortSignal', value);
  const type = TYPES.get(name);
  if (type !== undefined && typeof value !== type)
    throw wrongType(`${name} must be ${type === 'boolean' ? 'true or false' : 'a function'}`, value);
}

function checkOtherField(call: Call, name: string, fields: Record<string, unknown>): void {
  const { own, missing, isRow = false }: CallOptions = OPTIONS[call];
  if (fields[name] == null && (isRow || !GUARDS.has(name))) return;
  const meant = own.find((known) => !(known in fields) && isMisspelt(name, known));
  const advice = meant === undefined ? missing?.get(plainName(name)) : `write ${meant}`;
  if (isRow && advice === undefined && !OF_WRITES.includes(name) && !/^if[A-Z_]/.test(name)) return;
  throw badArgument(`${name} is not an option of ${call}: ${advice ?? `it takes ${own.join(', ')}`}`);
}

function isSignal(value: unknown): boolean {
  const signal = value as Partial<AbortSignal>;
  return typeof signal.addEventListener === 'function' && typeof signal.removeEventListener === 'function';
}

/**
 * Whether a value that is not an object counts as "no options". `cond && { … }` may be false, 0 or ''.
 * `Array.map` passes an index to a function like `get`, where it cannot have a meaning.
 */
function meansNone(call: Call, options: unknown): boolean {
  if (call === 'connect' || call === 'hold' || call === 'a log of appendMany' || options === null)
    return false;
  // `put(key, value, 0)` is meant as a condition.
  if (call === 'put' || call === 'delete') return options === false;
  if (call === 'get' || call === 'latest') return true;
  return options === false || options === 0 || options === '';
}

function plainName(name: string): string {
  return name.toLowerCase().replace(/[-_]/g, '');
}

/**
 * Whether two names differ only by case, by `_` and `-`, and by one letter that is wrong, missing, extra or
 * swapped.
 */
function isMisspelt(name: string, known: string): boolean {
  // Too many words differ from these two by one letter, such as `ts` and `top`.
  if (known === 'to' || known === 'kv') return false;
  const one = plainName(name);
  const other = known.toLowerCase();
  let at = 0;
  while (at < one.length && one[at] === other[at]) at++;
  const restsAgree = (skipOne: number, skipOther: number): boolean =>
    one.slice(at + skipOne) === other.slice(at + skipOther);
  const isSwapped = one[at] === other[at + 1] && one[at + 1] === other[at] && restsAgree(2, 2);
  return restsAgree(1, 1) || restsAgree(1, 0) || restsAgree(0, 1) || isSwapped;
}
