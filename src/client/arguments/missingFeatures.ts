/**
 * Options of other stores, for features that this one lacks or has under another name. The refusal of each
 * says what to use instead.
 */

/** Advice by an option's name, in lower case and without `_` and `-`. */
export type MissingFeatures = ReadonlyMap<string, string>;

const EXPIRY =
  'ttl ttlSeconds ex px exat pxat lease expire expires expiry expireIn expiresIn expireAt expiresAt expiration expirationTtl';
const KEEP_TTL = 'keepTtl preserveTtl retainTtl keepExpiry preserveExpiry ignoreLease';
const IF_ABSENT = 'nx ifNotExists ifAbsent onlyIfNew ifNoneMatch';
const IF_UNCHANGED =
  'cas xx ifExists ifMatch previousSeq prevIndex prevValue expectedRevision expectedVersion';

const GIVE_TTL = 'to let a pair expire, give its put ttlMs, a number of ms';
const REPEAT_TTL = 'a put without ttlMs makes the pair permanent, so give ttlMs to each put';

const LOCKS = { 'lock holding': 'to write under a lock, use transaction(fn, { holding: lock })' };

export const OF_PAIR_WRITES = featuresOf({
  ...LOCKS,
  [KEEP_TTL]: REPEAT_TTL,
  [EXPIRY]: GIVE_TTL,
  [IF_ABSENT]: 'to write only if there is no pair, pass ifIndex: 0',
  [IF_UNCHANGED]: 'to write only if the pair exists and is unchanged, pass its index as ifIndex',
  ifIdentity: 'to write only in the cluster that ifIndex is of, pass identity',
});

export const OF_CONNECT = featuresOf({
  'prefix keyPrefix': 'give whole keys to each call, and the prefix to kv, or to a reader as keyPrefix',
});

export const OF_APPENDS = featuresOf({
  ...LOCKS,
  session: 'give it to connect',
  [EXPIRY]: 'only a pair can expire, but trim and settings.retain remove the oldest logs',
  [IF_ABSENT]: 'to append only if the key has no log, pass ifKeyLast: 0',
  [IF_UNCHANGED]: 'to append only if the key is unchanged, pass the index of its last log as ifKeyLast',
});

export const OF_BATCHES = featuresOf({
  [KEEP_TTL]: REPEAT_TTL,
  'atomic transaction':
    'it stops at the first failure and keeps the earlier logs, so write what belongs together in a transaction',
});

export const OF_TRANSACTIONS = featuresOf({
  lock: 'write holding',
  'idempotencyKey nonce since ifLast ifKeyLast ifIndex identity':
    'its reads are its conditions; to act once across restarts, read and put a pair in it',
  [KEEP_TTL]: REPEAT_TTL,
  [`ttlMs ${EXPIRY}`]: GIVE_TTL,
});

export const OF_READERS = featuresOf({
  prefix: 'write keyPrefix',
  'group groupId consumerGroup':
    'each reader gets all logs; to divide events among processes, use consume with shared: true',
});

export const OF_ERASE = featuresOf({ prefix: 'write keyPrefix' });

const OF_CONSUMERS = {
  'key prefix topic topics subject subjects filterSubject keys':
    'a consumer gets the events of all keys unless you pass keyPrefix',
  filter: 'select keys with keyPrefix, and let the handler return for other events',
  'delay delayMs minAge': 'to let each event wait, pass minAgeMs; to let one wait, throw RetryLater',
  'attempts retries maxRetries retryLimit maxDeliver deadLetter':
    'after maxAttempts, or GiveUp, an event is dead, and the consumer lists it',
  'signal deadline timeout': 'timeoutMs limits a call, and stop() ends a consumer',
  'group groupId partitions workers': 'with shared: true, all instances of a name work',
  fromBeginning: "a new consumer begins at the first log, unless you pass from, such as from: 'end'",
};

export const OF_CONSUME = featuresOf({
  ...OF_CONSUMERS,
  'batch batchSize maxEvents eachBatch': 'for many events in one call, use consumeBatches',
});

export const OF_CONSUME_BATCHES = featuresOf({
  ...OF_CONSUMERS,
  'batch batchSize maxMessages': 'maxEvents limits a batch',
  concurrency: 'one batch of up to maxEvents runs at a time',
});

/** @param adviceByNames each key has names with spaces between them */
function featuresOf(adviceByNames: Readonly<Record<string, string>>): MissingFeatures {
  return new Map(
    Object.entries(adviceByNames).flatMap(([names, advice]) =>
      names.split(' ').map((name) => [name.toLowerCase(), advice] as const),
    ),
  );
}
