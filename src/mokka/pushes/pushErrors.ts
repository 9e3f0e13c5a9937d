import {
  ConditionFailedError,
  RefusedInDoubtError,
  RequestError,
  TrimmedError,
} from '../../shared/requestErrors';
import { MiB } from '../../limits/bytes';
import { PAIR_BYTES_MAX, PAIRS_MAX, RECORDS_MAX } from '../../limits/pairs';
import type { RefusedAnswer } from '../messages/shapes';
import type { PairCondition } from '../messages/pushCondition';
import type { PushContent } from './PendingPushes';
import { conditionUnmet } from './transactions';

/** The pushes that wait on this node are too many or too large. */
export function tooManyWait(): RequestError {
  return new RequestError('BUSY', {
    cause: 'too many adds are in flight on this node',
    outcome: 'nothing was stored',
    advice: 'try again when some have finished',
  });
}

/** The node was not connected before the push's deadline. */
export function neverConnected(): RequestError {
  return new RequestError('NODE_UNREACHABLE', {
    cause: 'this node was not connected in time',
    outcome: 'nothing was stored',
    advice: 'call connect(), and push again',
  });
}

/** The push did not leave this node before its deadline. */
export function neverSent(hasLeader: boolean): RequestError {
  if (hasLeader)
    return new RequestError('BUSY', {
      cause: 'the leader could not process this add in time',
      outcome: 'nothing was stored',
      advice: 'try again, with fewer at once',
    });
  return new RequestError('NO_LEADER', {
    cause: 'no leader could be reached in time',
    outcome: 'nothing was stored',
    advice: 'try again',
  });
}

/** The push was sent, but not answered before its deadline. */
export function neverAnswered(): RequestError {
  return new RequestError('UNKNOWN_OUTCOME', {
    cause: 'no answer came in time',
    outcome: 'it may or may not be committed',
    advice: 'check with get_log before you try again',
  });
}

/** The node stopped before the push was answered. */
export function stoppedBefore(sent: boolean): RequestError {
  if (sent)
    return new RequestError('UNKNOWN_OUTCOME', {
      cause: 'this node stopped before the answer',
      outcome: 'it may or may not be committed',
      advice: 'check with get_log before you try again',
    });
  return new RequestError('NODE_UNREACHABLE', {
    cause: 'this node has stopped',
    outcome: 'nothing was stored',
    advice: 'try another node',
  });
}

/** The leader refused the push. */
export function refusalError(refusal: 'STALE_NONCE' | 'NONCE_REUSED'): RequestError {
  if (refusal === 'NONCE_REUSED')
    return new RequestError(
      'NONCE_REUSED',
      'another log has this idempotency key, or this session and nonce: a retry must send the same key and value as the first try; only a new log needs a new idempotency key or nonce; all programs share these names, so begin yours with your program’s',
    );
  return new RequestError('STALE_NONCE', {
    cause: 'this nonce is older than those that the cluster remembers for its session',
    outcome: 'the log may already be stored',
    advice: 'check for it, and use a higher nonce for a new log',
  });
}

/** Entries after the push's `since` are trimmed, and the others do not have the push. */
export function staleSince(): RequestError {
  return new RequestError('STALE_NONCE', {
    cause: 'the log is trimmed past this `since`',
    outcome: 'the append may be among the trimmed logs',
    advice: 'look for it in a backup or archive before you send it again, with a later `since`',
  });
}

/** The push's deadline passed while the log was searched for it. */
export function stillSearched(): RequestError {
  return new RequestError('BUSY', {
    cause: 'the node is still searching the log for an earlier try of this append',
    outcome: 'this try stored nothing',
    advice: 'repeat it to continue the search',
  });
}

/** An earlier push of the sequence has failed. `mayBeStored`: both may still be stored, in their order. */
export function earlierFailed(mayBeStored: boolean): RequestError {
  return mayBeStored
    ? neverAnswered()
    : new RequestError('BUSY', {
        cause: 'an earlier log of this request failed',
        outcome: 'this one was not stored',
        advice: 'send it again',
      });
}

