/**
 * Checks the names in an object of options. The object may have other fields too, which are the program's
 * own.
 */
import { badArgument } from '../../shared/requestErrors';
import { isNumber, msOf, wrongType } from './checkArguments';
import { showsLock } from './misplacedLocks';
import {
  OF_APPENDS,
  OF_CONNECT,
  OF_CONSUME,
  OF_CONSUME_BATCHES,
  OF_BATCHES,
  OF_PAIR_WRITES,
  OF_READERS,
  OF_TRANSACTIONS,
  type MissingFeatures,
} from './missingFeatures';
import { warnOnce } from './warnOnce';

const REQUEST = ['signal', 'deadline'];
const CONDITIONS = ['ifLast', 'ifKeyLast'];
const KEYS = ['key', 'keyPrefix'];
const NAME = ['idempotencyKey', 'nonce', 'since'];
const OF_PAIRS = ['kv', 'ifIndex', 'ttlMs'];
const PAIR_WRITE = {
  foreign: CONDITIONS,
  doubtful: ['ttlMs', 'identity'],
  missing: OF_PAIR_WRITES,
};
const OF_RANGES = ['keyPrefix', 'prefix', 'from', 'to', 'after', 'before', 'limit', 'identity'];
/** Other libraries have these names for the deadline of a lock. */
const OF_WAITS = ['timeout', 'timeoutMs', 'wait', 'waitMs'];
const OF_CONSUMER = {
  own: [...REQUEST],
  foreign: ['key', 'index', 'indexes', 'order', 'dryRun', ...OF_RANGES],
};
const OF_HANDLING = {
  own: [
    ...['keyPrefix', 'order', 'from', 'codec', 'source', 'minAgeMs', 'timeoutMs', 'retryMs', 'ttlMs'],
    ...['onInvalid', 'onError'],
  ],
  foreign: [...REQUEST, 'key', ...OF_RANGES, ...OF_WAITS, 'graceMs', 'attempts', 'maxAttempts', 'retries'],
  instead:
    'keyPrefix selects events, timeoutMs limits a call, stop() ends a consumer, and a handler gives up an event by returning',
};

interface CallOptions {
  readonly own: readonly string[];
  /** Options of other calls, which this one would ignore with a wrong result. */
  readonly foreign?: readonly string[];
  /**
   * Names that get a warning instead of an error. If such a name is also in `own`, this applies to its
   * misspellings. For earlier releases: correct programs have fields of their own with these names.
   */
  readonly doubtful?: readonly string[];
  readonly missing?: MissingFeatures;
  /** Advice for the error message that refuses a `foreign` option. */
  readonly instead?: string;
}

