/** A transaction as a push: its arguments, its bytes and its refusals. */
import type { Condition, Transaction, TransactionLog } from '../../api';
import { TRANSACTION_BYTES_MAX, TRANSACTION_CONDITIONS_MAX, TRANSACTION_LOGS_MAX } from '../../shared/limits';
import { encodePayload, keyBytes, payloadPairBytes, type PushId } from '../../entry/payload';
import {
  badArgument,
  RefusedInDoubtError,
  RequestError,
  TransactionRefusedError,
} from '../../shared/requestErrors';
import type { UnmetAt } from '../log/ConditionSearch';
import {
  isEntryNumber,
  type ForwardedPush,
  type KeyCondition,
  type PushedTransaction,
} from '../messages/shapes';
import { wrongArgument, checkPush } from './checkPush';

/** A transaction at the node of its caller. */
export interface OwnTransaction extends PushedTransaction {
  readonly logs: readonly TransactionLog[];
  /** The payload of the transaction's first log. */
  readonly payload: Buffer;
}

/** The bytes of a condition in a message, not counting its key. */
const CONDITION_BYTES_OWN = 13;

/** The bytes of a push in a message. */
export function pushBytes({ payload, transaction }: Pick<ForwardedPush, 'payload' | 'transaction'>): number {
  let bytes = payload.length;
  if (transaction === undefined) return bytes;
  for (const { length } of transaction.later) bytes += length;
  for (const { key } of transaction.conditions) bytes += CONDITION_BYTES_OWN + key.length;
  return bytes;
}

/** @throws RequestError BAD_ARGUMENT, TOO_LARGE */
export function encodeTransaction(id: PushId, { logs, conditions }: Transaction): OwnTransaction {
  checkSize(logs.length, TRANSACTION_LOGS_MAX, 'logs');
  const keyConditions = encodeConditions(conditions);
  let bytes = keyConditions.reduce((sum, { key }) => sum + key.length, 0);
  const [payload, ...later] = logs.map(({ key, value, kv, ttlMs }, position) => {
    checkPush(key, { value }, { kv, ttlMs });
    if (kv === undefined && ttlMs !== undefined)
      throw badArgument('only a put takes ttlMs: add kv: "put", or leave it out');
    const run = { position, count: logs.length };
    const encoded = encodePayload({ id, key, value, kv, run, ttlMs });
    bytes += payloadPairBytes(encoded);
    return encoded;
  });
  checkSize(bytes, TRANSACTION_BYTES_MAX, 'bytes of keys and values');
  if (payload === undefined) throw badArgument('a transaction needs at least one log');
  return { logs, payload, later, conditions: keyConditions };
}

/** @throws RequestError BAD_ARGUMENT, TOO_LARGE */
export function encodeConditions(conditions: readonly Condition[]): KeyCondition[] {
  checkSize(conditions.length, TRANSACTION_CONDITIONS_MAX, 'conditions');
  return conditions.map((condition) => {
    const ofPair = 'ifIndex' in condition;
    const logNumber = ofPair ? condition.ifIndex : condition.ifNoLogAfter;
    if (ofPair && logNumber === 0)
      throw badArgument(
        'a transaction takes no ifIndex of 0: for a missing pair, give ifNoLogAfter with the index as of which it was read',
      );
    if (!isEntryNumber(logNumber)) throw wrongArgument('a condition needs the index of a log', logNumber);
    return { key: keyBytes(condition.key), ofPair, logNumber };
  });
}

function checkSize(size: number, max: number, unit: string): void {
  if (size > max)
    throw new RequestError('TOO_LARGE', {
      cause: `the transaction has ${size} ${unit}, and at most ${max} are allowed`,
      outcome: 'nothing was stored',
      advice: 'split it',
    });
}

/**
 * The error for a transaction whose condition failed.
 *
 * @param hasOtherTry whether another try may be in flight. That try can be stored only if the refusal is not
 * final.
 */
export function conditionUnmet(
  { key: bytes, ofPair, logNumber }: KeyCondition,
  { position, reason, lastLogNumber }: UnmetAt,
  hasOtherTry = false,
): RequestError {
  const key = bytes.toString();
  const final = reason !== 'unreached';
  const pair = lastLogNumber === 0 ? 'there is no such pair' : `the pair has the index ${lastLogNumber}`;
  const found = {
    changed: ofPair
      ? `${pair}, not ${logNumber}`
      : `the key has the log ${lastLogNumber}, after ${logNumber}`,
    trimmed: `the log was trimmed up to ${lastLogNumber}, past ${logNumber}`,
    unreached: `it names the log ${logNumber}, but the last one is ${lastLogNumber}`,
  }[reason];
  // This error names no key, since it also reaches a call with the same push id, whose token may have other
  // prefixes.
  if (!final && hasOtherTry)
    return new RefusedInDoubtError({
      cause: `condition ${position} failed: ${found}`,
      outcome: 'an earlier try may still be stored when the log has grown',
      advice: 'check the log before you try again',
    });
  const message = {
    cause: `condition ${position} (key ${JSON.stringify(key)}) failed: ${found}`,
    outcome: 'nothing was stored',
    advice: 'read again, and send a new transaction',
  };
  return new TransactionRefusedError({ condition: position, key, final }, lastLogNumber, message);
}
