import { ConditionFailedError, RequestError, TrimmedError } from '../../errors';

/** The pushes that wait on this node are too many or too large. */
export function tooManyWait(): RequestError {
  return new RequestError(
    'BUSY',
    'too many pushes wait for their answers on this node; nothing was stored: push again when some have theirs',
  );
}

/** The node was not connected before the push's deadline. */
export function neverConnected(): RequestError {
  return new RequestError(
    'NODE_UNREACHABLE',
    'this node was not connected in time; nothing was stored: call connect(), and push again',
  );
}

/** The push did not leave this node before its deadline. */
export function neverSent(hasLeader: boolean): RequestError {
  if (hasLeader)
    return new RequestError(
      'BUSY',
      'the leader did not get round to this push in time; nothing was stored: try again, with fewer at once',
    );
  return new RequestError(
    'NO_LEADER',
    'no leader could be reached in time; nothing was committed, try again',
  );
}

/** The push was sent, but not answered before its deadline. */
export function neverAnswered(): RequestError {
  return new RequestError(
    'UNKNOWN_OUTCOME',
    'no answer came in time; it may or may not be committed: look with get_log before you try again',
  );
}

/** The node stopped before the push was answered. */
export function stoppedBefore(sent: boolean): RequestError {
  if (sent)
    return new RequestError(
      'UNKNOWN_OUTCOME',
      'this node stopped before the answer; it may or may not be committed: look with get_log before you try again',
    );
  return new RequestError('NODE_UNREACHABLE', 'this node has stopped; nothing was stored: push at another');
}

/** The leader refused the push. */
export function refusalError(refusal: 'STALE_NONCE' | 'NONCE_REUSED'): RequestError {
  if (refusal === 'NONCE_REUSED')
    return new RequestError(
      'NONCE_REUSED',
      'another log has this idempotency key, or this session and nonce: give each log its own',
    );
  return new RequestError(
    'STALE_NONCE',
    'this nonce is older than what is remembered of its session: it may be in the log; give a higher nonce for another log',
  );
}

/** Entries after the push's `since` are trimmed, and the others do not have the push. */
export function staleSince(): RequestError {
  return new RequestError(
    'STALE_NONCE',
    'the log is trimmed past this `since`, and the push may be among the trimmed logs: look for it in a backup or archive before you make it anew, with a later `since`',
  );
}

/** The push's deadline passed while the log was searched for it. */
export function stillSearched(): RequestError {
  return new RequestError(
    'BUSY',
    'the log is still searched for an earlier try of this push; this try stored nothing: repeat it, and the search goes on',
  );
}

/** An earlier push of the sequence has failed. `mayBeStored`: both may still be stored, in their order. */
export function earlierFailed(mayBeStored: boolean): RequestError {
  return mayBeStored
    ? neverAnswered()
    : new RequestError(
        'BUSY',
        'an earlier log of this request failed; this one was not stored: send it again',
      );
}

/** The push's `since` is from another cluster, or from data that were replaced. */
export function foreignSince(): RequestError {
  return new RequestError(
    'STALE_NONCE',
    'this `since` is of another cluster, or of data that were replaced, and the push is not in this log: whether it was stored there is not known here',
  );
}

/** The node does not know its cluster's identity yet. */
export function clusterUnknown(): RequestError {
  return new RequestError(
    'NO_LEADER',
    'this node has not met its cluster yet; nothing was stored: try again, or at another node',
  );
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

/** The last log, of all or of the push's key, is not the required one. */
export function conditionFailed({ wanted, lastLogNumber, ofKey }: Unfulfilled): RequestError {
  return new ConditionFailedError(
    lastLogNumber,
    `the last log${ofKey ? ' of this key' : ''} is ${lastLogNumber}, not ${wanted}; nothing was stored: read what came, then try again behind it`,
  );
}

/** Like {@link conditionFailed}, but an earlier try of the push may still be on its way to a former leader. */
export function conditionInDoubt({ wanted, lastLogNumber, ofKey }: Unfulfilled): RequestError {
  return new RequestError(
    'UNKNOWN_OUTCOME',
    `the last log${ofKey ? ' of this key' : ''} was ${lastLogNumber} when a try was refused, but another try may still be stored after log ${wanted}: look with get_log before you try again`,
  );
}

/** The call waited for an earlier call of the same push, whose condition was another one and has failed. */
export function otherConditionFailed(): RequestError {
  return new RequestError(
    'BUSY',
    'an earlier try of this push had another condition, and was refused; this try stored nothing: repeat it',
  );
}

/**
 * The key has no log after the floor, and it is not known which was its last one before. `mayBeStored`: an earlier try
 * may still be on its way to a former leader.
 */
export function keyTrimmed(floor: number, mayBeStored: boolean): RequestError {
  const what = `the log was trimmed: from ${floor + 1} on there is no log of this key, and what its last one was is not known`;
  return mayBeStored
    ? new RequestError(
        'UNKNOWN_OUTCOME',
        `${what}; an earlier try may still be under way: look before you try again`,
      )
    : new TrimmedError(
        floor,
        `${what}; nothing was stored: to store it anyway, give ${floor} as the index of the key’s last log`,
      );
}

/** No quorum of the members has room for more logs. `mayBeStored`: an earlier try of the push may still be stored. */
export function storeFull(mayBeStored: boolean): RequestError {
  const what = 'the disks of the cluster have no room for more logs (see info)';
  return mayBeStored
    ? new RequestError(
        'UNKNOWN_OUTCOME',
        `${what}; an earlier try may still be under way: look before you try again`,
      )
    : new RequestError(
        'STORE_FULL',
        `${what}; nothing was stored: trim the log, or make room on the disks, and try again`,
      );
}

/** Neither the leader nor the log can show whether an earlier try of this push was stored. */
export function forgottenPush(): RequestError {
  return new RequestError(
    'UNKNOWN_OUTCOME',
    'too much was appended since this push was first sent to know its outcome',
  );
}