const OPTIONS = {
  connect: {
    own: ['endpoints', 'token', 'session', 'deadline', 'idle', 'underWay', 'fetch', 'trimmedAsMissing'],
    foreign: [...CONDITIONS, 'idempotencyKey'],
    doubtful: ['session'],
    missing: OF_CONNECT,
  },
  append: {
    own: [...REQUEST, ...CONDITIONS, ...NAME],
    doubtful: ['identity', ...OF_PAIRS],
    missing: OF_APPENDS,
  },
  appendMany: {
    own: [...REQUEST, 'since'],
    foreign: [...CONDITIONS, 'idempotencyKey', 'nonce', 'session', 'identity'],
    doubtful: ['ttlMs'],
    missing: OF_BATCHES,
  },
  'a log of appendMany': {
    own: ['key', 'value', ...CONDITIONS, ...NAME],
    doubtful: OF_PAIRS,
    missing: OF_APPENDS,
  },
  'a put or delete of appendMany': {
    ...PAIR_WRITE,
    own: ['key', 'value', ...OF_PAIRS, 'identity', ...NAME],
  },
  transaction: {
    own: [...REQUEST, 'holding'],
    foreign: [...NAME, ...CONDITIONS, 'ifIndex', 'identity'],
    instead: 'its reads are its conditions; to act once across restarts, read and put a pair in it',
    missing: OF_TRANSACTIONS,
  },
  put: { ...PAIR_WRITE, own: [...REQUEST, 'ifIndex', 'identity', 'ttlMs', ...NAME] },
  delete: { ...PAIR_WRITE, own: [...REQUEST, 'ifIndex', 'identity', ...NAME] },
  hold: { own: ['ttlMs', ...REQUEST], foreign: [...NAME, ...CONDITIONS, 'ifIndex', 'identity', ...OF_WAITS] },
  keepHolding: {
    own: ['ttlMs', 'signal', 'graceMs', 'onError'],
    foreign: [...NAME, ...CONDITIONS, 'ifIndex', 'identity', ...OF_WAITS],
  },
  consume: { ...OF_HANDLING, own: [...OF_HANDLING.own, 'concurrency'], doubtful: ['minAgeMs'] },
  consumeBatches: {
    ...OF_HANDLING,
    own: [...OF_HANDLING.own, 'maxEvents'],
    foreign: [...OF_HANDLING.foreign, 'concurrency'],
    instead: `one batch of up to maxEvents runs at a time, ${OF_HANDLING.instead}`,
  },
  RetryLater: { own: ['allKeys'] },
  stop: { own: ['deadline'], foreign: ['signal', 'graceMs', ...OF_WAITS] },
  handled: { own: [...REQUEST], foreign: OF_WAITS },
  listConsumers: { own: [...REQUEST, 'name'], foreign: OF_RANGES },
  retryConsumer: OF_CONSUMER,
  skipEvent: OF_CONSUMER,
  skipFailingEvents: { ...OF_CONSUMER, own: [...REQUEST, 'only'] },
  skipTrimmedEvents: OF_CONSUMER,
  resetConsumer: { ...OF_CONSUMER, own: [...REQUEST, 'from'] },
  removeConsumer: OF_CONSUMER,
  list: {
    own: [...REQUEST, 'after', 'limit', 'onInvalid'],
    foreign: ['key', ...OF_RANGES],
    doubtful: ['after', 'limit', 'onInvalid'],
  },
  watch: {
    own: [...REQUEST, 'key', 'onInvalid'],
    foreign: OF_RANGES,
    doubtful: ['key', 'onInvalid'],
    missing: OF_READERS,
  },
  get: { own: REQUEST, doubtful: ['identity', 'onInvalid'] },
  latest: { own: REQUEST, foreign: ['before'], doubtful: ['from', 'identity'] },
  history: { own: [...REQUEST, 'limit', 'before'], foreign: ['from'], doubtful: ['identity'] },
  entries: {
    own: [...REQUEST, ...KEYS, 'from', 'to', 'limit', 'identity', 'wait'],
    foreign: ['before'],
    doubtful: ['key', 'wait', 'prefix'],
    missing: OF_READERS,
  },
  follow: {
    own: [...REQUEST, ...KEYS, 'from', 'identity'],
    foreign: ['before'],
    doubtful: ['key', 'limit', 'prefix', 'to'],
    missing: OF_READERS,
  },
  scan: {
    own: [...REQUEST, ...KEYS, 'from', 'to', 'identity'],
    foreign: ['limit', 'before', 'wait', 'prefix'],
    missing: OF_READERS,
  },
  trim: { own: [...REQUEST, 'force'], foreign: CONDITIONS, doubtful: ['identity', 'force'] },
  info: { own: REQUEST },
  clusterIdentity: { own: REQUEST },
  since: { own: REQUEST },
} satisfies Record<string, CallOptions>;

/**
 * The calls that refuse a misplaced lock in their options. A read may get a lock as its options, so that it
 * uses the lock's `signal`.
 */
const WRITES: ReadonlySet<keyof typeof OPTIONS> = new Set([
  'append',
  'appendMany',
  'a log of appendMany',
  'a put or delete of appendMany',
  'transaction',
  'put',
  'delete',
  'trim',
] as const);

const isText = (value: unknown): boolean => typeof value === 'string';

/**
 * Type checks for the options whose names are everyday words. A field with a value of another type is the
 * program's own, as in `sessions: { ttl: 60 }` or `once: true`.
 */
const TAKES: Readonly<Partial<Record<string, (value: unknown) => boolean>>> = {
  from: isNumber,
  to: isNumber,
  before: isNumber,
  limit: isNumber,
  wait: isNumber,
  nonce: isNumber,
  deadline: isNumber,
  idle: isNumber,
  kv: isText,
  token: isText,
  session: isText,
  since: isText,
  identity: isText,
  signal: isSignal,
  fetch: (value) => typeof value === 'function',
};

