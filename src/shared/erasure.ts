import type { Erased } from './contract';
import { withoutOutcome } from './errorParts';
import { RequestError, badArgument } from './requestErrors';
import { EVENTS_PREFIX, hasErrorText, isReserved, RESERVED_PREFIX } from './consumers/records';

/**
 * Orders an erasure, and repeats the request while a member is `working`. Each request must have the same
 * `to`, from a confirmed read before the first one. So a try that arrives late erases no later log.
 *
 * @throws the error of the first request; UNKNOWN_OUTCOME if a later one fails; the signal's reason
 */
export async function untilErased(request: () => Promise<Erased>, signal?: AbortSignal): Promise<Erased> {
  let erased = await request();
  try {
    while (erased.notDone.some(({ state }) => state === 'working')) erased = await request();
    return erased;
  } catch (cause) {
    if (!(cause instanceof RequestError) || cause === signal?.reason) throw cause;
    const outcome = `the erasure up to log ${erased.to} is committed, but its end was not seen`;
    const advice = 'the members go on by themselves, and status names those that are not done';
    throw new RequestError('UNKNOWN_OUTCOME', { ...withoutOutcome(cause.parts), outcome, advice }, { cause });
  }
}

/**
 * Of the records of consumers, only those with error texts may be erased. Without its marks a consumer could
 * commit twice, and without its old progress a restore to an earlier point would lose it.
 *
 * @param key a key or a prefix
 * @throws RequestError BAD_ARGUMENT
 */
export function checkErasable(key: string): void {
  if (!isReserved(key) || hasErrorText(key)) return;
  throw badArgument({
    cause: `consumers need the old records under ${RESERVED_PREFIX}`,
    outcome: 'nothing was erased',
    advice: `for their error texts, erase the prefix ${EVENTS_PREFIX}`,
  });
}
