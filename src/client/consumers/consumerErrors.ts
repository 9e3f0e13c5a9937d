/** The errors of a consumer, each with its way out, and which of them a retry may end. */
import { isTemporary } from '../answers/answers';
import {
  badArgument,
  ForbiddenKeyError,
  RequestError,
  TransactionRefusedError,
  TrimmedError,
} from '../../shared/requestErrors';
import { CONSUMERS_PREFIX, type Control, type RecordFault } from '../../shared/consumers/records';
import type { Settings } from './settings';
import { theConsumer, commandFor, faultAdvice } from '../../shared/consumers/consumerWords';

/** After these errors, and after temporary ones, an instance begins again. */
const RETRYABLE = [
  'STORE_FULL',
  'POSITION_FOREIGN',
  'STALE_NONCE',
  'INTERNAL',
  'LOCK_LOST',
  'CONDITION_FAILED',
];

export function isRetryable(thrown: unknown): boolean {
  return thrown instanceof RequestError && (isTemporary(thrown) || RETRYABLE.includes(thrown.code));
}

/** With these codes a commit is refused for good, and perhaps for what a handler has done. */
const REFUSALS = ['BAD_COMMAND', 'BAD_ARGUMENT', 'TOO_LARGE', 'FORBIDDEN', 'STORE_FULL', 'CONDITION_FAILED'];

/** Whether no try of a commit that has failed with this error can be stored. */
export function isFinalRefusal(thrown: unknown): boolean {
  if (thrown instanceof TransactionRefusedError) return thrown.final;
  return thrown instanceof RequestError && REFUSALS.includes(thrown.code);
}

export function otherOption(
  settings: Settings,
  option: 'keyPrefix' | 'order',
  control: Control,
): RequestError {
  return badArgument(
    `${theConsumer(settings)} has the ${option} ${JSON.stringify(control[option])}, not ${JSON.stringify(settings[option])}: keep that ${option}, or use a new name; or else stop its instances, and run ${commandFor('remove', settings.name)}`,
  );
}

export function unusableRecord(settings: Settings, fault: RecordFault): RequestError {
  return badArgument(`${theConsumer(settings)} cannot go on, because ${faultAdvice(settings.name, fault)}`);
}

export function removed(settings: Settings): RequestError {
  return new RequestError(
    'NOT_FOUND',
    `${theConsumer(settings)} was removed while this instance ran: a new start begins at the option from, or else at the first log`,
  );
}

export function trimmedStart(settings: Settings, from: number, floor: number): TrimmedError {
  return new TrimmedError(
    floor,
    `${theConsumer(settings)} cannot begin at log ${from}, because the logs up to ${floor} are trimmed: give a later from, or none`,
  );
}

export function trimmedEvents(settings: Settings, needed: number, floor: number): TrimmedError {
  return new TrimmedError(
    floor,
    `${theConsumer(settings)} needs the logs from ${needed} on, but those up to ${floor} are trimmed, so events may be lost: to go on without them, run ${commandFor('skip', settings.name, '--trimmed')}`,
  );
}

/** @param key null if this instance has never seen the key */
export function trimmedKey(
  settings: Settings,
  key: string | null,
  index: number,
  floor: number,
): TrimmedError {
  return new TrimmedError(
    floor,
    `${theConsumer(settings)} has stopped ${key === null ? 'a key' : `the key ${JSON.stringify(key)}`}, because its event ${index} was trimmed before it was saved as done; other keys go on: to go on without that event, run ${commandFor('skip', settings.name, '--trimmed')}`,
  );
}

/** Adds the way out to the refusal of a token with prefixes. Returns other errors as they are. */
export function explainForbidden(settings: Settings, thrown: unknown): unknown {
  if (!(thrown instanceof ForbiddenKeyError)) return thrown;
  const { prefixes, message } = thrown;
  const mayReadEvents = prefixes.some((prefix) => settings.keyPrefix.startsWith(prefix));
  const isOfRecord = mayReadEvents || thrown.parts.key?.startsWith(CONSUMERS_PREFIX) === true;
  if (isOfRecord && prefixes.some((prefix) => settings.name.startsWith(prefix))) return thrown;
  const advice = isOfRecord
    ? 'begin its name with one of those prefixes'
    : 'give a keyPrefix within those, or a client that may read the events as source';
  return new ForbiddenKeyError(prefixes, `${message}; for ${theConsumer(settings)}, ${advice}`);
}

/** Replaces the advice of a lost lock, since an instance needs none. Returns other errors as they are. */
export function explainLoss(settings: Settings, cause: unknown): unknown {
  if (!(cause instanceof RequestError && cause.code === 'LOCK_LOST')) return cause;
  return new RequestError('LOCK_LOST', {
    ...cause.parts,
    advice: `the next instance of ${theConsumer(settings)} that gets the lock repeats the events since the last save`,
  });
}

export function callsLate(settings: Settings, ms: number): RequestError {
  return new RequestError(
    'BUSY',
    `${theConsumer(settings)} did not stop within ${ms} ms, so its running calls are aborted, and their events repeated: give stop a longer deadline`,
  );
}

export function callsRunOn(settings: Settings): RequestError {
  return new RequestError(
    'BUSY',
    `an aborted call of ${theConsumer(settings)} still runs, so the next instance waits until the lock expires: let the handler end at its signal`,
  );
}

export function lastSaveLate(settings: Settings): RequestError {
  return new RequestError(
    'UNKNOWN_OUTCOME',
    `no node has confirmed the last save of ${theConsumer(settings)}, so its last events may be repeated`,
  );
}

/** The reason with which the call of a skipped event ends. */
export function skipped(index: number): RequestError {
  return new RequestError('CONDITION_FAILED', {
    cause: `the event ${index} was skipped`,
    outcome: 'nothing was stored through tx',
  });
}

/** Replaces the advice for a transaction beyond its limits, since a handler cannot split its `tx`. */
export function explainTooLarge(cause: RequestError): RequestError {
  return new RequestError('TOO_LARGE', {
    ...cause.parts,
    advice:
      'the consumer itself needs one write and two reads of these; append events for the rest of the work',
  });
}

/** The failure of the only event that ran when a lock ended. @param blockedMs 0 if no block was seen */
export function endedLock({ ttlMs }: Settings, blockedMs: number): RequestError {
  return new RequestError(
    'LOCK_LOST',
    blockedMs > 0
      ? `the event loop was blocked for ${blockedMs} ms while only this event ran, which is too long for a lock with ttlMs ${ttlMs}: raise ttlMs, or move the work to a worker thread`
      : `the process ended or lost its lock while only this event ran: check whether the event crashes it, or blocks it for most of ttlMs (${ttlMs}); an unrelated crash can be blamed on an event too`,
  );
}

export function callsBlock(settings: Settings, callMs: number, slots: number): RequestError {
  return new RequestError(
    'BUSY',
    `${theConsumer(settings)} lowers its concurrency to ${slots} to keep its lock, because the event loop is blocked for about ${callMs} ms for each call: raise ttlMs, or move the work to a worker thread`,
  );
}

export function batchBlocks(settings: Settings, count: number, size: number): RequestError {
  return new RequestError(
    'BUSY',
    `${theConsumer(settings)} takes smaller batches to keep its lock, because the event loop was blocked too long during one of ${count} events: lower maxEvents to ${size}, raise ttlMs, or move the work to a worker thread`,
  );
}

export function timedOut(timeoutMs: number): RequestError {
  return new RequestError(
    'BUSY',
    `the handler did not end within ${timeoutMs} ms, so its signal was aborted, and its tx stores nothing: check what it waits for, or raise timeoutMs`,
  );
}