/**
 * Refuses a misspelt option, and one of another call that would change the result.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function checkOptions(call: keyof typeof OPTIONS, options: unknown): void {
  const { own }: CallOptions = OPTIONS[call];
  if (typeof options !== 'object' || options === null) {
    if (meansNone(call, options)) return;
    throw wrongType(`${call} takes an object with { ${own.join(', ')} }`, options);
  }
  const fields = options as Record<string, unknown>;
  for (const name in fields)
    if (!own.includes(name) && fields[name] != null) checkOtherField(call, name, fields);
  const { signal, deadline } = fields;
  if (own.includes('signal') && signal != null && !isSignal(signal))
    throw wrongType('signal must be an AbortSignal', signal);
  if (own.includes('deadline') && deadline !== undefined) msOf(deadline);
}

/**
 * Checks the options of a consumer, and warns of all others. With an ignored filter, a mailer gets all keys.
 */
export function checkConsumeOptions(call: 'consume' | 'consumeBatches', options: object): void {
  checkOptions(call, options);
  const { own } = OPTIONS[call];
  const missing = call === 'consume' ? OF_CONSUME : OF_CONSUME_BATCHES;
  for (const [name, value] of Object.entries(options)) {
    // `checkOptions` has warned of that misspelling.
    const isReported = !('minAgeMs' in options) && isMisspelt(name, 'minAgeMs');
    if (own.includes(name) || value == null || isReported) continue;
    const ourWay = missing.get(plainName(name)) ?? `it takes ${own.join(', ')}`;
    warnOnce(`${call} ${name}`, `${name} is not an option of ${call}: ${ourWay}`);
  }
}

/**
 * Checks a `session` among an append's options. The client's own session is allowed, since a program may have
 * saved it with the append. Another session with a nonce is refused: here that nonce would identify a
 * different append.
 *
 * @throws RequestError BAD_ARGUMENT
 */
export function checkSession(
  { session, nonce }: { readonly session?: unknown; readonly nonce?: unknown },
  ofClient: string | undefined,
): void {
  if (!isText(session) || session === ofClient) return;
  const message = 'session is not an option of append: give it to connect';
  if (nonce !== undefined) throw badArgument(message);
  warnOnce('append session', message);
}

function checkOtherField(call: keyof typeof OPTIONS, name: string, fields: Record<string, unknown>): void {
  const { own, foreign = [], doubtful = [], missing, instead }: CallOptions = OPTIONS[call];
  checkNoLock(call, name, fields);
  const ourWay = missing?.get(plainName(name));
  if (ourWay !== undefined && fields[name] !== false)
    warnOnce(`${call} ${plainName(name)}`, `${name} is not an option of ${call}: ${ourWay}`);
  const isListed = foreign.includes(name) || doubtful.includes(name);
  const option = isListed ? name : own.find((known) => !(known in fields) && isMisspelt(name, known));
  if (option === undefined || TAKES[option]?.(fields[name]) === false) return;
  const meant = option === 'prefix' && own.includes('keyPrefix') ? 'keyPrefix' : option;
  if (meant !== name && fields[meant] !== undefined) return;
  const otherWay = instead === undefined ? '' : `: ${instead}`;
  const advice = meant === name ? `, which takes ${own.join(', ')}${otherWay}` : `: write ${meant}`;
  const message = `${name} is not an option of ${call}${advice}`;
  if (!doubtful.includes(option)) throw badArgument(message);
  warnOnce(`${call} ${option}`, message);
}

function checkNoLock(call: keyof typeof OPTIONS, name: string, fields: Record<string, unknown>): void {
  const isUnfenced = WRITES.has(call) && (call !== 'transaction' || fields['holding'] === undefined);
  if ((isUnfenced || name === 'holding') && showsLock(name, fields[name]))
    throw badArgument(`${call} would ignore this lock: use transaction(fn, { holding: lock })`);
}

function isSignal(value: unknown): boolean {
  const signal = value as Partial<AbortSignal>;
  return typeof signal.addEventListener === 'function' && typeof signal.removeEventListener === 'function';
}

/**
 * Whether a value that is not an object counts as "no options". `cond && { … }` may be false, 0 or ''.
 * `Array.map` passes an index to a function like `get`, where it cannot have a meaning.
 */
function meansNone(call: keyof typeof OPTIONS, options: unknown): boolean {
  if (call === 'connect' || call === 'hold' || call === 'a log of appendMany' || options === null)
    return false;
  // `put(key, value, 0)` is meant as a condition.
  if (call === 'put' || call === 'delete') return options === false;
  if (call === 'trim' || OPTIONS[call].own === REQUEST) return true;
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
