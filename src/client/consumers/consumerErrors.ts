/** The errors of a consumer, each with its way out, and which of them a retry may end. */
import { isTemporary } from '../answers/answers';
import {
  ForbiddenKeyError,
  RequestError,
  TransactionRefusedError,
  TrimmedError,
} from '../../shared/requestErrors';
import { CONSUMERS_PREFIX } from '../../shared/consumers/records';
import type { Notice } from '../../shared/consumers/work';
import type { Settings } from './settings';
import { theConsumer } from '../../shared/consumers/consumerWords';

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

/** Whether a node has refused a worker because it, or another running member, is of 0.8.0. */
export function isOfOldNodes(thrown: unknown): thrown is RequestError {
  return (
    thrown instanceof RequestError && (thrown.code === 'BAD_COMMAND' || thrown.code === 'CHANGE_REFUSED')
  );
}

/** After these errors a worker keeps its events, and repeats its request. */
export function isWorthWaiting(thrown: unknown): thrown is RequestError {
  return (
    isOfOldNodes(thrown) ||
    (thrown instanceof RequestError && (isTemporary(thrown) || thrown.code === 'STORE_FULL'))
  );
}

/** Says why a worker waits during an upgrade. Returns other errors as they are. */
export function explainOldNodes(settings: Settings, cause: RequestError): RequestError {
  if (cause.code !== 'BAD_COMMAND' && cause.code !== 'CHANGE_REFUSED') return cause;
  const which = cause.code === 'BAD_COMMAND' ? 'a node does not know /v1/work' : cause.parts.cause;
  return new RequestError(
    'CHANGE_REFUSED',
    `${theConsumer(settings)} waits, because ${which}: upgrade all running nodes to release 0.9.0 or later, and only then the programs`,
    { cause },
  );
}

export function errorOf({ code, message, floor }: Notice): RequestError {
  return floor === undefined ? new RequestError(code, message) : new TrimmedError(floor, message);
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

/**
 * Replaces the advice of a lost lock, since an instance needs none. Returns other errors as they are.
 *
 * @param blockedMs the length of a block of the event loop just before; 0 if none was seen
 */
export function explainLoss(settings: Settings, cause: unknown, blockedMs: number): unknown {
  if (!(cause instanceof RequestError && cause.code === 'LOCK_LOST')) return cause;
  const block = `, after the event loop was blocked for ${blockedMs} ms, which is too long for ttlMs ${settings.ttlMs}`;
  const repeats = `${theConsumer(settings)} repeats the events that this instance was running`;
  return new RequestError('LOCK_LOST', {
    ...cause.parts,
    cause: cause.parts.cause + (blockedMs > 0 ? block : ''),
    advice: blockedMs > 0 ? `raise ttlMs, or move the work to a worker thread; ${repeats}` : repeats,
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
    `an aborted call of ${theConsumer(settings)} still runs, so its key waits until this instance’s lock expires: let the handler end at its signal`,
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
    cause: `the event ${index} was skipped, erased or trimmed`,
    outcome: 'nothing was stored through tx',
  });
}

/** Replaces the advice for a transaction beyond its limits, since a handler cannot split its `tx`. */
export function explainTooLarge(cause: RequestError): RequestError {
  return new RequestError('TOO_LARGE', {
    ...cause.parts,
    advice:
      'the consumer itself needs one write and two reads of these, and one more each for a revived event; append events for the rest of the work',
  });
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