/** The push's `since` is from another cluster, or from data that were replaced. */
export function foreignSince(): RequestError {
  return new RequestError('STALE_NONCE', {
    cause: 'this `since` belongs to another cluster, or to data that were replaced',
    outcome: 'the append is not in this log, but may have been stored there',
  });
}

/** The node does not know its cluster's identity yet. */
export function clusterUnknown(): RequestError {
  return new RequestError('NO_LEADER', {
    cause: 'this node has not joined its cluster yet',
    outcome: 'nothing was stored',
    advice: 'try again, here or at another node',
  });
}

/**
 * The error of a push whose condition the leader has refused. null: the answer does not fit the push.
 *
 * @param hasOtherTry whether a try other than the refused one may be in flight
 */
export function conditionError(
  { condition, transaction }: PushContent,
  { refused, lastLogNumber, unmet }: RefusedAnswer,
  hasOtherTry: boolean,
): RequestError | null {
  if (lastLogNumber === null) return null;
  const failed = unmet && transaction?.conditions[unmet.position];
  if (unmet && failed) return conditionUnmet(failed, { ...unmet, lastLogNumber }, hasOtherTry);
  if (condition === null) return null;
  if (condition.kind === 'ifIndex' || condition.kind === 'ifPresent')
    return pairDiffers(condition, lastLogNumber, hasOtherTry);
  const wanted = condition.logNumber;
  // Another try may still be appended, once the log has grown to the required number. If the refusal names
  // that very number, it is the answer to an earlier call with another condition.
  const mayBeStored = lastLogNumber <= wanted && hasOtherTry;
  if (refused === 'TRIMMED') return keyTrimmed(lastLogNumber, mayBeStored);
  return (mayBeStored ? conditionInDoubt : conditionFailed)({
    wanted,
    lastLogNumber,
    ofKey: condition.kind === 'ifKeyLast',
  });
}

/** A condition that failed. */
interface Unfulfilled {
  /** The required number of the last log. */
  readonly wanted: number;
  /** The actual number of the last log, 0 if there is none. */
  readonly lastLogNumber: number;
  /** Whether the condition is on the last log of the push's key. */
  readonly ofKey: boolean;
}

/** The last log, either overall or of the push's key, is not the required one. */
function conditionFailed({ wanted, lastLogNumber, ofKey }: Unfulfilled): RequestError {
  if (lastLogNumber === 0)
    return new ConditionFailedError(0, {
      cause: `${ofKey ? 'this key has no log' : 'the log is empty'}, but the condition expects log ${wanted}`,
      outcome: 'nothing was stored',
      advice: 'to store the first log, give 0 as the index',
    });
  const expected = wanted === 0 ? 'but the condition expects none' : `not ${wanted}`;
  return new ConditionFailedError(lastLogNumber, {
    cause: `the last log${ofKey ? ' of this key' : ''} is ${lastLogNumber}, ${expected}`,
    outcome: 'nothing was stored',
    advice: 'read the newer logs, then try again with the new index',
  });
}

/**
 * Like {@link conditionFailed}, but an earlier try of the push may still be on its way to a former leader.
 */
function conditionInDoubt({ wanted, lastLogNumber, ofKey }: Unfulfilled): RequestError {
  const log = ofKey ? 'log of this key' : 'log';
  const found = lastLogNumber === 0 ? `there was no ${log}` : `the last ${log} was ${lastLogNumber}`;
  return new RefusedInDoubtError({
    cause: `${found} when a try was refused`,
    outcome: `another try may still be stored after log ${wanted}`,
    advice: 'check with get_log before you try again',
  });
}

/**
 * The error for a put or delete whose `ifIndex` or `ifPresent` failed. If another try may be in flight, the
 * refusal is final only when `ifIndex` is above 0, and the pair's index is higher. Other conditions may hold
 * later, as `ifIndex: 0` does after a delete.
 */
function pairDiffers(condition: PairCondition, present: number, hasOtherTry: boolean): RequestError {
  const found = present === 0 ? 'there is no such pair' : `the pair has the index ${present}`;
  const wanted = condition.kind === 'ifIndex' ? condition.logNumber : null;
  const expected = wanted === 0 ? 'no pair' : wanted === null ? 'one' : `the index ${wanted}`;
  const what = `${found}, but the condition expects ${expected}`;
  const advice =
    present === 0
      ? 'to create it, try again without that condition'
      : 'to overwrite that pair, get it, and try again with its index';
  const isFinal = wanted !== null && wanted > 0 && present > wanted;
  return hasOtherTry && !isFinal
    ? new RefusedInDoubtError(
        {
          cause: what,
          outcome: 'an earlier try may still be stored if that changes',
          advice: 'get the pair before you try again',
        },
        present,
      )
    : new ConditionFailedError(present, { cause: what, outcome: 'nothing was stored', advice });
}

/** The call waited for an earlier call of the same push, whose condition was another one and has failed. */
export function otherConditionFailed(): RequestError {
  return new RequestError('BUSY', {
    cause: 'an earlier try of this append had a different condition, and was refused',
    outcome: 'this try stored nothing',
    advice: 'repeat it',
  });
}

/**
 * The key has no log after the floor, and it is not known which was its last one before. `mayBeStored`: an
 * earlier try may still be on its way to a former leader.
 */
function keyTrimmed(floor: number, mayBeStored: boolean): RequestError {
  const what = `the condition cannot be checked: the log was trimmed up to ${floor}, and this key has no later log`;
  return mayBeStored
    ? new RefusedInDoubtError({
        cause: what,
        outcome: 'an earlier try may still be in flight',
        advice: 'check the log before you try again',
      })
    : new TrimmedError(floor, {
        cause: what,
        outcome: 'nothing was stored',
        advice: `to store it anyway, give ${floor} as the index in the condition`,
      });
}

/**
 * No quorum of the members has room for more logs, or the pairs are at a limit. `mayBeStored`: an earlier try
 * of the push may still be stored.
 */
export function storeFull(mayBeStored: boolean, atPairLimit = false): RequestError {
  const what = atPairLimit
    ? `a cluster keeps at most ${PAIRS_MAX} pairs, with ${PAIR_BYTES_MAX / MiB} MiB of keys and values (see info), and ${RECORDS_MAX} records of consumers`
    : 'the disks of the cluster have no space for more logs (info says how to make room)';
  const advice = atPairLimit ? 'delete pairs' : 'make room';
  return mayBeStored
    ? new RefusedInDoubtError({
        cause: what,
        outcome: 'an earlier try may still be in flight',
        advice: 'check the log before you try again',
      })
    : new RequestError('STORE_FULL', {
        cause: what,
        outcome: 'nothing was stored',
        advice: `${advice}, and try again`,
      });
}

/** Neither the leader nor the log can show whether an earlier try of this push was stored. */
export function forgottenPush(): RequestError {
  return new RequestError('UNKNOWN_OUTCOME', {
    cause: 'too many logs were added since this append was first sent',
    outcome: 'its outcome is unknown',
    advice: 'check the log before you try again',
  });
}

/**
 * @throws RequestError POSITION_FOREIGN when a request names another cluster; NO_LEADER while this node does
 * not know its cluster's identity
 */
export function requireIdentity(given: string, own: string | null): void {
  if (own === null) throw clusterUnknown();
  if (given !== own)
    throw new RequestError(
      'POSITION_FOREIGN',
      `the request has indexes of the cluster ${given}, and this one is ${own}: its data were restored from a backup, or removed; read again`,
    );
}
